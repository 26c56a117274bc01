//go:build long_upgrades

package failover

import (
	"net/http"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/test/helpers/await"
	"github.com/floeberg/floeberg/test/helpers/client"
	"github.com/floeberg/floeberg/test/helpers/cluster"
	check "github.com/floeberg/floeberg/test/helpers/must"
	"github.com/floeberg/floeberg/test/helpers/trial"
)

// TestManualUpgradeBesideARelease starts a cluster of the first release, and upgrades one node to this version with --upgrade manual. The other
// nodes, including the leader, get the second release, which does not know that setting. The leader must still not raise the command version, even
// while the node with the setting is down.
func TestManualUpgradeBesideARelease(t *testing.T) {
	parallel(t)
	c := cluster.Start(t, cluster.Options{Binary: cluster.FirstRelease.MustBinary(t)})
	must(t, c.Nodes[2].Term(await.Timeout))
	startWith(t, c, 2, "", manual...)
	for i := range 2 {
		must(t, c.Nodes[i].Term(await.Timeout))
		startWith(t, c, i, cluster.SecondRelease.MustBinary(t))
	}
	run(t, c, "cluster", "transfer", "n1")
	const held = "n3 knows command versions up to 1"
	awaitWarning(t, c, held)
	refused := check.Send(t, c.At(2), client.Request{Method: http.MethodPost, Path: "/management/v1/cluster/upgrade/finish"})
	if refused.Status != http.StatusConflict || !strings.Contains(string(refused.Body), "n1 knows command versions up to 2: upgrade it; n2 knows") {
		t.Errorf("finish beside two nodes of the release: %s", refused)
	}
	auditBesideARelease(t, c.At(0), c.At(2))
	must(t, c.Verify(trial.Context(t)))
	must(t, c.Nodes[2].Kill9())
	// Change the leader, so that the next warning comes from a node that became the leader after the kill.
	run(t, c, "cluster", "transfer", "n2")
	awaitWarning(t, c, held)
	must(t, uses(t.Context(), c, 1, 1))
}
