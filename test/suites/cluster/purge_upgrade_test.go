//go:build long_upgrades

package cluster_test

import (
	"net/http"
	"os"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/test/helpers/client"
	"github.com/floeberg/floeberg/test/helpers/cluster"
	"github.com/floeberg/floeberg/test/helpers/must"
)

// The purge of an imported table must be put on hold, also if the table's record has no origin.
func TestImportOfAnOlderReleaseIsNotPurged(t *testing.T) {
	t.Parallel()
	s := start(t, cluster.Options{Nodes: 1, Binary: cluster.FourthRelease.MustBinary(t), Args: []string{"--upgrade", "manual"}})
	c, n := s.Client(), s.Nodes[0]
	ns := must.Namespace(t, c)
	name, table := must.Table(t, c, ns)
	must.Do(t, c, http.StatusOK, client.Request{Method: http.MethodPost, Path: c.TablePath(ns, name) + "/unregister"})
	must.Do(t, c, http.StatusOK, client.Request{Method: http.MethodPost, Path: c.NamespacePath(ns) + "/register", Body: client.Object{"name": name, "metadata-location": table.MetadataLocation}})
	noErrors(t, n.Kill9())
	s.UpgradeAll(t)
	must.Do(t, c, http.StatusServiceUnavailable, purgeRequest(c, ns, name))
	outputOf(t, n, "cluster upgrade finish")
	must.Do(t, c, http.StatusNoContent, purgeRequest(c, ns, name))
	_, status, _ := floeberg(t, n.URL, "cluster", "status")
	if _, err := os.Stat(strings.TrimPrefix(table.MetadataLocation, "file://")); err != nil || !strings.Contains(status, "is on hold") {
		t.Errorf("%v: %s", err, status)
	}
}
