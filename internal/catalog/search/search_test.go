package search_test

import (
	"context"
	"crypto/rand"
	"errors"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"sync"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/internal/catalog/search"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/test/helpers/admintest"
	"github.com/floeberg/floeberg/test/helpers/apitest"
)

const searchPath = "/management/v1/search"

// searchFor returns each hit as "KIND PATH MATCH MATCH", in pages of two.
func searchFor(t testing.TB, h http.Handler, as, text string) (hits []string) {
	t.Helper()
	query := url.Values{"q": {text}, "page_size": {"2"}}
	for {
		page := apitest.Decode[management.SearchResult](t, apitest.Ask{Method: "GET", Path: searchPath + "?" + query.Encode(), As: as}.Want(t, h, 200))
		for _, hit := range page.Hits {
			line := hit.Kind + " " + strings.Join(append(hit.Namespace, hit.Name), "/")
			for _, m := range hit.Matches {
				if m.In == "location" {
					m.Text = "…" // the directory differs in each run
				}
				line += " " + strings.Replace(m.String(), ": ", ":", 1)
			}
			hits = append(hits, line)
		}
		if page.NextPageToken == "" {
			return hits
		}
		if len(page.Hits) != 2 {
			t.Errorf("a page that is not the last has %d hits", len(page.Hits))
		}
		query.Set("page_token", page.NextPageToken)
	}
}

func TestSearch(t *testing.T) {
	t.Parallel()
	s, h := admintest.NewNode(t)
	other := admintest.Node(s, "n2")
	expect := func(text string, want ...string) {
		t.Helper()
		if diff := cmp.Diff(want, searchFor(t, other, "", text)); diff != "" {
			t.Errorf("%q (-want +got)\n%s", text, diff)
		}
	}
	expect("orders")
	admintest.MakeTable(t, h, "orders")
	admintest.MakeTable(t, h, "a_orders")
	admintest.MakeTable(t, h, "items")
	admintest.MakeView(t, h)
	expect("ORDERS", "table a/b.c/orders", "table a/b.c/a_orders") // the exact name is first
	expect("Nansen orders", "table a/b.c/orders property:owner=nansen", "table a/b.c/a_orders property:owner=nansen")
	expect("b.c", "namespace a/b.c", "table a/b.c/a_orders", "table a/b.c/items", "table a/b.c/orders", "view a/b.c/v")
	expect("x", "table a/b.c/a_orders column:x", "table a/b.c/items column:x", "table a/b.c/orders column:x", "view a/b.c/v column:x")
	expect("orders absent")
	for _, copied := range []string{`floeberg."a.b.c"."orders"`, "floeberg.a.`b.c`.orders;", "floeberg.`a.b.c.orders`"} {
		expect(copied, "table a/b.c/orders")
	}
	expect(`("b.c", "items")`, "table a/b.c/items")
	expect("floeberg.orders") // a property with this prefix is no table's name

	apitest.Ask{
		Method: "PATCH", Path: admintest.LabelsPath + "?namespace=a%1Fb.c&table=items",
		Body: `{"labels":{"pii":"yes"},"fields":[{"field_id":1,"labels":{"tier":"gold"}}]}`,
	}.Want(t, h, 204)
	expect("pii", "table a/b.c/items label:pii=yes")
	expect("gold", "table a/b.c/items label on x:tier=gold")
	expect("tier: gold", "table a/b.c/items label on x:tier=gold")
	apitest.Ask{
		Method: "POST", Path: admintest.ClientTables + "/items",
		Body: `{"requirements":[],"updates":[{"action":"set-properties","updates":{"owner":"amundsen"}}]}`,
	}.Want(t, h, 200)
	expect("amundsen", "table a/b.c/items property:owner=amundsen")
	apitest.Ask{Method: "POST", Path: "/v1/default/tables/rename", Body: `{"source":{"namespace":["a","b.c"],"name":"orders"},"destination":{"namespace":["a"],"name":"sales"}}`}.Want(t, h, 204)
	apitest.Ask{Method: "DELETE", Path: admintest.ClientTables + "/a_orders"}.Want(t, h, 204)
	expect("orders", "table a/sales location:…") // a renamed table keeps its folder
	expect("sales", "table a/sales")

	s.PutPolicies("", `
		permit (principal in Floeberg::Group::"admin", action, resource);
		permit (principal in Floeberg::Group::"reader", action in Floeberg::Action::"Read", resource);
		forbid (principal in Floeberg::Group::"reader", action, resource) when { resource has labels && resource.labels.contains("pii") };`)
	if diff := cmp.Diff([]string{"table a/sales column:x", "view a/b.c/v column:x"}, searchFor(t, other, "reader", "x")); diff != "" {
		t.Errorf("as a reader (-want +got)\n%s", diff)
	}
}

func TestSearchFindsCommentsLocationsAndUUIDs(t *testing.T) {
	t.Parallel()
	s, h := admintest.NewNode(t)
	metadataFile := admintest.MakeTable(t, h, "plain")
	admintest.MakeView(t, h)
	type loaded struct {
		Metadata struct {
			Location string
			UUID     string `json:"table-uuid"`
			ViewUUID string `json:"view-uuid"`
		}
	}
	long := strings.Repeat("before ", 60) + "the Zürich warehouse" + strings.Repeat(" after", 60)
	cafe := apitest.Decode[loaded](t, apitest.Ask{Method: "POST", Path: admintest.ClientTables, Body: `{"name":"Café","properties":{"comment":"` + long + `"},
		"schema":{"type":"struct","fields":[{"id":1,"name":"shipping","required":false,"type":{"type":"struct","fields":[
			{"id":2,"name":"Straße","type":"string","required":false,"doc":"As in Łódź or Tromsø"}]}}]}}`}.Want(t, h, 200)).Metadata
	plain := apitest.Decode[loaded](t, apitest.Ask{Method: "GET", Path: admintest.ClientTables + "/plain"}.Want(t, h, 200)).Metadata
	view := apitest.Decode[loaded](t, apitest.Ask{Method: "GET", Path: admintest.ClientViews + "/v"}.Want(t, h, 200)).Metadata
	const theCafe = "table a/b.c/Café"
	found := map[string][]string{
		"cafe":                     {theCafe},
		"CAFE\u0301":               {theCafe},
		`a."b.c".café`:             {theCafe},
		"strasse":                  {theCafe + " column:shipping.Straße"},
		"lodz tromso":              {theCafe + " comment on shipping.Straße:As in Łódź or Tromsø"},
		"zurich":                   {theCafe + " comment:… before before before the Zürich warehouse" + strings.Repeat(" after", 10) + " …"},
		strings.ToUpper(cafe.UUID): {theCafe + " uuid:" + cafe.UUID},
		plain.UUID[:8]:             {"table a/b.c/plain uuid:" + plain.UUID},
		plain.UUID[:7]:             nil,
		view.ViewUUID:              {"view a/b.c/v uuid:" + view.ViewUUID},
		cafe.Location:              {theCafe + " location:…"},
		plain.Location:             {"table a/b.c/plain location:…"},
		metadataFile:               {"table a/b.c/plain location:…"},
		plain.Location + "2/data":  nil,
	}
	s.PutPolicies("", `
		permit (principal in Floeberg::Group::"admin", action, resource);
		permit (principal in Floeberg::Group::"reader", action in Floeberg::Action::"Read", resource is Floeberg::Namespace);`)
	for text, want := range found {
		if diff := cmp.Diff(want, searchFor(t, h, "", text)); diff != "" {
			t.Errorf("%q (-want +got)\n%s", text, diff)
		}
		if got := searchFor(t, h, "reader", text); got != nil {
			t.Errorf("%q shows a reader %q", text, got)
		}
	}
	// For a location of the usual form, the index stores only the directory.
	page := apitest.Decode[management.SearchResult](t, apitest.Ask{Method: "GET", Path: searchPath + "?q=/plain-"}.Want(t, h, 200))
	if len(page.Hits) != 1 || !cmp.Equal(page.Hits[0].Matches, []management.SearchMatch{{In: "location", Text: plain.Location}}) {
		t.Errorf("got %+v, want the location %s", page.Hits, plain.Location)
	}
}

// Each table has its own location and UUID. The index must store them more compactly than as two more strings per table.
func TestSearchKeepsLocationsSmall(t *testing.T) {
	t.Parallel()
	s, h := admintest.NewNode(t)
	const tables, bytesPerTable = 40, 250
	for i := range tables {
		admintest.MakeTable(t, h, "t"+strconv.Itoa(i))
	}
	got, err := search.New(s.Ledger(), tables*bytesPerTable).Find(t.Context(), ledger.Read{}, search.Query{Text: "/t7-"}, func(*search.Hit) bool { return true })
	if err != nil || got.OnlyNames || len(got.Hits) != 1 {
		t.Errorf("%+v, %v", got, err)
	}
}

func TestSearchRefuses(t *testing.T) {
	t.Parallel()
	_, h := admintest.NewNode(t)
	for query, says := range map[string]string{
		"":                                   "no words",
		"?q=+":                               "no words",
		"?q=" + strings.Repeat("a+", 9):      "8 words",
		"?q=" + strings.Repeat("a", 1025):    "1024 bytes",
		"?q=a&page_token=!":                  "page token",
		"?q=a&page_token=AQ":                 "page token",
		"?q=a&page_size=0":                   "page_size",
		"?q=a&warehouse=w&page_token=AWFiYw": "",
	} {
		ask := apitest.Ask{Method: "GET", Path: searchPath + query}
		if says == "" {
			ask.Want(t, h, 200)
		} else if w := ask.Want(t, h, 400); !strings.Contains(w.Body.String(), says) {
			t.Errorf("%s: %s", query, w.Body)
		}
	}
}

// If columns, properties and labels don't fit into memory, the catalog can still be searched by name, even while it
// changes. A canceled search does not affect the next one.
func TestSearchWithLittleMemory(t *testing.T) {
	t.Parallel()
	s, h := admintest.NewNode(t)
	for i := range 9 {
		admintest.MakeTable(t, h, "t"+strconv.Itoa(i))
	}
	for limit, onlyNames := range map[int64]bool{1_000: true, 1 << 20: false} {
		x := search.New(s.Ledger(), limit)
		find := func(ctx context.Context, text string) (*search.Result, error) {
			return x.Find(ctx, ledger.Read{}, search.Query{Text: text}, func(*search.Hit) bool { return true })
		}
		gone, cancel := context.WithCancel(t.Context())
		cancel()
		if _, err := find(gone, "t1"); !errors.Is(err, context.Canceled) {
			t.Errorf("a cancelled search: %v", err)
		}
		var all sync.WaitGroup
		for range 4 {
			all.Go(func() {
				for range 10 {
					admintest.MakeTable(t, h, "n"+strings.ToLower(rand.Text()))
					for text, want := range map[string]bool{"t1": true, "nansen": !onlyNames} {
						got, err := find(t.Context(), text)
						if err != nil || got.OnlyNames != onlyNames || (len(got.Hits) > 0) != want {
							t.Errorf("%s with %d bytes: %+v, %v", text, limit, got, err)
						}
					}
				}
			})
		}
		all.Wait()
	}
}
