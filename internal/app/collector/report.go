package collector

import (
	"context"
	"encoding/json"
	"sync"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/internal/base/health"
)

// request asks a node for its report.
type request struct {
	// Leader is the node that also runs the checks of the whole cluster.
	Leader string `json:"Leader"`
}

// report has everything that a status needs from one node.
type report struct {
	Problems []health.Problem  `json:"Problems"`
	Proxy    *management.Proxy `json:"Proxy"`
	Settings map[string]string `json:"Settings"`
	// Cluster is nil unless the request names the node as the leader.
	Cluster *clusterReport `json:"Cluster"`
}

type clusterReport struct {
	Problems  []health.Problem `json:"Problems"`
	BackupAge *float64         `json:"BackupAge"`
}

// Handle responds to a request from a node's Collector.
func (c *Collector) Handle(ctx context.Context, body []byte) ([]byte, error) {
	var in request
	if err := json.Unmarshal(body, &in); err != nil {
		return nil, err
	}
	out := report{Settings: c.opts.Settings()}
	var all sync.WaitGroup
	all.Go(func() { out.Problems = runAll(c.ofNode) })
	if in.Leader == c.opts.Node {
		all.Go(func() { out.Cluster = c.checkCluster() })
	}
	out.Proxy = c.opts.Proxy(ctx)
	all.Wait()
	return json.Marshal(out)
}

func (c *Collector) checkCluster() *clusterReport {
	out := &clusterReport{}
	var all sync.WaitGroup
	all.Go(func() { out.Problems = runAll(c.ofCluster) })
	// The age stays unknown if the disk hangs.
	out.BackupAge, _ = c.backupAge.Get(checkWait, func() (*float64, error) { return c.opts.BackupAge(), nil })
	all.Wait()
	return out
}
