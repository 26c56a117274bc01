package catalog

import (
	"context"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/catalog/metadata"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/ledger"
)

// Overview summarizes a namespace, a table or a view for a human-readable list.
type Overview struct {
	Name      string
	UpdatedMs int64
	Labels    map[string]string
	// Comment is the property "comment". A mask or filter never hides it.
	Comment string
	// Counts are from the summary of a table's current snapshot. They are nil if the table has no current snapshot.
	Counts map[string]string
	// ManifestList belongs to that snapshot.
	ManifestList string
	// Source is nil unless the table is a clone.
	Source *state.CloneSource
}

// ListOverviews returns the tables, or the views, of a namespace in byte order. It reads only the
// head, the properties and the newest snapshots of a table, so a long history costs nothing.
func (c *Catalog) ListOverviews(ctx context.Context, read ledger.Read, warehouse string, path Namespace, view bool, page ledger.Page) (*ledger.List[Overview], error) {
	if err := checkNamespace(path); err != nil {
		return nil, err
	}
	if view {
		return list(ctx, c.core, read, warehouse, path, page, state.ViewsOf, overviewsOf(views, state.ViewName, describeView))
	}
	return list(ctx, c.core, read, warehouse, path, page, state.TablesOf, overviewsOf(tables, state.TableName, describeTable))
}

// ListNamespaceOverviews is like ListNamespaces, but returns the last level of each name, and the comment.
func (c *Catalog) ListNamespaceOverviews(
	ctx context.Context, read ledger.Read, warehouse string, parent Namespace, page ledger.Page,
) (*ledger.List[Overview], error) {
	if len(parent) > 0 {
		if err := checkNamespace(parent); err != nil {
			return nil, err
		}
	}
	return list(ctx, c.core, read, warehouse, parent, page, state.ChildNamespaces, func(v *state.View, key []byte) (Overview, error) {
		stored, path, err := state.NamespacePath(key)
		if err != nil {
			return Overview{}, err
		}
		rec, _, err := findNamespace(v, stored, path)
		return Overview{Name: path[len(path)-1], Comment: rec.GetProperties()["comment"]}, err
	})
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
		out.Comment, _ = view.Property("comment")
	}
	return err
}

func describeTable(v *state.View, rec *state.Table, out *Overview) error {
	properties, err := metadata.ReadProperties(v, rec.Id)
	if err != nil {
		return err
	}
	out.Comment, out.Source = properties["comment"], rec.Source
	return describeContents(v, rec, out)
}

// describeContents sets the time of a table's last update, and the fields about its current snapshot.
func describeContents(v *state.View, rec *state.Table, out *Overview) error {
	head, err := metadata.ReadHeadOverview(v, rec.Id)
	out.UpdatedMs = head.LastUpdatedMs
	if err != nil || head.CurrentSnapshotID < 0 {
		return err
	}
	// The current snapshot is nearly always the last one.
	for part, err := range metadata.NewestSnapshots(v, rec.Id, head.NextSnapshot, head.NextSnapshot) {
		if err != nil {
			return err
		}
		if id, list, counts, err := iceberg.SnapshotCounts(part); err != nil || id == head.CurrentSnapshotID {
			out.Counts, out.ManifestList = counts, list
			return err
		}
	}
	return nil
}
