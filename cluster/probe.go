package cluster

import (
	"context"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/floeberg/floeberg/cluster/calls"
	"github.com/floeberg/floeberg/internal/base/tick"
)

// probeInterval is the pause between two probes.
const probeInterval = time.Second

// probe checks that this node can call its leader. Raft's heartbeats flow from the leader to the followers, but reads
// and proposals flow the other way. So a node that receives heartbeats may still be unable to serve requests.
type probe struct {
	self string
	life *lifetime
	// timeout is how long a probe may wait for a response before the node stops being ready.
	timeout   time.Duration
	consensus interface {
		leader() (id, address string)
		nextChange() <-chan struct{}
	}
	caller *calls.Caller
	// askOnce makes one request for a read index. learn records that index together with the time of the request.
	askOnce func(context.Context) (uint64, error)
	learn   func(readIndex)

	// began is the start of the probe that is in progress; nil between two probes.
	began atomic.Pointer[time.Time]
}

func (p *probe) run(ctx context.Context) {
	for {
		began := time.Now()
		p.began.Store(&began)
		for pauses := leaderPauses(); ; {
			changed := p.consensus.nextChange()
			if p.once(ctx) == nil {
				break
			}
			if p.life.pause(ctx, changed, pauses.Next()) != nil {
				return
			}
		}
		p.began.Store(nil)
		if p.life.pause(ctx, nil, tick.Next(probeInterval)) != nil {
			return
		}
	}
}

// once probes the write path with an empty proposal, and then the read path. Both need a probe: they use separate
// connections, and a firewall may block new connections while existing ones still work.
func (p *probe) once(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, 2*roundTimeout)
	defer cancel()
	id, address := p.consensus.leader()
	if id == "" {
		return errNoLeader
	}
	ctx, end := p.caller.WhileLeading(ctx, id)
	defer end()
	if id != p.self {
		if err := p.caller.Call(ctx, address, pathPropose, &ProposeRequest{TimeoutMs: calls.RemainingMs(ctx)}, &ProposeResponse{}); err != nil {
			return err
		}
	}
	asked := time.Now()
	index, err := p.askOnce(ctx)
	if err == nil {
		p.learn(readIndex{asked, index})
	}
	return err
}

// failing reports whether a probe has waited too long for a response.
func (p *probe) failing() bool {
	began := p.began.Load()
	return began != nil && time.Since(*began) > p.timeout
}

// why returns the reason that this node reports for not being ready. It is called while the probe is failing.
func (p *probe) why(leader string) string {
	if leader == p.self {
		return "this node is the leader, but no quorum responds to its calls; check that it may connect to the cluster ports of the others"
	}
	return fmt.Sprintf("its leader %s sends heartbeats, but responds to no call; check that this node may connect to the leader's cluster port", leader)
}
