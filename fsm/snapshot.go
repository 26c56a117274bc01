package fsm

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"sync"

	"github.com/hashicorp/raft"

	"github.com/floeberg/floeberg/fsm/state"
)

// Snapshot returns a snapshot of the current state, in constant time. Raft writes it later, while the machine applies
// further entries.
func (m *Machine) Snapshot() (raft.FSMSnapshot, error) {
	// A halted machine must not take a snapshot. Raft would label the snapshot with the last index that it delivered, which the
	// machine has not applied.
	if err := m.Failure(); err != nil {
		return nil, err
	}
	h, err := m.pinState()
	if err != nil {
		return nil, err
	}
	return &snapshot{held: h}, nil
}

type snapshot struct {
	held *pinnedState
	once sync.Once
}

// Persist writes the snapshot. It flushes the store first, so that all applied entries are durable before the sink is
// closed. Raft then truncates its log, which is the store's only write-ahead log.
func (s *snapshot) Persist(sink raft.SnapshotSink) error {
	err := s.held.store.flush()
	if err == nil {
		_, err = s.held.write(sink)
	}
	if err == nil {
		err = sink.Close()
	}
	if err != nil {
		return errors.Join(err, sink.Cancel())
	}
	return nil
}

// Release is called by raft when it no longer needs the snapshot.
func (s *snapshot) Release() { s.once.Do(s.held.release) }

// WriteSnapshot writes the current state as a stream for Restore, for example for a backup. It does not block writes.
func (m *Machine) WriteSnapshot(w io.Writer) (Header, error) {
	h, err := m.pinState()
	if err != nil {
		return Header{}, err
	}
	defer h.release()
	return h.write(w)
}

func (h *pinnedState) header() (Header, error) {
	header := Header{
		Index:    h.pos.index,
		Term:     h.pos.term,
		TimeMs:   h.pos.replicatedMs(),
		Revision: h.pos.revision,
		Checksum: h.pos.sum.Bytes(),
	}
	cluster, ok, err := state.NewView(h, h.pos.index, h.pos.replicatedMs(), nil).Cluster()
	if err != nil {
		return header, fmt.Errorf("fsm: write snapshot: %w", err)
	}
	if ok {
		header.ClusterID = cluster.GetId()
	}
	return header, nil
}

func (h *pinnedState) write(w io.Writer) (header Header, err error) {
	header, err = h.header()
	if err != nil {
		return header, err
	}
	out, err := newStreamWriter(w, header)
	if err != nil {
		return header, err
	}
	// Compute the checksum again: a snapshot of a damaged state would carry the damage to other nodes and into
	// backups.
	var sum Sum
	var hash hasher
	for row, err := range replicatedRows(h.snap) {
		if err != nil {
			return header, err
		}
		sum.add(hash.row(row.key, row.value))
		if err := out.row(row.key, row.value); err != nil {
			return header, err
		}
	}
	if err := h.compare(sum); err != nil {
		return header, err
	}
	return header, out.finish()
}

// ReadSnapshot reads a whole stream, makes the same checks as Restore and calls row with each stored row in order. The rows are
// only trustworthy after ReadSnapshot has returned a nil error.
func ReadSnapshot(r io.Reader, row func(key, value []byte) error) (Header, error) {
	h, err := ReadHeader(r)
	if err != nil {
		return h, err
	}
	return h, readRows(r, h, row)
}

// RowValue decodes the value of a row from ReadSnapshot. It works only for rows that hold a record of the state, not for the
// machine's bookkeeping.
func RowValue(row []byte) (state.Value, error) {
	v, err := parseValue(row)
	return state.Value{Data: v.data, Revision: v.revision}, err
}

// VerifySnapshot checks a whole stream, for example a backup after its upload.
func VerifySnapshot(r io.Reader) (Header, error) {
	return ReadSnapshot(r, func([]byte, []byte) error { return nil })
}

// readRows reads the rows after a header. It checks their order and keyspace, and at the end the checksum of the
// whole state.
func readRows(r io.Reader, h Header, row func(key, value []byte) error) error {
	var hash hasher
	var sum Sum
	var last []byte
	err := readStream(r, func(key, value []byte) error {
		if len(key) == 0 || key[0] <= byte(state.SpaceMeta) {
			return fmt.Errorf("%w: row with key %x, which is not allowed in snapshots", ErrBadSnapshot, key)
		}
		if bytes.Compare(last, key) >= 0 {
			return fmt.Errorf("%w: key %x is out of order", ErrBadSnapshot, key)
		}
		last = append(last[:0], key...)
		sum.add(hash.row(key, value))
		return row(key, value)
	})
	if err == nil && sum.Bytes() != h.Checksum {
		err = fmt.Errorf("%w: the state has checksum %x, its header says %x", ErrBadSnapshot, sum.Bytes(), h.Checksum)
	}
	return err
}
