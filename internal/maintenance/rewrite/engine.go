package rewrite

import (
	"cmp"
	"context"
	"errors"
	"hash/maphash"
	"slices"

	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/iceberg/manifest"
)

// CheckForEngine returns a refusal if an engine's compaction could change the rows that clients read, or if the manifests
// can't be searched for such a risk. It checks each file that is small or has deletes, also in a table that PlanCompaction
// refuses. It keeps one manifest in memory at a time.
func CheckForEngine(ctx context.Context, store Store, t *iceberg.Table) error {
	p, err := newPlanner(ctx, store, t)
	if p == nil || err != nil {
		return err
	}
	err = p.walk(ctx, func(v *visited) error {
		if err := p.readRecords(v.listed, v.body, func(*manifest.Record) error { return nil }); isRisk(refusal(err, v.listed.Path)) {
			return err
		}
		for _, f := range v.files {
			if err := cmp.Or(f.kept, f.disputed); err != nil {
				return err
			}
		}
		if _, err := p.inspect(ctx, p.candidatesOf(v)); isRisk(err) {
			return err
		}
		if at := slices.IndexFunc(v.files, func(f liveFile) bool { return p.repeated[maphash.String(p.seed, f.File.Path)] }); at >= 0 {
			return listedTwice(v.files[at].File.Path)
		}
		return nil
	})
	return cmp.Or(err, p.checkVectors())
}

// isRisk is false for a refusal that is only a limit of this package.
func isRisk(err error) bool {
	return errors.Is(err, ErrUnsafe) || err != nil && !errors.Is(err, ErrRefused)
}
