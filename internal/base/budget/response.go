package budget

import "slices"

// piece is a part of a response that is being sent.
type piece struct {
	held    int64
	holders []holder // only the first holder is charged for the piece
}

// holder is an owner whose responses contain a piece.
type holder struct {
	owner     Owner
	responses int
}

func (p *piece) find(o Owner) int {
	return slices.IndexFunc(p.holders, func(h holder) bool { return h.owner == o })
}

// HoldResponse charges the pieces of a response to the budget until release is called. Loads of the same table share one buffer, so
// each piece is charged only once: to the owner that has held the piece longest. If the budget is full, HoldResponse returns ErrBusy,
// unless force is set. Set force when responding to a change, because such a response must always be sent.
func (m *Memory) HoldResponse(o Owner, pieces [][]byte, force bool) (release func(), err error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	added, joins := m.missing(o, pieces)
	added = min(added, m.mostHeld)
	switch {
	case force:
		m.pool.add(o, added)
	// If an owner is over its limit, it may not share a piece that another owner holds. When the other owner releases the piece, the charge
	// moves to the next holder. Without this check, such moves could raise one owner's total without bound.
	case joins && m.pool.overdrawn(o), added > 0 && !m.pool.Acquire(o, added):
		return nil, m.busy()
	}
	for _, p := range pieces {
		if len(p) == 0 {
			continue
		}
		known := m.sending[&p[0]]
		if known == nil {
			known = &piece{held: min(added, int64(len(p)))}
			added -= known.held
			m.sending[&p[0]] = known
		}
		if i := known.find(o); i >= 0 {
			known.holders[i].responses++
		} else {
			known.holders = append(known.holders, holder{o, 1})
		}
	}
	if added > 0 { // refund a piece that occurs twice in this response
		m.pool.Release(o, added)
	}
	return func() { m.releaseResponse(o, pieces) }, nil
}

// missing returns the size of the pieces that no response holds yet. joins reports whether any piece is held only by
// other owners.
func (m *Memory) missing(o Owner, pieces [][]byte) (size int64, joins bool) {
	for _, p := range pieces {
		if len(p) == 0 {
			continue
		}
		if known := m.sending[&p[0]]; known == nil {
			size += int64(len(p))
		} else if known.find(o) < 0 {
			joins = true
		}
	}
	return size, joins
}

func (m *Memory) releaseResponse(o Owner, pieces [][]byte) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, p := range pieces {
		if len(p) == 0 {
			continue
		}
		known := m.sending[&p[0]]
		i := known.find(o)
		if known.holders[i].responses--; known.holders[i].responses > 0 {
			continue
		}
		if known.holders = slices.Delete(known.holders, i, i+1); i > 0 {
			continue
		}
		if len(known.holders) > 0 {
			m.pool.add(known.holders[0].owner, known.held)
		} else {
			delete(m.sending, &p[0])
		}
		m.pool.Release(o, known.held)
	}
}
