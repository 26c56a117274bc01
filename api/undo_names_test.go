package api_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/test/helpers/apitest"
	"github.com/floeberg/floeberg/test/helpers/client"
	"github.com/floeberg/floeberg/test/helpers/long"
)

const adminAndWriters = `permit (principal in Floeberg::Group::"admin", action, resource);
	permit (principal, action in [Floeberg::Action::"Read", Floeberg::Action::"Write"], resource);`

// Undoing a table swap must not leave the name unused. The undo moves the new table away only if it can restore the old table under that
// name.
func TestUndoOfASwapLeavesTheNameFilled(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		drop, as string
		back     bool
	}{
		"dropped": {"", "admin", true},
		"hidden":  {"", "writer", false},
		"purged":  {"?purgeRequested=true", "admin", false},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			l := newLake(t)
			l.PutPolicies("", adminAndWriters)
			old, built := l.create("n.t", ""), l.create("n.tmp", "")
			at := l.now()
			l.rename("n.t", "n.backup")
			l.rename("n.tmp", "n.t")
			l.do(204, "DELETE", tableAt("n.backup")+tc.drop, nil)
			req, want := l.undoOf("n.t", at), old
			if p := l.preview(tc.as, "n.t", at, ""); p.Whole() != tc.back {
				t.Errorf("%+v", p)
			}
			if !tc.back {
				l.doAs(tc.as, 409, "POST", ownPath+"/undo", req)
				req.Partial, want = true, built
			}
			result := apitest.Decode[management.UndoResult](t, l.doAs(tc.as, 200, "POST", ownPath+"/undo", req))
			if got := l.load("n.t"); got.Metadata.UUID != want.Metadata.UUID || tc.back != (len(result.LeftOut) == 0) {
				t.Errorf("%+v, %+v", got.Metadata, result)
			}
		})
	}
}

func TestUndoFillsTheNamesThatItVacates(t *testing.T) {
	t.Parallel()
	l := newLake(t)
	a, b := l.create("n.a", ""), l.create("n.b", "")
	l.create("n.other", "")
	at := l.now()
	l.rename("n.b", "n.c")
	l.rename("n.a", "n.b")
	other := l.append("n.other", "main")
	l.undo("n.a", at)
	if l.load("n.a").Metadata.UUID != a.Metadata.UUID || l.load("n.b").Metadata.UUID != b.Metadata.UUID || l.load("n.other").Metadata.Current() != other {
		t.Errorf("%+v", l.preview("admin", "n", at, ""))
	}
}

func TestUndoByOnePrincipalLeavesNoNameEmpty(t *testing.T) {
	t.Parallel()
	l := newLake(t)
	l.PutPolicies("", adminAndWriters)
	l.create("n.t", "")
	at := l.now()
	l.do(204, "DELETE", tableAt("n.t"), nil)
	l.doAs("writer", 200, "POST", "/v1/default/namespaces/n/tables", `{"name":"t","schema":`+column+`}`)
	req := l.undoOf("n", at)
	req.By = "writer"
	l.refused(200, "does not come back", "POST", ownPath+"/undo", req)
	l.load("n.t")
}

func TestEachStepOfALargeUndoLeavesNamesFilled(t *testing.T) {
	long.UnderRace(t)
	t.Parallel()
	l := newLake(t)
	old := l.create("n.a", "")
	at := l.now()
	l.do(204, "DELETE", tableAt("n.a"), nil)
	l.create("n.a", "")
	for i := range 1000 {
		l.create(fmt.Sprint("n.t", i), "")
	}
	result := apitest.Decode[management.UndoResult](t, l.do(200, "POST", ownPath+"/undo", l.undoOf("n", at)))
	if result.Left != 1 || l.load("n.a").Metadata.UUID != old.Metadata.UUID {
		t.Errorf("%+v", result)
	}
}

func TestUndoTellsOfObjectsWhosePastIsHidden(t *testing.T) {
	t.Parallel()
	l := newLake(t)
	l.PutPolicies("", adminAndWriters+`forbid (principal in Floeberg::Group::"writer", action, resource) when { resource has top && resource.top == "hr" };`)
	l.do(200, "POST", "/v1/default/namespaces", client.Object{"namespace": levels("hr")})
	l.create("hr.secret", "")
	l.create("n.gone", "")
	at := l.now()
	l.rename("hr.secret", "n.open")
	l.do(204, "DELETE", tableAt("n.gone"), nil)
	p := l.preview("writer", "n", at, "")
	told := fmt.Sprint(p.Remarks(func(path []string) string { return strings.Join(path, ".") }), p)
	if !strings.Contains(told, "not back: n.open") || !strings.Contains(told, "LoadDropped") || strings.Contains(told, "secret") || strings.Contains(told, "gone") {
		t.Error(told)
	}
}

func TestAnEnginesCompactionIsNoAuthor(t *testing.T) {
	t.Parallel()
	l := newLake(t)
	l.PutPolicies("", adminAndWriters)
	write := func(as, name, operation string) int64 {
		id := client.NewSnapshotID()
		_, updates := l.load(name).Append("main", id)
		updates[0]["snapshot"].(client.Object)["summary"] = client.Object{"operation": operation, "floeberg.maintenance": "compact"}
		l.doAs(as, 200, "POST", tableAt(name), commitOf(updates...))
		return id
	}
	l.create("n.t", "")
	l.create("n.faked", "")
	good, genuine := write("admin", "n.t", "append"), write("admin", "n.faked", "append")
	at := l.now()
	write("writer", "n.t", "append")
	write("admin", "n.t", "replace")
	req := l.undoOf("n", at)
	req.By = "writer"
	if l.do(200, "POST", ownPath+"/undo", req); l.load("n.t").Metadata.Current() != good {
		t.Error("the writer's rows stay")
	}
	write("writer", "n.faked", "replace")
	if l.undo("n", at); l.load("n.faked").Metadata.Current() != genuine {
		t.Error("a commit that only claims to be maintenance stays")
	}
}

func TestUndoOfATableBringsItsNamespacesBack(t *testing.T) {
	t.Parallel()
	l := newLake(t)
	l.do(200, "POST", "/v1/default/namespaces", client.Object{"namespace": levels("n.in")})
	l.create("n.in.t", "")
	l.create("n.in.other", "")
	at := l.now()
	for _, path := range []string{tableAt("n.in.t"), tableAt("n.in.other"), "/v1/default/namespaces/n%1Fin", "/v1/default/namespaces/n"} {
		l.do(204, "DELETE", path, nil)
	}
	l.refused(404, "namespace undrop", "POST", ownPath+"/undrop", undropOf("n.in.t"))
	l.undo("n.in.t", at)
	l.load("n.in.t")
	l.do(404, "GET", tableAt("n.in.other"), nil)
}

func TestPreviewOfASwapFollowsTheName(t *testing.T) {
	t.Parallel()
	l := newLake(t)
	l.do(200, "PATCH", ownPath, client.Object{"purge_delay_seconds": 3600})
	for name, rows := range map[string]string{"n.t": "1000", "n.tmp": "3"} {
		_, updates := l.create(name, "").Append("main", client.NewSnapshotID())
		snapshot := updates[0]["snapshot"].(client.Object)
		snapshot["summary"] = client.Object{"operation": "append", "total-records": rows}
		if err := l.Store.Put(t.Context(), snapshot["manifest-list"].(string), []byte("list")); err != nil {
			t.Fatal(err)
		}
		l.do(200, "POST", tableAt(name), commitOf(updates...))
	}
	at := l.now()
	l.do(204, "DELETE", tableAt("n.t")+"?purgeRequested=true", nil)
	l.rename("n.tmp", "n.t")
	p := l.preview("admin", "n.t", at, "")
	s := &p.Steps[1]
	now, after := p.RowsByName()(s)
	if told := fmt.Sprint(s.Warnings); now != "3" || after != "1000" || !strings.Contains(told, "Streaming readers") || !strings.Contains(told, "purge") {
		t.Errorf("%s rows become %s: %+v", now, after, p)
	}
}

func TestUndoIsNotWholeWithoutATableThatLeftItsCallersSight(t *testing.T) {
	t.Parallel()
	l := newLake(t)
	l.PutPolicies("", adminAndWriters+`forbid (principal in Floeberg::Group::"writer", action, resource) when { resource has top && resource.top == "hr" };`)
	l.do(200, "POST", "/v1/default/namespaces", client.Object{"namespace": levels("hr")})
	l.create("n.t", "")
	at := l.now()
	l.rename("n.t", "hr.t")
	if w := l.doAs("writer", 409, "POST", ownPath+"/undo", l.undoOf("n", at)); strings.Contains(w.Body.String(), "hr") {
		t.Error(w.Body)
	}
}
