package iceberg

import (
	"context"
	"encoding/json"
	"strconv"
	"strings"

	"github.com/floeberg/floeberg/internal/iceberg/formaterr"
)

// Removals returns the updates that remove snapshots and references. If main's statistics belong to a removed snapshot, the updates
// move the statistics to main's oldest remaining snapshot.
func (t *Table) Removals(ctx context.Context, snapshots []Snapshot, refs []string) ([]Update, error) {
	ids := make([]int64, len(snapshots))
	for i, s := range snapshots {
		ids[i] = s.ID
	}
	updates, err := t.rescueStatistics(setOf(ids))
	if err != nil {
		return nil, err
	}
	for _, name := range refs {
		updates = append(updates, map[string]any{"action": "remove-snapshot-ref", "ref-name": name})
	}
	return OwnUpdates(ctx, append(updates, map[string]any{"action": "remove-snapshots", "snapshot-ids": ids})...)
}

// ReplaceCommit returns the commit that adds a maintenance snapshot, and moves main from that snapshot's parent to the snapshot. If
// the snapshot changes no row, it takes over the statistics of main. In that case the commit also moves the other branches that point
// to the parent. Otherwise those branches would diverge from main, and main could no longer be fast-forwarded to them.
func (t *Table) ReplaceCommit(ctx context.Context, snapshot []byte) ([]Requirement, []Update, error) {
	s, err := parseSnapshot(snapshot)
	if err != nil {
		return nil, nil, err
	}
	if s.ChangesRows() && !s.IsRetention() || s.ParentID == nil {
		return nil, nil, formaterr.Invalidf("Snapshot %d does not replace files of another snapshot", s.ID)
	}
	statistics, err := t.statisticsBySnapshot()
	if err != nil {
		return nil, nil, err
	}
	branches, carried := t.BranchesAtMain(), carryStatistics(statistics[t.currentSnapshotID], s.ID)
	if s.IsRetention() {
		branches, carried = nil, nil
	}
	own := []map[string]any{{"action": "add-snapshot", "snapshot": json.RawMessage(snapshot)}}
	for _, name := range append([]string{MainBranch}, branches...) {
		var ref Ref
		if i, ok := findRef(t.refs, name); ok {
			ref = t.refs[i].Ref
		}
		own = append(own, map[string]any{
			"action": "set-snapshot-ref", "ref-name": name, "type": Branch, "snapshot-id": s.ID,
			"min-snapshots-to-keep": ref.MinSnapshotsToKeep, "max-snapshot-age-ms": ref.MaxSnapshotAgeMs, "max-ref-age-ms": ref.MaxRefAgeMs,
		})
	}
	updates, err := OwnUpdates(ctx, append(own, carried...)...)
	if err != nil {
		return nil, nil, err
	}
	return []Requirement{refRequirement(MainBranch, s.ParentID)}, updates, nil
}

// BranchesAtMain returns the names of the other branches that point at main's snapshot and can move together with main. It returns nil
// if the schema has changed since that snapshot. Clients read a branch with the schema of the branch's snapshot, so they may expect
// dropped columns that rewritten files no longer have.
func (t *Table) BranchesAtMain() (names []string) {
	if main, ok := t.Snapshot(t.currentSnapshotID); !ok || len(t.schemas) > 1 && valueOr(main.SchemaID, -1) != t.Schema(nil).ID() {
		return nil
	}
	for _, ref := range t.refs {
		if ref.name != MainBranch && ref.Type == Branch && ref.SnapshotID == t.currentSnapshotID {
			names = append(names, ref.name)
		}
	}
	return names
}

// BranchAheadOfMain returns the name of a branch to which main can be fast-forwarded, or "" if there is none.
// It ignores the branches that BranchesAtMain returns.
func (t *Table) BranchAheadOfMain() string {
	main, ok := t.Snapshot(t.currentSnapshotID)
	if !ok {
		return ""
	}
	seen := map[int64]bool{} // also ends a cycle of parents in damaged metadata
	movesAlong := len(t.BranchesAtMain()) > 0
	for _, ref := range t.refs {
		if ref.name == MainBranch || ref.SnapshotID == main.ID && movesAlong || ref.Type != Branch {
			continue
		}
		for s, ok := t.Snapshot(ref.SnapshotID); ok && !seen[s.ID] && s.SequenceNumber >= main.SequenceNumber; s, ok = t.Snapshot(s.Parent()) {
			if s.ID == main.ID {
				return ref.name
			}
			seen[s.ID] = true
		}
	}
	return ""
}

// OwnUpdates builds updates for a commit that the catalog makes by itself. The updates pass the same checks as a client's updates.
func OwnUpdates(ctx context.Context, updates ...map[string]any) ([]Update, error) {
	raw, err := json.Marshal(updates)
	if err != nil {
		return nil, err
	}
	return ParseUpdates(ctx, raw)
}

const propGCEnabled = "gc.enabled"

// OwnsFiles reports whether files that the table no longer needs may be deleted. It is false if gc.enabled is off,
// which means that other tables may share the files.
func (t *Table) OwnsFiles() bool {
	enabled, given := t.properties[propGCEnabled]
	return !given || strings.EqualFold(enabled, "true")
}

// PropNameMapping is the table property that maps column names to field ids. Engines set it when they add existing files to a table.
const PropNameMapping = "schema.name-mapping.default"

// StatisticsFiles returns the locations of the table's statistics and partition statistics.
func (t *Table) StatisticsFiles() (files []string, err error) {
	named, err := t.Locations()
	for _, n := range named {
		if n.Field == "statistics-path" {
			files = append(files, n.Location)
		}
	}
	return files, err
}

// DataFileTotals returns the number of data files by snapshot id. It omits a snapshot if the snapshot's summary lacks that number.
func (t *Table) DataFileTotals() map[int64]int64 {
	totals := map[int64]int64{}
	for it := range t.lists[Snapshots].all() {
		if n, err := strconv.ParseInt(summaryOf(it.raw)["total-data-files"], 10, 64); err == nil {
			totals[it.id] = n
		}
	}
	return totals
}

// OldestMetadataVersion returns the lowest version number among a table's current metadata file and the files in its metadata log. It
// returns -1 if the name of any of these files has no version number.
func (t *Table) OldestMetadataVersion(current string) int {
	oldest := MetadataVersion(current)
	for _, e := range t.MetadataLog() {
		oldest = min(oldest, MetadataVersion(e.MetadataFile))
	}
	return oldest
}

// LastSequenceNumber returns the highest sequence number that a snapshot has had.
func (t *Table) LastSequenceNumber() int64 { return t.lastSequenceNumber }

// LastColumnID returns the highest id that a field has had.
func (t *Table) LastColumnID() int { return t.lastColumnID }
