package catalog

import (
	"bytes"
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/floeberg/floeberg/internal/base/parallel"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/iceberg/manifest"
	"github.com/floeberg/floeberg/internal/iceberg/types"
	"github.com/floeberg/floeberg/internal/ledger"
)

// aroundMaintenance returns the requirements and updates to apply for a commit. It rebases the commit to avoid conflicts between
// writers and the catalog's maintenance, regardless of the table's rebase property:
//
//   - An append or a stream commit (see append_stream.go) is rebased if it has missed only maintenance commits. Maintenance removes no
//     rows except expired ones.
//   - A maintenance commit is rebased if it has missed only appends and stream commits. Otherwise a steady writer would starve
//     maintenance.
//
// If the rebase fails, the commit fails with its original conflict.
//
// The rebase happens in the first attempt at the commit, and not in a retry. A failed first attempt would store the conflict as the
// response for the Idempotency-Key.
func (p *plan) aroundMaintenance(ctx context.Context, req CommitTable, e *tableEntry, t *iceberg.Table) ([]iceberg.Requirement, []iceberg.Update) {
	if a, late := iceberg.LateReplacement(t, req.Updates); late && req.Rebase != RebaseNever {
		if ups, err := p.renumberReplacement(ctx, a, e, t); err == nil {
			return req.Requirements, ups
		}
	}
	appends := iceberg.SplitAppends(req.Requirements, req.Updates)
	if len(appends) == 0 || req.Rebase == RebaseNever {
		return req.Requirements, req.Updates
	}
	if first := appends[0]; !first.IsLate(t) || !first.Maintenance && !first.MissedOnlyMaintenance(t) {
		return req.Requirements, req.Updates
	}
	reqs, ups, err := p.rebaseInOrder(ctx, appends, e, t)
	if err != nil {
		return req.Requirements, req.Updates
	}
	// The rebase leaves the client's manifest list unused, and not all clients delete it.
	for _, a := range appends {
		p.OnApplied(func(ledger.Result) { p.core.files.Discard(p.wh.Name, a.ManifestList) })
	}
	return reqs, ups
}

// rebaseInOrder returns one commit that rebases the appends, in order, onto the current snapshot of their branch.
func (p *plan) rebaseInOrder(ctx context.Context, appends []*iceberg.Append, e *tableEntry, t *iceberg.Table) (allReqs []iceberg.Requirement, allUps []iceberg.Update, err error) {
	parent, ok := t.Snapshot(appends[0].Parent())
	if !ok {
		return nil, nil, errNotRebased
	}
	for i, a := range appends {
		late := &lateAppend{Append: a, plan: p, table: t, location: a.RebasedList(p.newUUID())}
		reqs, ups, ok := a.Rebase(t, late.location)
		if !ok || iceberg.CheckRequirements(t, reqs) != nil {
			return nil, nil, errNotRebased
		}
		if err := late.writeList(ctx, e, parent); err != nil {
			return nil, nil, err
		}
		if i < len(appends)-1 {
			if t, _, err = iceberg.Apply(ctx, p.env(e.record.MetadataLocation), t, nil, ups); err != nil {
				return nil, nil, err
			}
		}
		allReqs, allUps, parent = append(allReqs, reqs...), append(allUps, ups...), a.Snapshot
	}
	return allReqs, allUps, nil
}

// errNotRebased is returned if the manifests show that two snapshots conflict.
var errNotRebased = errors.New("the snapshot can't be rebased")

// lateAppend is a snapshot that is rebased onto the current snapshot of its branch.
type lateAppend struct {
	*iceberg.Append
	plan     *plan
	table    *iceberg.Table
	files    snapshotFiles
	location string // location of the snapshot's new manifest list
}

// lateLists holds the manifests of three snapshots: current is the head of the branch, parent is the snapshot that the writer has
// built on, and own is the snapshot that is being rebased.
type lateLists struct{ current, parent, own []manifest.Listed }

// writeList writes a manifest list that applies the snapshot's change to the branch's current manifests. parent is the
// snapshot that the writer has built on.
func (a *lateAppend) writeList(ctx context.Context, e *tableEntry, parent iceberg.Snapshot) error {
	if err := a.openFiles(ctx, e); err != nil {
		return err
	}
	h := manifest.ListHeader{Version: a.files.version, SnapshotID: a.ID, ParentID: a.Head(a.table)}
	h.SequenceNumber, h.FirstRowID = a.table.Numbers()
	head, _ := a.table.Snapshot(h.ParentID)
	read, err := parallel.Map(ctx, parallel.AtOnce(replayedAtOnce), []iceberg.Snapshot{head, parent, a.Snapshot}, a.readList)
	if err != nil {
		return err
	}
	var list []manifest.Listed
	switch lists := (lateLists{withFiles(read[0]), withFiles(read[1]), read[2]}); {
	case a.Maintenance:
		list, err = a.replaceIn(ctx, lists, parent, h.SequenceNumber)
	case a.Operation == "append":
		list, err = a.appendTo(ctx, lists, parent, h.SequenceNumber)
	default:
		list, err = a.streamTo(ctx, lists, h.SequenceNumber)
	}
	if err != nil {
		return err
	}
	return a.storeList(ctx, h, list)
}

func (a *lateAppend) openFiles(ctx context.Context, e *tableEntry) (err error) {
	if a.files, err = snapshotFilesOf(a.plan, e, a.table); err != nil {
		return err
	}
	a.files.store, err = a.plan.core.files.Store(ctx, a.plan.wh.Name)
	return err
}

// storeList writes the new manifest list, unless it needs more row ids than the snapshot reserves.
func (a *lateAppend) storeList(ctx context.Context, h manifest.ListHeader, list []manifest.Listed) error {
	body, rowIDs, err := manifest.ListOf(h, list)
	if err != nil || rowIDs > 0 && (a.AddedRows == nil || rowIDs > *a.AddedRows) {
		return errNotRebased
	}
	return a.write(ctx, a.location, body)
}

// withFiles drops the manifests that list only removed files. Such a manifest matters only to the snapshot that wrote it.
func withFiles(list []manifest.Listed) []manifest.Listed {
	return slices.DeleteFunc(list, func(l manifest.Listed) bool { return l.Files() == 0 })
}

// replaceIn applies a maintenance snapshot to the branch's current manifests and returns the result. The current manifests must
// include all manifests of the snapshot's parent. Any additional manifest must list only newer files, from appends and stream commits.
// These two conditions ensure that the replaced files have no new position deletes, and that the removed delete files are no longer
// needed.
func (a *lateAppend) replaceIn(ctx context.Context, lists lateLists, parent iceberg.Snapshot, sequence int64) ([]manifest.Listed, error) {
	var own, missed, others []manifest.Listed
	missing, kept := map[string]manifest.Listed{}, map[string]bool{}
	for _, l := range lists.parent {
		missing[l.Path] = l
	}
	for _, l := range lists.own {
		if kept[l.Path] = l.SnapshotID != a.ID; !kept[l.Path] {
			l.Renumber(sequence)
			own = append(own, l)
		}
	}
	for _, l := range lists.current {
		old, seen := missing[l.Path]
		// Don't rebase if a manifest of the parent snapshot has received row ids since. This happens at the first append after an upgrade to
		// format version 3. Also don't rebase if a manifest was added since the parent snapshot, but lists files that are not newer than that
		// snapshot.
		if seen && (old.FirstRowID == nil) != (l.FirstRowID == nil) || !seen && l.MinSequenceNumber <= parent.SequenceNumber {
			return nil, errNotRebased
		}
		if delete(missing, l.Path); !seen {
			missed = append(missed, l)
		}
		if !seen || kept[l.Path] {
			others = append(others, l)
		}
	}
	if len(missing) > 0 {
		return nil, errNotRebased
	}
	return slices.Concat(own, others), a.checkMissedStream(ctx, missed, own, parent)
}

// appendTo returns the manifests of a rebased append: those with the client's new files, followed by the branch's
// current manifests.
func (a *lateAppend) appendTo(ctx context.Context, lists lateLists, parent iceberg.Snapshot, sequence int64) ([]manifest.Listed, error) {
	if err := a.checkKeepsParent(ctx, parent); err != nil {
		return nil, err
	}
	own, err := a.addingManifests(ctx, lists.own, sequence)
	return append(own, lists.current...), err
}

// checkKeepsParent checks that the client's manifest list has all rows of the parent snapshot, and no new delete files.
func (a *lateAppend) checkKeepsParent(ctx context.Context, parent iceberg.Snapshot) error {
	body, err := a.files.read(ctx, parent.ManifestList)
	if err != nil {
		return err
	}
	list, err := manifest.ReadHead(bytes.NewReader(body), a.files.version, parent.ID)
	if err != nil {
		return err
	}
	added, err := a.files.appended(ctx, a.Snapshot)
	if err != nil {
		return err
	}
	if _, ok := list.Append(added, parent.ID, a.ID, a.SequenceNumber, a.RowIDsFrom()); !ok {
		return errNotRebased
	}
	return nil
}

func (a *lateAppend) readList(ctx context.Context, s iceberg.Snapshot) ([]manifest.Listed, error) {
	body, err := a.files.read(ctx, s.ManifestList)
	if err != nil {
		return nil, err
	}
	return manifest.ReadListed(bytes.NewReader(body))
}

// specOf returns the partition spec of a manifest, or nil if the table lacks it.
func (a *lateAppend) specOf(l *manifest.Listed) *types.PartitionSpec {
	for _, spec := range a.table.PartitionSpecs() {
		if spec.ID == l.SpecID {
			return spec
		}
	}
	return nil
}

// addingManifests returns manifests that list only the files that the snapshot has added.
func (a *lateAppend) addingManifests(ctx context.Context, list []manifest.Listed, sequence int64) (own []manifest.Listed, err error) {
	for _, l := range list {
		spec := a.specOf(&l)
		switch {
		case l.SnapshotID != a.ID:
		case spec == nil || l.DeletedFiles > 0 && !l.Deletes:
			return nil, errNotRebased
		case l.AddedFiles > 0:
			if l.Renumber(sequence); l.ExistingFiles > 0 {
				location := a.location[:strings.LastIndexByte(a.location, '/')+1] + a.plan.newUUID() + "-m0.avro"
				if l, err = a.copyAdded(ctx, &l, spec, location); err != nil {
					return nil, err
				}
			}
			own = append(own, l)
		}
	}
	return own, nil
}

// copyAdded handles a manifest in which the client has merged its new files with older files. It copies only the new files into a new
// manifest, because maintenance may have replaced the older files.
func (a *lateAppend) copyAdded(ctx context.Context, merged *manifest.Listed, spec *types.PartitionSpec, location string) (l manifest.Listed, err error) {
	layout, err := manifest.NewLayout(a.table, spec)
	if err != nil {
		return l, err
	}
	body, err := a.files.read(ctx, merged.Path)
	if err != nil {
		return l, err
	}
	w := layout.NewWriter(merged.Deletes, a.ID, merged.SequenceNumber)
	for r, err := range layout.Records(bytes.NewReader(body), &merged.File) {
		if err == nil && r.Status == manifest.FileAdded {
			err = w.Add(r)
		}
		if err != nil {
			return l, err
		}
	}
	if body, l, err = w.Finish(location); err != nil || l.AddedFiles != merged.AddedFiles {
		return l, errNotRebased
	}
	for i := range spec.Fields {
		if layout.HasDisputedOrder(i) { // Clients order this type differently, so keep the writer's own summaries.
			l.CopySummaries(merged)
		}
	}
	return l, a.write(ctx, location, body)
}

// write stores a file, which is deleted again if the change is not applied.
func (a *lateAppend) write(ctx context.Context, location string, body []byte) error {
	path, err := a.files.path(location)
	if err != nil {
		return err
	}
	a.plan.OnAbandoned(func() { a.plan.core.files.Discard(a.plan.wh.Name, location) })
	return a.files.store.Put(ctx, path, body)
}
