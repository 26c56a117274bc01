package ui_test

import (
	"net/url"
	"testing"
)

const (
	runAPI  = "GET /management/v1/warehouses/default/namespaces/a/tables/t/maintain/t1"
	runPage = "/ui/catalog/table/maintain?warehouse=default&in=a&in=t&task=t1"
)

func TestRunSaysThatItHasEnded(t *testing.T) {
	t.Parallel()
	for task, want := range map[string]string{
		`"status":"running","node":"n1"`:                                    "measuring",
		`"status":"waiting","last_error":"no worker"`:                       "Waiting for a retry after: no worker",
		`"status":"done"`:                                                   "The task is done.",
		`"status":"done","last_error":"no worker"`:                          "The task is done.",
		`"status":"done","results":[{"name":"compact","outcome":"failed"}]`: "The task has ended, but a part has failed.",
		`"status":"cancelled"`:                                              "The task was cancelled.",
	} {
		a := newAPI()
		a.responses[runAPI] = `{"step":"measuring",` + task + `}`
		wantWords(t, get(t, a, runPage), want)
	}
}

func TestDryRunSaysThatItChangedNothing(t *testing.T) {
	t.Parallel()
	n := newNode(t)
	page := n.linkTo(n.open("admin", ordersPage), "Maintain")
	wantWords(t, n.submit("admin", page, url.Values{"dry": {"yes"}}), "Dry run: nothing was changed.")
	wantNoText(t, n.submit("admin", page, url.Values{}), "Dry run")

	a := newAPI()
	a.responses[runAPI] = `{"status":"done","dry_run":true,"results":[{"name":"compact","outcome":"done","files_before":7,"files_after":1}]}`
	wantWords(t, get(t, a, runPage), "Would write", "compact | would run |")
	wantNoText(t, get(t, a, runPage), "Files after", "badge good")
}
