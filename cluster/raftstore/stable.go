package raftstore

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"

	"github.com/hashicorp/raft"
)

// stable is raft's StableStore, which holds the term and the vote. It retries a failed write until it succeeds, because raft panics
// if it can't save a new term. So on a full disk the process stays up, and can serve reads until an operator frees space. Meanwhile
// the node takes no part in elections, as Raft requires.
type stable struct{ store *Store }

var _ raft.StableStore = (*stable)(nil)

// Set implements raft.StableStore.
func (s *stable) Set(key, value []byte) error {
	return s.store.persist(func() error {
		return s.store.opts.Watch(valueWrite, func() error {
			if err := s.store.set(key, value); err != nil {
				return err
			}
			return s.store.markVote(key)
		})
	})
}

// SetUint64 implements raft.StableStore.
func (s *stable) SetUint64(key []byte, value uint64) error {
	return s.Set(key, binary.BigEndian.AppendUint64(nil, value))
}

// Get implements raft.StableStore.
func (s *stable) Get(key []byte) ([]byte, error) { return s.store.get(key) }

// GetUint64 implements raft.StableStore.
func (s *stable) GetUint64(key []byte) (uint64, error) { return s.store.getUint64(key) }

// markVote is called after raft has written its term or its vote under the given key. It records the new value in acknowledgedFile, so that a
// restart can detect if the value was lost.
func (s *Store) markVote(key []byte) (err error) {
	var term uint64
	switch {
	case bytes.Equal(key, keyTerm):
		if term, err = s.getUint64(keyTerm); err == nil {
			s.acknowledged.raise(func(m *marks) { m.term = markedTerm(term) })
		}
	case bytes.Equal(key, keyCandidate):
		if term, err = s.getUint64(keyVoteTerm); err == nil {
			s.acknowledged.raise(func(m *marks) { m.vote = term })
		}
	}
	return err
}

func (s *Store) set(key, value []byte) error {
	return s.update(func() error { return s.bolt.Set(key, sealValue(key, value)) })
}

// get returns the value of a key, or errNoKey.
func (s *Store) get(key []byte) ([]byte, error) {
	var stored []byte
	err := s.guard(func() (err error) {
		stored, err = s.bolt.Get(key)
		return err
	})
	if err != nil {
		return nil, err
	}
	value, err := unsealValue(key, stored, s.sealedFrom > 0)
	if err != nil {
		return nil, s.damage.report(s.path(), fmt.Errorf("%s %w", key, err))
	}
	return value, nil
}

func (s *Store) getUint64(key []byte) (uint64, error) {
	value, err := s.get(key)
	if err != nil {
		return 0, err
	}
	if len(value) != 8 {
		return 0, s.damage.report(s.path(), fmt.Errorf("%s has %d bytes, not 8", key, len(value)))
	}
	return binary.BigEndian.Uint64(value), nil
}

// keySealed stores the index of the first entry that must have a seal (a checksum; see seal.go). Earlier entries may have been
// written by an older binary.
var keySealed = []byte("floeberg.sealed-from")

// The keys of raft's vote, in the order of their writes.
var (
	keyVoteTerm  = []byte("LastVoteTerm")
	keyCandidate = []byte("LastVoteCand")
)

// voteKeys are the keys of raft's term and vote.
var voteKeys = [][]byte{keyTerm, keyVoteTerm, keyCandidate}

// seal loads sealedFrom, the index of the first entry that must have a checksum (a seal). If the directory is new or was written by an older
// binary, no such index is stored yet. The method then adds checksums to the term and the vote, and stores the index that the next entry will
// get.
func (s *Store) seal(known marks) error {
	from, err := s.getUint64(keySealed)
	if err == nil {
		s.sealedFrom = from
		return nil
	}
	if !errors.Is(err, errNoKey) {
		return err
	}
	if known.term > 0 || known.last.index > 0 { // keySealed is written before any marks, so it was lost
		return lost(s.path(), "lacks the key %s", keySealed)
	}
	if err := s.copyVote(s); err != nil {
		return err
	}
	last, err := s.Log().LastIndex()
	if err != nil {
		return err
	}
	if err := s.set(keySealed, binary.BigEndian.AppendUint64(nil, last+1)); err != nil {
		return err
	}
	s.sealedFrom = last + 1
	return nil
}

// keyRecovered is set if the cluster was recovered from this node's data. It stores the node's last index at that time. If the
// log still ends at that index, the recovered cluster has not had a leader yet.
var keyRecovered = []byte("floeberg.founded-anew-at")

// Term returns the newest term that the node knows; 0 if there is none.
func (s *Store) Term() (uint64, error) {
	term, err := s.getUint64(keyTerm)
	if err != nil && !errors.Is(err, errNoKey) {
		return 0, logError(err)
	}
	return term, nil
}

// RecoveredAt returns the index that Succeed has recorded, and an error if there is none.
func (s *Store) RecoveredAt() (uint64, error) { return s.getUint64(keyRecovered) }

// Succeed initializes the store of a recovered cluster. It copies the term and the vote from the old store, and records
// lastIndex under keyRecovered.
func (s *Store) Succeed(old *Store, lastIndex uint64) error {
	err := s.copyVote(old)
	if err == nil {
		err = s.set(keyRecovered, binary.BigEndian.AppendUint64(nil, lastIndex))
	}
	if err != nil {
		return logError(err)
	}
	return nil
}

// copyVote copies the term and the vote from a store into s, adding seals. The source may be s itself.
func (s *Store) copyVote(from *Store) error {
	for _, key := range voteKeys {
		value, err := from.get(key)
		if errors.Is(err, errNoKey) {
			continue
		}
		if err == nil {
			err = s.set(key, value)
		}
		if err != nil {
			return err
		}
	}
	return nil
}
