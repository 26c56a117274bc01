package tables_test

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/test/helpers/clitest"
)

func TestVerifyGoesOnAfterAFileThatIsTooLargeForTheMemory(t *testing.T) {
	t.Parallel()
	n := clitest.StartNode(t, "memory-mb", "128")
	n.CreateDamagedTables(t)
	clitest.EditFile(t, n.MetadataFile(t, "changed"), func(text string) string { return `{"many":[` + strings.Repeat("0,", 200_000) + `0],` + text[1:] })
	stdout, _ := n.Run(t, clitest.ExitFailed, "table", "verify", "--all")
	for _, want := range []string{"The table was not checked", "--memory-mb", "matches"} {
		if !strings.Contains(stdout, want) {
			t.Errorf("no %q in %s", want, stdout)
		}
	}
}

func TestVerifyKeepsItsResultsAfterAFailure(t *testing.T) {
	t.Parallel()
	n := clitest.StartNode(t)
	n.CreateDamagedTables(t)
	for i := range 4 {
		n.Post(t, "/v1/default/namespaces/wrecks/tables", fmt.Sprintf(`{"name":"sunk%d","schema":{"type":"struct","fields":[]}}`, i))
	}
	node, err := url.Parse(n.URL)
	if err != nil {
		t.Fatal(err)
	}
	for _, tc := range []struct {
		failing string
		status  int
		want    []string
	}{
		{"/lost/", http.StatusForbidden, []string{"differs in 1 place", "not this one", "sunk3", "2 of 7 tables differ"}},
		{"/lost/", http.StatusInternalServerError, []string{"differs in 1 place", "not this one", "sunk3", "2 of 7 tables differ"}},
		{"/sunk", http.StatusInternalServerError, []string{"differs in 1 place", "sunk1", "2 of 7 tables were not compared"}},
	} {
		proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if !strings.Contains(r.URL.Path, tc.failing) {
				httputil.NewSingleHostReverseProxy(node).ServeHTTP(w, r)
				return
			}
			w.Header().Set("Content-Type", "application/json")
			w.WriteHeader(tc.status)
			fmt.Fprintf(w, `{"error":{"message":"not this one","type":"Failure","code":%d}}`, tc.status)
		}))
		code, stdout, stderr := clitest.Command(t, "table", "verify", "--all", "--addr", proxy.URL, "--key", clitest.AdminKey)
		proxy.Close()
		for _, want := range tc.want {
			if code != clitest.ExitFailed || !strings.Contains(stdout+stderr, want) {
				t.Errorf("%d for %s: exit code %d, or no %q in %s%s", tc.status, tc.failing, code, want, stdout, stderr)
			}
		}
	}
}
