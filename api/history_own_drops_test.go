package api_test

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/google/uuid"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/api/serve"
	"github.com/floeberg/floeberg/test/helpers/client"
)

// allWrite gives each principal the permissions of the built-in group writer.
const allWrite = `permit (principal in Floeberg::Group::"admin", action, resource);
	permit (principal, action in [Floeberg::Action::"Read", Floeberg::Action::"Write"], resource);`

// newSharedLake returns a lake in which all principals write, and purges wait for a minute.
func newSharedLake(t *testing.T) *lake {
	t.Helper()
	l := newLake(t)
	l.PutPolicies("", allWrite)
	l.do(200, "PATCH", ownPath, client.Object{"purge_delay_seconds": 60})
	return l
}

func TestPrincipalSeesItsOwnDropsAndNoOthers(t *testing.T) {
	t.Parallel()
	l := newSharedLake(t)
	l.create("n.mine", "")
	l.create("n.theirs", "")
	at := l.now()
	l.doAs("writer", 204, "DELETE", tableAt("n.mine")+"?purgeRequested=true", nil)
	l.do(204, "DELETE", tableAt("n.theirs"), nil)
	events, _ := l.feed("writer", "default@"+at, client.Object{})
	for _, told := range []string{fmt.Sprint(events), fmt.Sprint(l.dropped("writer")), l.doAs("writer", 200, "GET", "/v1/default@"+at+"/namespaces/n/tables", nil).Body.String()} {
		if !strings.Contains(told, "mine") || strings.Contains(told, "theirs") {
			t.Errorf("the writer is told: %s", told)
		}
	}
	if others := l.dropped("reader"); len(others) > 0 {
		t.Errorf("another principal sees %+v", others)
	}
	l.doAs("writer", 200, "GET", pathOf("default@"+at, "table", "n.mine"), nil)
	l.doAs("writer", 404, "GET", pathOf("default@"+at, "table", "n.theirs"), nil)
	l.doAs("writer", 403, "POST", ownPath+"/undrop", undropOf("n.theirs"))
	l.doAs("writer", 403, "POST", ownPath+"/purge", management.PurgeNow{Path: levels("n.mine"), ID: l.dropped("writer")[0].ID})

	undrop := l.ask("writer", "POST", ownPath+"/undrop", `{"kind":"table","path":["n","mine"]}`)
	undrop.Header = http.Header{serve.IdempotencyKeyHeader: {uuid.NewString()}}
	for range 2 {
		if w := undrop.Of(l); w.Code != 204 {
			t.Fatalf("%d: %s", w.Code, w.Body)
		}
	}
	l.load("n.mine")
}

func TestOwnDropNeedsThePermissionsOfToday(t *testing.T) {
	t.Parallel()
	l := newSharedLake(t)
	l.create("n.t", "")
	l.doAs("writer", 204, "DELETE", tableAt("n.t"), nil)
	for _, action := range []string{"CreateTable", "LoadTable", "LoadDropped"} {
		l.PutPolicies("", allWrite+`forbid (principal in Floeberg::Group::"writer", action == Floeberg::Action::"`+action+`", resource);`)
		if list, w := l.dropped("writer"), l.send("writer", "POST", ownPath+"/undrop", undropOf("n.t")); len(list) > 0 || w.Code == 204 {
			t.Errorf("without %s the writer sees %+v, and its undrop gets %d", action, list, w.Code)
		}
	}
}

func TestPrincipalUndoesItsOwnDropsAndItsOwnUndo(t *testing.T) {
	t.Parallel()
	l := newSharedLake(t)
	empty := l.now()
	l.do(200, "POST", "/v1/default/namespaces", client.Object{"namespace": levels("n.sub")})
	l.create("n.sub.t", "")
	l.do(200, "POST", "/v1/default/namespaces/n%1Fsub/views", `{"name":"v","properties":{},"schema":`+column+`,"view-version":{"version-id":1,"timestamp-ms":1,"schema-id":0,
		"summary":{},"default-namespace":["n"],"representations":[{"type":"sql","sql":"select 1","dialect":"spark"}]}}`)
	full := l.now()
	paths := []string{pathOf("default", "view", "n.sub.v"), tableAt("n.sub.t"), "/v1/default/namespaces/n%1Fsub"}
	expect := func(status int) {
		t.Helper()
		for _, path := range paths {
			l.do(status, "GET", path, nil)
		}
	}
	l.doAs("writer", 200, "POST", ownPath+"/undo", l.undoOf("n", empty))
	expect(404)
	l.doAs("writer", 200, "POST", ownPath+"/undo", l.undoOf("n", full))
	expect(200)

	for _, path := range paths {
		l.doAs("writer", 204, "DELETE", path, nil)
	}
	for _, object := range [][2]string{{"namespace", "n.sub"}, {"table", "n.sub.t"}, {"view", "n.sub.v"}} {
		l.doAs("writer", 204, "POST", ownPath+"/undrop", management.Undrop{Kind: object[0], Path: levels(object[1])})
	}
	expect(200)
}

func TestPrincipalIsToldOfItsOwnPurge(t *testing.T) {
	t.Parallel()
	l := newLake(t)
	l.PutPolicies("", allWrite)
	l.create("n.t", "")
	at := l.now()
	l.doAs("writer", 204, "DELETE", tableAt("n.t")+"?purgeRequested=true", nil)
	l.doAs("writer", 410, "GET", pathOf("default@"+at, "table", "n.t"), nil)
	l.doAs("reader", 404, "GET", pathOf("default@"+at, "table", "n.t"), nil)
	if events, _ := l.feed("writer", "default@"+at, client.Object{}); !slices.Equal(typesOf(events), []string{"drop-table"}) {
		t.Errorf("%+v", events)
	}
}
