package ui

import (
	"net/url"
	"strings"

	"github.com/a-h/templ"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/api/management"
)

const tasksPath = "/ui/tasks"

var cancelTask = &change{
	page: tasksPath, name: "cancel", button: "Cancel task", ask: "Cancel %s?", done: "The task was cancelled.", dangerous: true,
	consequences: []string{"This is permanent and undoes nothing. A cancelled purge leaves the remaining files, and no later task deletes them."},
	send:         callWithID(management.OpCancelTask),
	describe: func(r *request, id string) string {
		task, err := client.Call(r.Context(), r.api, management.OpShowTask.At(id))
		if err != nil {
			return "the task " + id
		}
		return "the " + taskText(task)
	},
}

// taskText names a task by its kind and its table.
func taskText(t *management.Task) string {
	return t.Kind + " task for " + subjectOf(t) + " in " + t.Warehouse
}

func (c *console) tasks(r *request) (templ.Component, error) {
	query := url.Values{"page_size": {"50"}, "page_token": {r.FormValue("page")}, "newest_first": {"true"}}
	if status := r.FormValue("status"); status != "" {
		query.Set("status", status)
	}
	list, err := client.Call(r.Context(), r.api, management.OpListTasks.With(query))
	return tasksPage(r, list), err
}

// statusTabs returns the links that select tasks by their status.
func (r *request) statusTabs() (all []tab) {
	for _, status := range []string{"", "waiting", "running", "done", "cancelled"} {
		all = append(all, tab{name: orElse(status, "all"), link: r.with("status", status, "page", ""), current: r.FormValue("status") == status})
	}
	return all
}

var taskTones = map[string]string{"waiting": "warn", "running": "info", "done": "good"}

// subjectOf returns the name of a task's table. For a task without one, it returns "NAMESPACE.*", or "*" if there is no namespace either.
func subjectOf(t *management.Task) string {
	if t.Name == "" {
		return strings.TrimPrefix(client.Name(t.Namespace).String()+".*", ".")
	}
	return append(append(client.Name{}, t.Namespace...), t.Name).String()
}
