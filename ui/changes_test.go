package ui_test

import (
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strconv"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/ui"
)

func TestChangesFollowEmptyPages(t *testing.T) {
	t.Parallel()
	for empty, want := range map[int]string{7: "budget", 1000: ">More<"} {
		a, page := newAPI(), httptest.NewRecorder()
		r := httptest.NewRequest(http.MethodGet, "/ui/catalog/changes?warehouse=default", nil)
		r.AddCookie(&http.Cookie{Name: "floeberg_key", Value: key})
		ui.New(ui.Options{SignIn: true, NodeID: "n1", Logger: slog.New(slog.DiscardHandler)})(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			switch read, _ := strconv.Atoi(r.FormValue("page_token")); {
			case !strings.HasSuffix(r.URL.Path, "/changes"):
				a.ServeHTTP(w, r)
			case read < empty:
				fmt.Fprintf(w, `{"changes":[],"next_page_token":"%d"}`, read+1)
			default:
				fmt.Fprint(w, `{"changes":[{"revision":1,"kind":"table","path":["finance","budget"],"operation":"create"}]}`)
			}
		})).ServeHTTP(page, r)
		wantText(t, page, http.StatusOK, want)
	}
}

func TestChangesAreSentences(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ operation, details, want string }{
		{"commit", `{"type":"snapshot","added_rows":1200}`, "added 1,200 rows to"},
		{"commit", `{"type":"snapshot","operation":"append"}`, "added rows to"},
		{"commit", `{"type":"snapshot","deleted_rows":1}`, "deleted 1 row from"},
		{"commit", `{"type":"snapshot","added_rows":5,"deleted_rows":7}`, "replaced 7 rows with 5 rows in"},
		{"commit", `{"type":"snapshot","position_deletes":1000}`, "deleted rows (1,000 position deletes) from"},
		{"commit", `{"type":"snapshot","added_rows":2,"equality_deletes":2}`, "changed rows (+2 rows, 2 equality deletes) in"},
		{"commit", `{"type":"snapshot","added_rows":2},{"type":"set-ref","ref":"audit","ref_type":"branch"}`, "added 2 rows and set the branch audit in"},
		{"commit", `{"type":"schema","added_columns":["<b>; a, b"],"count":1}`, "added the column <b>; a, b to"},
		{
			"commit", `{"type":"schema","added_columns":["b"],"dropped_columns":["a"],"count":2},{"type":"sort-order"},{"type":"set-properties","properties":["x"]},{}`,
			"changed the schema (+b, -a), changed the sort order, set x and made 1 more change in",
		},
		{"commit", `{"type":"rewrite","operation":"compact"}`, "compacted files of"},
		{"commit", `{"type":"later"}`, "made a change (later) to"},
		{"commit", "", "changed the table"},
		{"create", "", "created the table"},
		{"rename", "", "renamed the table a.old to"},
	} {
		a := newAPI()
		a.responses["GET /management/v1/warehouses/default/changes"] = fmt.Sprintf(`{"changes":[{"kind":"table","by":{"name":"airflow"},"time":"2020-01-02T03:04:05Z",
			"path":["a","t"],"from":["a","old"],"today":["a","now"],"operation":%q,"details":[%s]}]}`, c.operation, c.details)
		w := get(t, a, "/ui/catalog/changes")
		wantWords(t, w, "airflow "+c.want+" a.t |", "days ago")
		wantText(t, w, http.StatusOK, `href="/ui/catalog/table?in=a&amp;in=now&amp;warehouse=default"`)
	}
}
