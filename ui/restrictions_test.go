package ui_test

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"regexp"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/api/serve"
)

func TestOwnerManagesMasksAndFilters(t *testing.T) {
	t.Parallel()
	n := newNode(t)
	n.grant("own", "key:olga", "sales")
	n.grant("read", "key:ann", "sales")
	for _, access := range []string{salesAccess, ordersAccess} {
		wantNoText(t, n.open("ann", access), "Masks and row filters")
		masks := n.linkTo(n.open("olga", access), "Masks and row filters")
		filters := n.linkTo(n.open("olga", masks), "New row filter")
		wantText(t, n.submit("olga", masks, url.Values{"column": {"id"}, "for": {"<b>"}}), http.StatusOK, "write group:NAME", `value="&lt;b&gt;"`)
		mask := url.Values{"column": {"id"}, "for": {"key:ann, group:analysts"}}
		wantWords(t, n.submit("ann", masks, mask), "ManageGrants")
		wantWords(t, n.submit("olga", masks, url.Values{"column": {"id"}, "preview": {"yes"}}), "Nothing was changed", "sales.eu.orders", "no shared Trino", "No masks or row filters")
		wantWords(t, n.submit("olga", masks, mask), "The mask applies", "for group:analysts, key:ann", "sales.eu.orders", "direct access: ann")
		wantWords(t, n.submit("olga", masks, mask), "already exists")
		wantWords(t, n.submit("olga", filters, url.Values{"column": {"id"}, "values": {"1, 2"}, "for": {"key:ann"}}), "The filter applies", "SHOW STATS")
		for range 2 {
			drop := n.linkTo(n.open("olga", masks), "Drop")
			wantWords(t, n.open("olga", drop), "sees the hidden data")
			wantWords(t, n.submit("olga", drop, url.Values{}), " was dropped.")
			wantWords(t, n.submit("olga", drop, url.Values{}), "no longer exists")
		}
		wantWords(t, n.open("olga", masks), "No masks or row filters")
	}
}

func TestMaskForEveryoneLeavesAnOwnersPagesAlone(t *testing.T) {
	t.Parallel()
	n := newNode(t, func(o *serve.Options) { o.SharedTrino = true })
	n.grant("own", "key:olga", "sales")
	n.grant("read", "key:ann", "sales")
	pages := strings.Fields(n.crawl("olga"))
	// The comparison ignores times, and the parts of a page that a mask hides or adds.
	varying := regexp.MustCompile(`(?s)<time.*?</time>|<dt>Metadata file</dt>.*?</dd>|<p class="hint">Restricted:.*?</p>|` +
		`<span[^>]*>(only some rows or columns|mask: [\w-]+)</span>|<span id="(duckdb|spark|clickhouse|pyiceberg)">.*?</section>|` +
		`name="(revision|form)" value="[\w-]+"|\s+`)
	show := func(path string) string {
		w := n.open("olga", path)
		return fmt.Sprint(w.Code, varying.ReplaceAllString(w.Body.String(), ""))
	}
	without := map[string]string{}
	for _, path := range pages {
		without[path] = show(path)
	}
	n.send("/management/v1/warehouses/default/restrictions", management.ChangeRestriction{Type: management.TypeMask, Path: []string{"sales"}, Column: "id"})
	for _, path := range pages {
		if regexp.MustCompile(`tab=(preview|access)|/restrictions|/access`).MatchString(path) {
			continue // These pages may differ, because they show rows or the mask itself.
		}
		if diff := cmp.Diff(without[path], show(path)); diff != "" {
			t.Errorf("%s: %s", path, diff)
		}
	}
	for _, path := range pages {
		if w := n.open("ann", path); strings.Contains(w.Body.String(), "metadata.json") && !strings.Contains(path, "/view") && !strings.Contains(path, "/register") {
			t.Errorf("%s shows a metadata file to a restricted reader", path)
		}
	}
	wantWords(t, n.open("ann", "/ui/catalog/table?in=sales&in=eu&in=orders&warehouse=default"), "a mask hides", "Columns", "data")
}

func TestEditReplacesARestriction(t *testing.T) {
	t.Parallel()
	n := newNode(t)
	n.grant("own", "key:olga", "sales")
	n.restrict(management.ChangeRestriction{Type: management.TypeFilter, Column: "data", In: []string{"EU", "a,b"}, AllowDefinerViews: true})
	const list = "/ui/catalog/restrictions?in=sales&warehouse=default"
	edit := n.linkTo(n.open("olga", list), "Edit")
	wantText(t, n.open("olga", edit), http.StatusOK, `value="EU, &#34;a,b&#34;"`, `value="key:ann"`)
	for _, c := range []struct{ values, preview, message, stored string }{
		{`EU, "a,b"`, "", "already exists", `"EU", "a,b"`},
		{"", "", "Invalid filter", `"EU", "a,b"`},
		{"UK", "yes", "Nothing was changed", `"EU", "a,b"`},
		{"UK", "", "The filter applies", `"UK"`},
	} {
		wantWords(t, n.submit("olga", edit, url.Values{"column": {"data"}, "for": {"key:ann"}, "values": {c.values}, "preview": {c.preview}}), c.message)
		wantWords(t, n.open("olga", list), "data in "+c.stored+" for key:ann, allows definer views")
	}
	wantNoText(t, n.open("olga", list), "a,b")
	wantWords(t, n.open("olga", edit), "was changed or dropped")
}

func TestTypoInAnEditLiftsNoMask(t *testing.T) {
	t.Parallel()
	n := newNode(t)
	n.grant("own", "key:olga", "sales")
	n.restrict(management.ChangeRestriction{Type: management.TypeMask, Column: "data"})
	edit := n.linkTo(n.open("olga", "/ui/catalog/restrictions?in=sales&warehouse=default"), "Edit")
	wantWords(t, n.submit("olga", edit, url.Values{"column": {"dtaa"}, "for": {"key:ann"}}), "has or had the column", "tick Future column")
	for _, form := range []url.Values{
		{"column": {"dtaa"}, "for": {"key:ann"}, "future-column": {"yes"}},
		{"column": {"data"}, "for": {"group:analsyts"}},
		{"column": {"data"}, "except": {"key:ann"}},
	} {
		wantWords(t, n.submit("olga", edit, form), "The old mask applies too", "drop the old one")
	}
	w := n.submit("olga", edit, url.Values{"column": {"data"}, "for": {"key:ann"}, "with": {"show-last-4"}})
	wantNoText(t, w, "replace-with-null for key:ann")
	wantWords(t, n.open("olga", edit), "was changed or dropped")
}

func TestLeaksComeBeforeTheMasks(t *testing.T) {
	t.Parallel()
	a := newAPI()
	a.responses["GET /management/v1/warehouses/default/restrictions"] = `{"restrictions":[{"type":"mask","column":"email","on":{"kind":"namespace","path":["a"]},
		"coverage":{"uncovered":{"count":40,"names":["a.plain"]},"revealing":{"count":1,"names":["a.sorted"]}}}]}`
	w := get(t, a, "/ui/catalog/restrictions?in=a")
	wantWords(t, w, "The mask on email can leak data", "can be inferred: a.sorted Rule |", "a.plain and 39 more")
	wantText(t, w, http.StatusOK, "<details><summary>40 without this column")
}

func TestSlipsInTheFormOfAFilter(t *testing.T) {
	t.Parallel()
	n := newNode(t)
	n.grant("own", "key:olga", "sales")
	submit := func(values, holders string) *httptest.ResponseRecorder {
		return n.submit("olga", salesMasks+"&type=filter", url.Values{"column": {"data"}, "values": {values}, "for": {holders}})
	}
	wantText(t, submit("DE , FR,", ""), http.StatusOK, "Entry 3 of Visible values is empty", `value="DE , FR,"`, "No masks or row filters")
	wantWords(t, submit("DE", "group:analysts, owners"), `entry 2 of For: "owners"`)
	w := submit("DE", "group:Analysts")
	wantWords(t, w, "The filter applies", "no API key is in the group Analysts")
	wantNoText(t, w, "did you mean", "analysts")
	wantWords(t, submit(`DE , "a,b" , FR `, "group:analysts , key:ann"), `data in "DE", "FR", "a,b" for group:analysts, key:ann`)
}

func TestEditOfAChangedMaskKeepsItsInput(t *testing.T) {
	t.Parallel()
	n := newNode(t)
	n.restrict(management.ChangeRestriction{Type: management.TypeMask, Column: "data"})
	edit := n.linkTo(n.open("admin", salesMasks), "Edit")
	wantWords(t, n.submit("admin", edit, url.Values{"column": {"data"}, "for": {"key:ann"}, "with": {"show-last-4"}}), "The mask applies", "show-last-4")
	w := n.submit("admin", edit, url.Values{"column": {"data"}, "for": {"key:olga"}})
	wantText(t, w, http.StatusOK, "was changed or dropped", `value="key:olga"`, "Create mask")
	wantNoText(t, w, "for key:olga", `action="/ui/catalog/restrictions?edit=`)
}
