package tables

import (
	"cmp"
	"context"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/cmd/floeberg/cli"
)

// tree has the names of namespaces, and of the tables and views in them. Parents come before their children.
type tree struct{ namespaces, tables, views []client.Name }

func (t *tree) add(other tree) {
	t.namespaces, t.tables, t.views = append(t.namespaces, other.namespaces...), append(t.tables, other.tables...), append(t.views, other.views...)
}

// readNamespace lists the tables and views that are directly in a namespace.
func readNamespace(ctx context.Context, c *client.Client, namespace client.Name) (tree, error) {
	tables, err := cli.AllNames(c.Entries(ctx, client.KindTable, namespace))
	if err != nil {
		return tree{}, err
	}
	views, err := cli.AllNames(c.Entries(ctx, client.KindView, namespace))
	return tree{[]client.Name{namespace}, tables, views}, err
}

// readTree lists the namespace top and everything below it. Unlike listBelow, it fails if a listing is refused.
func readTree(ctx context.Context, c *client.Client, top client.Name) (all tree, _ error) {
	parts, err := cli.Walk(ctx, top, func(ctx context.Context, namespace client.Name) (tree, []client.Name, error) {
		part, err := readNamespace(ctx, c, namespace)
		children, childrenErr := cli.AllNames(c.Namespaces(ctx, namespace))
		err = cmp.Or(err, childrenErr)
		if client.IsNotFound(err) && len(namespace) > len(top) { // dropped since it was listed
			return tree{}, nil, nil
		}
		return part, children, err
	})
	for _, part := range parts {
		all.add(part)
	}
	return all, err
}
