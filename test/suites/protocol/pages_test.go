//go:build integration

package protocol_test

import (
	"net/http"
	"net/url"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/test/helpers/client"
	"github.com/floeberg/floeberg/test/helpers/must"
)

// TestPages lists all tables page by page through different nodes, and creates more tables between the pages. Each table that exists from the
// start must appear exactly once.
func TestPages(t *testing.T) {
	t.Parallel()
	c := shared(t).Client()
	ns := must.Namespace(t, c)
	const tables = 25
	want := map[string]int{}
	for i := range tables {
		name := string(rune('a'+i)) + "_stays"
		must.Do(t, c, http.StatusOK, client.CreateTableRequest(c, ns, name))
		want[name] = 0
	}
	var page struct {
		Identifiers []struct{ Name string }
		Next        string `json:"next-page-token"`
	}
	path := c.NamespacePath(ns) + "/tables"
	if err := must.Do(t, c, http.StatusOK, client.Get(path)).Decode(&page); err != nil {
		t.Fatal(err)
	}
	if len(page.Identifiers) != tables || page.Next != "" {
		t.Errorf("without a page token: %d of %d tables, next %q", len(page.Identifiers), tables, page.Next)
	}
	token := ""
	for n := 0; ; n++ {
		page.Identifiers, page.Next = nil, ""
		if err := must.Do(t, c, http.StatusOK, client.Get(path+"?pageSize=4&pageToken="+url.QueryEscape(token))).Decode(&page); err != nil {
			t.Fatal(err)
		}
		if len(page.Identifiers) > 4 {
			t.Fatalf("a page of %d", len(page.Identifiers))
		}
		for _, id := range page.Identifiers {
			want[id.Name]++
		}
		if token = page.Next; token == "" {
			break
		}
		if n > tables {
			t.Fatal("the pages do not end")
		}
		// After each page, create a table with a name that sorts near the start of the listing.
		must.Do(t, c, http.StatusOK, client.CreateTableRequest(c, ns, "a_"+client.NewName("comes")))
	}
	for name, seen := range want {
		if strings.HasSuffix(name, "_stays") && seen != 1 {
			t.Errorf("%s was seen %d times", name, seen)
		}
	}
	// A page token is valid for its own listing only.
	other := must.Namespace(t, c)
	must.Do(t, c, http.StatusOK, client.CreateTableRequest(c, other, "zz"))
	if err := must.Do(t, c, http.StatusOK, client.Get(path+"?pageSize=4&pageToken=")).Decode(&page); err != nil {
		t.Fatal(err)
	}
	must.Do(t, c, http.StatusBadRequest, client.Get(c.NamespacePath(other)+"/tables?pageToken="+url.QueryEscape(page.Next)))
}
