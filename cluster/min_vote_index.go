package cluster

import (
	"encoding/binary"
	"errors"
	"sync/atomic"
)

const minVoteIndexNote = "floor"

var errBelowMinVoteIndex = errors.New("this node has not caught up since a leader let it in, and the caller has not applied that change")

// minVoteIndex prevents unsafe votes by a node that may have forgotten entries. Such a node is admitted again as a nonvoter, but a
// peer with an outdated configuration may still count it as a voter and ask for its vote. minVoteIndex holds the leader's commit
// index at the time of the admission. Until the node's log reaches that index, the node refuses peers that are also below the
// index. The section "Nodes without their data" of DESIGN.md has the reasons.
type minVoteIndex struct {
	notes notes
	mark  atomic.Pointer[minVotePosition]
}

type minVotePosition struct {
	index     uint64
	clusterID string
}

func (v *minVoteIndex) load() error {
	data, err := v.notes.Note(minVoteIndexNote)
	if len(data) >= 8 {
		v.mark.Store(&minVotePosition{binary.BigEndian.Uint64(data), string(data[8:])})
	}
	return err
}

// set stores the index on disk, so that it survives a restart. It must succeed before the node takes part in Raft.
func (v *minVoteIndex) set(index uint64, clusterID string) error {
	if err := v.notes.SetNote(minVoteIndexNote, append(binary.BigEndian.AppendUint64(nil, index), clusterID...)); err != nil {
		return err
	}
	v.mark.Store(&minVotePosition{index, clusterID})
	return nil
}

// check returns an error if this node's last index and the peer's applied index are both below the minimum index.
func (v *minVoteIndex) check(last uint64, peer *Handshake) error {
	m := v.mark.Load()
	if m == nil || max(last, peer.GetOwn().GetIndex()) >= m.index {
		return nil
	}
	if id := peer.GetClusterId(); id != "" && m.clusterID != "" && id != m.clusterID {
		return nil // the indexes of another cluster are not comparable
	}
	return errBelowMinVoteIndex
}
