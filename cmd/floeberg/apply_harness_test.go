package main

import (
	"errors"
	"net"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/test/helpers/port"
)

// The exit codes of apply.
const exitDiffers, exitWaiting = 2, 3

func saveAs(t *testing.T, path, text string) string {
	t.Helper()
	if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, []byte(text), 0o600)); err != nil {
		t.Fatal(err)
	}
	return path
}

// lakeFile saves sections as a complete file.
func lakeFile(t *testing.T, sections string) string {
	t.Helper()
	return saveAs(t, filepath.Join(t.TempDir(), "lake.toml"), strings.TrimSuffix(sections, "[end]\n")+"\n[end]\n")
}

// prints runs a command whose output must have some texts, in their order.
func (n *served) prints(t *testing.T, code int, line string, texts ...string) {
	t.Helper()
	got, stdout, stderr := n.command(t, words(line)...)
	rest, found := stdout+stderr, got == code
	for i := 0; found && i < len(texts); i++ {
		_, rest, found = strings.Cut(rest, texts[i])
	}
	if !found {
		t.Errorf("%s: exit code %d, want %d and %q:\n%s%s", line, got, code, texts, stdout, stderr)
	}
}

func (n *served) apply(t *testing.T, code int, sections, flags string, texts ...string) {
	t.Helper()
	n.prints(t, code, "apply '"+lakeFile(t, sections)+"' "+flags, texts...)
}

func (n *served) runAll(t *testing.T, lines ...string) {
	t.Helper()
	for _, line := range lines {
		n.run(t, exitDone, words(line)...)
	}
}

func (n *served) exported(t *testing.T) string {
	t.Helper()
	stdout, _ := n.run(t, exitDone, "apply", "--export")
	return stdout
}

// withNewKey returns the node as a new member of a group calls it.
func (n *served) withNewKey(t *testing.T, name, group string) *served {
	t.Helper()
	var key management.NewKey
	n.asJSON(t, &key, "key", "create", name, "--group", group)
	return &served{url: n.url, key: key.Key}
}

func (n *served) createContacts(t *testing.T, namespace, table string) {
	t.Helper()
	n.post(t, "/v1/default/namespaces/"+namespace+"/tables", `{"name":"`+table+`","schema":{"type":"struct","fields":[
		{"id":1,"name":"email","type":"string","required":false},{"id":2,"name":"region","type":"string","required":false}]}}`)
}

// behind returns the node behind a proxy.
func (n *served) behind(t *testing.T, handle func(w http.ResponseWriter, r *http.Request, node http.Handler)) *served {
	t.Helper()
	listener, err := net.Listen("tcp", port.Address(t))
	if err != nil {
		t.Fatal(err)
	}
	node := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: strings.TrimPrefix(n.url, "http://")})
	proxy := &httptest.Server{Listener: listener, Config: &http.Server{Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { handle(w, r, node) })}}
	proxy.Start()
	t.Cleanup(proxy.Close)
	return &served{url: proxy.URL, key: n.key}
}

func isChange(r *http.Request) bool {
	return r.Method != http.MethodGet && !slices.Contains([]string{"preview", "validate", "try"}, filepath.Base(r.URL.Path))
}

// unchanging returns the node behind a proxy that fails the test for a changing request.
func (n *served) unchanging(t *testing.T) *served {
	t.Helper()
	return n.behind(t, func(w http.ResponseWriter, r *http.Request, node http.Handler) {
		if isChange(r) {
			t.Errorf("unexpected change: %s %s", r.Method, r.URL)
		}
		node.ServeHTTP(w, r)
	})
}

func inlinePolicies(section string, policies ...string) string {
	return section + "\npolicies = '''\n" + strings.Join(policies, "\n") + "\n'''\n"
}
