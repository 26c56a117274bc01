package client

import (
	"bytes"
	"cmp"
	"context"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"time"

	"github.com/floeberg/floeberg/api/management"
)

// Table describes a table for display.
type Table struct {
	Namespace        []string          `json:"namespace"`
	Name             string            `json:"name"`
	UUID             string            `json:"uuid"`
	Location         string            `json:"location"`
	MetadataLocation string            `json:"metadata_location"`
	FormatVersion    int               `json:"format_version"`
	UpdatedAt        time.Time         `json:"updated_at"`
	SchemaID         int               `json:"schema_id"`
	Columns          []Column          `json:"columns"`
	PartitionSpecID  int               `json:"partition_spec_id"`
	PartitionSpec    []PartitionField  `json:"partition_spec"`
	SortOrderID      int               `json:"sort_order_id"`
	SortOrder        []SortField       `json:"sort_order"`
	CurrentSnapshot  *Snapshot         `json:"current_snapshot"`
	SnapshotCount    int               `json:"snapshot_count"`
	Refs             []Ref             `json:"refs"`
	Properties       map[string]string `json:"properties"`
	Schemas          Schemas           `json:"-"`
	// Hidden is management.HiddenFiles if a mask applies to the caller, and management.HiddenCounts if a row filter applies. In both cases,
	// MetadataLocation is empty and the snapshot summaries have fewer fields.
	Hidden string `json:"hidden,omitempty"`
	Labels
}

// acceptsOutline is the request header of a caller that reads no table files. With this header, a caller that a mask or filter restricts gets
// reduced metadata instead of a refusal. See management.OutlineHeader.
var acceptsOutline = http.Header{management.OutlineHeader: {"true"}}

// PartitionField is one field that a table is partitioned by.
type PartitionField struct {
	Name      string `json:"name"`
	Transform string `json:"transform"`
	Source    string `json:"source"`
}

// SortField is one field that a table is sorted by.
type SortField struct {
	Source    string `json:"source"`
	Transform string `json:"transform"`
	Direction string `json:"direction"`
	NullOrder string `json:"null_order"`
}

// Snapshot is one state of a table's data.
type Snapshot struct {
	ID        int64             `json:"id"`
	CreatedAt time.Time         `json:"created_at"`
	Operation string            `json:"operation"`
	Summary   map[string]string `json:"summary"`
}

// Ref is a branch or a tag.
type Ref struct {
	Name       string `json:"name"`
	Type       string `json:"type"`
	SnapshotID int64  `json:"snapshot_id"`
}

// tableMetadata has the parts of a table's metadata document that are shown.
type tableMetadata struct {
	FormatVersion int               `json:"format-version"`
	UUID          string            `json:"table-uuid"`
	Location      string            `json:"location"`
	LastUpdatedMs int64             `json:"last-updated-ms"`
	Properties    map[string]string `json:"properties"`
	SchemaID      int               `json:"current-schema-id"`
	Schemas       []schema          `json:"schemas"`
	SpecID        int               `json:"default-spec-id"`
	Specs         []partitionSpec   `json:"partition-specs"`
	OrderID       int               `json:"default-sort-order-id"`
	Orders        []sortOrder       `json:"sort-orders"`
	SnapshotID    *int64            `json:"current-snapshot-id"`
	Snapshots     []snapshot        `json:"snapshots"`
	Refs          map[string]struct {
		Type       string `json:"type"`
		SnapshotID int64  `json:"snapshot-id"`
	} `json:"refs"`
}

type partitionSpec struct {
	ID     int `json:"spec-id"`
	Fields []struct {
		Name      string `json:"name"`
		Transform string `json:"transform"`
		SourceID  int    `json:"source-id"`
		SourceIDs []int  `json:"source-ids"`
	} `json:"fields"`
}

type sortOrder struct {
	ID     int `json:"order-id"`
	Fields []struct {
		Transform string `json:"transform"`
		SourceID  int    `json:"source-id"`
		SourceIDs []int  `json:"source-ids"`
		Direction string `json:"direction"`
		NullOrder string `json:"null-order"`
	} `json:"fields"`
}

type snapshot struct {
	ID          int64             `json:"snapshot-id"`
	TimestampMs int64             `json:"timestamp-ms"`
	Summary     map[string]string `json:"summary"`
}

func (s *snapshot) shown() *Snapshot {
	return &Snapshot{ID: s.ID, CreatedAt: timeOfMs(s.TimestampMs), Operation: s.Summary["operation"], Summary: properties(s.Summary)}
}

// Table loads a table.
func (c *Client) Table(ctx context.Context, name Name) (*Table, error) {
	return c.loadTable(ctx, name, nil)
}

// TableWithoutHistory loads a table with only the snapshots of its branches and tags, which is much faster if the history is
// long. SnapshotCount counts only the loaded snapshots.
func (c *Client) TableWithoutHistory(ctx context.Context, name Name) (*Table, error) {
	return c.loadTable(ctx, name, url.Values{"snapshots": {"refs"}})
}

func (c *Client) loadTable(ctx context.Context, name Name, query url.Values) (*Table, error) {
	path, err := c.entryPath(ctx, KindTable, name)
	if err != nil {
		return nil, err
	}
	var doc Document[tableMetadata]
	if err := c.call(ctx, &request{method: http.MethodGet, path: path, query: query, header: acceptsOutline, trim: emptySnapshotLog}, &doc); err != nil {
		return nil, err
	}
	m := &doc.Metadata
	current, err := byID("schema", m.Schemas, m.SchemaID, func(s *schema) int { return s.ID })
	if err != nil {
		return nil, err
	}
	spec, err := byID("partition spec", m.Specs, m.SpecID, func(s *partitionSpec) int { return s.ID })
	if err != nil {
		return nil, err
	}
	order, err := byID("sort order", m.Orders, m.OrderID, func(o *sortOrder) int { return o.ID })
	if err != nil {
		return nil, err
	}
	namespace, last := name.Split()
	t := &Table{
		Namespace: namespace, Name: last, UUID: m.UUID, Location: m.Location,
		MetadataLocation: doc.MetadataLocation, FormatVersion: m.FormatVersion, UpdatedAt: timeOfMs(m.LastUpdatedMs),
		SchemaID: m.SchemaID, Columns: current.columns(), Schemas: Schemas{m.Schemas, doc.Labels},
		PartitionSpecID: m.SpecID, PartitionSpec: make([]PartitionField, len(spec.Fields)),
		SortOrderID: m.OrderID, SortOrder: make([]SortField, len(order.Fields)),
		SnapshotCount: len(m.Snapshots), Refs: []Ref{}, Properties: properties(m.Properties), Hidden: doc.Hidden,
	}
	names := current.fieldNames()
	t.Labels = doc.Labels.named(names)
	for i, f := range spec.Fields {
		t.PartitionSpec[i] = PartitionField{Name: f.Name, Transform: f.Transform, Source: sourceNames(names, f.SourceID, f.SourceIDs)}
	}
	for i, f := range order.Fields {
		t.SortOrder[i] = SortField{Source: sourceNames(names, f.SourceID, f.SourceIDs), Transform: f.Transform, Direction: f.Direction, NullOrder: f.NullOrder}
	}
	if i := slices.IndexFunc(m.Snapshots, func(s snapshot) bool { return m.SnapshotID != nil && s.ID == *m.SnapshotID }); i >= 0 {
		t.CurrentSnapshot = m.Snapshots[i].shown()
	}
	for _, refName := range slices.SortedFunc(maps.Keys(m.Refs), cmp.Compare) {
		ref := m.Refs[refName]
		t.Refs = append(t.Refs, Ref{Name: refName, Type: ref.Type, SnapshotID: ref.SnapshotID})
	}
	return t, nil
}

// emptySnapshotLog removes the entries of the snapshot log from a response, in place. Even with snapshots=refs the log has an
// entry for each snapshot, and encoding/json is slow to skip so many entries.
func emptySnapshotLog(response []byte) []byte {
	_, rest, _ := bytes.Cut(response, []byte(`,"snapshot-log":[`))
	entries, _, found := bytes.Cut(rest, []byte("]"))
	// Leave the response unchanged if the first "]" might close a nested list or be part of a string.
	if !found || bytes.IndexByte(entries, '[') >= 0 || bytes.IndexByte(entries, '\\') >= 0 || bytes.Count(entries, []byte(`"`))%2 != 0 {
		return response
	}
	begin := len(response) - len(rest)
	return append(response[:begin], rest[len(entries):]...)
}

func timeOfMs(ms int64) time.Time { return time.UnixMilli(ms).UTC() }

// properties replaces a nil map with an empty one, so that it is not encoded as null.
func properties(in map[string]string) map[string]string {
	if in == nil {
		return map[string]string{}
	}
	return in
}
