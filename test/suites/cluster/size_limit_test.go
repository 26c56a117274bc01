//go:build long_cluster

package cluster_test

import (
	"net/http"
	"os"
	"strconv"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/test/helpers/await"
	"github.com/floeberg/floeberg/test/helpers/client"
	"github.com/floeberg/floeberg/test/helpers/cluster"
	"github.com/floeberg/floeberg/test/helpers/must"
)

// TestLogStaysBelowItsLimit commits large entries whose total size is several times the Raft log's size limit. The entries are too few to reach the
// limit on their number, so only the size limit can truncate the log.
func TestLogStaysBelowItsLimit(t *testing.T) {
	t.Parallel()
	const limit = 64
	c := start(t, cluster.Options{Nodes: 1, Args: []string{"--raft-log-mb", strconv.Itoa(limit)}})
	at := c.At(0)
	ns := must.Namespace(t, at)
	name, _ := must.Table(t, at, ns)
	large := strings.Repeat("x", 4<<20)
	for i := range 4 * limit >> 2 {
		updates := []client.Object{client.SetProperty("large", strconv.Itoa(i)+large)}
		must.Do(t, at, http.StatusOK, client.CommitRequest(at, ns, name, nil, updates))
	}
	info, err := os.Stat(logFile(t, c.Nodes[0].Dir))
	if err != nil {
		t.Fatal(err)
	}
	t.Logf("the log has %d MB", info.Size()>>20)
	if info.Size() > 2*limit<<20 {
		t.Errorf("the log has %d MB, the limit is %d", info.Size()>>20, limit)
	}
	if err := c.Nodes[0].Term(await.Timeout); err != nil {
		t.Fatal(err)
	}
	if err := c.Nodes[0].Start(); err != nil {
		t.Fatal(err)
	}
	awaitCluster(t, c)
	if got := must.Load(t, at, ns, name).Metadata.Properties["large"]; len(got) < len(large) {
		t.Errorf("after a restart the property has %d bytes", len(got))
	}
}
