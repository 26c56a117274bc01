package cluster

import (
	"context"
	"slices"
	"time"

	"github.com/hashicorp/raft"
)

// voters tracks the other voters, which a leader asks for their current Raft terms. It is used by only one goroutine.
type voters struct {
	self string
	// termOf returns a function that asks a voter for its term.
	termOf func(raft.Server) func(context.Context) (uint64, error)
	known  map[raft.Server]*voter
}

type voter struct {
	terms       *rounds // batches the requests for the voter's term
	respondedAt time.Time
}

// nextVoterAfter is how long a response may take before a leader asks one more voter.
const nextVoterAfter = 5 * time.Millisecond

// confirm returns nil once a quorum, including this node, is in the given term. It first asks only as many voters as
// the quorum needs. It asks one more whenever a voter is slow, fails or reports another term.
func (v *voters) confirm(ctx context.Context, term uint64, servers []raft.Server) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	need, waiting, underWay := missing(servers, v.self), v.others(servers), 0
	responses := make(chan *voter, len(servers)) // receives nil for a voter that failed or is in another term
	askNext := func() {
		if len(waiting) == 0 {
			return
		}
		next := waiting[0]
		waiting = waiting[1:]
		underWay++
		go func() {
			if got, err := next.terms.join(ctx); err != nil || got != term {
				next = nil
			}
			responses <- next
		}()
	}
	for range need {
		askNext()
	}
	late := time.NewTicker(nextVoterAfter)
	defer late.Stop()
	for need > 0 {
		select {
		case voter := <-responses:
			underWay--
			if voter == nil {
				askNext()
			} else {
				need--
				voter.respondedAt = time.Now()
			}
			if underWay < need {
				return errNotLeader
			}
		case <-late.C:
			askNext()
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	return nil
}

// others returns the other voters. Those that responded most recently come first, because they are likely to respond
// again.
func (v *voters) others(servers []raft.Server) []*voter {
	var out []*voter
	for _, s := range servers {
		if !isVoter(s) || string(s.ID) == v.self {
			continue
		}
		if v.known[s] == nil {
			v.known[s] = &voter{terms: newRounds(roundTimeout, v.termOf(s))}
		}
		out = append(out, v.known[s])
	}
	slices.SortStableFunc(out, func(a, b *voter) int { return b.respondedAt.Compare(a.respondedAt) })
	return out
}

func (v *voters) close() {
	for _, voter := range v.known {
		voter.terms.close()
	}
}
