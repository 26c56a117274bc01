package rewrite

import (
	"context"

	"github.com/floeberg/floeberg/internal/iceberg/manifest"
	"github.com/floeberg/floeberg/internal/iceberg/rows"
)

// addMergedDeletes writes the entries of the new delete files. It takes their partitions from the entries of their data files.
func (r *replacement) addMergedDeletes(ctx context.Context) error {
	partitions := make([][]manifest.PartitionValue, len(r.done))
	if err := r.source.fetch(ctx, r.source.manifestsIn(r.touched), func(l *manifest.Listed, body []byte) error {
		return r.source.readRecords(l, body, func(e *manifest.Record) error {
			if in := r.inputs[e.Path]; in != nil {
				partitions[in.group] = e.Partition
			}
			return nil
		})
	}); err != nil {
		return err
	}
	for group, c := range r.done {
		if len(c.Deletes) == 0 {
			continue
		}
		kind := manifestKind{specID: c.Group.Inputs[0].File.SpecID, deletes: true}
		if r.source.needsSummaries(kind.specID, func(i int) bool { return !partitions[group][i].Valid }) {
			kind.apart = addedApart
		}
		for i := range c.Deletes {
			if err := r.draft.add(ctx, kind, r.add(deletesRecord(&c.Deletes[i]), group, partitions[group])); err != nil {
				return refusal(err, "new manifest")
			}
		}
		if kind.apart == "" {
			continue
		}
		if err := r.draft.endManifest(ctx, kind); err != nil {
			return refusal(err, "new manifest")
		}
	}
	return nil
}

func deletesRecord(out *rows.DeleteOutput) *manifest.Record {
	r := outputRecord(&out.Output)
	r.Content, r.SortOrderID, r.ReferencedFile = contentPositionDeletes, -1, out.DataPath
	if r.ContentOffset, r.ContentSize = out.ContentOffset, out.ContentSize; r.ContentSize >= 0 {
		r.Format = "PUFFIN"
	}
	return r
}
