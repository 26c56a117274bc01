package management

import (
	"net/http"
)

// The operations on tasks.
var (
	OpListTasks = declare[None, TaskList](Declaration{
		ID: "listTasks", Tag: "tasks", Method: http.MethodGet, Path: pathRoot + "/tasks", Permission: "ListTasks",
		Summary:     "List tasks",
		Description: "The oldest first. Ended tasks stay listed for seven days.",
		Query: []Parameter{
			{Name: "status", Schema: "enum: [waiting, running, done, cancelled]", Description: "Only tasks with this status."},
			{Name: "newest_first", AllowEmpty: true, Schema: "type: boolean", Description: "Reverse the order."},
			pageToken, pageSize,
		},
		Returns: "The tasks.",
	})

	OpShowTask = declare[None, Task](Declaration{
		ID: "showTask", Tag: "tasks", Method: http.MethodGet, Path: pathRoot + "/tasks/{task}", Permission: "ListTasks",
		Summary: "Show a task",
		Returns: "The task.",
	})

	OpCancelTask = declare[None, Task](Declaration{
		ID: "cancelTask", Tag: "tasks", Method: http.MethodPost, Path: pathRoot + "/tasks/{task}/cancel", Permission: "CancelTask", Change: "CancelTask",
		Summary:     "Cancel a task",
		Description: "This undoes nothing. A task that has ended stays unchanged.",
		Returns:     "The changed task.",
	})
)
