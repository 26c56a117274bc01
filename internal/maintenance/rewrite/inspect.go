package rewrite

import (
	"context"
	"encoding/json"
	"hash/maphash"
	"slices"
	"strings"

	"github.com/floeberg/floeberg/internal/base/parallel"
	"github.com/floeberg/floeberg/internal/iceberg/manifest"
	"github.com/floeberg/floeberg/internal/iceberg/types"
)

// inspect returns the files that can be rewritten. If other files can't be rewritten, it also returns the most severe reason as the error.
func (p *planner) inspect(ctx context.Context, files []*candidate) (fit []*candidate, err error) {
	err = parallel.Each(ctx, parallel.AtOnce(readAtOnce), files, func(ctx context.Context, _ int, f *candidate) error {
		if f.inspected {
			return nil
		}
		if err := ctx.Err(); err != nil {
			return err
		}
		err := p.inspectFile(ctx, f)
		if isFailure(err) {
			return err
		}
		f.inspected, f.refused = true, err
		return nil
	})
	if err != nil {
		return nil, err
	}
	for _, f := range files {
		if err = MostSevere(err, f.refused); f.refused == nil {
			fit = append(fit, f)
		}
	}
	return fit, err
}

// inspectFile returns an error if a data file can't be rewritten. It opens the file only if the manifest entry has too little information to
// decide this.
func (p *planner) inspectFile(ctx context.Context, f *candidate) error {
	if err := p.inspector.CheckKeys(f.keys); err != nil {
		return err
	}
	var opened error
	if file := f.File; f.needsFooter {
		if f.stats != nil {
			file.Stats = f.stats()
		}
		opened = p.inspector.Inspect(ctx, &file, f.keys)
	}
	return MostSevere(p.checkEntry(f), opened)
}

// checkEntry returns a refusal if the manifests alone show that f can't be rewritten.
func (p *planner) checkEntry(f *candidate) error {
	switch {
	case f.kept != nil:
		return f.kept
	case p.repeated[maphash.String(p.seed, f.File.Path)]:
		return listedTwice(f.File.Path)
	case f.File.Format != "parquet":
		return refused("%s has the format %s, not Parquet", f.File.Path, f.File.Format)
	case f.sequence == 0 && p.table.FormatVersion() > 1 && mayBeRoundedUp(p.spec(f.File.SpecID), f.File.Partition):
		return refused("%s was written in format version 1 and is in a partition before 1970, which old writers got wrong", f.File.Path)
	}
	for _, d := range f.Deletes {
		if d.Format != "parquet" && d.Format != "puffin" {
			return refused("%s has the format %s, not Parquet", d.Path, d.Format)
		}
	}
	return nil
}

// listedTwice returns the ErrUnsafe for a path that a snapshot lists twice. An engine's compaction would remove all manifest entries with this
// path, including an entry that the engine has not read.
func listedTwice(path string) error {
	return unsafely("the snapshot lists %s more than once; delete its rows and insert them again", path)
}

// mayBeRoundedUp reports whether a partition can have times before 1970, which Iceberg 0.10 put into the next partition. Scans
// compensate for this bug only in files of format version 1.
func mayBeRoundedUp(spec *types.PartitionSpec, partition []byte) bool {
	var values []json.RawMessage
	if spec == nil || json.Unmarshal(partition, &values) != nil {
		return true
	}
	for i, f := range spec.Fields {
		switch value := string(values[i]); strings.ToLower(f.Transform) {
		case "year", "month", "hour":
			if value == "0" || value[0] == '-' {
				return true
			}
		case "day":
			if value <= `"1970-01-01"` {
				return true
			}
		}
	}
	return false
}

// showsField reports whether the statistics of file i prove that it has a primitive field.
func showsField(m *manifest.Manifest, i, id int) bool {
	c := m.Column(id)
	return c != nil && m.Count(c, manifest.ColumnSize, i) > 0
}

func showsAllFields(m *manifest.Manifest, i int, fields []types.Field) bool {
	return !slices.ContainsFunc(fields, func(f types.Field) bool {
		if len(f.Type.Fields) > 0 {
			return !showsAllFields(m, i, f.Type.Fields)
		}
		return !showsField(m, i, f.ID)
	})
}
