package api_test

import (
	"bytes"
	"encoding/json"
	"strings"
	"testing"
	"time"

	"github.com/floeberg/floeberg/test/helpers/client"
)

func creationAt(name, location string, properties client.Object) client.Object {
	return client.Object{"name": name, "location": location, "schema": json.RawMessage(column), "properties": properties}
}

// hideFromWriter forbids the principal writer to read the tables with the label secret.
const hideFromWriter = allWrite + `forbid (principal in Floeberg::Group::"writer", action == Floeberg::Action::"LoadTable", resource is Floeberg::Table)
	when { resource.labels.contains("secret") };`

func (l *lake) hide(name string) {
	l.t.Helper()
	l.PutPolicies("", hideFromWriter)
	l.do(204, "PATCH", "/management/v1/labels?warehouse=default&namespace=n&table="+strings.TrimPrefix(name, "n."), `{"labels":{"secret":"yes"}}`)
}

func TestDirectoriesOfAHiddenTableAreRefused(t *testing.T) {
	t.Parallel()
	for name, leave := range map[string]func(*lake){
		"waiting purge": func(l *lake) { l.do(204, "DELETE", tableAt("n.pay")+"?purgeRequested=true", nil) },
		"unregistered":  func(l *lake) { l.do(200, "POST", tableAt("n.pay")+"/unregister", nil) },
		"forgotten drop": func(l *lake) {
			l.do(204, "DELETE", tableAt("n.pay"), nil)
			l.pass(8 * day)
			l.pass(8 * day)
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			refuseDirectories(t, leave)
		})
	}
}

func refuseDirectories(t *testing.T, leave func(*lake)) {
	l := newSharedLake(t)
	const tables = "/v1/default/namespaces/n/tables"
	root := l.Root + "/default/"
	hidden := l.tableIn(l.do(200, "POST", tables, creationAt("pay", root+"hr/pay", client.Object{"write.data.path": root + "files/pay"})))
	l.append("n.pay", "main")
	doc, err := l.Store.Get(t.Context(), l.load("n.pay").MetadataLocation, 1<<20)
	if err != nil {
		t.Fatal(err)
	}
	// The second copy of the metadata has a different table location. Only its manifest list is still in the original table's directory.
	moved := bytes.Replace(doc, []byte(`"`+root+`hr/pay"`), []byte(`"`+root+`moved"`), 1)
	for name, body := range map[string][]byte{"copy": doc, "moved": bytes.ReplaceAll(moved, []byte("files/pay"), []byte("moved/data"))} {
		if err := l.Store.Put(t.Context(), root+name+"/00009-a.metadata.json", body); err != nil {
			t.Fatal(err)
		}
	}
	l.create("n.mine", "")
	l.hide("n.pay")
	leave(l)
	l.do(204, "DELETE", labelsAt("n.pay"), nil) // Unlabel the name. The label still protects the table's files.

	refused := func(path string, body client.Object) {
		t.Helper()
		if w := l.doAs("writer", 403, "POST", path, body); !strings.Contains(w.Body.String(), "has left files") {
			t.Errorf("%v: %s", body, w.Body)
		}
	}
	for _, folder := range []string{"hr", "hr/pay", "hr/pay/data", "files", "files/pay", "files/pay/a"} {
		folder = root + folder
		staged := creationAt("x", folder, client.Object{})
		staged["stage-create"] = true
		refused(tables, staged)
		refused(tables, creationAt("pay", folder, client.Object{}))
		refused(tables, creationAt("x", root+"free", client.Object{"write.data.path": folder}))
		refused(tableAt("n.mine"), commitOf(client.Object{"action": "set-location", "location": folder}))
		refused(tableAt("n.mine"), commitOf(client.SetProperty("write.metadata.path", folder)))
		view := creationAt("v", folder, client.Object{})
		view["view-version"] = json.RawMessage(`{"version-id":1,"timestamp-ms":1,"schema-id":0,"summary":{},"default-namespace":["n"],
			"representations":[{"type":"sql","sql":"select 1","dialect":"spark"}]}`)
		refused("/v1/default/namespaces/n/views", view)
	}
	for _, file := range []string{hidden.MetadataLocation, root + "copy/00009-a.metadata.json", root + "moved/00009-a.metadata.json"} {
		refused("/v1/default/namespaces/n/register", client.Object{"name": "x", "metadata-location": file})
	}

	l.doAs("writer", 200, "POST", tables, client.Object{"name": "pay", "schema": json.RawMessage(column)})
	l.doAs("writer", 200, "POST", tables, creationAt("beside", root+"hr/payroll", client.Object{}))
	l.doAs("reader", 200, "POST", tables, creationAt("successor", root+"hr/pay", client.Object{}))
}

func TestPrincipalsTakeTurnsAtReplacingATableAtOneLocation(t *testing.T) {
	t.Parallel()
	l := newSharedLake(t)
	root := l.Root + "/default/"
	create := creationAt("t", root+"fixed", client.Object{"write.data.path": root + "data"})
	l.do(200, "POST", "/v1/default/namespaces/n/tables", create)
	for _, turn := range [][2]string{{"writer", "reader"}, {"reader", "writer"}, {"writer", "reader"}} {
		l.doAs(turn[0], 204, "DELETE", tableAt("n.t")+"?purgeRequested=true", nil)
		l.doAs(turn[1], 200, "POST", "/v1/default/namespaces/n/tables", create)
	}
	if l.pass(time.Hour); l.purges() != 3 {
		t.Errorf("%d of 3 purges have begun", l.purges())
	}
}

func TestUndoTakesNoFolderOfAHiddenPurge(t *testing.T) {
	t.Parallel()
	l := newSharedLake(t)
	l.create("n.mine", "here")
	at := l.now()
	l.doAs("writer", 204, "DELETE", tableAt("n.mine"), nil)
	l.create("n.hidden", "here")
	l.hide("n.hidden")
	l.do(204, "DELETE", tableAt("n.hidden")+"?purgeRequested=true", nil)
	l.doAs("writer", 403, "POST", ownPath+"/undrop", undropOf("n.mine"))
	if problem := l.preview("writer", "n.mine", at, "").Steps[0].Problem; problem == nil || !strings.Contains(*problem, "has left files") {
		t.Errorf("the problem is %v", problem)
	}
	l.do(200, "POST", ownPath+"/undo", l.undoOf("n.mine", at))
}
