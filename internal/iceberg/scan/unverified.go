package scan

import (
	"github.com/floeberg/floeberg/internal/iceberg/manifest"
	"github.com/floeberg/floeberg/internal/iceberg/types"
)

// Unverified holds delete files that are not yet matched with data files. The caller must read the delete files to match them.
type Unverified struct {
	// Positions has the position deletes, except for deletion vectors that name their data file.
	Positions []PositionFile
	Equality  []EqualityFile
}

// PositionFile is a file of position deletes with the unverified statistics from its manifest.
type PositionFile struct {
	*File
	Sequence int64
	// Lower and Upper are the bounds of the paths in the file, or nil.
	Lower, Upper []byte
}

// EqualityFile is a file of equality deletes. It applies to the data files with a lower sequence number in its scope.
type EqualityFile struct {
	*File
	Sequence int64
	// Scope is the [Task.Scope] of the data files to which the deletes apply, or "" if they apply in all partitions.
	Scope string
}

// UnverifiedDeletes indexes delete files like [Scan.Deletes], but omits equality deletes and Parquet position deletes from the index. It
// returns the omitted files in Unverified. It is for callers that can't trust the manifests. Such a caller reads the omitted files itself.
func (s *Scan) UnverifiedDeletes(manifests []*manifest.Manifest) (*Deletes, *Unverified, error) {
	d := &Deletes{unverified: &Unverified{}}
	if err := s.indexAll(d, manifests); err != nil {
		return nil, nil, err
	}
	return d, d.unverified, nil
}

// setAside records delete file i of a manifest in d, if it needs verification. It reports whether the file must be
// omitted from the Deletes index.
func (d *Unverified) setAside(f deleteFile, p *plan, i int) bool {
	switch {
	case f.Content == EqualityDeletes:
		e := EqualityFile{File: f.File, Sequence: f.sequence}
		if p.spec.partitioned {
			e.Scope = p.scope(EqualityDeletes).partition
		}
		d.Equality = append(d.Equality, e)
		return true
	case f.Content != PositionDeletes || f.Format == "puffin" && f.ReferencedFile != "":
		return false
	}
	position := PositionFile{File: f.File, Sequence: f.sequence}
	for _, stats := range StatsOf(p.m, i, []int{manifest.PathField}) {
		position.Lower, position.Upper = stats.Lower, stats.Upper
	}
	d.Positions = append(d.Positions, position)
	return f.Format == "parquet" || f.Format == "puffin"
}

// Claim describes a column's values in one file, according to the manifest's statistics. Scans use it to skip equality
// deletes that can't match a data file.
type Claim struct {
	// Nulls is false if the file has no nulls. Values is false if it has only nulls.
	Nulls, Values bool
	Range         types.Range
}

// ClaimOf returns the claim of file i of a manifest about a field.
func ClaimOf(m *manifest.Manifest, i, fieldID int, t *types.Type) Claim {
	c := (&fileRows{m: m, i: i}).column(fieldID, t)
	return Claim{Nulls: c.nulls, Values: c.values, Range: c.Range}
}
