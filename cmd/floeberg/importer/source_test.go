package importer_test

import (
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/floeberg/floeberg/test/helpers/clitest"
)

func reply(w http.ResponseWriter, status int, body string) bool {
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(status)
	_, _ = io.WriteString(w, body)
	return true
}

// An import reads all pages of all listings, or fails.
func TestImportOfListings(t *testing.T) {
	t.Parallel()
	n := clitest.StartNode(t)
	n.Post(t, "/v1/default/namespaces", `{"namespace":["a"]}`)
	for _, name := range []string{"t1", "t2"} {
		n.Post(t, "/v1/default/namespaces/a/tables", `{"name":"`+name+`","schema":{"type":"struct","fields":[]}}`)
	}
	const (
		t1, t2 = `{"identifiers":[{"namespace":["a"],"name":"t1"}]`, `{"identifiers":[{"namespace":["a"],"name":"t2"}]`
		more   = `{"next-page-token":"2"}`
		in     = "/v1/default/namespaces"
	)
	for name, tc := range map[string]struct {
		responses map[string]string // by path and query; an error is written as "STATUS TYPE"
		args      []string
		code      int
		says      string
	}{
		"token in camel case": {
			map[string]string{in + "/a/tables?pageToken=": t1 + `,"nextPageToken":"2"}`, in + "/a/tables?pageToken=2": t2 + "}"}, nil, clitest.ExitDone, "2 present",
		},
		"token in snake case": {
			map[string]string{in + "/a/tables?pageToken=": t1 + `,"next_page_token":"2"}`, in + "/a/tables?pageToken=2": t2 + "}"}, nil, clitest.ExitDone, "2 present",
		},
		"later page of tables": {
			map[string]string{in + "/a/tables?pageToken=": more, in + "/a/tables?pageToken=2": "404 NoSuchNamespaceException"},
			nil, clitest.ExitFailed, "page 2 of a listing is missing",
		},
		"later page of views": {
			map[string]string{in + "/a/views?pageToken=": more, in + "/a/views?pageToken=2": "406 UnsupportedOperationException"},
			nil, clitest.ExitFailed, "page 2 of a listing is missing",
		},
		"later page of namespaces": {
			map[string]string{in + "?pageToken=&parent=a": more, in + "?pageToken=2&parent=a": "400 BadRequestException"},
			nil, clitest.ExitFailed, "page 2 of a listing is missing",
		},
		"later page in --namespace": {
			map[string]string{in + "?pageToken=&parent=a": more, in + "?pageToken=2&parent=a": "400 BadRequestException"},
			[]string{"--namespace", "a"}, clitest.ExitFailed, "page 2 of a listing is missing",
		},
		"announced views": {map[string]string{in + "/a/views?pageToken=": "400 BadRequestException"}, nil, clitest.ExitFailed, "the source responded with 400"},
		"no views": {
			map[string]string{"/v1/config?": `{"overrides":{"prefix":"default"}}`, in + "/a/views?pageToken=": "400 BadRequestException"},
			nil, clitest.ExitDone, "2 present",
		},
		"listed, not found": {
			map[string]string{in + "/a/tables/t2?": "404 NoSuchTableException"}, nil, clitest.ExitFailed, "it is listed, but the source responded with 404",
		},
	} {
		source := n.StartProxy(t, func(w http.ResponseWriter, r *http.Request) bool {
			response, ok := tc.responses[r.URL.Path+"?"+r.URL.RawQuery]
			status, kind := http.StatusOK, ""
			if _, err := fmt.Sscan(response, &status, &kind); err == nil {
				response = refusal(kind, "no")
			}
			return ok && reply(w, status, response)
		})
		code, stdout, stderr := n.Command(t, append([]string{"import", source, "--source-token", clitest.AdminKey}, tc.args...)...)
		if code != tc.code || !strings.Contains(stdout+stderr, tc.says) {
			t.Errorf("%s: exit code %d, want %d and %q:\n%s%s", name, code, tc.code, tc.says, stdout, stderr)
		}
	}

	// A table that is dropped during the import is reported as gone, and the import succeeds.
	source := n.StartProxy(t, func(_ http.ResponseWriter, r *http.Request) bool {
		if strings.HasSuffix(r.URL.Path, "/t2") {
			clitest.Request(t, clitest.AdminKey, http.MethodDelete, n.URL+r.URL.Path, "")
		}
		return false
	})
	stdout, _ := n.Run(t, clitest.ExitDone, "import", source, "--source-token", clitest.AdminKey, "--output", "json")
	if diff := cmp.Diff(map[string]string{"a.t1": "present", "a.t2": "gone"}, results(t, stdout)); diff != "" {
		t.Error(diff)
	}
}

func TestImportFollowsTheConfiguredAddress(t *testing.T) {
	t.Parallel()
	n := clitest.StartNode(t)
	n.CreateSampleTables(t)
	config := func(uri string) string {
		return fmt.Sprintf(`{"defaults":{"prefix":"default"},"overrides":{"uri":%q}}`, uri)
	}

	// At the URL of a branch, Nessie serves the configuration but not the catalog's tables. Polaris needs its realm header in each request.
	realm := filepath.Join(t.TempDir(), "realm")
	if err := os.WriteFile(realm, []byte("two=2, or so\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	source := n.StartProxy(t, func(w http.ResponseWriter, r *http.Request) bool {
		switch {
		case r.Header.Get("Polaris-Realm") != "two=2, or so" || r.Header.Get("X-Project") != "p":
			return reply(w, http.StatusNotFound, refusal("MissingOrInvalidRealm", "no realm"))
		case r.URL.Path == "/branch/v1/oauth/tokens":
			return reply(w, http.StatusOK, `{"access_token":"`+clitest.AdminKey+`","token_type":"bearer"}`)
		case r.URL.Path == "/branch/v1/config":
			return reply(w, http.StatusOK, config("http://"+r.Host+"/"))
		}
		return false
	})
	stdout, stderr := n.Run(t, clitest.ExitDone, "import", source+"/branch", "--source-credential", "id:secret",
		"--source-header", "Polaris-Realm=file://"+realm, "--source-header", "x-project=p")
	if !strings.Contains(stdout, "2 present") || strings.Contains(stderr, "warning") {
		t.Errorf("%s%s", stdout, stderr)
	}

	// If the source's configuration points to another server, the import does not send the source's credentials to that server.
	var asked atomic.Bool
	other := n.StartProxy(t, func(http.ResponseWriter, *http.Request) bool { asked.Store(true); return false })
	source = n.StartProxy(t, func(w http.ResponseWriter, r *http.Request) bool {
		return r.URL.Path == "/v1/config" && reply(w, http.StatusOK, config(other))
	})
	stdout, stderr = n.Run(t, clitest.ExitDone, "import", source, "--source-token", clitest.AdminKey)
	if asked.Load() || !strings.Contains(stdout, "2 present") || !strings.Contains(stderr, `warning: the source asks clients to use "`+other) {
		t.Errorf("the other server was asked: %v\n%s%s", asked.Load(), stdout, stderr)
	}
}
