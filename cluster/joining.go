package cluster

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/floeberg/floeberg/cluster/gossip"
)

// clusterNode is a node that a new node has found by gossip, and that already belongs to a cluster.
type clusterNode struct {
	member gossip.Member
	hello  *HelloResponse
}

// join asks a cluster to add this node, and returns the reason if the node still has to wait.
func (j *joining) join(ctx context.Context, seen []clusterNode) (waiting string) {
	var ids []string
	for _, s := range seen {
		if s.hello.GetOnlyFounded() {
			// The cluster has never had a leader, so this node can't have forgotten a vote or an entry in that cluster. If the cluster was recovered
			// from an older cluster, adopt the new cluster id now. This node then refuses the old cluster's nodes. Those nodes could otherwise win
			// this node's vote, or make this node conclude that its data directory is an old copy.
			if id := s.hello.GetClusterId(); id != "" && j.clusterID() == "" {
				j.adoptRecovered(id)
				j.gossip.Refresh()
			}
			j.admission.admitted.Store(true)
			return fmt.Sprintf("%s has bootstrapped a cluster that has no leader yet", s.member.GetId())
		}
		if id := s.hello.GetClusterId(); id != "" && !slices.Contains(ids, id) {
			ids = append(ids, id)
		}
	}
	switch {
	case len(ids) == 0:
		return fmt.Sprintf("%s belongs to a cluster that has no leader yet", seen[0].member.GetId())
	case len(ids) > 1:
		return fmt.Sprintf("nodes of several clusters are seen (%s), so it is unclear which one to join: "+
			"name only nodes of one with --join, and give each cluster a gossip key of its own", strings.Join(ids, ", "))
	}
	reasons := make([]string, 0, len(seen))
	for _, s := range seen {
		index, err := j.helloClient.requestAdd(ctx, s.member.GetClusterAddress())
		if err == nil {
			err = j.admission.readmit(index, ids[0]) // it joins as a nonvoter, so forgotten votes and entries do no harm
		}
		if err == nil {
			return fmt.Sprintf("cluster %s has added this node, which waits for the log", ids[0])
		}
		reasons = append(reasons, err.Error())
		var refusal *Refusal
		if errors.As(err, &refusal) {
			break // the leader refused, and would refuse again
		}
	}
	return fmt.Sprintf("cluster %s does not let it in: %s", ids[0], strings.Join(slices.Compact(reasons), "; "))
}
