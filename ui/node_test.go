package ui_test

import (
	"bytes"
	"context"
	"encoding/json"
	"html"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"net/url"
	"regexp"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/api/admin"
	"github.com/floeberg/floeberg/api/admin/operate"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/api/rest"
	"github.com/floeberg/floeberg/api/serve"
	"github.com/floeberg/floeberg/authz/authn"
	"github.com/floeberg/floeberg/authz/grant"
	"github.com/floeberg/floeberg/authz/identity"
	"github.com/floeberg/floeberg/authz/policy"
	"github.com/floeberg/floeberg/internal/catalog/search"
	"github.com/floeberg/floeberg/internal/maintenance"
	"github.com/floeberg/floeberg/internal/maintenance/worker"
	"github.com/floeberg/floeberg/test/helpers/apitest"
	"github.com/floeberg/floeberg/test/helpers/client"
	"github.com/floeberg/floeberg/ui"
)

// node is a test fixture that serves the console with the real API. It has the tables sales.eu.orders, sales.eu.neighbour and
// payroll.salaries, and the view sales.eu.recent. The API key "ann" is in the group "analysts", and the API key "olga" is in the group
// "owners".
type node struct {
	*apitest.Site
	t *testing.T
	h http.Handler
}

func newNode(t *testing.T, changes ...func(*serve.Options)) *node {
	t.Helper()
	return newNodeWith(t, func(*apitest.Site, *admin.Options) {}, changes...)
}

// newNodeWith is like newNode, and also adjusts the services of the management API.
func newNodeWith(t *testing.T, adjust func(*apitest.Site, *admin.Options), changes ...func(*serve.Options)) *node {
	t.Helper()
	s := apitest.NewSite(t)
	c, opts := s.Catalog(), s.Options("n1")
	opts.Console = ui.New(ui.Options{SignIn: true, NodeID: "n1", Logger: slog.New(slog.DiscardHandler)})
	for _, change := range changes {
		change(&opts)
	}
	protocol, err := rest.Routes(rest.Options{Catalog: c, History: c.History})
	if err != nil {
		t.Fatal(err)
	}
	keys, err := identity.NewKeys(s.Ledger(), authn.MintKey)
	if err != nil {
		t.Fatal(err)
	}
	policies, err := policy.New(s.Ledger(), policy.Options{ReadRestrictions: true})
	if err != nil {
		t.Fatal(err)
	}
	stores := func(context.Context, string) (*maintenance.Access, error) {
		return &maintenance.Access{Store: s.Store, Root: s.Root}, nil
	}
	services := admin.Options{
		Catalog: c, History: c.History, Maintenance: s.Maintenance(c), Cluster: struct{ operate.Cluster }{}, Keys: keys, Policies: policies,
		Grants: &grant.Grants{Ledger: s.Ledger()}, Warehouses: s.Warehouses(), Tasks: s.Tasks(), Search: search.New(s.Ledger(), 1<<20),
		Previews: maintenance.NewPreviews(stores, worker.Run, 1),
	}
	adjust(s, &services)
	routes, err := admin.Routes(services)
	if err != nil {
		t.Fatal(err)
	}
	n := &node{s, t, s.Handler(opts, append(protocol, routes...))}
	s.GiveKey("ann", "analysts")
	s.GiveKey("olga", "owners")
	for _, name := range []string{"sales", "sales.eu", "payroll"} {
		n.send("/v1/default/namespaces", client.Object{"namespace": strings.Split(name, ".")})
	}
	for name, namespace := range map[string]string{"orders": "sales%1Feu", "neighbour": "sales%1Feu", "salaries": "payroll"} {
		n.send("/v1/default/namespaces/"+namespace+"/tables", client.Object{"name": name, "schema": client.Schema()})
	}
	n.send("/v1/default/namespaces/sales%1Feu/views", client.Object{"name": "recent", "schema": client.Schema(), "view-version": client.Object{
		"version-id": 1, "timestamp-ms": 1, "schema-id": 0, "summary": client.Object{}, "default-namespace": []string{"sales"},
		"representations": []client.Object{{"type": "sql", "dialect": "spark", "sql": "SELECT 1"}},
	}})
	return n
}

// send posts to the API as an admin.
func (n *node) send(path string, body any) {
	n.t.Helper()
	raw, err := json.Marshal(body)
	if err != nil {
		n.t.Fatal(err)
	}
	apitest.Ask{Method: http.MethodPost, Path: path, Body: string(raw)}.Want(n.t, n.h, http.StatusOK)
}

func (n *node) grant(level, holder string, path ...string) {
	n.t.Helper()
	n.send("/management/v1/warehouses/default/grants", management.ChangeGrant{Level: level, Holder: holder, Path: path})
}

// open returns the page at the end of all redirects.
func (n *node) open(as, path string) *httptest.ResponseRecorder {
	n.t.Helper()
	return n.submit(as, path, nil)
}

// submit posts a form and follows the redirects, as open does. With a nil form, it only opens the page.
func (n *node) submit(as, path string, form url.Values) *httptest.ResponseRecorder {
	n.t.Helper()
	return n.follow(as, n.post(as, path, form))
}

func pageRequest(as, path string, form url.Values) apitest.Ask {
	ask := apitest.Ask{Method: http.MethodGet, Path: path, As: apitest.NoKey, Header: http.Header{"Cookie": {"floeberg_key=" + apitest.KeyOf(as)}, "Accept": {"text/html"}}}
	if form != nil {
		ask.Method, ask.Body = http.MethodPost, form.Encode()
		ask.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	}
	return ask
}

// follow returns the page at the end of a response's redirects. It sends the cookies that the response has set.
func (n *node) follow(as string, w *httptest.ResponseRecorder) *httptest.ResponseRecorder {
	n.t.Helper()
	if w.Code != http.StatusSeeOther {
		return w
	}
	return n.follow(as, n.post(as, w.Header().Get("Location"), nil, w.Result().Cookies()...))
}

// post is like submit, but follows no redirect.
func (n *node) post(as, path string, form url.Values, cookies ...*http.Cookie) *httptest.ResponseRecorder {
	n.t.Helper()
	ask := pageRequest(as, path, form)
	for _, cookie := range cookies {
		ask.Header.Add("Cookie", cookie.Name+"="+cookie.Value)
	}
	w := ask.Of(n.h)
	if w.Body.Len() > 60_000 { // static files use the rest of a page's budget of 100 kB
		n.t.Errorf("%s has %d bytes", path, w.Body.Len())
	}
	w.Body = bytes.NewBuffer(columnName.ReplaceAll(w.Body.Bytes(), nil))
	return w
}

// linkTo returns the URL of the first link that has the given text, either as its content or as its aria-label.
func (n *node) linkTo(w *httptest.ResponseRecorder, text string) string {
	n.t.Helper()
	for _, link := range links.FindAllStringSubmatch(w.Body.String(), -1) {
		if strings.Contains(link[2], `aria-label="`+text+`"`) || tags.ReplaceAllString(link[3], "") == text {
			return html.UnescapeString(link[1])
		}
	}
	n.t.Fatalf("no link %q in:\n%s", text, w.Body)
	return ""
}

var (
	links  = regexp.MustCompile(`(?s)<a [^>]*?href="(/ui/[^"#]*)([^>]*)>(.*?)</a>`)
	inputs = regexp.MustCompile(`<input type="hidden" name="([^"]*)" value="([^"]*)"`)
)

// filled returns form values with a page's hidden fields, plus the given pairs of name and value.
func filled(w *httptest.ResponseRecorder, more ...string) url.Values {
	form := url.Values{}
	for _, input := range inputs.FindAllStringSubmatch(w.Body.String(), -1) {
		form.Add(input[1], html.UnescapeString(input[2]))
	}
	for i := 0; i < len(more); i += 2 {
		form.Set(more[i], more[i+1])
	}
	return form
}

// crawl opens all pages that a user can reach by links, and returns their addresses. No page may fail or show the name
// of a hidden object.
func (n *node) crawl(as string, hidden ...string) string {
	n.t.Helper()
	queue := []string{"/ui/", "/ui/catalog/search?q=e", "/ui/catalog/search?q=s"}
	known := map[string]bool{}
	for i := 0; i < len(queue); i++ {
		w := n.open(as, queue[i])
		if _, problem, failed := strings.Cut(w.Body.String(), `<p class="problem"`); failed || w.Code != http.StatusOK {
			n.t.Errorf("for %s, %s has status %d: %.200s", as, queue[i], w.Code, problem)
		}
		for _, name := range hidden {
			if strings.Contains(w.Body.String(), name) {
				n.t.Errorf("for %s, %s shows %s", as, queue[i], name)
			}
		}
		for _, link := range links.FindAllStringSubmatch(w.Body.String(), -1) {
			to := html.UnescapeString(link[1])
			inManual := strings.HasPrefix(to, "/ui/docs/") // this node has no manual
			if !known[to] && !inManual {
				known[to], queue = true, append(queue, to)
			}
		}
	}
	return strings.Join(queue, "\n") + "\n"
}
