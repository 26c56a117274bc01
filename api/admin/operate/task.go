package operate

import (
	"context"

	"github.com/floeberg/floeberg/api/admin/internal/route"
	"github.com/floeberg/floeberg/api/management"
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

func (a *API) listTasks(ctx context.Context, c *serve.Call, _ route.NoBody) (*route.Reply[management.TaskList], error) {
	status, err := taskStatus(c)
	if err != nil {
		return nil, err
	}
	p, err := route.Page(c)
	if err != nil {
		return nil, err
	}
	p.Reversed, err = route.BoolParam(c, "newest_first")
	if err != nil {
		return nil, err
	}
	list, err := a.Tasks.List(ctx, c.Read, status, p)
	if err != nil {
		return nil, err
	}
	body := management.TaskList{Tasks: make([]management.Task, 0, len(list.Tasks)), NextPageToken: list.Next}
	for i := range list.Tasks {
		body.Tasks = append(body.Tasks, route.TaskOf(&list.Tasks[i]))
	}
	return route.JSON(list.Index, body)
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

func (a *API) showTask(ctx context.Context, c *serve.Call, _ route.NoBody) (*route.Reply[management.Task], error) {
	return route.TaskReply(a.Tasks.Get(ctx, c.Read, c.Param("task")))
}

func (a *API) cancelTask(ctx context.Context, c *serve.Call, _ route.NoBody) (*route.Reply[management.Task], error) {
	return route.TaskReply(a.Tasks.Cancel(ctx, c.Change(), c.Param("task")))
}
