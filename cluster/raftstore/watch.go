package raftstore

import (
	"io"
	"time"

	"github.com/hashicorp/raft"
)

// watchedSnapshots reports the duration, the size and the Raft configuration of each snapshot. The configuration in a snapshot
// is always committed.
type watchedSnapshots struct {
	raft.SnapshotStore
	store *Store
}

// Create implements raft.SnapshotStore.
func (t *watchedSnapshots) Create(version raft.SnapshotVersion, index, term uint64, configuration raft.Configuration,
	configurationIndex uint64, trans raft.Transport,
) (raft.SnapshotSink, error) {
	// If the snapshot's index is beyond this node's applied index, the snapshot comes from the leader.
	applied := t.store.applied.Load()
	fromLeader := applied != nil && index > (*applied)()
	if fromLeader {
		if err := t.store.Log().checkSnapshot((*applied)(), term); err != nil {
			return nil, err
		}
	}
	t.store.opts.Configured(configurationIndex, configuration.Servers)
	start := time.Now()
	sink, err := t.SnapshotStore.Create(version, index, term, configuration, configurationIndex, trans)
	if err != nil {
		return nil, err
	}
	if fromLeader {
		sink = &receivedSink{sink, t.store.opts.Received}
	}
	return &timedSink{SnapshotSink: sink, start: start, taken: t.store.opts.SnapshotTaken}, nil
}

type timedSink struct {
	raft.SnapshotSink
	start time.Time
	bytes int64
	taken func(took time.Duration, bytes int64)
}

var _ io.Writer = (*timedSink)(nil)

// Write implements io.Writer.
func (s *timedSink) Write(p []byte) (int, error) {
	n, err := s.SnapshotSink.Write(p)
	s.bytes += int64(n)
	return n, err
}

// Close implements raft.SnapshotSink.
func (s *timedSink) Close() error {
	err := s.SnapshotSink.Close()
	if err == nil {
		s.taken(time.Since(s.start), s.bytes)
	}
	return err
}

// receivedSink counts the bytes of a snapshot that the leader sends.
type receivedSink struct {
	raft.SnapshotSink
	received func(bytes int)
}

var _ io.Writer = (*receivedSink)(nil)

// Write implements io.Writer.
func (s *receivedSink) Write(p []byte) (int, error) {
	n, err := s.SnapshotSink.Write(p)
	s.received(n)
	return n, err
}
