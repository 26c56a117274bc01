package rewrite

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"sync/atomic"

	"golang.org/x/sync/errgroup"

	"github.com/floeberg/floeberg/internal/iceberg/manifest"
)

// maxKeptFiles limits the files of a group that each run reads in vain. With more of them, the whole group stays.
const maxKeptFiles = 100

// withoutFilterChanges returns the files whose rewrite no filter notices, together with the first reason to keep another one.
func (p *planner) withoutFilterChanges(ctx context.Context, files []liveFile) (safe []liveFile, err error) {
	if p.filters == nil {
		return files, nil
	}
	var kept atomic.Int32
	reasons := make([]error, len(files))
	reading, ctx := errgroup.WithContext(ctx)
	reading.SetLimit(readAtOnce)
	for i := range files {
		reading.Go(func() error {
			err := cmp.Or(ctx.Err(), files[i].nullPartition)
			if err == nil {
				err = p.filters.File(ctx, &files[i].File)
			}
			if errors.Is(err, ErrRefused) || errors.Is(err, ErrFilterChange) && kept.Add(1) <= maxKeptFiles {
				reasons[i], err = err, nil
			}
			return err
		})
	}
	if err := reading.Wait(); err != nil {
		return nil, err
	}
	for i, reason := range reasons {
		if err = Graver(err, reason); reason == nil {
			safe = append(safe, files[i])
		}
	}
	return safe, err
}

// checkNullPartition returns ErrFilterChange if only the summaries of its manifest decide whether Spark's "p < 2" selects file i.
// See manifestKind. The counts of a column that has only nulls would rule the file out.
func (s *source) checkNullPartition(v *visited, i int) error {
	if v.listed.HasOnePartition() {
		return nil
	}
	m, spec := v.manifest, s.spec(v.listed.SpecID)
	if s.anyPartitionField(v.listed.SpecID, func(position int) bool {
		if !v.listed.MayHaveNull(position) || !isNullAt(v.files[i].File.Partition, position) {
			return false
		}
		c := m.Column(spec.Fields[position].SourceIDs[0])
		return c == nil || m.Count(c, manifest.NullCount, i) < 0 || m.Count(c, manifest.NullCount, i) != m.Count(c, manifest.ValueCount, i)
	}) {
		return fmt.Errorf("%w, because a null partition has no statistics of its column", ErrFilterChange)
	}
	return nil
}

func isNullAt(partition []byte, position int) bool {
	var values []json.RawMessage
	return json.Unmarshal(partition, &values) != nil || position >= len(values) || string(values[position]) == "null"
}
