package app_test

import (
	"fmt"
	"maps"
	"path/filepath"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/test/helpers/await"
)

// awaitResponse waits until a GET of path returns the given status and a body that contains text. It returns that body. It polls because a
// busy machine can cause an election.
func (n *node) awaitResponse(t *testing.T, path string, status int, text string) (body string) {
	t.Helper()
	await.Success(t, fmt.Sprintf("%d with %q from %s", status, text, path), func() error {
		var code int
		code, body = n.try(t, "GET", path, "")
		if code != status || !strings.Contains(body, text) {
			return fmt.Errorf("got %d %s", code, body)
		}
		return nil
	})
	return body
}

// One node can't reach the identity provider. The other nodes have not seen a token yet, so they must test the provider when
// that node asks them.
func TestNodeWithoutProviderLeavesTheRotation(t *testing.T) {
	t.Parallel()
	ca, right, wrong := newTestCA(t), filepath.Join(t.TempDir(), "ca"), filepath.Join(t.TempDir(), "ca")
	provider := newIssuer(t, ca)
	write(t, right, ca.pem)
	write(t, wrong, newTestCA(t).pem)
	nodes := threeNodes(t, flags{"bootstrap-key": adminKey, "oidc-issuer": provider.URL, "oidc-audience": "lake", "oidc-ca": right})
	set := maps.Clone(nodes[2].set)
	set["oidc-ca"] = wrong
	nodes[2].stop(t)
	n := startReady(t, nodes[2].dir, set)

	user := &node{App: n.App, client: n.client, key: provider.token(t, "lake", "nansen")}
	user.must(t, 503, "GET", namespaces, "")
	if body := n.awaitResponse(t, "/ready", 503, "another node can use"); strings.Contains(body, "127.0.0.1") {
		t.Errorf("/ready has names: %s", body)
	}
	n.awaitResponse(t, "/ready?for=reads", 200, "")
	n.awaitResponse(t, "/ready?member=127.0.0.1", 200, "")
	nodes[0].awaitResponse(t, "/management/v1/cluster", 200, "node n3 has left the load balancer's rotation until it can use identity provider "+provider.URL)
	status := nodes[0].awaitProblems(t, "node-left-rotation", "identity-provider-down")
	if m := status.Members[2]; m.HealthText() == "healthy" {
		t.Errorf("a node outside the rotation is healthy: %+v", m)
	}
	n = n.restartWith(t, flags{"oidc-ca": right})
	n.awaitReady(t)
	n.awaitProblems(t, "-node-left-rotation", "-identity-provider-down")
}

func TestReadinessWaitsForTheVote(t *testing.T) {
	t.Parallel()
	const probe = "/ready?vote=required"
	nodes := threeNodes(t, flags{"bootstrap-key": adminKey, "stabilize-after": "1h"})
	nodes[0].must(t, 400, "GET", "/ready?vote=no", "")
	nodes[2].awaitResponse(t, probe, 200, "")
	nodes[2].stop(t)
	n := startReady(t, t.TempDir(), nodes[2].set) // a new disk
	n.must(t, 503, "GET", probe, "")
	n.awaitResponse(t, probe, 503, "no vote yet")

	n.stop(t)
	set := maps.Clone(n.set)
	set["nonvoter"] = "true"
	delete(set, "bootstrap-expect")
	n = start(t, n.dir, set)
	n.awaitResponse(t, probe, 200, "")

	n.stop(t)
	n = start(t, n.dir, nodes[2].set)
	for _, change := range []string{"demote", "promote"} {
		await.Success(t, change, func() error {
			if code, body := n.try(t, "POST", "/management/v1/cluster/members/n3/"+change, ""); code/100 != 2 {
				return fmt.Errorf("got %d %s", code, body)
			}
			return nil
		})
		n.awaitResponse(t, probe, 200, "")
	}
}
