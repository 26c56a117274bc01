package operate

import (
	"fmt"
	"io"
	"net/url"
	"strconv"

	"github.com/spf13/cobra"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/cmd/floeberg/cli"
	"github.com/floeberg/floeberg/cmd/floeberg/tables"
)

// TaskCommand returns "floeberg task".
func TaskCommand() *cobra.Command {
	cmd, connect := cli.RemoteCommand("task", "List, show and cancel tasks, the background work of the catalog", "")
	cmd.AddCommand(taskListCommand(connect), taskShowCommand(connect), taskCancelCommand(connect))
	return cmd
}

func taskListCommand(connect cli.Connect) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "list",
		Short: "List tasks, the oldest first; finished tasks stay listed for seven days, scheduled ones for an hour",
		Args:  cli.NoArgs,
	}
	status := cmd.Flags().String("status", "", "only tasks with this status: waiting, running, done or cancelled")
	cli.CompleteFlag(cmd, "status", cli.FixedChoices("waiting", "running", "done", "cancelled"))
	cmd.RunE = cli.Connected(connect, func(cmd *cobra.Command, r *cli.Remote, _ []string) error {
		query := url.Values{}
		switch *status {
		case "":
		case "waiting", "running", "done", "cancelled":
			query.Set("status", *status)
		default:
			return cli.Usagef("--status: expected waiting, running, done or cancelled, not %q", *status)
		}
		items := func(page *management.TaskList) []management.Task { return page.Tasks }
		columns := []string{"ID", "KIND", "STATUS", "TABLE", "WAREHOUSE", "CREATED", "NODE", "DELETED", "LAST ERROR"}
		return cli.PrintPages(cmd, r, management.OpListTasks.With(query), items, columns, func(t *management.Task) []string {
			return []string{
				t.ID, t.Kind, t.Status, cli.TaskSubject(t), cli.OrDash(t.Warehouse), cli.TimeText(t.CreatedAt), cli.OrDash(cli.OrEmpty(t.Node)),
				strconv.FormatUint(t.FilesDeleted, 10), cli.OrDash(cli.OrEmpty(t.LastError)),
			}
		})
	})
	return cmd
}

func taskShowCommand(connect cli.Connect) *cobra.Command {
	return &cobra.Command{
		Use:   "show ID",
		Short: "Show a task",
		Args:  cli.OneArg("a task's id"),
		RunE: cli.Connected(connect, func(cmd *cobra.Command, r *cli.Remote, args []string) error {
			return cli.CallAndPrint(cmd, r, management.OpShowTask.At(args[0]), writeTask)
		}),
	}
}

func taskCancelCommand(connect cli.Connect) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "cancel ID",
		Short: "Cancel a task",
		Long: `Cancel a task. This undoes nothing: a cancelled purge leaves the remaining files,
and no later task deletes them.`,
		Args: cli.OneArg("a task's id"),
	}
	confirm := cli.YesFlag(cmd)
	cmd.RunE = cli.Connected(connect, func(cmd *cobra.Command, r *cli.Remote, args []string) error {
		if err := confirm(fmt.Sprintf("Cancel the task %s permanently?", args[0])); err != nil {
			return err
		}
		return cli.CallAndPrint(cmd, r, management.OpCancelTask.At(args[0]), writeTask)
	})
	return cmd
}

func writeTask(w io.Writer, t *management.Task) error {
	err := cli.WriteFields(w, []cli.Field{
		{"id", t.ID}, {"kind", t.Kind}, {"status", t.Status}, {"warehouse", t.Warehouse}, {"table", cli.TaskSubject(t)},
		{"created", cli.TimeText(t.CreatedAt)}, {"principal", t.Principal}, {"node", cli.OrDash(cli.OrEmpty(t.Node))},
		{"files deleted", strconv.FormatUint(t.FilesDeleted, 10)}, {"files kept", strconv.FormatUint(t.FilesKept, 10)},
		{"files left", strconv.FormatUint(t.FilesLeft, 10)}, {"failures", strconv.Itoa(t.Failures)}, {"last error", cli.OrDash(cli.OrEmpty(t.LastError))},
		{"retry at", cli.TimeOr(t.RetryAt, "-")}, {"finished", cli.TimeOr(t.FinishedAt, "-")}, {"step", t.Step},
	})
	if err != nil {
		return err
	}
	return cli.WriteSection(w, tables.ResultHeader, tables.ResultRows(t.Results))
}
