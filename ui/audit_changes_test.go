package ui_test

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
)

func TestAuditPageHasOneRowForAChange(t *testing.T) {
	t.Parallel()
	record := func(table, fields string) string {
		return fmt.Sprintf(`{"node":"n1","request_id":"r","principal":"p","operation":"DropTable","object":{"kind":"Table","namespace":["a"],"name":%q},%s}`, table, fields)
	}
	const allowed = `"event":"decision","decision":"allow","policies":["cluster/writers"]`
	a := newAPI()
	a.responses["GET /management/v1/audit"] = `{"records":[` + strings.Join([]string{
		record("done", `"event":"outcome","status":204`), record("done", allowed), record("done", allowed),
		record("done", `"event":"decision","decision":"deny"`), record("unfinished", allowed),
	}, ",") + `]}`
	w := get(t, a, "/ui/audit")
	wantRows(t, w, 3, "")
	wantText(t, w, http.StatusOK, ">204<", ">deny<", "a.unfinished")
	if n := strings.Count(w.Body.String(), ">cluster/writers<"); n != 2 {
		t.Errorf("the policy is named %d times, want once for each allowed change", n)
	}
	wantRows(t, get(t, a, "/ui/audit?request_id=r"), 5, "")
}
