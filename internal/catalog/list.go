package catalog

import (
	"context"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/ledger"
)

// ListNamespaces returns the direct children of a namespace, in byte order. If the parameter "parent" is empty, it returns the top-level
// namespaces.
func (c *Catalog) ListNamespaces(ctx context.Context, read ledger.Read, warehouse string, parent Namespace, page ledger.Page) (*ledger.List[Namespace], error) {
	if len(parent) > 0 {
		if err := checkNamespace(parent); err != nil {
			return nil, err
		}
	}
	return list(ctx, c.core, read, warehouse, parent, page, state.ChildNamespaces, func(_ *state.View, key []byte) (Namespace, error) {
		_, path, err := state.NamespacePath(key)
		return path, err
	})
}

// ListTables returns the tables of a namespace in byte order.
func (c *Catalog) ListTables(ctx context.Context, read ledger.Read, warehouse string, path Namespace, page ledger.Page) (*ledger.List[Identifier], error) {
	if err := checkNamespace(path); err != nil {
		return nil, err
	}
	return list(ctx, c.core, read, warehouse, path, page, state.TablesOf, identifiedBy(state.TableName))
}

// ListViews returns the views of a namespace in byte order.
func (c *Catalog) ListViews(ctx context.Context, read ledger.Read, warehouse string, path Namespace, page ledger.Page) (*ledger.List[Identifier], error) {
	if err := checkNamespace(path); err != nil {
		return nil, err
	}
	return list(ctx, c.core, read, warehouse, path, page, state.ViewsOf, identifiedBy(state.ViewName))
}

// entryName reads the key of a table or a view.
type entryName func(key []byte) (warehouse string, namespace []string, name string, err error)

// identifiedBy returns a function that converts an entry's key to an Identifier.
func identifiedBy(read entryName) func(*state.View, []byte) (Identifier, error) {
	return func(_ *state.View, key []byte) (Identifier, error) {
		_, namespace, name, err := read(key)
		return Identifier{Namespace: namespace, Name: name}, err
	}
}

// list lists the entries of the namespace in the parameter "inside". If that parameter is empty, it lists the entries of the warehouse.
func list[T any](
	ctx context.Context, c *core, read ledger.Read, warehouse string, inside Namespace, page ledger.Page,
	all func(warehouse string, path []string) state.KeyRange, entry func(v *state.View, key []byte) (T, error),
) (*ledger.List[T], error) {
	v, wh, err := c.view(ctx, read, warehouse)
	if err != nil {
		return nil, err
	}
	if len(inside) > 0 {
		if _, _, err := findNamespace(v, wh.Name, inside); err != nil {
			v.Close()
			return nil, err
		}
	}
	l, err := ledger.NewList(v, all(wh.Name, inside), page, func(key []byte) (T, error) { return entry(v, key) })
	if err != nil {
		v.Close()
		return nil, err
	}
	return l, nil
}
