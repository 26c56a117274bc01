package management

import (
	"context"
	"time"

	"github.com/floeberg/floeberg/api/serve"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/internal/tasks"
)

// Tasks lists and cancels tasks.
type Tasks interface {
	// List returns tasks, optionally of one status.
	List(ctx context.Context, read ledger.Read, status tasks.Status, page ledger.Page) (*tasks.List, error)
	// Get returns one task.
	Get(ctx context.Context, read ledger.Read, id string) (*tasks.Info, error)
	// Cancel cancels a task.
	Cancel(ctx context.Context, change ledger.Change, id string) (*tasks.Info, error)
}

// Task is work that outlives its request.
type Task struct {
	ID           string              `json:"id"`
	Kind         string              `json:"kind" schema:"enum: [purge, maintain, measure]"`
	Status       string              `json:"status" schema:"enum: [waiting, running, done, cancelled]"`
	CreatedAt    time.Time           `json:"created_at"`
	Principal    string              `json:"principal" doc:"The principal that requested the task."`
	Warehouse    string              `json:"warehouse"`
	Namespace    []string            `json:"namespace"`
	Name         string              `json:"name" doc:"The former name of the table. Empty for a measurement."`
	Node         *string             `json:"node" doc:"The node that works on it."`
	Failures     int                 `json:"failures" doc:"Number of failed attempts."`
	LastError    *string             `json:"last_error" doc:"The error of the last failed attempt."`
	RetryAt      *time.Time          `json:"retry_at" doc:"Time of the next attempt."`
	FilesDeleted uint64              `json:"files_deleted"`
	FilesKept    uint64              `json:"files_kept" doc:"Number of files that are not deleted: those outside of the table's own directories, and those that another table may need, for which a later task follows."`
	FilesLeft    uint64              `json:"files_left" doc:"Number of files that a purge has left in the table's directories because the table does not refer to them, as after a failed write."`
	FinishedAt   *time.Time          `json:"finished_at"`
	Step         string              `json:"step,omitempty" doc:"What a maintenance run does now, for people."`
	Results      []MaintenanceResult `json:"results,omitempty"`
}

// TaskList is a page of tasks.
type TaskList struct {
	Tasks         []Task `json:"tasks"`
	NextPageToken string `json:"next_page_token,omitempty" doc:"Token of the next page. Missing on the last page."`
}

func taskOf(t *tasks.Info) Task {
	return Task{
		ID: t.ID, Kind: t.Kind, Status: string(t.Status), CreatedAt: t.Created, Principal: t.Principal,
		Warehouse: t.Warehouse, Namespace: append([]string{}, t.Namespace...), Name: t.Name,
		Node: optionalText(t.Node), Failures: t.Failures, LastError: optionalText(t.LastError), RetryAt: optionalTime(t.RetryAt),
		FilesDeleted: t.FilesDeleted, FilesKept: t.FilesKept, FilesLeft: t.FilesLeft, FinishedAt: optionalTime(t.Finished),
		Step: t.Step, Results: resultsOf(t.Results),
	}
}

func optionalText(text string) *string {
	if text == "" {
		return nil
	}
	return &text
}

func optionalTime(t time.Time) *time.Time {
	if t.IsZero() {
		return nil
	}
	return &t
}

func (a *api) listTasks(ctx context.Context, c *serve.Call) (*serve.Reply, error) {
	status, err := taskStatus(c)
	if err != nil {
		return nil, err
	}
	p, err := page(c)
	if err != nil {
		return nil, err
	}
	list, err := a.Tasks.List(ctx, c.Read, status, p)
	if err != nil {
		return nil, err
	}
	body := TaskList{Tasks: make([]Task, 0, len(list.Tasks)), NextPageToken: list.Next}
	for i := range list.Tasks {
		body.Tasks = append(body.Tasks, taskOf(&list.Tasks[i]))
	}
	return serve.JSON(list.Index, body)
}

// taskStatus parses the status filter; "" matches all.
func taskStatus(c *serve.Call) (tasks.Status, error) {
	if !c.Query.Has("status") {
		return "", nil
	}
	text := c.Query.Get("status")
	for _, status := range tasks.Statuses() {
		if text == string(status) {
			return status, nil
		}
	}
	return "", serve.BadRequest("Invalid query: status must be one of %v, not %q", tasks.Statuses(), text)
}

func (a *api) showTask(ctx context.Context, c *serve.Call) (*serve.Reply, error) {
	return taskReply(a.Tasks.Get(ctx, c.Read, c.Param("task")))
}

func (a *api) cancelTask(ctx context.Context, c *serve.Call) (*serve.Reply, error) {
	return taskReply(a.Tasks.Cancel(ctx, c.Change(), c.Param("task")))
}

func taskReply(t *tasks.Info, err error) (*serve.Reply, error) {
	if err != nil {
		return nil, err
	}
	return serve.JSON(t.Index, taskOf(t))
}
