package reach

import (
	"context"
	"slices"

	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/iceberg/manifest"
	"github.com/floeberg/floeberg/internal/iceberg/scan"
	"github.com/floeberg/floeberg/internal/iceberg/types"
)

// Misplaced returns the data files of main that have rows outside of their partition.
func (w Walker) Misplaced(ctx context.Context, t *iceberg.Table) (*scan.Misplaced, error) {
	found, err := scan.NewMisplaced(t)
	if err != nil {
		return nil, err
	}
	id, hasMain := t.CurrentSnapshotID()
	head, _ := t.Snapshot(id)
	checkable := slices.ContainsFunc(t.PartitionSpecs(), func(spec *types.PartitionSpec) bool { return found.Checks(spec.ID) })
	if !hasMain || !checkable || head.ManifestList == "" {
		return found, nil
	}
	manifests, err := w.manifestsIn(ctx, head.ManifestList)
	if err != nil {
		return nil, err
	}
	manifests = slices.DeleteFunc(manifests, func(m manifest.File) bool { return m.Deletes || !found.Checks(m.SpecID) })
	return found, w.decodeEach(ctx, manifests, func(_ string, m *manifest.Manifest) { found.Add(m) })
}

// Misplaced is Walker.Misplaced within the table's own directories.
func (c *Checker) Misplaced(ctx context.Context, t *iceberg.Table) (*scan.Misplaced, error) {
	return c.walker.Misplaced(ctx, t)
}
