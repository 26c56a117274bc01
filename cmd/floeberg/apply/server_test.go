package apply_test

import (
	"errors"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/test/helpers/clitest"
	"github.com/floeberg/floeberg/test/helpers/port"
)

// These are the exit codes that only apply has.
const exitDiffers, exitWaiting = 2, 3

// testServer is a node with helpers for the apply command.
type testServer struct{ *clitest.Node }

func startServer(t *testing.T, settings ...string) *testServer {
	t.Helper()
	return &testServer{clitest.StartNode(t, settings...)}
}

func (n *testServer) withKey(key string) *testServer { return &testServer{n.WithKey(key)} }

func (n *testServer) withNewKey(t *testing.T, name, group string) *testServer {
	t.Helper()
	return &testServer{n.WithNewKey(t, name, group)}
}

func saveAs(t *testing.T, path, text string) string {
	t.Helper()
	if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, []byte(text), 0o600)); err != nil {
		t.Fatal(err)
	}
	return path
}

// lakeFile writes the sections and the closing [end] to a new file lake.toml, and returns its path.
func lakeFile(t *testing.T, sections string) string {
	t.Helper()
	return saveAs(t, filepath.Join(t.TempDir(), "lake.toml"), strings.TrimSuffix(sections, "[end]\n")+"\n[end]\n")
}

// prints runs a command line, and checks its exit code and that its output contains the texts in this order.
func (n *testServer) prints(t *testing.T, code int, line string, texts ...string) {
	t.Helper()
	got, stdout, stderr := n.Command(t, clitest.Words(line)...)
	rest, found := stdout+stderr, got == code
	for i := 0; found && i < len(texts); i++ {
		_, rest, found = strings.Cut(rest, texts[i])
	}
	if !found {
		t.Errorf("%s: exit code %d, want %d and %q:\n%s%s", line, got, code, texts, stdout, stderr)
	}
}

func (n *testServer) apply(t *testing.T, code int, sections, flags string, texts ...string) {
	t.Helper()
	n.prints(t, code, "apply '"+lakeFile(t, sections)+"' "+flags, texts...)
}

func (n *testServer) exported(t *testing.T) string {
	t.Helper()
	stdout, _ := n.Run(t, clitest.ExitDone, "apply", "--export")
	return stdout
}

func (n *testServer) createContacts(t *testing.T, namespace, table string) {
	t.Helper()
	n.Post(t, "/v1/default/namespaces/"+namespace+"/tables", `{"name":"`+table+`","schema":{"type":"struct","fields":[
		{"id":1,"name":"email","type":"string","required":false},{"id":2,"name":"region","type":"string","required":false}]}}`)
}

// behind starts a proxy that passes each request to handle, and returns a testServer that calls the proxy.
func (n *testServer) behind(t *testing.T, handle func(w http.ResponseWriter, r *http.Request, node http.Handler)) *testServer {
	t.Helper()
	listener, err := net.Listen("tcp", port.Address(t))
	if err != nil {
		t.Fatal(err)
	}
	node := n.ReverseProxy(t)
	handler := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { handle(w, r, node) })
	proxy := &httptest.Server{Listener: listener, Config: &http.Server{Handler: handler}}
	proxy.Start()
	t.Cleanup(proxy.Close)
	return &testServer{&clitest.Node{URL: proxy.URL, Key: n.Key}}
}

func isChange(r *http.Request) bool {
	return r.Method != http.MethodGet && !slices.Contains([]string{"preview", "validate", "try"}, filepath.Base(r.URL.Path))
}

// unchanging returns a testServer that calls the node through a proxy. The proxy fails the test on any request that
// would change something.
func (n *testServer) unchanging(t *testing.T) *testServer {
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
