package wire

import (
	"encoding/json"
	"fmt"
	"strconv"

	"github.com/floeberg/floeberg/api/jsonbody"
	"github.com/floeberg/floeberg/internal/iceberg/scan"
)

// PlanScan is a request to plan a scan.
type PlanScan struct {
	SnapshotID        *jsonbody.Integer `json:"snapshot-id,omitempty"`
	StartSnapshotID   *jsonbody.Integer `json:"start-snapshot-id,omitempty"`
	EndSnapshotID     *jsonbody.Integer `json:"end-snapshot-id,omitempty"`
	Filter            json.RawMessage   `json:"filter,omitempty"`
	CaseSensitive     *bool             `json:"case-sensitive,omitempty"` // defaults to true
	UseSnapshotSchema bool              `json:"use-snapshot-schema,omitempty"`
	StatsFields       []string          `json:"stats-fields,omitempty"`
	Select            []string          `json:"select,omitempty"`
	// MinRows is validated and then ignored. It does not affect which files a scan returns.
	MinRows *jsonbody.Integer `json:"min-rows-requested,omitempty"`
	// SchemaIDs identifies the schemas that the first request of a plan used, so that later requests resolve names to the same columns. Plan ids
	// and plan tasks contain this field instead of Select.
	SchemaIDs []int `json:"schema-ids,omitempty"`
	// Unfiltered is set in a plan id if the filter was too long to include. The response then has no residual filters,
	// and the client must apply its own filter.
	Unfiltered bool `json:"unfiltered,omitempty"`
}

// ParsePlanScan reads the body of a request to plan a scan.
func ParsePlanScan(body []byte) (*PlanScan, error) {
	out := &PlanScan{}
	if err := jsonbody.Decode(body, out); err != nil {
		return nil, err
	}
	out.Filter, out.MinRows = jsonbody.Present(out.Filter), nil
	return out, nil
}

// Request returns the scan that the client requests.
func (p *PlanScan) Request() scan.Request {
	return scan.Request{
		SnapshotID: (*int64)(p.SnapshotID), StartSnapshotID: (*int64)(p.StartSnapshotID), EndSnapshotID: (*int64)(p.EndSnapshotID),
		Filter: p.Filter, CaseSensitive: p.CaseSensitive == nil || *p.CaseSensitive, UseSnapshotSchema: p.UseSnapshotSchema,
		StatsFields: p.StatsFields, Select: p.Select, SchemaIDs: p.SchemaIDs,
	}
}

// ParsePlanTask reads the body of a request for the files of a plan task.
func ParsePlanTask(body []byte) (string, error) {
	var raw struct {
		PlanTask *string `json:"plan-task"`
	}
	if err := jsonbody.Decode(body, &raw); err != nil {
		return "", err
	}
	if raw.PlanTask == nil {
		return "", jsonbody.Fault("plan-task", "is missing")
	}
	return *raw.PlanTask, nil
}

// Planned is the response to a request for a plan or a part of it.
type Planned struct {
	// PlanID is "" in the response to a plan task.
	PlanID      string
	Credentials []StorageCredential
	Tasks       []scan.Task
	// PlanTasks are the names of the parts that the client must still request.
	PlanTasks []string
}

// JSON encodes the response. A plan can list many files, so the file entries are encoded without reflection.
func (p *Planned) JSON() ([]byte, error) {
	head, err := json.Marshal(struct {
		Status      string              `json:"status,omitempty"`
		PlanID      string              `json:"plan-id,omitempty"`
		Credentials []StorageCredential `json:"storage-credentials,omitempty"`
		PlanTasks   []string            `json:"plan-tasks,omitempty"`
	}{status(p.PlanID), p.PlanID, p.Credentials, p.PlanTasks})
	if err != nil {
		return nil, err
	}
	o := object{append(make([]byte, 0, len(head)+len(p.Tasks)*512), head[:len(head)-1]...)}
	var deletes []*scan.File
	index := map[*scan.File]int64{}
	o.list("file-scan-tasks", len(p.Tasks), func(i int) {
		t := &p.Tasks[i]
		o.begin()
		o.name("data-file")
		o.file(&t.File)
		if len(t.Deletes) > 0 { // Java clients accept no empty list
			o.list("delete-file-references", len(t.Deletes), func(j int) {
				n, ok := index[t.Deletes[j]]
				if !ok {
					n = int64(len(deletes))
					index[t.Deletes[j]] = n
					deletes = append(deletes, t.Deletes[j])
				}
				o.dst = strconv.AppendInt(o.dst, n, 10)
			})
		}
		if t.Residual != nil {
			o.raw("residual-filter", t.Residual)
		}
		o.end()
	})
	if len(deletes) > 0 {
		o.list("delete-files", len(deletes), func(i int) { o.file(deletes[i]) })
	}
	o.end()
	return o.dst, nil
}

func status(planID string) string {
	if planID == "" {
		return ""
	}
	return "completed"
}

// hexText appends bytes as a hex string. Java clients expect this encoding for column bounds of every type.
func (o *object) hexText(value []byte) {
	o.dst = fmt.Appendf(o.dst, `"%X"`, value)
}

func (o *object) file(f *scan.File) {
	o.begin()
	o.number("spec-id", int64(f.SpecID))
	o.text("content", string(f.Content))
	o.text("file-path", f.Path)
	o.text("file-format", f.Format)
	o.raw("partition", f.Partition)
	o.number("file-size-in-bytes", f.Size)
	o.number("record-count", f.Records)
	if f.KeyMetadata != nil {
		o.name("key-metadata")
		o.hexText(f.KeyMetadata)
	}
	if f.SplitOffsets != nil {
		o.list("split-offsets", len(f.SplitOffsets), func(i int) { o.dst = strconv.AppendInt(o.dst, f.SplitOffsets[i], 10) })
	}
	if f.EqualityIDs != nil {
		o.list("equality-ids", len(f.EqualityIDs), func(i int) { o.dst = strconv.AppendInt(o.dst, f.EqualityIDs[i], 10) })
	}
	o.number("sort-order-id", int64(f.SortOrderID))
	o.number("first-row-id", f.FirstRowID)
	if f.ReferencedFile != "" {
		o.text("referenced-data-file", f.ReferencedFile)
	}
	o.number("content-offset", f.ContentOffset)
	o.number("content-size-in-bytes", f.ContentSize)
	o.counts("column-sizes", f.Stats, func(s *scan.Stats) int64 { return s.Size })
	o.counts("value-counts", f.Stats, func(s *scan.Stats) int64 { return s.Values })
	o.counts("null-value-counts", f.Stats, func(s *scan.Stats) int64 { return s.Nulls })
	o.counts("nan-value-counts", f.Stats, func(s *scan.Stats) int64 { return s.NaNs })
	o.stats("lower-bounds", f.Stats, func(s *scan.Stats) bool { return s.Lower != nil }, func(s *scan.Stats) { o.hexText(s.Lower) })
	o.stats("upper-bounds", f.Stats, func(s *scan.Stats) bool { return s.Upper != nil }, func(s *scan.Stats) { o.hexText(s.Upper) })
	o.end()
}

// counts appends a member that maps each column's field id to its count. It omits unknown counts.
func (o *object) counts(name string, all []scan.Stats, count func(*scan.Stats) int64) {
	o.stats(name, all, func(s *scan.Stats) bool { return count(s) >= 0 }, func(s *scan.Stats) { o.dst = strconv.AppendInt(o.dst, count(s), 10) })
}

// stats appends a member that maps field ids to values. The protocol encodes such a map as two parallel lists, "keys"
// and "values".
func (o *object) stats(name string, all []scan.Stats, known func(*scan.Stats) bool, value func(*scan.Stats)) {
	var columns []*scan.Stats
	for i := range all {
		if known(&all[i]) {
			columns = append(columns, &all[i])
		}
	}
	if columns == nil {
		return
	}
	o.name(name)
	o.begin()
	o.list("keys", len(columns), func(i int) { o.dst = strconv.AppendInt(o.dst, int64(columns[i].FieldID), 10) })
	o.list("values", len(columns), func(i int) { value(columns[i]) })
	o.end()
}
