package catalog

import (
	"cmp"
	"context"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/catalog/metadata"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/ledger"
)

// Overview is a table or a view in a list for people.
type Overview struct {
	Name      string
	UpdatedMs int64
	Labels    map[string]string
	// Counts are from the summary of a table's current snapshot. They are nil if it has none.
	Counts map[string]string
}

// ListOverviews returns the tables, or the views, of a namespace in byte order. It reads only the
// head and the newest snapshots of a table, so a long history costs nothing.
func (c *Catalog) ListOverviews(ctx context.Context, read ledger.Read, warehouse string, path Namespace, view bool, page ledger.Page) (*ledger.List[Overview], error) {
	if err := checkNamespace(path); err != nil {
		return nil, err
	}
	if view {
		return list(ctx, c.core, read, warehouse, path, page, state.ViewsOf, overviewsOf(views, state.ViewName, describeView))
	}
	return list(ctx, c.core, read, warehouse, path, page, state.TablesOf, overviewsOf(tables, state.TableName, describeTable))
}

func overviewsOf[R record](k *kind[R], name entryName, describe func(*state.View, R, *Overview) error) func(*state.View, []byte) (Overview, error) {
	return func(v *state.View, key []byte) (Overview, error) {
		warehouse, namespace, last, err := name(key)
		if err != nil {
			return Overview{}, err
		}
		e, err := k.find(v, warehouse, Identifier{Namespace: namespace, Name: last})
		if err != nil {
			return Overview{}, err
		}
		out := Overview{Name: last, Labels: e.labels.GetObject()}
		err = describe(v, e.record, &out)
		return out, err
	}
}

func describeView(_ *state.View, rec *state.ViewEntry, out *Overview) error {
	view, err := iceberg.ParseView(rec.Metadata)
	if err == nil {
		out.UpdatedMs = view.CurrentTimestampMs()
	}
	return err
}

func describeTable(v *state.View, rec *state.Table, out *Overview) error {
	raw, err := metadata.ReadHead(v, rec.Id)
	if err != nil {
		return err
	}
	head, err := iceberg.ReadHeadOverview(raw)
	if out.UpdatedMs = head.LastUpdatedMs; err != nil || head.CurrentSnapshotID < 0 {
		return err
	}
	// The current snapshot is nearly always the last one, so the search goes backwards in growing steps.
	for end, step := head.NextSnapshot, uint64(1); end > 0 && out.Counts == nil; step *= 8 {
		start := end - min(step, end)
		keys := state.KeyRange{Start: state.PartKey(rec.Id, uint8(iceberg.Snapshots), start), End: state.PartKey(rec.Id, uint8(iceberg.Snapshots), end)}
		var damaged error
		err := v.Scan(keys, func(_ []byte, part state.Value) bool {
			id, counts, err := iceberg.SnapshotCounts(part.Data)
			if damaged = err; id == head.CurrentSnapshotID {
				out.Counts = counts
			}
			return err == nil && out.Counts == nil
		})
		if err = cmp.Or(err, damaged); err != nil {
			return err
		}
		end = start
	}
	return nil
}
