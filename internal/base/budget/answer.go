package budget

// piece is a part of an answer that is being sent.
type piece struct {
	owner   Owner // of the first answer that had it
	held    int64
	answers int
}

// HoldAnswer counts the pieces of an answer until release is called. A piece counts once, however
// many answers have it, because the loads of a table share its document. If there is no room, it
// returns ErrBusy, unless force is set: the answer to a change must be sent.
func (m *Memory) HoldAnswer(o Owner, pieces [][]byte, force bool) (release func(), err error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	added := int64(0)
	for _, p := range pieces {
		if len(p) > 0 && m.sending[&p[0]] == nil {
			added += int64(len(p))
		}
	}
	added = min(added, m.mostHeld)
	if force {
		m.pool.add(o, added)
	} else if added > 0 && !m.pool.Acquire(o, added) {
		return nil, m.busy()
	}
	for _, p := range pieces {
		if len(p) == 0 {
			continue
		}
		known := m.sending[&p[0]]
		if known == nil {
			known = &piece{owner: o, held: min(added, int64(len(p)))}
			added -= known.held
			m.sending[&p[0]] = known
		}
		known.answers++
	}
	m.pool.Release(o, added) // not 0 if the answer has a piece twice
	return func() { m.releaseAnswer(pieces) }, nil
}

func (m *Memory) releaseAnswer(pieces [][]byte) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, p := range pieces {
		if len(p) == 0 {
			continue
		}
		known := m.sending[&p[0]]
		if known.answers--; known.answers == 0 {
			delete(m.sending, &p[0])
			m.pool.Release(known.owner, known.held)
		}
	}
}
