package warehouses

import (
	"context"
	"encoding/json"
	"errors"
	"log/slog"
	"os"
	"os/signal"
	"strconv"
	"syscall"

	"github.com/spf13/cobra"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/cmd/floeberg/cli"
	"github.com/floeberg/floeberg/internal/app"
	"github.com/floeberg/floeberg/internal/config"
)

// childFlag is the hidden flag with which a parent process starts a child for one maintenance run. Its value is the
// child's memory in MB.
const childFlag = "run-with-mb"

// WorkerArgs are the arguments that make this binary do one maintenance run for its parent process.
var WorkerArgs = []string{"worker", "--" + childFlag}

// WorkerCommand returns "floeberg worker".
func WorkerCommand() *cobra.Command {
	cmd, connect := cli.RemoteCommand("worker", "Do the table maintenance of a node on another machine", `The worker asks one node for work, and does one run at a time. Its key needs the permission RunWorker.
It reads and writes the store with the credentials of its own environment, such as
AWS_ACCESS_KEY_ID, and gets none from the node.`)
	cmd.Flag("output").Hidden = true
	cmd.Flag("addr").Usage = "the node to work for, not a load balancer (default $" + cli.AddrEnv + ", else " + cli.DefaultAddr + ")"
	memory := cmd.Flags().Int("worker-memory-mb", config.DefaultWorkerMB, "memory in MB that a run may use")
	cpus := cmd.Flags().Int("worker-cpus", 1, "CPUs that a run may use, to compact one large partition for each 512 MB in parallel")
	child := cmd.Flags().Int(childFlag, 0, "")
	cmd.Flag(childFlag).Hidden = true
	serve := cli.Connected(connect, func(cmd *cobra.Command, r *cli.Remote, _ []string) error { return serveWorker(cmd, r, *memory, *cpus) })
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		switch {
		case *cpus < 1 || *cpus > config.MaxWorkerCPUs:
			return cli.Usagef("--worker-cpus: expected a number from 1 to %d", config.MaxWorkerCPUs)
		case *child > 0:
			return app.RunWorkerProcess(cmd.Context(), cmd.InOrStdin(), cmd.OutOrStdout(), *child, *cpus)
		case *memory < config.LeastWorkerMB:
			return cli.AsUsage(errors.New("--worker-memory-mb: expected at least " + strconv.Itoa(config.LeastWorkerMB)))
		}
		return serve(cmd, args)
	}
	return cmd
}

// serveWorker works until a signal comes, or until the node refuses the key.
func serveWorker(cmd *cobra.Command, r *cli.Remote, memoryMB, cpus int) error {
	if len(r.Addresses()) != 1 {
		return cli.Usagef("--addr: expected one node; start a worker for each")
	}
	ctx, stop := signal.NotifyContext(cmd.Context(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	ctx, refuse := context.WithCancelCause(ctx)
	defer refuse(nil)
	logger := slog.New(slog.NewTextHandler(cmd.ErrOrStderr(), nil))
	logger.Info("the worker has started", "node", r.Addresses()[0], "version", cmd.Root().Version)
	app.RunRemoteWorker(ctx, func(ctx context.Context, body, reply any) error {
		request, err := json.Marshal(body)
		if err != nil {
			return err
		}
		response, err := client.Send(ctx, r.Client, management.OpExchangeWithWorker, request)
		if err == nil {
			return json.Unmarshal(*response, reply)
		}
		if refusal, ok := errors.AsType[*client.Error](err); ok && refusal.Status > 400 && refusal.Status < 405 {
			refuse(refusal)
		}
		return err
	}, WorkerArgs, memoryMB, cpus, logger)
	if refusal, ok := errors.AsType[*client.Error](context.Cause(ctx)); ok {
		return refusal
	}
	return nil
}
