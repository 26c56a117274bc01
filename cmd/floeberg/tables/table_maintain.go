package tables

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/cmd/floeberg/cli"
)

// workerTimeout is how long a task may wait before the command says that no worker is free.
const workerTimeout = 10 * time.Second

func tableMaintainCommand(connect cli.Connect) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "maintain NAMESPACE.TABLE",
		Short: "Compact a table, merge its manifests, expire its snapshots and remove its orphan files",
		Long: `Maintain a table now, whatever its schedule is, and wait for the result. Snapshots expire by
the table's properties, after five days by default. Unused files are deleted after the delay
that "maintenance status" shows. The exit code is 1 if a part has failed, but not if it was
skipped. Ctrl-C ends only the wait. A table with floeberg.retain-rows loses its old partitions.

--adopt starts no run, unless --only names parts for one table. It also takes a namespace with
all below it, or with --warehouse and no name a whole warehouse. The exit code is 1 if a table
could not be adopted:

  floeberg table maintain sales --adopt
  floeberg table maintain --warehouse lake --adopt --dry-run`,
	}
	var body management.MaintainTable
	flags := cmd.Flags()
	flags.StringSliceVar(&body.Only, "only", nil, "some of retain, compact, manifests, expire and orphans, comma-separated")
	cli.CompleteFlag(cmd, "only", cli.FixedChoices("compact", "manifests", "expire", "orphans", "retain"))
	flags.BoolVar(&body.DryRun, "dry-run", false, "change nothing, and show what each part would do to the table as it is")
	flags.BoolVar(&body.Rewrite, "rewrite", false, "rewrite every file with deleted rows or dropped columns, so that expiry erases them")
	flags.BoolVar(&body.Adopt, "adopt", false, "confirm permanently that no other catalog uses this registered or imported table")
	flags.BoolVar(&body.Force, "force", false, "skip all safety checks but other-table and expired-rows; prefer --ignore")
	flags.StringSliceVar(&body.Ignore, "ignore", nil, "skip the safety check that a message has named: "+strings.Join(management.MaintenanceGuards(), ", "))
	cli.CompleteFlag(cmd, "ignore", cli.FixedChoices(management.MaintenanceGuards()...))
	cmd.Args = func(cmd *cobra.Command, args []string) error {
		switch {
		case !body.Adopt:
			return cli.OneArg("a table")(cmd, args)
		case len(args) == 0 && cmd.Flag("warehouse").Value.String() != "":
			return nil
		}
		return cli.OneArg("a table, a namespace or --warehouse")(cmd, args)
	}
	cmd.RunE = cli.Connected(connect, func(cmd *cobra.Command, r *cli.Remote, args []string) error {
		onlyAdopts := body.Adopt && !flags.Changed("only")
		shapesRun := flags.Changed("ignore") || body.Force || body.Rewrite
		if body.Adopt {
			switch top, many, err := adoptionScope(cmd.Context(), r, args); {
			case err != nil:
				return err
			case many && (!onlyAdopts || shapesRun):
				return cli.Usagef("--adopt starts no run for a namespace or a warehouse: remove --only, --ignore, --rewrite and --force")
			case many:
				return adoptBelow(cmd.Context(), r, top, body.DryRun)
			case onlyAdopts && shapesRun:
				return cli.Usagef("--adopt starts no run without --only: name the parts, or remove --ignore, --rewrite and --force")
			}
		}
		if flags.Changed("only") && len(body.Only) == 0 {
			return cli.Usagef("--only: expected some of compact, manifests, expire and orphans, or retain")
		}
		name, err := cli.EntryArg(args[0])
		if err != nil {
			return err
		}
		if body.Adopt {
			// A run adopts in its own request, so that a refused run adopts nothing.
			adoption, err := adoptOne(cmd, r, name, body.DryRun || !onlyAdopts)
			if err != nil {
				return err
			}
			if onlyAdopts {
				return printAdoptions(r, []Adoption{adoption}, nil, body.DryRun)
			}
		}
		task, err := client.Send(cmd.Context(), r.Client, management.OpMaintainTable.Of(name), body)
		if err != nil {
			return err
		}
		if task, err = AwaitRun(cmd.Context(), r, management.OpShowMaintenanceTask.Of(name), task); err != nil {
			return err
		}
		if err := r.Print(task, func(w io.Writer) error {
			if err := cli.WriteTable(w, ResultHeader, ResultRows(task.Results)); err != nil || !body.Rewrite {
				return err
			}
			return writeErasure(cmd.Context(), r, w, name)
		}); err != nil {
			return err
		}
		if task.Status != "done" {
			return fmt.Errorf("task %s was %s", task.ID, task.Status)
		}
		if i := slices.IndexFunc(task.Results, func(r management.MaintenanceResult) bool { return r.Outcome == "failed" }); i >= 0 {
			return fmt.Errorf("%s has failed: %s", task.Results[i].Name, task.Results[i].Message)
		}
		return nil
	})
	return cmd
}

// writeErasure prints a table's erasure status, if the table has one. The status says up to which time deleted rows have been physically
// removed from the object store.
func writeErasure(ctx context.Context, r *cli.Remote, w io.Writer, name client.Name) error {
	found, err := effectiveProperties(ctx, r.Client, name)
	if err == nil && found.Erasure != nil {
		_, err = fmt.Fprintln(w, "\nerasure: "+cli.Printable(found.Erasure.Summary()))
	}
	return err
}

// AwaitRun shows the steps of a task until it has ended. It survives broken connections.
func AwaitRun(ctx context.Context, r *cli.Remote, show management.Operation[management.None, management.Task], task *management.Task) (*management.Task, error) {
	shown := cli.NewProgress(r.Err)
	defer shown.End()
	for begun, heard := time.Now(), time.Now(); task.FinishedAt == nil; {
		step := task.Step
		if task.LastError != nil && task.Node == nil {
			step = "waiting for a retry after: " + *task.LastError
		} else if task.Node == nil && time.Since(begun) > workerTimeout {
			step = "waiting for a free worker; nodes have none with --worker-memory-mb 0 or in a small container"
		}
		if step == "" {
			shown.Status(cli.Printable(task.Status))
		} else {
			shown.Show(step, cli.Printable(step), 0, 0)
		}
		select {
		case <-time.After(cli.PollInterval):
		case <-ctx.Done():
			return nil, ctx.Err()
		}
		switch next, err := client.Call(ctx, r.Client, show.At(task.ID)); {
		case err == nil:
			task, heard = next, time.Now()
		case client.IsNotFound(err):
			return nil, fmt.Errorf("the table was renamed or dropped meanwhile; follow the run with \"floeberg task show %s\"", task.ID)
		case time.Since(heard) > cli.PollTimeout:
			return nil, fmt.Errorf("%w; follow the run with \"floeberg task show %s\"", err, task.ID)
		}
	}
	return task, nil
}

// ResultHeader names the columns of ResultRows.
var ResultHeader = []string{"PART", "OUTCOME", "BEFORE", "AFTER", "DETAILS"}

// ResultRows returns a row for each part of a maintenance run.
func ResultRows(results []management.MaintenanceResult) [][]string {
	amount := func(files, bytes int64) string {
		switch files {
		case 0:
			if bytes > 0 { // the estimate of a dry run
				return "about " + cli.SizeText(bytes)
			}
			return "-"
		case 1:
			return "1 file, " + cli.SizeText(bytes)
		}
		return fmt.Sprintf("%d files, %s", files, cli.SizeText(bytes))
	}
	return cli.RowsOf(results, func(r *management.MaintenanceResult) []string {
		return []string{r.Name, r.Outcome, amount(r.FilesBefore, r.BytesBefore), amount(r.FilesAfter, r.BytesAfter), r.Message}
	})
}
