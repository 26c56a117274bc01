//go:build upgrades

package cluster_test

import (
	"errors"
	"net/http"
	"os"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/test/helpers/await"
	"github.com/floeberg/floeberg/test/helpers/client"
	"github.com/floeberg/floeberg/test/helpers/cluster"
	"github.com/floeberg/floeberg/test/helpers/must"
)

// The purge of an imported table must be put on hold, but a leader of release 0.4 would ignore the hold. So until the upgrade is final, the
// catalog must refuse any request to drop and purge an imported table.
func TestImportOfAnOlderReleaseIsNotPurged(t *testing.T) {
	t.Parallel()
	release, err := cluster.FindRelease("0.4")
	if err != nil {
		t.Fatal(err)
	}
	s := start(t, cluster.Options{Nodes: 1, Binary: release.MustBinary(t), Args: []string{"--upgrade", "manual"}})
	c, n := s.Client(), s.Nodes[0]
	ns := must.Namespace(t, c)
	name, table := must.Table(t, c, ns)
	must.Do(t, c, http.StatusOK, client.Request{Method: http.MethodPost, Path: c.TablePath(ns, name) + "/unregister"})
	must.Do(t, c, http.StatusOK, client.Request{Method: http.MethodPost, Path: c.NamespacePath(ns) + "/register", Body: client.Object{"name": name, "metadata-location": table.MetadataLocation}})
	n.Binary = ""
	if err := errors.Join(n.Kill9(), n.Start()); err != nil {
		t.Fatal(err)
	}
	await.True(t, "the node to be ready", func() bool { code, _, _ := floeberg(t, n.URL, "cluster", "ready"); return code == 0 })
	must.Do(t, c, http.StatusUnprocessableEntity, purgeRequest(c, ns, name))
	if code, _, stderr := floeberg(t, n.URL, "cluster", "upgrade", "finish"); code != 0 {
		t.Fatal(stderr)
	}
	must.Do(t, c, http.StatusNoContent, purgeRequest(c, ns, name))
	_, status, _ := floeberg(t, n.URL, "cluster", "status")
	if _, err := os.Stat(strings.TrimPrefix(table.MetadataLocation, "file://")); err != nil || !strings.Contains(status, "is on hold") {
		t.Errorf("%v: %s", err, status)
	}
}
