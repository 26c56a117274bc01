package rewrite

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/floeberg/floeberg/internal/base/pipeline"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/iceberg/manifest"
	"github.com/floeberg/floeberg/internal/iceberg/types"
)

const (
	// maxFileBytes limits a manifest list or a manifest that is read.
	maxFileBytes = 128 << 20
	// readAtOnce limits the files that are read together, and smallReadsAtOnce the files if their sizes are limited too.
	readAtOnce, smallReadsAtOnce = 8, 32
	// readAtOnceBytes limits the size of the manifests that are read ahead.
	readAtOnceBytes = 16 << 20
)

// source reads the manifests of the snapshot from which a rewrite starts.
type source struct {
	store    Store
	table    *iceberg.Table
	snapshot iceberg.Snapshot
	// manifests lists the snapshot's manifests, except those that contain only entries of removed files. The field "emptied" is the number of
	// omitted manifests.
	manifests []*manifest.Listed
	emptied   int
	layouts   map[int]*manifest.Layout
	// withNaN is the set of partition specs that have a NaN partition value. withEquality is the set of specs that have
	// equality deletes, and is filled in by walk.
	withNaN, withEquality map[int]bool
	headers               headers
	deleteTargets         *deleteTargets
	// positions and equality are set by walk, before it visits data files.
	positions *positionIndex
	equality  equalityIndex
}

// openSource reads the manifest list of main. It returns nil if the table has no snapshot there.
func openSource(ctx context.Context, store Store, t *iceberg.Table) (*source, error) {
	id, ok := t.CurrentSnapshotID()
	if !ok {
		return nil, nil
	}
	return openSnapshot(ctx, store, t, id)
}

func openSnapshot(ctx context.Context, store Store, t *iceberg.Table, id int64) (*source, error) {
	snapshot, ok := t.Snapshot(id)
	s := &source{store: store, table: t, snapshot: snapshot, layouts: map[int]*manifest.Layout{}, headers: newHeaders()}
	s.withNaN, s.withEquality, s.deleteTargets = map[int]bool{}, map[int]bool{}, newDeleteTargets()
	switch {
	case !ok || s.snapshot.ManifestList == "":
		return nil, refused("snapshot %d has no manifest list", id)
	case s.snapshot.KeyID != "":
		return nil, refused("snapshot %d is encrypted", id)
	}
	body, err := store.Get(ctx, s.snapshot.ManifestList, maxFileBytes)
	if err != nil {
		return nil, fmt.Errorf("read the manifest list: %w", err)
	}
	list, err := manifest.ReadListed(bytes.NewReader(body))
	if err != nil {
		return nil, refusal(err, s.snapshot.ManifestList)
	}
	var emptied []*manifest.Listed
	for i := range list {
		if l := &list[i]; l.Files() > 0 {
			s.manifests = append(s.manifests, l)
			s.withNaN[l.SpecID] = s.withNaN[l.SpecID] || l.HasNaN()
		} else {
			emptied = append(emptied, l)
		}
	}
	s.emptied = len(emptied)
	// Verify that these manifests really list no live files. Otherwise wrong counts in the manifest list would remove
	// files from the table.
	return s, s.fetch(ctx, emptied, func(l *manifest.Listed, body []byte) error {
		_, err := readManifest(l, body)
		return err
	})
}

// layout returns the manifest layout for a partition spec. It returns a refusal if that spec's manifests can't be rewritten.
func (s *source) layout(specID int) (*manifest.Layout, error) {
	if l := s.layouts[specID]; l != nil {
		return l, nil
	}
	spec := s.spec(specID)
	if spec == nil {
		return nil, refused("a manifest has the partition spec %d, which the table lacks", specID)
	}
	if s.withNaN[specID] {
		return nil, unsafely("partition spec %d has the partition NaN, which Spark finds or misses by the others in its manifest", specID)
	}
	if err := s.checkDropped(spec); err != nil {
		return nil, err
	}
	l, err := manifest.NewLayout(s.table, spec)
	if err != nil {
		return nil, refusal(err, fmt.Sprintf("partition spec %d", specID))
	}
	s.layouts[specID] = l
	return l, nil
}

func (s *source) hasLayout(specID int) bool {
	_, err := s.layout(specID)
	return err == nil
}

// checkVectors refuses the compaction of the whole table if a partition spec that can't be rewritten may have deletion
// vectors. PyIceberg can't match those vectors with their partitions. It applies them only because another vector makes
// it read the same Puffin file, and a compaction could remove that other vector.
func (s *source) checkVectors() error {
	for _, l := range s.manifests {
		if l.Deletes && s.table.FormatVersion() > 2 {
			if _, err := s.layout(l.SpecID); errors.Is(err, ErrUnsafe) {
				return err
			} else if err != nil {
				return fmt.Errorf("%w, because of deletion vectors: %w", ErrUnsafe, err)
			}
		}
	}
	return nil
}

func (s *source) spec(id int) *types.PartitionSpec {
	specs := s.table.PartitionSpecs()
	if i := slices.IndexFunc(specs, func(p *types.PartitionSpec) bool { return p.ID == id }); i >= 0 {
		return specs[i]
	}
	return nil
}

// fetch calls visit with the content of each manifest, in order.
func (s *source) fetch(ctx context.Context, manifests []*manifest.Listed, visit func(l *manifest.Listed, body []byte) error) error {
	size := func(i int) int64 { return min(max(manifests[i].Length, 0), maxFileBytes) }
	read := func(ctx context.Context, i int) ([]byte, error) {
		return s.store.Get(ctx, manifests[i].Path, maxFileBytes)
	}
	bodies := pipeline.NewReadAhead(ctx, len(manifests), readAtOnceBytes, size, read)
	defer bodies.Stop()
	for i, l := range manifests {
		body, err := bodies.Get(i)
		if err != nil {
			return fmt.Errorf("read a manifest: %w", err)
		}
		if err := visit(l, body); err != nil {
			return refusal(err, l.Path)
		}
	}
	return nil
}

// readManifest returns a manifest in the form that scans need.
func readManifest(l *manifest.Listed, body []byte) (*manifest.Manifest, error) {
	m, err := manifest.Read(bytes.NewReader(body), &l.File)
	if err != nil {
		return nil, err
	}
	return m, checkFiles(l, int64(m.Len()))
}

// readRecords calls visit with each file of a manifest.
func (s *source) readRecords(l *manifest.Listed, body []byte, visit func(*manifest.Record) error) error {
	layout, err := s.layout(l.SpecID)
	if err != nil {
		return err
	}
	var files int64
	for r, err := range layout.Records(bytes.NewReader(body), &l.File) {
		if err != nil {
			return err
		}
		if len(r.KeyMetadata) > 0 {
			return refused("%s is encrypted", r.Path)
		}
		// If a rewrite corrected the summaries of only some manifests, a filtered scan could find data files but miss
		// their deletes.
		if field := layout.HidingField(l, r); field != "" {
			return unsafely("the manifest list has a wrong range of the partition field %.100s, so filters miss files; copy the rows to a new table", field)
		}
		if err := visit(r); err != nil {
			return err
		}
		files++
	}
	return checkFiles(l, files)
}

// checkFiles compares a manifest's file count with the manifest list. This detects a manifest that was truncated
// between two blocks, which Avro does not notice.
func checkFiles(l *manifest.Listed, files int64) error {
	if files != l.Files() {
		return refused("manifest %s has %d files, but the manifest list counts %d", l.Path, files, l.Files())
	}
	return nil
}
