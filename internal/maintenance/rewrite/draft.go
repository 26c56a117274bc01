package rewrite

import (
	"bytes"
	"cmp"
	"context"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/google/uuid"

	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/iceberg/manifest"
)

// draft builds a new snapshot from an existing snapshot by replacing some of the manifests.
type draft struct {
	*source
	header manifest.ListHeader
	folder string
	unique string // in the names of the new files
	target int64  // size of a manifest
	dryRun bool
	// If narrowsSummaries is true, the draft recomputes the partition summaries even for manifests with null partition values. Normally it
	// copies those summaries, but the old summaries can contain deleted values.
	narrowsSummaries bool

	open     map[manifestKind]*manifest.Writer
	opened   []manifestKind                    // in order
	origins  map[manifestKind]*manifest.Listed // a replaced manifest of each kind
	created  []manifest.Listed
	replaced map[*manifest.Listed]bool
	written  []string
}

func newDraft(s *source, folder string) *draft {
	d := &draft{source: s, folder: strings.TrimSuffix(folder, "/"), unique: uuid.NewString(), replaced: map[*manifest.Listed]bool{}}
	d.target, d.open, d.origins = manifestTarget(s.table), map[manifestKind]*manifest.Writer{}, map[manifestKind]*manifest.Listed{}
	random := uuid.New()
	id := (binary.BigEndian.Uint64(random[:8]) ^ binary.BigEndian.Uint64(random[8:])) & math.MaxInt64
	d.header = manifest.ListHeader{Version: s.table.FormatVersion(), SnapshotID: int64(id), ParentID: s.snapshot.ID}
	d.header.SequenceNumber, d.header.FirstRowID = s.table.Numbers()
	return d
}

// rewrite replaces manifests, which the caller has grouped by kind. It sets each entry's status to existing, and passes the entry to
// edit. edit returns the entries to write instead, which must belong to the same partition.
func (d *draft) rewrite(ctx context.Context, groups [][]*manifest.Listed, edit func(*manifest.Record) []*manifest.Record) error {
	var kind manifestKind
	err := d.fetch(ctx, slices.Concat(groups...), func(l *manifest.Listed, body []byte) error {
		previous := kind
		if kind = d.kindOf(l); kind != previous && previous.apart != "" { // There can be too many such kinds to keep them open.
			if err := d.endManifest(ctx, previous); err != nil {
				return err
			}
		}
		d.replaced[l], d.origins[kind] = true, l
		return d.readRecords(l, body, func(r *manifest.Record) error {
			r.Status = manifest.FileExisting
			for _, r := range edit(r) {
				if err := d.add(ctx, d.destination(kind, r), r); err != nil {
					return err
				}
			}
			return d.endManifest(ctx, manifestKind{specID: l.SpecID, apart: addedApart})
		})
	})
	if err != nil {
		return err
	}
	for _, kind := range d.opened {
		if err := d.endManifest(ctx, kind); err != nil {
			return refusal(err, "new manifest")
		}
	}
	return nil
}

// rewriteTouched rewrites the manifests in the given set. If a manifest lists one of the given delete files, rewriteTouched first adds that
// manifest to the set.
func (d *draft) rewriteTouched(ctx context.Context, touched map[*manifest.Listed]bool, deletes map[deleteKey]*liveDelete, edit func(*manifest.Record) []*manifest.Record) error {
	for _, file := range deletes {
		for _, l := range file.manifests {
			touched[l] = true
		}
	}
	manifests := d.manifestsIn(touched)
	if err := d.readHeaders(ctx, manifests); err != nil {
		return err
	}
	return d.rewrite(ctx, d.byKind(manifests), edit)
}

// add writes an entry to the open manifest of a kind.
func (d *draft) add(ctx context.Context, kind manifestKind, r *manifest.Record) error {
	w := d.open[kind]
	if w == nil {
		w = cmp.Or(kind.old, d.layouts[kind.specID]).NewWriter(kind.deletes, d.header.SnapshotID, d.header.SequenceNumber)
		d.open[kind], d.opened = w, append(d.opened, kind)
	}
	if err := w.Add(r); err != nil || !w.Reached(d.target) {
		return err
	}
	return d.endManifest(ctx, kind)
}

// endManifest stores the open manifest of a kind, if there is one.
func (d *draft) endManifest(ctx context.Context, kind manifestKind) error {
	w := d.open[kind]
	if w == nil {
		return nil
	}
	delete(d.open, kind)
	body, l, err := w.Finish(fmt.Sprintf("%s/%s-m%d.avro", d.folder, d.unique, len(d.created)))
	if err == nil {
		_, err = readManifest(&l, body)
	}
	if err != nil {
		return err
	}
	narrows := d.narrowsSummaries && !d.hasDisputedOrder(l.SpecID)
	if origin := d.origins[kind]; origin != nil && !narrows && kind.apart != "" && d.needsSummaries(l.SpecID, l.MayHaveNull) {
		l.CopySummaries(origin)
	}
	d.created = append(d.created, l)
	return d.put(ctx, l.Path, body)
}

// put stores a file and reads it back.
func (d *draft) put(ctx context.Context, location string, body []byte) error {
	if d.dryRun {
		return nil
	}
	if err := d.store.Put(ctx, location, body); err != nil {
		return fmt.Errorf("write %s: %w", location, err)
	}
	d.written = append(d.written, location)
	stored, err := d.store.Get(ctx, location, maxFileBytes)
	switch {
	case err != nil:
		return fmt.Errorf("read %s back: %w", location, err)
	case !bytes.Equal(stored, body):
		return fmt.Errorf("the store returns other bytes for %s than were written", location)
	}
	return nil
}

// snapshotJSON is a snapshot in a table's metadata.
type snapshotJSON struct {
	ID             int64             `json:"snapshot-id"`
	ParentID       int64             `json:"parent-snapshot-id"`
	SequenceNumber int64             `json:"sequence-number,omitempty"`
	TimestampMs    int64             `json:"timestamp-ms"`
	ManifestList   string            `json:"manifest-list"`
	SchemaID       int               `json:"schema-id"`
	FirstRowID     *int64            `json:"first-row-id,omitempty"`
	AddedRows      *int64            `json:"added-rows,omitempty"`
	Summary        map[string]string `json:"summary"`
}

// finish writes the manifest list and completes a change. The operation, the kind of work and the counts go into the snapshot's summary.
func (d *draft) finish(ctx context.Context, c *Change, operation, work string, counts counts) error {
	list := slices.Clone(d.created)
	for _, l := range d.manifests {
		if !d.replaced[l] {
			list = append(list, *l)
		}
	}
	// Keep the order of the partition specs in the manifest list. If a partition field has become void, DuckDB takes the field's
	// type from the last spec in the list. DuckDB crashes unless that last spec is the oldest one.
	place := map[int]int{}
	for i, l := range slices.Backward(d.manifests) {
		place[l.SpecID] = i
	}
	slices.SortStableFunc(list, func(a, b manifest.Listed) int { return place[a.SpecID] - place[b.SpecID] })
	h := d.header
	body, addedRows, err := manifest.ListOf(h, list)
	if err != nil || d.dryRun {
		return refusal(err, "new manifest list")
	}
	s := snapshotJSON{
		ID: h.SnapshotID, ParentID: h.ParentID, SequenceNumber: h.SequenceNumber, SchemaID: d.table.Schema(nil).ID(),
		TimestampMs:  max(time.Now().UnixMilli(), d.snapshot.TimestampMs),
		ManifestList: fmt.Sprintf("%s/snap-%d-1-%s.avro", d.folder, h.SnapshotID, d.unique),
		Summary:      map[string]string{"operation": operation, iceberg.MaintenanceKey: work},
	}
	if h.Version > 2 {
		s.FirstRowID, s.AddedRows = &h.FirstRowID, &addedRows
	}
	counts["manifests-created"], counts["manifests-replaced"] = int64(len(d.created)), int64(len(d.replaced))
	counts["manifests-kept"] = int64(len(list) - len(d.created))
	for name, n := range counts {
		s.Summary[name] = strconv.FormatInt(n, 10)
	}
	if err := d.put(ctx, s.ManifestList, body); err != nil {
		return err
	}
	c.Written = d.written
	c.Snapshot, err = json.Marshal(s)
	return err
}
