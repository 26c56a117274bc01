package main

import (
	"fmt"
	"io"
	"net/url"
	"strconv"

	"github.com/spf13/cobra"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/api/management"
)

func taskCommand() *cobra.Command {
	cmd, connect := remoteCommand("task", "List, show and cancel tasks, the background work of the catalog", "")
	cmd.AddCommand(taskListCommand(connect), taskShowCommand(connect), taskCancelCommand(connect))
	return cmd
}

func taskListCommand(connect connect) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "list",
		Short: "List tasks, the oldest first; finished tasks stay listed for seven days, scheduled ones for an hour",
		Args:  noArgs,
	}
	status := cmd.Flags().String("status", "", "only tasks with this status: waiting, running, done or cancelled")
	completeFlag(cmd, "status", fixed("waiting", "running", "done", "cancelled"))
	cmd.RunE = connected(connect, func(cmd *cobra.Command, r *remote, _ []string) error {
		query := url.Values{}
		switch *status {
		case "":
		case "waiting", "running", "done", "cancelled":
			query.Set("status", *status)
		default:
			return usagef("--status: expected waiting, running, done or cancelled, not %q", *status)
		}
		items := func(page *management.TaskList) ([]management.Task, string) { return page.Tasks, page.NextPageToken }
		return printPages(cmd, r, tasksPath, query, items, []string{"ID", "KIND", "STATUS", "TABLE", "CREATED", "NODE", "DELETED", "LAST ERROR"}, func(t *management.Task) []string {
			return []string{
				t.ID, t.Kind, t.Status, taskSubject(t), timeText(t.CreatedAt), orDash(text(t.Node)), strconv.FormatUint(t.FilesDeleted, 10), orDash(text(t.LastError)),
			}
		})
	})
	return cmd
}

func taskShowCommand(connect connect) *cobra.Command {
	return &cobra.Command{
		Use:   "show ID",
		Short: "Show a task",
		Args:  oneArg("a task's id"),
		RunE: connected(connect, func(cmd *cobra.Command, r *remote, args []string) error {
			return getAndPrint(cmd, r, tasksPath+"/"+client.Segment(args[0]), writeTask)
		}),
	}
}

func taskCancelCommand(connect connect) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "cancel ID",
		Short: "Cancel a task",
		Long: `Cancel a task. This undoes nothing: a cancelled purge leaves the remaining files,
and no later task deletes them.`,
		Args: oneArg("a task's id"),
	}
	confirm := yesFlag(cmd)
	cmd.RunE = connected(connect, func(cmd *cobra.Command, r *remote, args []string) error {
		if err := confirm(fmt.Sprintf("Cancel the task %s permanently?", args[0])); err != nil {
			return err
		}
		return postAndPrint(cmd, r, tasksPath+"/"+client.Segment(args[0])+"/cancel", nil, writeTask)
	})
	return cmd
}

func writeTask(w io.Writer, t *management.Task) error {
	err := writeFields(w, []field{
		{"id", t.ID}, {"kind", t.Kind}, {"status", t.Status}, {"warehouse", t.Warehouse}, {"table", taskSubject(t)},
		{"created", timeText(t.CreatedAt)}, {"principal", t.Principal}, {"node", orDash(text(t.Node))},
		{"files deleted", strconv.FormatUint(t.FilesDeleted, 10)}, {"files kept", strconv.FormatUint(t.FilesKept, 10)},
		{"files left", strconv.FormatUint(t.FilesLeft, 10)}, {"failures", strconv.Itoa(t.Failures)}, {"last error", orDash(text(t.LastError))},
		{"retry at", timeOr(t.RetryAt, "-")}, {"finished", timeOr(t.FinishedAt, "-")}, {"step", t.Step},
	})
	if err != nil {
		return err
	}
	return writeSection(w, resultHeader, resultRows(t.Results))
}
