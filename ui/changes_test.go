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
