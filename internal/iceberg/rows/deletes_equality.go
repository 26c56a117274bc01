package rows

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/RoaringBitmap/roaring/v2"

	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/iceberg/scan"
)

// keyOverhead estimates the memory for a key in a map, besides its bytes.
const keyOverhead = 64

// Sequenced is a file with its data sequence number.
type Sequenced struct {
	File           *scan.File
	SequenceNumber int64
	// Scope identifies the file's partition, for a KeyCache. Deletes with an empty Scope apply to all partitions.
	Scope string
}

// Positions is a set of rows in one data file.
type Positions = roaring.Bitmap

// Match has the rows of a data file that equality deletes remove.
type Match struct {
	// Deleted has their positions. It is nil if there are none.
	Deleted *Positions
	// Refused is set if the deleted rows are unknown, because the data file or one of its delete files can't be read.
	Refused error
}

// MatchKeys applies equality deletes to data files. A delete applies to the files that are in its partition and have a lower
// sequence number. MatchKeys reads only key columns. It loads deleted keys until they fill memoryBytes, searches the data files for
// these keys, and then goes on with the next keys.
func MatchKeys(ctx context.Context, store Store, t *iceberg.Table, data, deletes []Sequenced, memoryBytes int64) ([]Match, error) {
	mapping, err := parseNameMapping(t)
	if err != nil {
		return nil, err
	}
	m := &matcher{store: store, table: t, mapping: mapping, data: data, matches: make([]Match, len(data)), limit: memoryBytes}
	deletes = slices.Clone(deletes)
	slices.SortStableFunc(deletes, func(a, b Sequenced) int { return cmp.Compare(a.SequenceNumber, b.SequenceNumber) })
	for i, fetch := range prefetch(ctx, store, len(deletes), func(i int) *scan.File { return deletes[i].File }) {
		if err := m.addFile(ctx, deletes[i], fetch); errors.Is(err, ErrRefused) {
			m.refuseOlder(deletes[i], err)
		} else if err != nil {
			return nil, err
		}
	}
	return m.matches, m.flush(ctx)
}

// matcher is the state of MatchKeys. Only the newest deletion of a key matters, so a row costs one look-up for each set of
// key columns, however many delete files there are.
type matcher struct {
	store   Store
	table   *iceberg.Table
	mapping nameMapping
	data    []Sequenced
	matches []Match // for each data file

	sets         []*keySet
	bytes, limit int64
	keys         keyBuffer
	buffers      readBuffers
	// cached is used by KeyCache. It lists the delete files whose keys have all been loaded into m.sets.
	cached map[*scan.File]bool
}

// keySet has the deleted keys of one set of columns in one scope.
type keySet struct {
	scope   string
	ids     []int64
	columns []*column
	// deleted maps each key to the sequence number of its last deletion. newest is the highest of these numbers.
	deleted map[string]int64
	newest  int64
	// filter is a Bloom filter of the deleted keys. It is built when matcher.flush searches the data files.
	filter keyFilter
}

func (m *matcher) keySet(scope string, ids []int64) (*keySet, error) {
	ids = slices.Sorted(slices.Values(ids))
	if i := slices.IndexFunc(m.sets, func(set *keySet) bool { return set.scope == scope && slices.Equal(set.ids, ids) }); i >= 0 {
		return m.sets[i], nil
	}
	columns, err := keyColumns(m.table, ids)
	if err != nil {
		return nil, err
	}
	m.sets = append(m.sets, &keySet{scope: scope, ids: ids, columns: columns, deleted: map[string]int64{}})
	return m.sets[len(m.sets)-1], nil
}

// addFile adds the keys of a delete file.
func (m *matcher) addFile(ctx context.Context, deletes Sequenced, fetch func() (*source, error)) error {
	src, err := fetch()
	if err := cmp.Or(checkFormat(deletes.File), err); err != nil {
		return err
	}
	set, err := m.keySet(deletes.Scope, deletes.File.EqualityIDs)
	if err != nil {
		return err
	}
	f, err := openFile(src, deletes.File.Records, nil)
	if err != nil {
		return err
	}
	r, err := f.newStrictReader(set.columns)
	if err != nil {
		return err
	}
	r.buffers = &m.buffers
	return r.batches(ctx, func(int64, int) error {
		keys, err := m.keys.read(r, 0, set.columns)
		if err != nil {
			return err
		}
		for _, key := range keys {
			if deletes.SequenceNumber < set.newest && deletes.SequenceNumber < set.deleted[string(key)] {
				continue
			}
			known := len(set.deleted)
			if set.deleted[string(key)] = deletes.SequenceNumber; len(set.deleted) > known {
				m.bytes += int64(len(key)) + keyOverhead
			}
		}
		if set.newest = max(set.newest, deletes.SequenceNumber); m.bytes < m.limit {
			return nil
		}
		return m.flush(ctx)
	})
}

func (m *matcher) refuseOlder(deletes Sequenced, reason error) {
	for i, f := range m.data {
		if f.SequenceNumber < deletes.SequenceNumber && m.matches[i].Refused == nil {
			m.matches[i] = Match{Refused: &FileError{deletes.File, reason}}
		}
	}
}

// flush searches the data files for the loaded keys, and then discards the keys.
func (m *matcher) flush(ctx context.Context) error {
	for _, set := range m.sets {
		set.filter = newKeyFilter(set.deleted)
	}
	err := m.search(ctx)
	for _, set := range m.sets {
		set.deleted, set.filter = map[string]int64{}, keyFilter{}
	}
	m.bytes = 0
	clear(m.cached)
	return err
}

// search looks for the keys in all data files that are older than the deletes.
func (m *matcher) search(ctx context.Context) error {
	var older []int
	for i, f := range m.data {
		if m.matches[i].Refused == nil && slices.ContainsFunc(m.sets, func(set *keySet) bool { return set.appliesTo(f) }) {
			older = append(older, i)
		}
	}
	for k, fetch := range prefetch(ctx, m.store, len(older), func(k int) *scan.File { return m.data[older[k]].File }) {
		f, match := m.data[older[k]], &m.matches[older[k]]
		if err := m.searchFile(ctx, f, fetch, match); errors.Is(err, ErrRefused) {
			*match = Match{Refused: &FileError{f.File, err}}
		} else if err != nil {
			return &FileError{f.File, err}
		}
	}
	return nil
}

func (s *keySet) appliesTo(data Sequenced) bool {
	return len(s.deleted) > 0 && s.newest > data.SequenceNumber && (s.scope == "" || s.scope == data.Scope)
}

func (s *keySet) removes(key []byte, data Sequenced) bool {
	if s.filter.words != nil && !s.filter.mayHave(key) {
		return false
	}
	sequence, found := s.deleted[string(key)]
	return found && sequence > data.SequenceNumber
}

func (m *matcher) searchFile(ctx context.Context, data Sequenced, fetch func() (*source, error), match *Match) error {
	src, err := fetch()
	if err := cmp.Or(checkDataFile(data.File), err); err != nil {
		return err
	}
	sets := slices.DeleteFunc(slices.Clone(m.sets), func(set *keySet) bool { return !set.appliesTo(data) })
	var columns []*column
	for _, set := range sets {
		columns = append(columns, set.columns...)
	}
	r, err := openColumns(src, m.table, m.mapping, data.File, columns)
	if err != nil {
		return err
	}
	r.buffers = &m.buffers
	return r.batches(ctx, func(first int64, _ int) error {
		at := 0
		for _, set := range sets {
			keys, err := m.keys.read(r, at, set.columns)
			if err != nil {
				return err
			}
			at += len(set.columns)
			for row, key := range keys {
				if set.removes(key, data) {
					match.add(first + int64(row))
				}
			}
		}
		return nil
	})
}

func (m *Match) add(position int64) {
	if m.Deleted == nil {
		m.Deleted = roaring.New()
	}
	m.Deleted.Add(uint32(position)) // A file has at most maxRecords rows.
}
