package search

import (
	"bytes"
	"context"
	"strings"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/ledger"
)

// content is the search index for one version of the catalog's state. A content is never changed, so searches may read it while an update
// builds the next one.
type content struct {
	// index and revision identify the state that was indexed. They are 0 if the content is not complete.
	index, revision uint64
	entries         []entry // sorted by key
	texts           []text
	onlyNames       bool
	// known is used only by the next update, not by searches.
	known *known
}

// text is a Match together with a copy of Match.Text that is normalized for comparison (see fold).
type text struct {
	Match
	folded string
}

// entry is a namespace, table or view.
type entry struct {
	key string // in the state
	// path has the folded names, joined by dots.
	path string
	// revision is the revision of the entry's record. labels is the revision of the entry's labels.
	revision, labels uint64
	texts            []uint32
	identity         *identity // nil if the index has only names
}

// These are the approximate memory overheads of an entry (without its key and texts), an identity, and a text (without its bytes).
const entryBytes, identityBytes, textBytes = 96, 48, 166

// known assigns a number to each distinct text: a column, comment, property, label or directory. Many tables share these texts, so each is
// stored only once.
type known struct {
	texts   []text
	numbers map[Match]uint32
	bytes   int64
}

func (k *known) add(m Match) uint32 {
	n, ok := k.numbers[m]
	if !ok {
		n = uint32(len(k.texts))
		k.texts, k.numbers[m] = append(k.texts, text{m, fold(m.Text)}), n
		k.bytes += int64(2*len(m.Text)+len(m.Column)) + textBytes
	}
	return n
}

// update returns the content for the state v. It reads only changed entries. After an error, the result still has the entries that
// were read, so that the next call resumes where this one stopped.
func (c content) update(ctx context.Context, v *state.View, limit int64) (content, error) {
	u := updater{View: v, limit: limit, old: c.entries, next: content{index: v.Index, revision: v.Revision, onlyNames: c.onlyNames, known: c.known}}
	u.next.entries = make([]entry, 0, len(c.entries))
	if u.next.known == nil {
		u.next.known = &known{numbers: map[Match]uint32{}}
	}
	changed, known, err := changedKeys(v, c.revision)
	switch {
	case err != nil:
	case known:
		err = u.follow(ctx, changed)
	default:
		err = u.scan(ctx)
	}
	if err != nil {
		u.next.index, u.next.revision = 0, 0
		if !u.next.onlyNames {
			u.next.entries = append(u.next.entries, u.old...)
		}
		if ctx.Err() == nil {
			err = ledger.Unreadable(err)
		}
	}
	u.next.texts = u.next.known.texts
	return u.next, err
}

type updater struct {
	*state.View
	old    []entry // those that were not compared yet
	labels map[string]state.Value
	next   content
	bytes  int64 // of next's entries
	limit  int64
}

// scan compares all keys of the state with the old entries.
func (u *updater) scan(ctx context.Context) error {
	err := u.readLabels()
	for _, space := range []state.Space{state.SpaceNamespace, state.SpaceTable, state.SpaceView} {
		if err != nil {
			break
		}
		var failed error
		err = u.Scan(state.SpaceRange(space), func(key []byte, value state.Value) bool {
			if failed = ctx.Err(); failed == nil {
				failed = u.add(key, value)
			}
			return failed == nil
		})
		if err == nil {
			err = failed
		}
	}
	return err
}

// readLabels reads all labels into u.labels. The key of a name's labels differs from the key of its table or view only in the first
// byte, so the map's keys omit that byte.
func (u *updater) readLabels() error {
	u.labels = map[string]state.Value{}
	return u.Scan(state.SpaceRange(state.SpaceLabels), func(key []byte, value state.Value) bool {
		u.labels[string(key[1:])] = state.Value{Data: bytes.Clone(value.Data), Revision: value.Revision}
		return true
	})
}

// add copies an unchanged entry from the old content, or else reads the entry from the state.
func (u *updater) add(key []byte, value state.Value) error {
	for len(u.old) > 0 && u.old[0].key < string(key) {
		u.old = u.old[1:]
	}
	labels := u.labels[string(key[1:])]
	if state.Space(key[0]) == state.SpaceNamespace {
		labels = state.Value{}
	}
	e := entry{revision: value.Revision, labels: labels.Revision}
	if len(u.old) > 0 && u.old[0].key == string(key) {
		e.key, e.path = u.old[0].key, u.old[0].path
		if u.old[0].revision == e.revision && u.old[0].labels == e.labels && !u.next.onlyNames {
			e.texts, e.identity = u.old[0].texts, u.old[0].identity
			u.keep(e)
			return nil
		}
	} else {
		hit, err := parseKey(string(key))
		if err != nil {
			return err
		}
		e.key, e.path = string(key), fold(strings.Join(hit.Path(), "."))
	}
	if !u.next.onlyNames {
		d, err := describe(u.View, e.key, value)
		if err != nil {
			return err
		}
		found, err := d.texts(labels)
		if err != nil {
			return err
		}
		e.identity = newIdentity(d, u.next.known)
		e.texts = make([]uint32, len(found))
		for i, m := range found {
			e.texts[i] = u.next.known.add(m)
		}
	}
	u.keep(e)
	return nil
}

func (u *updater) keep(e entry) {
	u.next.entries = append(u.next.entries, e)
	u.bytes += int64(len(e.key) + len(e.path) + 4*len(e.texts) + entryBytes + identityBytes)
	if u.bytes+u.next.known.bytes > u.limit {
		u.dropTexts()
	}
}

func (u *updater) dropTexts() {
	if u.next.onlyNames {
		return
	}
	u.next.onlyNames, u.next.known = true, &known{numbers: map[Match]uint32{}}
	for i := range u.next.entries {
		u.next.entries[i].texts, u.next.entries[i].identity = nil, nil
	}
}
