package rewrite

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strconv"
	"sync/atomic"

	"github.com/floeberg/floeberg/internal/base/parallel"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/iceberg/manifest"
)

// maxKeptFiles limits the files of a group that each run reads in vain. With more of them, the whole group stays.
const maxKeptFiles = 100

// inspect returns the files of a partition that are safe to rewrite, together with the gravest reason to keep another one.
func (p *planner) inspect(ctx context.Context, files []liveFile) (safe []liveFile, err error) {
	if !p.allowFilterChanges && hasOverflow(p.spec(files[0].File.SpecID), files[0].File.Partition) {
		return nil, fmt.Errorf("%w, because truncate has put the lowest numbers into the partition %.100s", ErrFilterChange, files[0].File.Partition)
	}
	var kept atomic.Int32
	reasons := make([]error, len(files))
	err = parallel.Each(ctx, parallel.AtOnce(readAtOnce), files, func(ctx context.Context, i int, f liveFile) error {
		if p.allowFilterChanges && f.hasAllColumns && f.stats == nil {
			return nil // The manifest has told all that matters.
		}
		if f.stats != nil {
			f.File.Stats = f.stats()
		}
		err := cmp.Or(ctx.Err(), f.keptForNulls)
		if err == nil {
			files[i].absent, err = p.inspector.Inspect(ctx, &f.Task)
		}
		if errors.Is(err, ErrRefused) || errors.Is(err, ErrFilterChange) && kept.Add(1) <= maxKeptFiles {
			reasons[i], err = err, nil
		}
		return err
	})
	if err != nil {
		return nil, err
	}
	for i, reason := range reasons {
		if reason == nil {
			safe = append(safe, files[i])
		}
	}
	return safe, Gravest(reasons...)
}

// checkNulls compares the partition of file i with its counts of nulls. Without counts, only the summaries of the manifest decide
// whether Spark's "p < 2" selects a null partition: see manifestKind. PyIceberg imports nulls into the partition of the other values.
func (s *source) checkNulls(v *visited, i int) (err error) {
	m, spec := v.manifest, s.spec(v.listed.SpecID)
	s.anyPartitionField(v.listed.SpecID, func(position int) bool {
		field, nulls, values := &spec.Fields[position], int64(-1), int64(0)
		if c := m.Column(field.SourceIDs[0]); c != nil {
			nulls, values = m.Count(c, manifest.NullCount, i), m.Count(c, manifest.ValueCount, i)
		}
		switch isNull := v.listed.MayHaveNull(position) && partitionValue(v.files[i].File.Partition, position) == "null"; {
		case isNull && (nulls < 0 || nulls != values) && !v.listed.HasOnePartition():
			err = fmt.Errorf("%w, because the null partition of %.100s has no statistics of its column", ErrFilterChange, field.Name)
		case !isNull && nulls > 0:
			err = fmt.Errorf("%w, because files have nulls outside of the null partition of %.100s", ErrFilterChange, field.Name)
		}
		return err != nil
	})
	return err
}

// hasOverflow reports whether truncate has wrapped around, as from -2147483648 to 2147483646. Clients then prune by a wrong range.
func hasOverflow(spec *iceberg.PartitionSpec, partition []byte) bool {
	for i, f := range spec.Fields {
		width := f.TruncateWidth()
		if width == 0 {
			continue
		}
		if n, err := strconv.ParseInt(partitionValue(partition, i), 10, 64); err == nil && n%width != 0 {
			return true
		}
	}
	return false
}

// partitionValue returns the JSON of the value at a position.
func partitionValue(partition []byte, position int) string {
	var values []json.RawMessage
	if json.Unmarshal(partition, &values) != nil || position >= len(values) {
		return "null"
	}
	return string(values[position])
}
