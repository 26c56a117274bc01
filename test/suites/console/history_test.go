//go:build engines

package console_test

import (
	"net/http"

	"github.com/floeberg/floeberg/test/helpers/client"
	"github.com/floeberg/floeberg/test/helpers/must"
)

// undropAndUndo undrops a table, undoes a commit, and then undoes the changes to a namespace. The browser must be on the
// page of the namespace "sales".
func (b *browser) undropAndUndo(all *client.Client) {
	b.t.Helper()
	commit := func(value string) {
		must.Do(b.t, all, http.StatusOK, client.CommitRequest(all, "sales", "regret", nil, []client.Object{client.SetProperty("mood", value)}))
	}
	must.Do(b.t, all, http.StatusOK, client.CreateTableRequest(all, "sales", "regret"))
	commit("good")
	drop := client.Request{Method: http.MethodDelete, Path: all.TablePath("sales", "regret")}
	must.Do(b.t, all, http.StatusNoContent, drop)
	b.follow("Recently dropped")
	b.look("dropped")
	b.followElement(`[aria-label="Restore sales.regret"]`)
	commit("bad")
	b.follow("History")
	b.look("history")
	b.followElement(`[aria-label^="Undo from here: commit"]`)
	b.read("set mood")
	b.read("can itself be undone")
	b.look("undo")
	commit("worse")
	b.follow("Undo")
	b.read("has changed since the preview")
	b.follow("Undo")
	if mood := must.Load(b.t, all, "sales", "regret").Metadata.Properties["mood"]; mood != "good" {
		b.t.Errorf("after the undo the property is %q", mood)
	}
	b.read("Undone")
	b.read("REFRESH TABLE")
	b.look("undone")
	b.follow("sales")
	b.follow("Live changes")
	must.Do(b.t, all, http.StatusOK, client.CommitRequest(all, "sales", "regret", nil, []client.Object{client.SetProperty("regrets", "none")}))
	b.read("set regrets")
	must.Do(b.t, all, http.StatusNoContent, drop)
	b.await("the drop as the newest change", `if (!find("tbody th").innerText.includes("dropped the table sales.regret")) throw shown()`, nil)
	b.look("live changes")
	b.followElement(`[aria-label^="Undo from here: drop"]`)
	b.read("comes back")
	b.follow("Undo")
	must.Load(b.t, all, "sales", "regret")
	b.follow("Show the changes")
	must.Do(b.t, all, http.StatusNoContent, drop)
	b.follow("sales")
}
