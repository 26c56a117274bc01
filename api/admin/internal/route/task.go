package route

import (
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/tasks"
)

// ResultsOf converts the results of a maintenance run.
func ResultsOf(results []*state.JobResult) (out []management.MaintenanceResult) {
	for _, r := range results {
		out = append(out, management.MaintenanceResult{
			Name: r.Job, Outcome: r.Outcome, Message: r.Message,
			FilesBefore: r.FilesBefore, BytesBefore: r.BytesBefore, FilesAfter: r.FilesAfter, BytesAfter: r.BytesAfter,
		})
	}
	return out
}

// TaskOf converts a task.
func TaskOf(t *tasks.Info) management.Task {
	return management.Task{
		ID: t.ID, Kind: t.Kind, Status: string(t.Status), CreatedAt: t.Created, Principal: t.Principal,
		Warehouse: t.Warehouse, Namespace: append([]string{}, t.Namespace...), Name: t.Name,
		Node: OptionalText(t.Node), Failures: t.Failures, LastError: OptionalText(t.LastError), RetryAt: OptionalTime(t.RetryAt),
		FilesDeleted: t.FilesDeleted, FilesKept: t.FilesKept, FilesLeft: t.FilesLeft, FinishedAt: OptionalTime(t.Finished),
		DryRun: isDryRun(t), Step: t.Step, Results: ResultsOf(t.Results),
	}
}

func isDryRun(t *tasks.Info) bool {
	input := &state.MaintenanceInput{}
	return t.Kind == state.TaskKindMaintain && state.Decode(state.Value{Data: t.Input}, input) == nil && input.DryRun
}

// TaskReply returns a reply with a task, or the error.
func TaskReply(t *tasks.Info, err error) (*Reply[management.Task], error) {
	if err != nil {
		return nil, err
	}
	return JSON(t.Index, TaskOf(t))
}
