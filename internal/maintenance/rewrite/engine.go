package rewrite

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"hash/maphash"
	"slices"

	"github.com/floeberg/floeberg/internal/base/parallel"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/iceberg/manifest"
	"github.com/floeberg/floeberg/internal/iceberg/scan"
)

// CheckForEngine returns a refusal if a compaction by an external engine could change the rows that clients read. It also returns a refusal if
// it can't read the manifests to check for this risk. It checks each file that is small or has deletes, even in a table that PlanCompaction
// refuses. It keeps one manifest in memory at a time. If keepAdded is set, it also refuses a table that has a file without field ids.
func CheckForEngine(ctx context.Context, store Store, t *iceberg.Table, keepAdded bool) error {
	p, err := newPlanner(ctx, store, t, keepAdded)
	if p == nil || err != nil {
		return err
	}
	p.smallBytes = targetFileBytes(t) / 4 * 3 // Spark's limit
	var unchecked []*candidate                // the files of several manifests, so that the reads of their footers overlap
	err = p.walk(ctx, func(v *visited) error {
		for i := 0; p.keepsAdded && i < len(v.files); i++ {
			unchecked = append(unchecked, &candidate{liveFile: v.files[i]})
		}
		if len(unchecked) >= smallReadsAtOnce {
			if err := p.requireNoneAdded(ctx, unchecked); err != nil {
				return err
			}
			unchecked = nil
		}
		if err := p.readRecords(v.listed, v.body, func(*manifest.Record) error { return nil }); isRisk(refusal(err, v.listed.Path)) {
			return err
		}
		for _, f := range v.files {
			if err := cmp.Or(f.kept, f.disputed); err != nil {
				return err
			}
		}
		if err := p.checkKeyStatistics(ctx, v); err != nil {
			return err
		}
		if _, err := p.inspect(ctx, p.candidatesOf(v)); isRisk(err) {
			return err
		}
		if at := slices.IndexFunc(v.files, func(f liveFile) bool { return p.repeated[maphash.String(p.seed, f.File.Path)] }); at >= 0 {
			return listedTwice(v.files[at].File.Path)
		}
		return nil
	})
	if err != nil {
		return err
	}
	if err := p.checkVectors(); err != nil {
		return err
	}
	return p.requireNoneAdded(ctx, unchecked)
}

// keyFilesAtOnce limits the files whose keys are read together. Each takes up to 8 MiB and the buffers of a reader.
const keyFilesAtOnce = 4

// checkKeyStatistics verifies a manifest's statistics for the equality key columns. It reads the keys in the manifest's
// equality delete files, or in the data files to which such deletes apply. An engine compares these statistics to skip
// deletes, so wrong ones could resurrect deleted rows.
func (p *planner) checkKeyStatistics(ctx context.Context, v *visited) error {
	type keyed struct {
		at   int
		file *scan.File
		keys []int64
	}
	var files []keyed
	for at := range v.manifest.Len() {
		if v.listed.Deletes {
			if f := scan.FileAt(v.manifest, at); f.Content == scan.EqualityDeletes {
				files = append(files, keyed{at, f, f.EqualityIDs})
			}
		} else if keys := p.equality.keys(&v.files[at]); keys != nil {
			files = append(files, keyed{at, &v.files[at].File, keys})
		}
	}
	return parallel.Each(ctx, parallel.AtOnce(keyFilesAtOnce), files, func(ctx context.Context, _ int, f keyed) error {
		switch agree, err := p.inspector.HasTrueStatistics(ctx, f.file, f.keys, v.manifest, f.at); {
		case isRisk(err):
			return fmt.Errorf("read the keys in %s: %w", f.file.Path, err)
		case err == nil && !agree:
			return unsafely("%s has keys that its statistics deny, so an engine could bring deleted rows back", f.file.Path)
		}
		return nil
	})
}

// isRisk reports whether an error forbids passing the table to an engine. It returns false for a refusal that is only a
// limitation of this package.
func isRisk(err error) bool {
	return errors.Is(err, ErrUnsafe) || isFailure(err)
}
