package cluster

import (
	"encoding/binary"
	"errors"
	"sync/atomic"
)

const floorNote = "floor"

var errBelowFloor = errors.New("this node has not caught up since a leader let it in, and the caller has not applied that change")

// floor protects a node that may have forgotten entries from nodes that still take it for a voter. It is the leader's commit
// index when that let the node in as a nonvoter. The section "Nodes without their data" of DESIGN.md has the reasons.
type floor struct {
	notes notes
	mark  atomic.Pointer[floorMark]
}

type floorMark struct {
	index     uint64
	clusterID string
}

func (f *floor) load() error {
	data, err := f.notes.Note(floorNote)
	if len(data) >= 8 {
		f.mark.Store(&floorMark{binary.BigEndian.Uint64(data), string(data[8:])})
	}
	return err
}

// set must succeed before the node takes part, because a restart must not lift the floor.
func (f *floor) set(index uint64, clusterID string) error {
	if err := f.notes.SetNote(floorNote, append(binary.BigEndian.AppendUint64(nil, index), clusterID...)); err != nil {
		return err
	}
	f.mark.Store(&floorMark{index, clusterID})
	return nil
}

// check returns an error if both this node's last entry and a peer's last applied one are below the floor.
func (f *floor) check(last uint64, peer *Introduction) error {
	m := f.mark.Load()
	if m == nil || max(last, peer.GetOwn().GetIndex()) >= m.index {
		return nil
	}
	if id := peer.GetClusterId(); id != "" && m.clusterID != "" && id != m.clusterID {
		return nil // the indexes of another cluster say nothing
	}
	return errBelowFloor
}
