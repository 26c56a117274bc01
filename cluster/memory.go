package cluster

import (
	"bytes"
	"context"
	"fmt"
	"log/slog"

	"google.golang.org/protobuf/proto"

	"github.com/floeberg/floeberg/internal/base/tick"
)

// The type "memory" stores its data in notes with these names. A note is a small named value in the Raft log's database.
const (
	termHistoryNote = "lineage"
	divergenceNote  = "witness"
)

// memory persists the results of handshakes in the background. Commits don't wait for these writes. A lost result can't cause a false alarm:
// the loss never makes a healthy node appear to have diverged, or to run on an old copy of its data directory.
type memory struct {
	notes       notes
	termHistory *termHistory
	divergence  *divergenceDetector
	admission   *admission
	// failing reports whether the log can't be written.
	failing  func() bool
	saveSoon <-chan struct{}
	logger   *slog.Logger

	// saved holds the content of each note as it is on disk, by name.
	saved map[string][]byte
}

// load reads the notes, before the node takes part in Raft.
func (m *memory) load() error {
	spans, peers := &TermHistoryNote{}, &DivergenceNote{}
	m.saved = make(map[string][]byte)
	for name, note := range map[string]proto.Message{termHistoryNote: spans, divergenceNote: peers} {
		data, err := m.notes.Note(name)
		if err != nil {
			return err
		}
		if err := proto.Unmarshal(data, note); err != nil {
			return fmt.Errorf("cluster: note %s in the raft log: %w", name, err)
		}
		m.saved[name] = data
	}
	m.termHistory.add(spans.GetSpans()...)
	m.divergence.load(peers)
	m.admission.oldCopy.Store(peers.GetOldCopy())
	return nil
}

// run saves the notes periodically, and whenever saveSoon is signaled.
func (m *memory) run(ctx context.Context) {
	due := tick.After(handshakeInterval)
	for {
		select {
		case <-due:
			due = tick.After(handshakeInterval)
		case <-m.saveSoon:
		case <-ctx.Done():
			return
		}
		m.save()
	}
}

// save writes the notes that have changed. Only one goroutine at a time may call it.
func (m *memory) save() {
	spans := m.termHistory.list()
	if n := len(spans); n > 0 {
		// Omit the last index of the newest term, which the state machine stores anyway. The note then needs rewriting
		// only when the term changes.
		last := proto.CloneOf(spans[n-1])
		last.Last = max(last.GetFirst(), last.GetOpenedAt())
		spans[n-1] = last
	}
	peers := m.divergence.export()
	peers.OldCopy = m.admission.oldCopy.Load()
	m.saveNote(termHistoryNote, &TermHistoryNote{Spans: spans})
	m.saveNote(divergenceNote, peers)
}

func (m *memory) saveNote(name string, note proto.Message) {
	data, err := proto.MarshalOptions{Deterministic: true}.Marshal(note)
	if err == nil && (bytes.Equal(data, m.saved[name]) || m.failing()) {
		return
	}
	if err == nil {
		err = m.notes.SetNote(name, data)
	}
	if err != nil {
		m.logger.Warn("writing a note to the raft log failed; will retry", "note", name, "error", err)
		return
	}
	m.saved[name] = data
}
