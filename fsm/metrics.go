package fsm

import "github.com/cockroachdb/pebble/v2"

// Metrics are statistics of the replicated state for operators.
type Metrics struct {
	// Revision is the revision of the last transaction that wrote something.
	Revision uint64
	// Events is the number of events since the cluster was created.
	Events uint64
	// Halted is true if the machine has stopped applying entries.
	Halted bool
	// Engine has the storage engine's own statistics.
	Engine *pebble.Metrics
}

// Metrics returns the current statistics.
func (m *Machine) Metrics() (Metrics, error) {
	s, err := m.acquire()
	if err != nil {
		return Metrics{}, err
	}
	defer s.release()
	p := m.pos.Load()
	return Metrics{Revision: p.revision, Events: p.events, Halted: m.Failure() != nil, Engine: s.db.Metrics()}, nil
}
