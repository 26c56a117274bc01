package reach

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/base/pipeline"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/iceberg/manifest"
)

// Snapshot is a snapshot from which a walk starts.
type Snapshot struct {
	iceberg.Snapshot
	// DataFiles is the number of data files that its summary counts, or 0.
	DataFiles int64
}

// WithCounts returns the given snapshots of a table, each with the file count from its summary.
func WithCounts(t *iceberg.Table, snapshots []iceberg.Snapshot) []Snapshot {
	totals, counted := t.DataFileTotals(), make([]Snapshot, len(snapshots))
	for i, s := range snapshots {
		counted[i] = Snapshot{s, totals[s.ID]}
	}
	return counted
}

// Uncounted returns the snapshots without file counts, so that a walk does not compare their summaries with their files. Clients can
// read a snapshot even if its summary is wrong.
func Uncounted(snapshots []iceberg.Snapshot) []Snapshot {
	all := make([]Snapshot, len(snapshots))
	for i, s := range snapshots {
		all[i].Snapshot = s
	}
	return all
}

// AllSnapshots returns all snapshots of a table with the counts of their summaries.
func AllSnapshots(t *iceberg.Table) ([]Snapshot, error) {
	var all []iceberg.Snapshot
	for s, err := range t.AllSnapshots() {
		if err != nil {
			return nil, err
		}
		all = append(all, s)
	}
	return WithCounts(t, all), nil
}

// ExpiredSnapshots converts records of expired files into snapshots from which a walk can start.
func ExpiredSnapshots(records []*state.ExpiredFiles) (snapshots []Snapshot) {
	for _, e := range records {
		snapshots = append(snapshots, Snapshot{Snapshot: iceberg.Snapshot{Manifests: e.Manifests}})
		for _, list := range e.ManifestLists {
			snapshots = append(snapshots, Snapshot{Snapshot: iceberg.Snapshot{ManifestList: list}})
		}
	}
	return snapshots
}

// Shortfall is the cause of a Damage if there are fewer files than recorded. A manifest list is compared with its snapshot's
// summary, and a manifest with its entry in the manifest list. The comparison is needed because Avro does not detect a file that
// was truncated between two blocks. The files in the lost blocks would look unused.
type Shortfall struct {
	// OfList is true for a manifest list and false for a manifest. A manifest list's expected count comes from a snapshot summary,
	// which writers can get wrong.
	OfList         bool
	Files, Counted int64
}

func (s Shortfall) Error() string {
	if s.OfList {
		return fmt.Sprintf("it has %d data files, but its snapshot counts %d", s.Files, s.Counted)
	}
	return fmt.Sprintf("it has %d files, but its manifest list counts %d", s.Files, s.Counted)
}

var errEncrypted = errors.New("it is encrypted")

// uncounted stands for an unknown number of files. It is the largest int64, so it never appears to be less than an expected count.
const uncounted = math.MaxInt64

// index is a manifest list or a manifest.
type index struct {
	File
	id Digest
	// counted is the minimum number of files that the list or manifest must contain. files is the number that it does contain, or
	// the constant uncounted.
	counted, files int64
	// snapshot is the snapshot that refers to this manifest list. It is nil for a manifest.
	snapshot *Snapshot
	// below holds the manifests that this manifest list refers to, except those that a walk has already visited completely.
	below []*index
}

// walk is the state of one call of Snapshots.
type walk struct {
	Walker
	visit func(File) error
	// open holds the manifest lists and manifests that are being read, and those that the walk could not visit completely.
	open map[Digest]*index
	// manifests is the queue of manifests that the walk has yet to read.
	manifests []*index
	// waiting has the manifest lists that the walk visits after these manifests.
	waiting []*index
	// short maps a snapshot id to the number of data files that the snapshot's summary counts but the snapshot's manifest list lacks.
	short map[int64]int64
}

// Snapshots visits the manifest lists and manifests of the given snapshots, and the files that the manifests list. A manifest list or manifest
// is visited after all files that it leads to. A file may be visited more than once. The walk ends at the first error from the function visit
// or from the store.
func (w Walker) Snapshots(ctx context.Context, snapshots []Snapshot, visit func(File) error) error {
	if w.Known == nil {
		w.Known = Known{}
	}
	k := &walk{Walker: w, visit: visit, open: map[Digest]*index{}, short: map[int64]int64{}}
	err := k.readEach(ctx, k.meetLists(snapshots), func(list *index, body []byte) error {
		k.readList(list, body)
		if list.below == nil {
			return k.finish(list)
		}
		k.waiting = append(k.waiting, list)
		if len(k.waiting) < pipeline.CallsAtOnce {
			return nil
		}
		return k.readManifests(ctx) // The next lists are on their way meanwhile.
	})
	if err != nil {
		return err
	}
	// Manifests that a snapshot names directly come last, because only a list knows how many files a manifest must have.
	for _, s := range snapshots {
		for _, location := range s.Manifests {
			k.meet(&k.manifests, k.fileAt(location, HeightManifest), 0, false)
		}
	}
	return k.readManifests(ctx)
}

// meetLists returns the manifest lists that the walk must read.
func (w *walk) meetLists(snapshots []Snapshot) (lists []*index) {
	for _, s := range snapshots {
		if s.ManifestList == "" {
			continue
		}
		if list := w.meet(&lists, w.fileAt(s.ManifestList, HeightList), s.DataFiles, s.KeyID != ""); list != nil {
			list.snapshot = &s
		}
	}
	return lists
}

// readManifests visits the queued manifests, and then the lists that wait for them.
func (w *walk) readManifests(ctx context.Context) error {
	manifests, waiting := w.manifests, w.waiting
	w.manifests, w.waiting = nil, nil
	// Visit each manifest right after its files, so that a deletion that is often interrupted still makes progress.
	err := w.readEach(ctx, manifests, func(m *index, body []byte) error {
		if err := w.readManifest(m, body); err != nil {
			return err
		}
		return w.finish(m)
	})
	if err != nil {
		return err
	}
	for _, list := range waiting {
		if err := w.finish(list); err != nil {
			return err
		}
	}
	return nil
}

// meet adds a manifest list or manifest to toRead, unless the walk has seen that file before. It returns the walk's entry for the file. If the
// file has already been visited completely, meet returns nil.
func (w *walk) meet(toRead *[]*index, file File, counted int64, encrypted bool) *index {
	id := DigestOf(file.Location)
	if files, known := w.Known[id]; known && files >= counted {
		return nil
	}
	f := w.open[id]
	if f == nil {
		f = &index{File: file, id: id}
		if encrypted && w.reads(f) {
			f.Damage = &Damage{f.Location, errEncrypted}
		}
		w.open[id], *toRead = f, append(*toRead, f)
	}
	f.counted = max(f.counted, counted)
	return f
}

// isSound reports whether a file is inside the table's directories, and is not known to be missing or damaged.
func (f *File) isSound() bool { return !f.Outside && !f.Missing && f.Damage == nil }

// reads reports whether the walk needs the content of a file, and can get it.
func (w Walker) reads(f *index) bool { return f.isSound() && (f.Height == HeightList || !w.SkipData) }

// readList decodes a manifest list, and counts its data files for the comparison with the snapshot's summary. Delete files are not compared,
// because DuckDB's summaries also count replaced deletion vectors.
func (w *walk) readList(list *index, body []byte) {
	if !w.reads(list) {
		return
	}
	lacksCounts := false
	for m, err := range manifest.ReadList(bytes.NewReader(body)) {
		if err != nil {
			list.Damage = &Damage{list.Location, err}
			break
		}
		lacksCounts = lacksCounts || m.AddedFiles < 0 || m.ExistingFiles < 0 // format version 1 allows this
		files := max(m.AddedFiles, 0) + max(m.ExistingFiles, 0)
		if !m.Deletes {
			list.files += files
		}
		file := w.fileAt(m.Path, HeightManifest)
		file.Size = m.Length
		if f := w.meet(&w.manifests, file, files, m.Encrypted); f != nil {
			list.below = append(list.below, f)
		}
	}
	if lacksCounts {
		list.files = uncounted
	}
	// A snapshot's summary builds on the totals of its parent, so it inherits a miscount. If the parent's list lacks the same
	// number of files, the difference is inherited, and this list was not truncated.
	if short := list.counted - list.files; short > 0 && list.Damage == nil {
		if w.short[list.snapshot.ID] = short; w.short[list.snapshot.Parent()] == short {
			list.counted = list.files
		}
	}
}

func (w *walk) readManifest(m *index, body []byte) error {
	if !w.reads(m) {
		m.files = uncounted
		return nil
	}
	for e, err := range manifest.ReadEntries(bytes.NewReader(body)) {
		if err != nil {
			m.Damage = &Damage{m.Location, err}
			break
		}
		if e.Removed { // Another manifest has the file as long as a snapshot needs it.
			continue
		}
		f := w.fileAt(e.Path, HeightLeaf)
		f.Size = e.Size
		if err := w.visit(f); err != nil {
			return err
		}
		m.files++
	}
	return nil
}

// finish visits a list or manifest after the files below it.
func (w *walk) finish(f *index) error {
	below := f.below
	f.below = nil
	if f.isSound() && f.files < f.counted {
		f.Damage = &Damage{f.Location, Shortfall{f.Height == HeightList, f.files, f.counted}}
	}
	switch {
	case !f.isSound():
	case slices.ContainsFunc(below, func(m *index) bool { return m.Damage != nil }):
		return nil
	case !slices.ContainsFunc(below, func(m *index) bool { return !m.isSound() }):
		w.Known[f.id] = f.files
		delete(w.open, f.id)
	}
	return w.visit(f.File)
}
