package rotation

import (
	"cmp"
	"context"
	"encoding/json"
	"slices"
	"time"

	"github.com/floeberg/floeberg/internal/base/peers"
)

// Service is the name of the service that Rotation.Handle serves.
const Service = "rotation"

// askTimeout limits a request to the other nodes.
const askTimeout = time.Second

// request reports the sending node's outages to another node.
type request struct {
	Node    string   `json:"Node"`
	Outages []outage `json:"Outages"`
}

// outage is a period in which a node can't use a dependency. If the problem ends and recurs, the recurrence is a new outage with a new ID.
type outage struct {
	Dependency dependency `json:"Dependency"`
	ID         string     `json:"ID"`
}

// report is a node's response to a request.
type report struct {
	// Ready and Nonvoter report the node's Options.Ready and Options.Nonvoter.
	Ready    bool `json:"Ready"`
	Nonvoter bool `json:"Nonvoter"`
	// Lacking has all dependencies that the node can't use.
	Lacking []dependency `json:"Lacking"`
	// Checked is a subset of the dependencies in the request. The responding node lists a dependency here if it has run a check
	// of that dependency since it first heard of the outage.
	Checked []dependency `json:"Checked"`
}

// advantages compares this node with the peer that sent the report. Of the dependencies that this node lacks, it returns those
// that the peer has checked and can use. It returns nil if the peer is worse off in any way, that is, if the peer lacks a
// dependency that this node can use.
func (p *report) advantages(lacking []dependency) []dependency {
	for _, d := range p.Lacking {
		if !slices.Contains(lacking, d) {
			return nil
		}
	}
	var out []dependency
	for _, d := range lacking {
		if slices.Contains(p.Checked, d) && !slices.Contains(p.Lacking, d) {
			out = append(out, d)
		}
	}
	return out
}

// Handle responds to the Rotation of another node.
func (r *Rotation) Handle(_ context.Context, body []byte) ([]byte, error) {
	var in request
	if err := json.Unmarshal(body, &in); err != nil {
		return nil, err
	}
	out := report{Ready: r.opts.Ready() == nil, Nonvoter: r.opts.Nonvoter}
	for o, heard := range r.recordOutages(in) {
		checker, known := r.opts.Checkers[o.Dependency.Kind]
		if known && checker.CheckedSince(o.Dependency.Name, heard) {
			out.Checked = append(out.Checked, o.Dependency)
		}
	}
	out.Lacking = r.lacking() // read last, so that it includes the results of the checks in Checked
	return json.Marshal(out)
}

// recordOutages records the outages in a request, and returns the time at which this node first heard of each.
func (r *Rotation) recordOutages(in request) map[outage]time.Time {
	r.mu.Lock()
	defer r.mu.Unlock()
	heard := make(map[outage]time.Time)
	for _, o := range in.Outages {
		heard[o] = cmp.Or(r.heard[in.Node][o], time.Now())
	}
	r.heard[in.Node] = heard
	return heard
}

// findSubstitute returns the report of a ready peer that can use a dependency that this node can't. It returns nil if no such
// peer can take over this node's clients.
func (r *Rotation) findSubstitute(ctx context.Context, outages map[dependency]string) *report {
	req := request{Node: r.opts.Node}
	for d, id := range outages {
		req.Outages = append(req.Outages, outage{d, id})
	}
	others := slices.DeleteFunc(r.opts.Peers.Nodes(), func(node string) bool { return node == r.opts.Node })
	replies := peers.Ask[report](ctx, askTimeout, r.opts.Peers, others, req)
	lacking := r.lacking()
	for _, reply := range replies {
		peer := &reply.Response
		takesOurClients := reply.Err == nil && peer.Ready && peer.Nonvoter == r.opts.Nonvoter
		if takesOurClients && len(peer.advantages(lacking)) > 0 {
			return peer
		}
	}
	return nil
}
