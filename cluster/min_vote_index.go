package cluster

import (
	"encoding/binary"
	"errors"
	"sync/atomic"
)

const minVoteIndexNote = "floor"

var errBelowMinVoteIndex = errors.New("this node has not caught up since a leader let it in, and the caller has not applied that change")

// minVoteIndex protects a node that may have forgotten entries from nodes that still take it for a voter. It is the leader's commit
// index when that let the node in as a nonvoter. The section "Nodes without their data" of DESIGN.md has the reasons.
type minVoteIndex struct {
	notes notes
	mark  atomic.Pointer[minVotePosition]
}

type minVotePosition struct {
	index     uint64
	clusterID string
}

func (f *minVoteIndex) load() error {
	data, err := f.notes.Note(minVoteIndexNote)
	if len(data) >= 8 {
		f.mark.Store(&minVotePosition{binary.BigEndian.Uint64(data), string(data[8:])})
	}
	return err
}

// set must succeed before the node takes part, because a restart must not lift the floor.
func (f *minVoteIndex) set(index uint64, clusterID string) error {
	if err := f.notes.SetNote(minVoteIndexNote, append(binary.BigEndian.AppendUint64(nil, index), clusterID...)); err != nil {
		return err
	}
	f.mark.Store(&minVotePosition{index, clusterID})
	return nil
}

// check returns an error if both this node's last entry and a peer's last applied one are below the floor.
func (f *minVoteIndex) check(last uint64, peer *Handshake) error {
	m := f.mark.Load()
	if m == nil || max(last, peer.GetOwn().GetIndex()) >= m.index {
		return nil
	}
	if id := peer.GetClusterId(); id != "" && m.clusterID != "" && id != m.clusterID {
		return nil // the indexes of another cluster say nothing
	}
	return errBelowMinVoteIndex
}
