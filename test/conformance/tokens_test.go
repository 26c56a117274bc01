//go:build engines || long_clients

package conformance_test

import (
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/floeberg/floeberg/authz/authn"
	"github.com/floeberg/floeberg/test/helpers/cluster"
	"github.com/floeberg/floeberg/test/helpers/long"
)

// credential is the id and secret of every cluster's admin key.
var credential = authn.KeyID(cluster.Key) + ":" + cluster.Key

// providedSeconds is how long PyIceberg works with the identity provider's tokens. It is longer than a token's lifetime plus
// the allowed clock skew.
const providedSeconds = 38

// issuedSeconds is the lifetime of the tokens that the cluster issues in these tests. No clock skew is allowed for these tokens,
// and Java's client renews a token only in the last tenth of its lifetime. So that tenth must be longer than any pause of the
// JVM.
const issuedSeconds = 60

// TestTokensOfAnIdentityProvider runs PyIceberg and Spark against three nodes, with a different node for each request. The
// provider's tokens expire after a few seconds, and the provider rotates its signing key meanwhile. Spark also runs a client
// that authenticates with the id and secret of an API key.
func TestTokensOfAnIdentityProvider(t *testing.T) {
	t.Parallel()
	spark := newSparkTools(t)
	python := environment(t, "pyiceberg")
	provider := startProvider(t, 5*time.Second, 15*time.Second)
	c := cluster.Start(t, cluster.Options{Args: []string{
		"--token-lifetime", fmt.Sprintf("%ds", issuedSeconds), "--oidc-issuer", provider.issuer, "--oidc-audience", providedID,
		"--oidc-groups-claim", providedGroups, "--oidc-groups-map", providedID + "=writer",
	}})
	together(t, map[string]func(*testing.T){
		"PyIceberg": func(t *testing.T) {
			suite{python: python, env: []string{
				fmt.Sprintf("FLOEBERG_TEST_SECONDS=%d", providedSeconds),
				"FLOEBERG_TEST_TOKEN_URL=" + provider.tokenURL, "FLOEBERG_TEST_SCOPE=" + providedScope,
				"FLOEBERG_TEST_CREDENTIAL=" + providedID + ":" + providedSecret,
			}}.run(t, c, "test_provider.py")
			source := withProvider(t, "PyIceberg", snippet(t, "PyIceberg", c.Nodes[c.Follower(t)].URL, cluster.Key), provider.tokenURL) + "print(catalog.list_namespaces())"
			printed, err := exec.CommandContext(t.Context(), python, "-c", source).CombinedOutput()
			if err != nil || !strings.Contains(string(printed), "given") {
				t.Errorf("the snippet: %v\n%s\n%s", err, source, printed)
			}
		},
		"Spark": func(t *testing.T) { spark.renewTokens(t, c, provider, long.Size(1, 3)*issuedSeconds) },
	})
}

// renewTokens runs Spark clients until their tokens have been renewed, and checks the results.
func (s sparkTools) renewTokens(t *testing.T, c *cluster.Cluster, from *provider, seconds int) {
	t.Helper()
	rotation := c.Rotate(t)
	conf := map[string]string{}
	printed := snippet(t, "Spark", rotation.URL, cluster.Key)
	for name, text := range map[string]string{"given": printed, "keyed": withCredential(t, printed), "provided": withProvider(t, "Spark", printed, from.tokenURL)} {
		maps.Copy(conf, properties(t, strings.ReplaceAll(text, ".floeberg", "."+name)))
	}

	out := filepath.Join(t.TempDir(), "seen.json")
	runJob(t, s.python, "spark/tokens.py", map[string]any{
		"session": s.session(t, conf), "renewing": []string{"keyed", "provided"}, "given": "given", "seconds": seconds, "out": out,
		"token_url": from.tokenURL, "client_id": providedID, "client_secret": providedSecret, "scope": providedScope,
	})
	raw, err := os.ReadFile(out)
	if err != nil {
		t.Fatal(err)
	}
	var seen struct {
		Count   int
		Rows    map[string][]int
		Refused string
	}
	if err := json.Unmarshal(raw, &seen); err != nil {
		t.Fatal(err)
	}
	want := make([]int, seen.Count)
	for i := range want {
		want[i] = i
	}
	if diff := cmp.Diff(map[string][]int{"keyed": want, "provided": want}, seen.Rows); diff != "" || len(want) < 3 {
		t.Errorf("of %d rows: %s", seen.Count, diff)
	}
	if !strings.Contains(seen.Refused, "NotAuthorizedException") && !strings.Contains(seen.Refused, "Not authorized") {
		t.Errorf("an expired token: %q", seen.Refused)
	}
	c.AllServed(t, rotation)
}
