package operator

import (
	"context"
	"time"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/ledger"
)

// Time implements operate.Cluster.
func (c *Cluster) Time(ctx context.Context) (*management.ClusterTime, error) {
	t, err := c.Node.CompareClocks(ctx)
	if err != nil {
		return nil, membershipError(c.NodeID(), err)
	}
	out := &management.ClusterTime{Time: state.Time(t.NowMs), AheadSeconds: seconds(t.Ahead()), Gaps: []management.TimeGap{}}
	for _, g := range t.Gaps {
		gap := management.TimeGap{From: state.Time(g.FromMs), To: state.Time(g.ToMs)}
		if from := state.Time(t.Gaps.TrustedFrom(g)); g.Off {
			gap.CountsFrom = &from
		}
		out.Gaps = append(out.Gaps, gap)
	}
	return out, nil
}

// SetTime implements operate.Cluster.
func (c *Cluster) SetTime(ctx context.Context) (*management.TimeChange, error) {
	before := c.Node.Calendar().OffsetMs
	if err := c.Node.SetTime(ctx); err != nil {
		return nil, membershipError(c.NodeID(), err)
	}
	if err := c.CatchUp(ctx); err != nil {
		return nil, err
	}
	if _, err := c.Time(ctx); err != nil { // This node may remember a leap that is over.
		return nil, err
	}
	moved := time.Duration(c.Node.Calendar().OffsetMs-before) * time.Millisecond
	done, err := c.TimeRepair.Now(ctx)
	if err != nil {
		return nil, ledger.RefuseBecause(ledger.KindUnavailable, err, "The time matches the clocks, but not all times in the future are repaired yet: %v; the leader keeps trying", err)
	}
	return &management.TimeChange{MovedSeconds: seconds(moved), RepairedTables: done.Tables, RepairedRecords: done.Others}, nil
}

func seconds(d time.Duration) int64 { return int64(d.Round(time.Second) / time.Second) }
