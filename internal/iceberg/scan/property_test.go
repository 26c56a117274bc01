package scan_test

import (
	"bytes"
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/iceberg/manifest"
	"github.com/floeberg/floeberg/internal/iceberg/scan"
	"github.com/floeberg/floeberg/internal/iceberg/types"
	"github.com/floeberg/floeberg/test/helpers/manifesttest"
	_ "github.com/floeberg/floeberg/test/helpers/seed"
)

func typeOf(name string) *types.Type {
	doc := tableDocument([]string{fmt.Sprintf(`{"id":1,"name":"c","required":false,"type":%q}`, name)}, `{"spec-id":0,"fields":[]}`)
	t, err := iceberg.ParseTable([]byte(doc))
	if err != nil {
		panic(err)
	}
	typ, _, _ := t.FieldType(t.Schema(nil), 1)
	return typ
}

// tableDocument returns a table with a snapshot. The last schema is the current one.
func tableDocument(schemas []string, specs ...string) string {
	all := make([]string, len(schemas))
	for i, fields := range schemas {
		all[i] = fmt.Sprintf(`{"type":"struct","schema-id":%d,"fields":[%s]}`, i, fields)
	}
	return fmt.Sprintf(`{"format-version":3,"table-uuid":"9c12d441-03fe-4693-9a96-a0705ddf69c1","location":"s3://b/t","last-sequence-number":9,"last-updated-ms":1700000000000,
"last-column-id":99,"current-schema-id":%d,"schemas":[%s],"default-spec-id":0,"partition-specs":[%s],"last-partition-id":1099,"default-sort-order-id":0,
"sort-orders":[{"order-id":0,"fields":[]}],"next-row-id":0,"current-snapshot-id":1,"refs":{"main":{"snapshot-id":1,"type":"branch"}},
"snapshots":[{"snapshot-id":1,"sequence-number":1,"timestamp-ms":1700000000000,"manifest-list":"s3://b/t/1.avro","summary":{"operation":"append"},"schema-id":0}]}`,
		len(schemas)-1, strings.Join(all, ","), strings.Join(specs, ","))
}

func parse(t interface{ Fatal(...any) }, document string) *iceberg.Table {
	table, err := iceberg.ParseTable([]byte(document))
	if err != nil {
		t.Fatal(err, document)
	}
	return table
}

// drawnTable is a table with its rows. Its first files were written before columns were
// promoted and the last column was added.
type drawnTable struct {
	old, now  []*kind
	names     []string
	specs     [][]string // transforms by column; "" is none
	addedLate any        // default of the last column
	files     []drawnFile
	// If oldWriters is set, filters have no transforms, because the files' partition values can differ from the transformed values of their rows.
	oldWriters bool
}

type drawnFile struct {
	spec int
	old  bool
	// roundedUp is true if the writer rounded times before 1970 up.
	roundedUp bool
	rows      [][]any
	tuple     []any // results of the transforms
	kinds     []*kind
	manifesttest.DataFile
}

func drawTable(t *rapid.T) *drawnTable {
	d := &drawnTable{oldWriters: rapid.IntRange(0, 3).Draw(t, "old writers") == 0}
	n := rapid.IntRange(2, 4).Draw(t, "columns")
	for i := range n {
		k := rapid.SampledFrom(kinds).Draw(t, "type")
		d.old, d.now = append(d.old, k), append(d.now, k)
		if k.promoted != nil && i < n-1 && rapid.Bool().Draw(t, "promoted") {
			d.now[i] = k.promoted
		}
		d.names = append(d.names, fmt.Sprintf("c%d", i))
	}
	d.addedLate = rapid.SampledFrom(append([]any{nil}, finite(d.now[n-1].samples)...)).Draw(t, "default")
	for i := range 2 {
		spec := make([]string, n)
		for c := range n - 1 + i { // the first spec can't have the new column
			if rapid.Bool().Draw(t, "partitioned") {
				spec[c] = rapid.SampledFrom(d.old[c].transforms).Draw(t, "transform")
			}
		}
		d.specs = append(d.specs, spec)
	}
	d.drawFiles(t)
	return d
}

func (d *drawnTable) drawFiles(t *rapid.T) {
	rows := rapid.SliceOfN(rapid.Custom(func(t *rapid.T) []any {
		row := make([]any, len(d.old))
		for c := range row {
			row[c] = rapid.SampledFrom(append([]any{nil}, d.old[c].samples...)).Draw(t, "value")
		}
		return row
	}), 1, 12).Draw(t, "rows")
	for _, row := range rows {
		d.addRow(t, row)
	}
	for i := range d.files {
		d.files[i].describe(t, d, i)
	}
}

func finite(values []any) []any {
	return slices.DeleteFunc(slices.Clone(values), func(v any) bool { f, ok := v.(float64); return ok && (math.IsNaN(f) || math.IsInf(f, 0)) })
}

// addRow adds a row to a file of its partition.
func (d *drawnTable) addRow(t *rapid.T, row []any) {
	f := drawnFile{spec: rapid.IntRange(0, 1).Draw(t, "spec")}
	f.old = f.spec == 0 && rapid.Bool().Draw(t, "old")
	columns := d.now
	if f.old {
		columns = d.old
		row[len(row)-1] = d.addedLate
	}
	f.roundedUp = d.oldWriters && f.old && rapid.IntRange(0, 3).Draw(t, "writer") == 0
	for c, transform := range d.specs[f.spec] {
		if transform != "" {
			v, k := transformed(transform, columns[c], row[c], f.roundedUp)
			f.tuple, f.kinds = append(f.tuple, v), append(f.kinds, k)
		}
	}
	for i := range d.files {
		if o := &d.files[i]; o.spec == f.spec && o.old == f.old && o.roundedUp == f.roundedUp && fmt.Sprintf("%#v", o.tuple) == fmt.Sprintf("%#v", f.tuple) {
			o.rows = append(o.rows, row)
			return
		}
	}
	f.rows = [][]any{row}
	d.files = append(d.files, f)
}

// describe fills in the entry of the file. Writers omit some statistics and shorten the
// bounds of strings.
func (f *drawnFile) describe(t *rapid.T, d *drawnTable, i int) {
	f.DataFile = manifesttest.DataFile{
		Status: 1, Path: fmt.Sprintf("s3://b/t/%d", i), Format: "PARQUET", Records: int64(len(f.rows)), Size: 100,
		Values: map[int]int64{}, Nulls: map[int]int64{}, NaNs: map[int]int64{}, Lower: map[int][]byte{}, Upper: map[int][]byte{},
	}
	if f.roundedUp {
		f.Sequence = new(int64) // format version 1
	}
	for k, v := range f.tuple {
		if v != nil {
			v, _ = f.kinds[k].encode(v)
		}
		f.Partition = append(f.Partition, v)
	}
	columns := d.now
	if f.old {
		columns = d.old[:len(d.old)-1]
	}
	for c, k := range columns {
		var low, high any
		nulls, nans := int64(0), int64(0)
		for _, row := range f.rows {
			switch v := row[c]; {
			case v == nil:
				nulls++
			case isNaN(v):
				nans++
			default:
				if low == nil || compare(v, low) < 0 {
					low = v
				}
				if high == nil || compare(v, high) > 0 {
					high = v
				}
			}
		}
		f.Values[c+1] = int64(len(f.rows))
		if rapid.IntRange(0, 4).Draw(t, "null counts") > 0 {
			f.Nulls[c+1] = nulls
		}
		if _, ok := k.samples[0].(float64); ok && rapid.Bool().Draw(t, "nan counts") {
			f.NaNs[c+1] = nans
		}
		if low == nil || rapid.IntRange(0, 4).Draw(t, "bounds") == 0 {
			continue
		}
		_, f.Lower[c+1] = k.encode(low)
		_, f.Upper[c+1] = k.encode(high)
		if s, ok := high.(string); ok && k.name == "string" && rapid.Bool().Draw(t, "shortened") {
			f.Lower[c+1] = f.Lower[c+1][:min(1, len(low.(string)))]
			if f.Upper[c+1] = nil; s != "" && s[0] < 0x7F {
				f.Upper[c+1] = []byte{s[0] + 1}
			} else {
				delete(f.Upper, c+1)
			}
		}
	}
}

func (d *drawnTable) table(t *rapid.T) *iceberg.Table {
	schema := func(columns []*kind, named bool) string {
		var fields []string
		for c, k := range columns {
			fields = append(fields, fmt.Sprintf(`{"id":%d,"name":%q,"required":false,"type":%q}`, c+1, d.names[c], k.name))
		}
		return strings.Join(fields, ",")
	}
	var specs []string
	for id, transforms := range d.specs {
		var fields []string
		for c, transform := range transforms {
			if transform != "" {
				fields = append(fields, fmt.Sprintf(`{"source-id":%d,"field-id":%d,"name":"p%d_%d","transform":%q}`, c+1, 1000+10*id+c, id, c, transform))
			}
		}
		specs = append(specs, fmt.Sprintf(`{"spec-id":%d,"fields":[%s]}`, id, strings.Join(fields, ",")))
	}
	return parse(t, tableDocument([]string{schema(d.old[:len(d.old)-1], true), schema(d.now, true)}, specs...))
}

// manifests writes the files of each spec and schema to a manifest.
func (d *drawnTable) manifests() (lists []manifesttest.Listed, bodies [][]byte) {
	for spec := range d.specs {
		for _, old := range []bool{true, false} {
			var files []drawnFile
			for _, f := range d.files {
				if f.spec == spec && f.old == old {
					files = append(files, f)
				}
			}
			if len(files) == 0 {
				continue
			}
			var fields []manifesttest.PartitionField
			summaries := make([]manifesttest.Summary, len(files[0].tuple))
			k := 0
			for c, transform := range d.specs[spec] {
				if transform == "" {
					continue
				}
				avro := files[0].kinds[k].avro
				if strings.Contains(avro, "%d") {
					avro = fmt.Sprintf(avro, c)
				}
				fields = append(fields, manifesttest.PartitionField{ID: 1000 + 10*spec + c, Name: "p", Type: avro})
				fields[k].Name += fmt.Sprint(k)
				summaries[k] = summarize(files, k)
				k++
			}
			var entries []manifesttest.DataFile
			for _, f := range files {
				entries = append(entries, f.DataFile)
			}
			lists = append(lists, manifesttest.Listed{Path: fmt.Sprint(spec, old), SpecID: int64(spec), Snapshot: 1, Sequence: 1, Added: int64(len(files)), Partitions: summaries})
			bodies = append(bodies, manifesttest.Files(2, fields, entries))
		}
	}
	return lists, bodies
}

func summarize(files []drawnFile, k int) manifesttest.Summary {
	var s manifesttest.Summary
	var low, high any
	for _, f := range files {
		switch v := f.tuple[k]; {
		case v == nil:
			s.HasNull = true
		case isNaN(v):
			s.HasNaN = true
		default:
			if low == nil || compare(v, low) < 0 {
				low = v
			}
			if high == nil || compare(v, high) > 0 {
				high = v
			}
		}
	}
	if low != nil {
		_, s.Lower = files[0].kinds[k].encode(low)
		_, s.Upper = files[0].kinds[k].encode(high)
	}
	return s
}

// drawFilter draws a filter. A policy's filter may use only the first of the JSON forms that a type lists for a value.
func (d *drawnTable) drawFilter(t *rapid.T, depth int, policy bool) *expr {
	if depth > 0 {
		switch op := rapid.SampledFrom([]string{"", "and", "or", "not"}).Draw(t, "op"); op {
		case "and", "or":
			return &expr{op: op, left: d.drawFilter(t, depth-1, policy), right: d.drawFilter(t, depth-1, policy)}
		case "not":
			return &expr{op: op, left: d.drawFilter(t, depth-1, policy)}
		}
	}
	e := &expr{column: rapid.IntRange(0, len(d.now)-1).Draw(t, "column")}
	k, samples := d.now[e.column], finite(d.now[e.column].samples)
	// Use no transform on a promoted column. For example, truncating the lowest int gives a different result once the column is a long.
	if transform := rapid.SampledFrom(k.transforms).Draw(t, "transform"); !policy && !d.oldWriters && transform != "void" && d.old[e.column] == k && rapid.Bool().Draw(t, "transformed") {
		e.transform, e.kind = transform, k
		for i, v := range samples {
			samples[i], k = transformed(transform, e.kind, v, false)
		}
	}
	ops := []string{"is-null", "not-null", "lt", "lt-eq", "gt", "gt-eq", "eq", "not-eq", "in", "not-in"}
	switch k.name {
	case "string":
		ops = append(ops, "starts-with", "not-starts-with")
	case "double", "float":
		ops = append(ops, "is-nan", "not-nan")
	}
	e.op = rapid.SampledFrom(ops).Draw(t, "op")
	n := 1
	switch e.op {
	case "is-null", "not-null", "is-nan", "not-nan":
		return e
	case "in", "not-in":
		n = rapid.IntRange(1, 3).Draw(t, "n")
	}
	for range n {
		v := rapid.SampledFrom(samples).Draw(t, "value")
		forms := k.literal(v)
		if policy {
			forms = forms[:1]
		}
		e.values, e.texts = append(e.values, v), append(e.texts, rapid.SampledFrom(forms).Draw(t, "form"))
	}
	return e
}

// plan returns the tasks of a scan by path. The manifests of deletes may be nil.
func (d *drawnTable) plan(t *rapid.T, s *scan.Scan, deletes *drawnTable) map[string]scan.Task {
	var deleted *scan.Deletes
	if deletes != nil {
		var err error
		if deleted, err = s.Deletes(deletes.read(t, s)); err != nil {
			t.Fatal(err)
		}
	}
	tasks := map[string]scan.Task{}
	for _, m := range d.read(t, s) {
		for task, err := range s.Files(m, deleted) {
			if err != nil {
				t.Fatal(err)
			}
			tasks[task.File.Path] = task
		}
	}
	return tasks
}

// read returns the manifests that the scan needs.
func (d *drawnTable) read(t *rapid.T, s *scan.Scan) (out []*manifest.Manifest) {
	lists, bodies := d.manifests()
	i := 0
	for f, err := range manifest.ReadList(bytes.NewReader(manifesttest.Listing(lists))) {
		if err != nil {
			t.Fatal(err)
		}
		if s.Keep(1, &f) {
			m, err := manifest.Read(bytes.NewReader(bodies[i]), &f)
			if err != nil {
				t.Fatal(err)
			}
			out = append(out, m)
		}
		i++
	}
	return out
}

// The plan omits no file with a matching row. For each row of the planned files, the residual gives the same result as the filter.
func TestPlanLosesNoRow(t *testing.T) {
	t.Parallel()
	pruned, kept := 0, 0
	rapid.Check(t, func(t *rapid.T) {
		d := drawTable(t)
		filter := d.drawFilter(t, 2, false)
		whole := filter
		r := scan.Request{Filter: []byte(filter.json(d.names)), CaseSensitive: true, Java: rapid.Bool().Draw(t, "java")}
		if rapid.IntRange(0, 3).Draw(t, "policy") == 0 {
			rows := d.drawFilter(t, 1, true)
			r.RowFilter = []byte(rows.json(nil))
			whole = &expr{op: "and", left: filter, right: rows}
		}
		s, err := scan.New(d.table(t), r)
		if err != nil {
			t.Fatal(err)
		}
		tasks := d.plan(t, s, nil)
		for _, f := range d.files {
			task, ok := tasks[f.Path]
			if !ok {
				pruned++
				task.Residual = []byte("false")
			} else {
				kept++
			}
			residual, err := d.parseResidual(task.Residual, whole)
			if err != nil {
				t.Fatalf("%s: %v", task.Residual, err)
			}
			for _, row := range f.rows {
				for _, m := range []meaning{{false, r.Java}, {true, r.Java}} {
					// Java gets no residual filters.
					if want, got := whole.matches(row, m, false), residual.matches(row, m, false); want != got && (want || !r.Java) {
						t.Fatalf("filter %s and %s\nresidual %s for partition %v of %v\nrow %v (%+v)", r.Filter, r.RowFilter, task.Residual, f.tuple, d.specs[f.spec], row, m)
					}
				}
			}
		}
	})
	if pruned < kept/4 || kept < pruned/4 {
		t.Errorf("%d files were pruned and %d kept: the test is too easy", pruned, kept)
	}
}

// Spark does not filter rows by a comparison with a partition field. So each row of the plan must match that comparison, with or
// without statistics.
func TestPartitionsDecideExactly(t *testing.T) {
	t.Parallel()
	checked := 0
	rapid.Check(t, func(t *rapid.T) {
		d := drawTable(t)
		for range 10 {
			e, java := d.drawFilter(t, 0, false), rapid.Bool().Draw(t, "java")
			tasks := d.plan(t, newScan(t, d.table(t), scan.Request{Filter: []byte(e.json(d.names)), Java: java}), nil)
			for _, f := range d.files {
				row := f.rows[0]
				if transform := d.specs[f.spec][e.column]; transform != "identity" && (transform == "" || transform != e.transform) || java && isNaN(row[e.column]) {
					continue
				}
				checked++
				if _, planned := tasks[f.Path]; planned != e.matches(row, meaning{nullDiffers: true, zerosDiffer: java}, false) {
					t.Fatalf("filter %s, row %v, partition %v of %v: planned is %v", e.json(d.names), row, f.tuple, d.specs[f.spec], planned)
				}
			}
		}
	})
	if checked == 0 {
		t.Error("no filter was on a partition field")
	}
}
