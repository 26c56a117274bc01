package scan

import (
	"math"

	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/iceberg/manifest"
	"github.com/floeberg/floeberg/internal/iceberg/types"
)

// Misplaced collects the data files that contain rows of another partition, according to the files' column bounds. Filters can miss
// those rows. A deleted row counts too, until its file is rewritten.
type Misplaced struct {
	Files int
	// File is the first misplaced file. Column is the source column of its wrong partition value, as a path of names from the top level down.
	File   string
	Column []string
	// HasDays is true if Column is a date or timestamp, and all the files are misplaced in this same column. The rows and
	// partitions of the files then lie between FirstDay and LastDay, in days since 1970.
	HasDays           bool
	FirstDay, LastDay int64

	schema   *types.SchemaIndex
	columnID int
	bySpec   map[int][]checkedField
}

// checkedField is a partition field whose values can be compared with the bounds of its source column.
type checkedField struct {
	id, position int
	source       *types.IndexedField
	transform    types.Transform
}

// NewMisplaced returns an empty collection for a table. It ignores dropped columns, because no filter can name them.
func NewMisplaced(t *iceberg.Table) (*Misplaced, error) {
	schema, err := t.Schema(nil).Index()
	if err != nil {
		return nil, err
	}
	p := &Misplaced{FirstDay: math.MaxInt64, LastDay: math.MinInt64, schema: schema, bySpec: map[int][]checkedField{}}
	for _, spec := range t.PartitionSpecs() {
		for position, f := range spec.Fields {
			source := schema.FieldByID(f.SourceIDs[0])
			if source == nil {
				continue
			}
			if transform, ok := f.TransformOf(source.Type); ok && transform.Checkable() {
				p.bySpec[spec.ID] = append(p.bySpec[spec.ID], checkedField{f.FieldID, position, source, transform})
			}
		}
	}
	return p, nil
}

// Checks reports whether Add can find anything in the manifests of a partition spec.
func (p *Misplaced) Checks(specID int) bool { return p.bySpec[specID] != nil }

// Add checks the data files of a manifest.
func (p *Misplaced) Add(m *manifest.Manifest) {
	fields := p.bySpec[m.SpecID]
	for i := range m.Len() {
		isDeleteFile := m.Number(manifest.Content, i) > 0
		if isDeleteFile || m.Number(manifest.Records, i) <= 0 {
			continue
		}
		for _, f := range fields {
			partition, bounds, known := f.read(m, i)
			if known && (f.transform.Contradicts(partition, bounds.Lower) || f.transform.Contradicts(partition, bounds.Upper)) {
				path, _ := m.Text(manifest.Path, i)
				p.addFile(path, f, partition, bounds)
				break
			}
		}
	}
}

// read returns the partition value and the bounds of file i. It returns false if one of them is null or can't be read.
func (f checkedField) read(m *manifest.Manifest, i int) (partition types.Value, bounds types.Range, known bool) {
	field := m.PartitionField(f.id, f.position)
	index := int(m.Number(manifest.Partition, i))
	if field < 0 || index < 0 {
		return partition, bounds, false
	}
	raw, notNull := m.PartitionValue(field, index)
	if !notNull {
		return partition, bounds, false
	}
	partition, known = f.transform.Result().ReadPartition(raw, m.PartitionType(field))
	claim := ClaimOf(m, i, f.source.ID, f.source.Type)
	return partition, claim.Range, known && claim.Values && claim.Range.HasLower && claim.Range.HasUpper
}

func (p *Misplaced) addFile(path string, f checkedField, partition types.Value, bounds types.Range) {
	column := f.source
	if p.Files == 0 {
		p.File, p.Column, p.columnID = path, p.namesOf(column), column.ID
		p.HasDays = column.Type.HasDate()
	}
	p.Files++
	p.HasDays = p.HasDays && column.ID == p.columnID
	if p.HasDays {
		allowed := f.transform.Sources(types.Only(partition), false)
		p.FirstDay = min(p.FirstDay, column.Type.Day(bounds.Lower), column.Type.Day(allowed.Lower))
		p.LastDay = max(p.LastDay, column.Type.Day(bounds.Upper), column.Type.Day(allowed.Upper))
	}
}

func (p *Misplaced) namesOf(f *types.IndexedField) []string {
	if f.Parent < 0 {
		return []string{f.Name}
	}
	return append(p.namesOf(&p.schema.Fields[f.Parent]), f.Name)
}
