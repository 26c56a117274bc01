package rewrite

import (
	"context"

	"github.com/floeberg/floeberg/internal/iceberg"
)

// EstimateCompaction returns the size of the data files that PlanCompaction would choose with KeepAdded. It reads no rows.
func EstimateCompaction(ctx context.Context, store Store, t *iceberg.Table) (bytes int64, _ error) {
	p, err := newPlanner(ctx, store, t, true)
	if p == nil || err != nil {
		return 0, err
	}
	if err := p.walk(ctx, p.visit); err != nil {
		return 0, err
	}
	if err := p.leaveAdded(ctx, p.candidates...); err != nil {
		return 0, err
	}
	for _, files := range p.candidates {
		for _, group := range p.choose(files) {
			for _, f := range group {
				bytes += f.File.Size
			}
		}
	}
	return bytes, nil
}
