package main

import (
	"context"
	"errors"
	"log/slog"
	"os"
	"os/signal"
	"strconv"
	"syscall"

	"github.com/spf13/cobra"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/internal/app"
	"github.com/floeberg/floeberg/internal/config"
)

// childFlag is the hidden flag with which a parent starts a run, and gives it its memory in MB.
const childFlag = "run-with-mb"

// workerArgs make this program do one maintenance run for its parent.
var workerArgs = []string{"worker", "--" + childFlag}

func workerCommand() *cobra.Command {
	cmd, connect := remoteCommand("worker", "Do the table maintenance of a node on another machine", `The worker asks one node for work, and does one run at a time. Its key needs the permission RunWorker.
It reads and writes the store with the credentials of its own environment, such as
AWS_ACCESS_KEY_ID, and gets none from the node.`)
	cmd.Flag("output").Hidden = true
	cmd.Flag("addr").Usage = "the node to work for, not a load balancer (default $" + addrEnv + ", else " + defaultAddr + ")"
	memory := cmd.Flags().Int("worker-memory-mb", config.DefaultWorkerMB, "memory in MB that a run may use")
	child := cmd.Flags().Int(childFlag, 0, "")
	cmd.Flag(childFlag).Hidden = true
	serve := connected(connect, func(cmd *cobra.Command, r *remote, _ []string) error { return serveWorker(cmd, r, *memory) })
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		switch {
		case *child > 0:
			return app.RunWorkerProcess(cmd.Context(), cmd.InOrStdin(), cmd.OutOrStdout(), *child)
		case *memory < config.LeastWorkerMB:
			return asUsage(errors.New("--worker-memory-mb: expected at least " + strconv.Itoa(config.LeastWorkerMB)))
		}
		return serve(cmd, args)
	}
	return cmd
}

// serveWorker works until a signal comes, or until the node refuses the key.
func serveWorker(cmd *cobra.Command, r *remote, memoryMB int) error {
	if len(r.Addresses()) != 1 {
		return usagef("--addr: expected one node; start a worker for each")
	}
	ctx, stop := signal.NotifyContext(cmd.Context(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	ctx, refuse := context.WithCancelCause(ctx)
	defer refuse(nil)
	logger := slog.New(slog.NewTextHandler(cmd.ErrOrStderr(), nil))
	logger.Info("the worker has started", "node", r.Addresses()[0], "version", cmd.Root().Version)
	app.RunRemoteWorker(ctx, func(ctx context.Context, body, answer any) error {
		err := r.Post(ctx, maintenancePath+"/work", body, answer)
		if refusal, ok := errors.AsType[*client.Error](err); ok && refusal.Status > 400 && refusal.Status < 405 {
			refuse(refusal)
		}
		return err
	}, workerArgs, memoryMB, logger)
	if refusal, ok := errors.AsType[*client.Error](context.Cause(ctx)); ok {
		return refusal
	}
	return nil
}
