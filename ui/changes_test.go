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
	for _, c := range []struct{ operation, summary, want string }{
		{"commit", "append +1200 rows", "added 1,200 rows to"},
		{"commit", "append", "added rows to"},
		{"commit", "delete -1 rows", "deleted 1 row from"},
		{"commit", "overwrite +5 rows -7 rows", "replaced 7 rows with 5 rows in"},
		{"commit", "delete, 1000 position deletes", "deleted rows (1,000 position deletes) from"},
		{"commit", "overwrite +2 rows, 2 equality deletes", "changed rows (+2 rows, 2 equality deletes) in"},
		{"commit", "append +2 rows; branch audit at snapshot 7", "added 2 rows and set the branch audit in"},
		{"commit", "schema 1 (+<b>)", "added the column <b> to"},
		{"commit", "schema 2 (+b, -a); sort order 1; set x; unset y", "changed the schema (+b, -a), changed the sort order, set x and made 1 more change in"},
		{"commit", "files rewritten (compact)", "compacted files of"},
		{"commit", "of a later release", "made a change (of a later release) to"},
		{"commit", "", "changed the table"},
		{"create", "format version 2 at s3://b/t", "created the table"},
		{"rename", "from a.old", "renamed the table a.old to"},
		{"drop", "with purge", "dropped and purged the table"},
	} {
		a := newAPI()
		a.answers["GET /management/v1/warehouses/default/changes"] = fmt.Sprintf(`{"changes":[{"kind":"table","by":{"name":"airflow"},"time":"2020-01-02T03:04:05Z",
			"path":["a","t"],"from":["a","old"],"today":["a","now"],"operation":%q,"summary":%q}]}`, c.operation, c.summary)
		w := get(t, a, "/ui/catalog/changes")
		wantWords(t, w, "airflow "+c.want+" a.t |", "days ago")
		wantText(t, w, http.StatusOK, `href="/ui/catalog/table?in=a&amp;in=now&amp;warehouse=default"`)
	}
}
