package cluster

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/floeberg/floeberg/cluster/gossip"
	"github.com/floeberg/floeberg/fsm/command"
)

// firstIndex is the log index of the configuration that a cluster begins with.
const firstIndex = 1

const (
	bootstrapPoll = 500 * time.Millisecond
	helloTimeout  = 2 * time.Second
	// bootstrapLogInterval is how often a node logs why it is waiting.
	bootstrapLogInterval = 10 * time.Second
)

// joining makes a new node a member. It either bootstraps a cluster together with other new nodes, or finds an existing cluster and
// asks to be added.
type joining struct {
	self string
	// advertise and gossipAdvertise are where others reach this node's cluster port and its gossip.
	advertise, gossipAdvertise string
	// expect is how many nodes bootstrap the cluster; 0 if this node does not bootstrap.
	expect uint32

	raft interface {
		LastIndex() uint64
		BootstrapCluster(raft.Configuration) raft.Future
	}
	consensus interface{ inCluster() bool }
	// elect starts an election early if no voter has a leader.
	elect       func(context.Context)
	machine     versioned
	admission   *admission
	helloClient *helloClient
	gossip      *gossip.Gossip // nil without gossip
	clusterID   func() string
	// adoptRecovered sets this node's cluster id to the id of a recovered cluster.
	adoptRecovered func(id string)
	// recoveredAt returns this node's last log index at the time when the cluster was recovered from this node's data. It returns an error if
	// there was no such recovery.
	recoveredAt func() (uint64, error)
	logger      *slog.Logger

	// waitingFor holds a string: the reason why this node has not joined a cluster yet.
	waitingFor atomic.Value
	// foundNoCluster is set while this node has searched for a cluster without success.
	foundNoCluster atomic.Bool
}

func (j *joining) why() string {
	why, _ := j.waitingFor.Load().(string)
	return why
}

// neverLed reports whether this node belongs to a cluster that has never had a leader. Such a cluster was just bootstrapped, or
// just recovered from this node's data.
func (j *joining) neverLed() bool {
	if !j.consensus.inCluster() {
		return false
	}
	last := j.raft.LastIndex()
	if last == firstIndex {
		return true
	}
	recovered, err := j.recoveredAt()
	return err == nil && last == recovered
}

// wasRecovered reports whether the cluster was recovered from this node's data.
func (j *joining) wasRecovered() bool {
	_, err := j.recoveredAt()
	return err == nil
}

// run bootstraps or joins a cluster, and returns once this node is a member.
//
// To bootstrap, each new node must see the same set of new nodes. Then the node with
// the smallest id writes the configuration, and the others get it from that node.
// Because one node decides, two overlapping sets can't bootstrap two clusters.
func (j *joining) run(ctx context.Context) {
	j.elect(ctx)
	logged, reason := time.Time{}, ""
	for !j.consensus.inCluster() {
		changed := j.gossip.NextChange()
		waiting, err := j.try(ctx)
		if err != nil {
			j.logger.Error("bootstrapping the cluster failed", "error", err)
		}
		if waiting != "" && (waiting != reason || time.Since(logged) > bootstrapLogInterval) {
			j.logger.Info("not yet in a cluster", "because", waiting)
			logged, reason = time.Now(), waiting
		}
		j.waitingFor.Store(waiting)
		select {
		case <-changed:
		case <-time.After(bootstrapPoll):
		case <-ctx.Done():
			return
		}
	}
}

// founders returns the nodes that would bootstrap a cluster with this one, sorted by id.
func (j *joining) founders() []*Founder {
	if j.expect == 0 {
		return nil
	}
	var out []*Founder
	for _, m := range j.gossip.Members() {
		if m.GetBootstrapExpect() == j.expect {
			out = append(out, &Founder{Id: m.GetId(), ClusterAddress: m.GetClusterAddress()})
		}
	}
	slices.SortFunc(out, func(a, b *Founder) int { return cmp.Compare(a.GetId(), b.GetId()) })
	return out
}

// try makes one attempt to bootstrap or join a cluster. If the node must still wait, it returns the reason.
func (j *joining) try(ctx context.Context) (waiting string, err error) {
	if j.admission.alone() {
		return "", j.bootstrap(ctx, []*Founder{{Id: j.self, ClusterAddress: j.advertise}})
	}
	if j.gossip != nil && j.gossip.Address() == "" {
		return fmt.Sprintf("the name in --gossip-advertise does not resolve yet: %s", j.gossipAdvertise), nil
	}
	searched, founders := j.gossip.HasSearched(), j.founders()
	expect := int(j.expect)
	var inside []clusterNode
	var silent, disagrees string
	for _, m := range j.gossip.Members() {
		if m.GetId() == j.self {
			continue
		}
		hello, err := j.helloClient.hello(ctx, m.GetId(), m.GetClusterAddress())
		switch {
		case err != nil:
			silent = fmt.Sprintf("%s is seen but does not respond on %s (%v)", m.GetId(), m.GetClusterAddress(), err)
		case hello.GetHasState():
			inside = append(inside, clusterNode{m, hello})
		case j.expect > 0 && hello.GetBootstrapExpect() == j.expect && !sameFounders(founders, hello.GetFounders()):
			disagrees = fmt.Sprintf("%s does not see the same nodes yet", m.GetId())
		}
	}
	j.foundNoCluster.Store(searched && len(inside) == 0 && silent == "")
	problem := j.gossip.ConfigError()
	if problem != "" {
		problem = "; " + problem
	}
	switch {
	case len(inside) > 0:
		return j.join(ctx, inside), nil
	case silent != "":
		return silent, nil
	case disagrees != "":
		return disagrees, nil
	case j.expect == 0:
		return "this node does not bootstrap a cluster, and no cluster member was found: check --join" + problem, nil
	case expect == 1:
		return "no cluster member was found: for a new cluster, set --bootstrap-expect on each node to the number of nodes, such as 3; " +
			"for an existing one, check --join" + problem, nil
	case len(founders) < expect:
		return fmt.Sprintf("%d of the %d nodes that bootstrap-expect names are there%s", len(founders), expect, problem), nil
	case len(founders) > expect:
		return fmt.Sprintf("%d new nodes have bootstrap-expect %d, so it is unclear which of them to use: start %d of them, "+
			"the others can join later", len(founders), expect, expect), nil
	case founders[0].GetId() != j.self:
		return fmt.Sprintf("%s bootstraps the cluster", founders[0].GetId()), nil
	}
	for _, f := range founders {
		if f.GetId() == j.self {
			continue
		}
		// Ask the other founders (the new nodes that bootstrap the cluster) to agree to the bootstrap. A founder that agrees may
		// vote from then on.
		other, err := j.helloClient.hello(ctx, f.GetId(), f.GetClusterAddress(), founders...)
		switch {
		case err != nil:
			return fmt.Sprintf("%s does not respond yet (%v)", f.GetId(), err), nil
		case !other.GetFounds():
			return fmt.Sprintf("%s does not agree to bootstrap yet", f.GetId()), nil
		}
	}
	return "", j.bootstrap(ctx, founders)
}

func (j *joining) bootstrap(ctx context.Context, founders []*Founder) error {
	var config raft.Configuration
	for _, f := range founders {
		config.Servers = append(config.Servers, raft.Server{
			Suffrage: raft.Voter, ID: raft.ServerID(f.GetId()), Address: raft.ServerAddress(f.GetClusterAddress()),
		})
	}
	j.admission.admitted.Store(true)
	// ErrCantBootstrap means that another node has bootstrapped the cluster concurrently.
	if err := j.raft.BootstrapCluster(config).Error(); err != nil && !errors.Is(err, raft.ErrCantBootstrap) {
		return err
	}
	j.logger.Info("bootstrapping a cluster", "nodes", len(founders))
	j.elect(ctx)
	return nil
}

func sameFounders(a, b []*Founder) bool {
	return slices.EqualFunc(a, b, func(x, y *Founder) bool {
		return x.GetId() == y.GetId() && x.GetClusterAddress() == y.GetClusterAddress()
	})
}

func (j *joining) handleHello(_ context.Context, req *HelloRequest) (*HelloResponse, error) {
	agrees := false
	if with := req.GetFounding(); len(with) > 0 && !j.consensus.inCluster() && sameFounders(with, j.founders()) {
		// All founders are new nodes, so there are no votes or entries that this node could have forgotten.
		j.admission.admitted.Store(true)
		agrees = true
	}
	return &HelloResponse{
		Id: j.self, ClusterId: j.clusterID(), HasState: j.consensus.inCluster(),
		Founds: agrees, Blank: !j.admission.admitted.Load() || j.admission.oldCopy.Load(), OnlyFounded: j.neverLed(),
		BootstrapExpect: j.expect, Founders: j.founders(), NewestCommand: newestCommand(j.machine),
		OldestCommand: command.FirstVersion,
	}, nil
}
