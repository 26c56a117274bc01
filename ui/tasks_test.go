package ui_test

import "testing"

func TestTasksMarkDryRuns(t *testing.T) {
	t.Parallel()
	const tasksAPI = "GET /management/v1/tasks"
	a := newAPI()
	a.responses[tasksAPI] = `{"tasks":[{"kind":"maintain","status":"done","dry_run":true}]}`
	wantWords(t, get(t, a, "/ui/tasks"), "dry run")

	a.responses[tasksAPI] = `{"tasks":[{"kind":"maintain","status":"done"}]}`
	wantNoText(t, get(t, a, "/ui/tasks"), "dry run")
}
