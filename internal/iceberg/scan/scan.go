package scan

import (
	"fmt"
	"iter"
	"slices"

	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/iceberg/formaterr"
	"github.com/floeberg/floeberg/internal/iceberg/manifest"
	"github.com/floeberg/floeberg/internal/iceberg/types"
)

// Request describes a scan. Without any snapshot id, it reads the current snapshot.
type Request struct {
	// SnapshotID selects the snapshot to read.
	SnapshotID *int64
	// StartSnapshotID (exclusive) and EndSnapshotID (inclusive) select an incremental scan
	// of the files that were appended between two snapshots. Without a start, it begins at
	// the oldest snapshot.
	StartSnapshotID, EndSnapshotID *int64
	// StatsFields are the columns whose statistics the tasks contain.
	StatsFields []string
	// Filter is the filter of the client in JSON, or nil.
	Filter []byte
	// CaseSensitive determines how column names are compared.
	CaseSensitive bool
	// UseSnapshotSchema selects the schema of the snapshot instead of the table's. An
	// incremental scan always uses the table's.
	UseSnapshotSchema bool
	// Select has the columns that the client reads, or nil for all.
	Select []string
	// SchemaIDs is the result of [Scan.SchemaIDs] if the request continues a scan, and otherwise nil.
	SchemaIDs []int
	// Java is true if the client uses Iceberg's Java library. That library interprets a plan differently from the
	// specification; see java.go.
	Java bool
	// RowFilter is a policy's row filter, or nil. It refers to columns by field id, not by name. See [types.Predicate.Bind].
	RowFilter []byte
	// Masked has the ids of the fields whose values the client may not see.
	Masked []int
}

// Scan is a planned scan. It is immutable and safe for concurrent use.
type Scan struct {
	snapshots []iceberg.Snapshot
	// appended has the snapshots of an incremental scan. It is nil for other scans.
	appended map[int64]bool
	filter   *types.Filter
	// byStatistics is a second filter, which is checked against the statistics of data files. It imitates the Java library if a Java client's
	// filter can match NaN (see java.go). Otherwise it is the constant true.
	byStatistics *types.Filter
	specs        map[int]*spec
	stats        []int
	table        *iceberg.Table
	// schemas holds the schema against which the client's column names are resolved, or all candidates if that is
	// ambiguous.
	schemas []*types.Schema
	java    bool
}

// New validates a request and returns its scan. Errors about the request match [formaterr.ErrInvalid].
//
// Errors match [formaterr.ErrUnsupported] if a plan could give the client wrong rows. Clients must plan such scans themselves. For
// example, a masked column may be the source of an identity partition. Readers take the column's value from the partition value, so
// the response can't omit that value. But including the value would bypass the mask.
func New(t *iceberg.Table, r Request) (*Scan, error) {
	s := &Scan{table: t, schemas: []*types.Schema{t.Schema(nil)}, specs: map[int]*spec{}, java: r.Java, byStatistics: always}
	if err := s.selectSnapshots(&r); err != nil {
		return nil, err
	}
	if err := s.selectSchemas(&r); err != nil {
		return nil, err
	}
	masked, err := t.FieldsWithin(r.Masked)
	if err != nil {
		return nil, err
	}
	if err := s.bindFilters(&r, masked); err != nil {
		return nil, err
	}
	for _, p := range t.PartitionSpecs() {
		if s.specs[p.ID], err = s.newSpec(p, masked); err != nil {
			return nil, err
		}
	}
	if err := s.checkDropped(&r); err != nil {
		return nil, err
	}
	for _, schema := range s.schemas {
		ids, err := schema.FieldIDs(r.StatsFields, r.CaseSensitive)
		if err != nil {
			return nil, err
		}
		s.stats = append(s.stats, slices.DeleteFunc(ids, func(id int) bool { return masked[id] })...)
	}
	slices.Sort(s.stats)
	s.stats = slices.Compact(s.stats)
	return s, nil
}

// UnsupportedError is the error for a scan that only the client can plan. It matches [formaterr.ErrUnsupported].
type UnsupportedError struct{ Reason string }

func (e *UnsupportedError) Error() string {
	return fmt.Sprintf("Cannot plan the scan on the server: %s. Plan it in the client (scan-planning-mode=client)", e.Reason)
}

func (e *UnsupportedError) Unwrap() error { return formaterr.ErrUnsupported }

func unsupported(format string, args ...any) error {
	return &UnsupportedError{fmt.Sprintf(format, args...)}
}

func (s *Scan) selectSnapshots(r *Request) error {
	if r.EndSnapshotID != nil || r.StartSnapshotID != nil {
		return s.selectAppends(r)
	}
	id, ok := s.table.CurrentSnapshotID()
	if r.SnapshotID != nil {
		id, ok = *r.SnapshotID, true
	}
	if !ok {
		return nil // The table is empty.
	}
	snapshot, ok := s.table.Snapshot(id)
	if !ok {
		return formaterr.Errorf(formaterr.ErrInvalid, "Cannot find snapshot with ID %d", id)
	}
	s.snapshots = []iceberg.Snapshot{snapshot}
	if schema := s.table.Schema(snapshot.SchemaID); r.UseSnapshotSchema && schema != nil {
		s.schemas[0] = schema
	}
	return nil
}

// selectSchemas finds the schemas to which the names of the request may refer.
func (s *Scan) selectSchemas(r *Request) (err error) {
	if len(r.SchemaIDs) == 0 {
		if s.java && r.UseSnapshotSchema && s.appended == nil {
			s.schemas, err = withNames(s.table.SchemasSince(s.schemas[0]), r)
		}
		return err
	}
	s.schemas = nil
	for _, id := range r.SchemaIDs {
		schema := s.table.Schema(&id)
		if schema == nil || slices.Contains(s.schemas, schema) {
			return formaterr.Errorf(formaterr.ErrInvalid, "Cannot find schema with ID %d", id)
		}
		s.schemas = append(s.schemas, schema)
	}
	return nil
}

// SchemaIDs identifies the schema of the scan. Follow-up requests pass these ids, so that names resolve to the same
// columns even if the table has changed.
func (s *Scan) SchemaIDs() []int {
	ids := make([]int, len(s.schemas))
	for i, schema := range s.schemas {
		ids[i] = schema.ID()
	}
	return ids
}

// selectAppends selects the snapshots of an incremental scan. It selects each snapshot between the start and the end that has only appended
// files. The start snapshot itself may have expired.
func (s *Scan) selectAppends(r *Request) error {
	switch {
	case r.SnapshotID != nil:
		return formaterr.Errorf(formaterr.ErrInvalid, "Invalid scan: snapshot-id can't be combined with start-snapshot-id or end-snapshot-id")
	case r.EndSnapshotID == nil:
		return formaterr.Errorf(formaterr.ErrInvalid, "Invalid scan: start-snapshot-id requires end-snapshot-id")
	}
	s.appended = map[int64]bool{}
	seen := map[int64]bool{}
	for id := r.EndSnapshotID; id != nil && !seen[*id]; {
		snapshot, ok := s.table.Snapshot(*id)
		if !ok {
			if len(seen) == 0 {
				return formaterr.Errorf(formaterr.ErrInvalid, "Cannot find the end snapshot: %d", *id)
			}
			break // This ancestor has expired.
		}
		seen[*id] = true
		if snapshot.Operation == "append" {
			s.snapshots = append(s.snapshots, snapshot)
			s.appended[*id] = true
		}
		if id = snapshot.ParentID; id != nil && r.StartSnapshotID != nil && *id == *r.StartSnapshotID {
			return nil
		}
	}
	if r.StartSnapshotID != nil {
		return formaterr.Errorf(formaterr.ErrInvalid, "Starting snapshot (exclusive) %d is not a parent ancestor of end snapshot %d", *r.StartSnapshotID, *r.EndSnapshotID)
	}
	return nil
}

// Snapshots returns the snapshots to scan. The caller must read their manifest lists. In format version 1, a snapshot may have no manifest
// list. In that case, call [manifest.Embedded] for each path in Snapshot.Manifests.
func (s *Scan) Snapshots() []iceberg.Snapshot { return s.snapshots }

// Keep reports whether a manifest must be read. The file is an entry of the manifest list
// of the given snapshot.
func (s *Scan) Keep(snapshotID int64, f *manifest.File) bool {
	switch {
	case f.AddedFiles == 0 && (f.ExistingFiles == 0 || s.appended != nil):
		return false
	case s.appended != nil && (f.Deletes || f.SnapshotID != snapshotID):
		// Read a manifest only for the snapshot that added it. Later snapshots may list the manifest again.
		return false
	}
	p := s.specs[f.SpecID]
	if p == nil || len(f.Partitions) != len(p.fields) {
		return s.filter.Op != types.OpFalse
	}
	return canMatch(s.filter, &summaryRows{p, f.Partitions})
}

// Files yields a task for each data file of a manifest that can contain matching rows. It
// stops after the first error.
func (s *Scan) Files(m *manifest.Manifest, d *Deletes) iter.Seq2[Task, error] {
	return func(yield func(Task, error) bool) {
		p, err := s.newPlan(m)
		if err != nil {
			yield(Task{}, err)
			return
		}
		for i := range m.Len() {
			if s.appended != nil && (m.Number(manifest.Added, i) != 1 || !s.appended[m.Number(manifest.SnapshotID, i)]) {
				continue
			}
			if possible, err := p.canMatch(i); err != nil {
				yield(Task{}, err)
				return
			} else if !possible {
				continue
			}
			t := Task{File: *p.describe(i, s.stats), Residual: p.residualJSON()}
			if d != nil {
				err = d.addTo(&t, p, i)
			}
			if !yield(t, err) || err != nil {
				return
			}
		}
	}
}
