package scan

import (
	"strings"

	"github.com/floeberg/floeberg/internal/iceberg/formaterr"
	"github.com/floeberg/floeberg/internal/iceberg/manifest"
	"github.com/floeberg/floeberg/internal/iceberg/types"
)

// plan selects files of a manifest. Consecutive files in the same partition share the results that depend only on the partition.
type plan struct {
	partitionRows
	m                              *manifest.Manifest
	partition                      int
	filter, byStatistics, residual *types.Filter
	// The texts and keys describe the current partition. They are computed on first use.
	residualText, partitionText []byte
	positionKey, equalityKey    string
	file                        fileRows
}

func (s *Scan) newPlan(m *manifest.Manifest) (*plan, error) {
	p := s.specs[m.SpecID]
	if p == nil {
		return nil, formaterr.Errorf(formaterr.ErrInvalid, "Cannot plan the scan: a manifest has the partition spec %d, which the table does not have", m.SpecID)
	}
	return &plan{partitionRows: partitionRows{spec: p, java: s.java}, m: m, partition: -2, filter: s.filter, byStatistics: s.byStatistics, file: fileRows{m: m}}, nil
}

// enterPartition makes the partition of file i the current one. It reports whether that partition can have matching rows.
func (p *plan) enterPartition(i int, roundedUp bool) (bool, error) {
	if n := int(p.m.Number(manifest.Partition, i)); n != p.partition || roundedUp != p.roundedUp {
		if err := p.read(p.m, n); err != nil {
			return false, err
		}
		p.partition, p.roundedUp = n, roundedUp
		p.residualText, p.partitionText, p.positionKey, p.equalityKey = nil, nil, "", ""
		if p.residual = never; canMatch(p.filter, &p.partitionRows) {
			p.residual = residual(p.filter, &p.partitionRows)
		}
	}
	return p.residual.Op != types.OpFalse, nil
}

// canMatch reports whether data file i can have matching rows.
func (p *plan) canMatch(i int) (bool, error) {
	if p.m.Number(manifest.Content, i) != 0 {
		return false, unsupported("a manifest of data files has a delete file")
	}
	// Old writers rounded times before 1970 up. They wrote only format version 1, whose files have the sequence number 0.
	possible, err := p.enterPartition(i, p.m.Number(manifest.SequenceNumber, i) == 0)
	if p.file.i = i; !possible || !p.hasNaN() && !canMatch(p.byStatistics, &p.file) {
		return false, err
	}
	return p.residual.Op == types.OpTrue || p.m.Number(manifest.Records, i) != 0 && canMatch(p.residual, &p.file), nil
}

// residualJSON returns the filter that remains for the current partition.
func (p *plan) residualJSON() []byte {
	switch {
	case p.residualText != nil:
	case p.java:
		p.residualText = always.AppendJSON(nil)
	default:
		p.residualText = residual(p.residual, named{}).AppendJSON(nil)
	}
	return p.residualText
}

// scope returns the scope of the delete files of the current partition.
func (p *plan) scope(content Content) deleteScope {
	key := &p.positionKey
	if content == EqualityDeletes {
		key = &p.equalityKey
	}
	if *key == "" {
		*key = p.key(content)
	}
	return deleteScope{content: content, partition: *key}
}

var contents = [...]Content{Data, PositionDeletes, EqualityDeletes}

// describe returns file i with its partition values, and with the statistics of the field ids in stats. The file must belong to the current
// partition.
func (p *plan) describe(i int, stats []int) *File {
	if p.partitionText == nil {
		p.partitionText = p.json()
	}
	f := FileAt(p.m, i)
	f.Partition, f.Stats = p.partitionText, StatsOf(p.m, i, stats)
	return f
}

// FileAt returns file i of a manifest, without its partition and its statistics.
func FileAt(m *manifest.Manifest, i int) *File {
	f := &File{
		Content:       Data,
		SpecID:        m.SpecID,
		Records:       m.Number(manifest.Records, i),
		Size:          m.Number(manifest.Size, i),
		SplitOffsets:  m.List(manifest.SplitOffsets, i),
		SortOrderID:   int(m.Number(manifest.SortOrderID, i)),
		FirstRowID:    m.Number(manifest.FirstRowID, i),
		EqualityIDs:   m.List(manifest.EqualityIDs, i),
		ContentOffset: m.Number(manifest.ContentOffset, i),
		ContentSize:   m.Number(manifest.ContentSize, i),
	}
	if n := m.Number(manifest.Content, i); n > 0 && n < int64(len(contents)) {
		f.Content = contents[n]
	}
	f.Path, _ = m.Text(manifest.Path, i)
	f.Format, _ = m.Text(manifest.Format, i)
	f.Format = strings.ToLower(f.Format)
	f.ReferencedFile, _ = m.Text(manifest.ReferencedFile, i)
	if key, ok := m.Text(manifest.KeyMetadata, i); ok {
		f.KeyMetadata = []byte(key)
	}
	return f
}

// StatsOf returns the statistics of the given fields for file i of a manifest.
func StatsOf(m *manifest.Manifest, i int, fieldIDs []int) (stats []Stats) {
	for _, id := range fieldIDs {
		if c := m.Column(id); c != nil {
			stats = append(stats, readStats(m, c, i))
		}
	}
	return stats
}

func readStats(m *manifest.Manifest, c *manifest.Column, i int) Stats {
	out := Stats{
		FieldID: c.ID,
		Size:    m.Count(c, manifest.ColumnSize, i), Values: m.Count(c, manifest.ValueCount, i),
		Nulls: m.Count(c, manifest.NullCount, i), NaNs: m.Count(c, manifest.NaNCount, i),
	}
	lower, upper, hasLower, hasUpper := m.Bounds(c, i)
	if hasLower {
		out.Lower = []byte(lower)
	}
	if hasUpper {
		out.Upper = []byte(upper)
	}
	return out
}
