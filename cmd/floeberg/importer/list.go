package importer

import (
	"context"
	"fmt"
	"iter"
	"slices"

	"github.com/floeberg/floeberg/api/client"
)

// listSource holds the rows of a list of tables, keyed by namespace.
type listSource map[string][]Row

// List returns the rows of a list as a source.
func List(rows []Row) Source {
	s := listSource{}
	for _, row := range rows {
		namespace, _ := row.Name.Split()
		s[namespace.String()] = append(s[namespace.String()], row)
	}
	return s
}

func (s listSource) namespaces(_ context.Context, only []client.Name, _ func(string)) (all []client.Name, err error) {
	if len(only) == 0 {
		only = []client.Name{nil}
	}
	for _, top := range only {
		before := len(all)
		for _, rows := range s {
			if namespace, _ := rows[0].Name.Split(); len(namespace) >= len(top) && slices.Equal(namespace[:len(top)], top) {
				all = append(all, namespace)
			}
		}
		if len(top) > 0 && len(all) == before {
			return nil, fmt.Errorf("the list has no namespace %s", top)
		}
	}
	return all, nil
}

func (listSource) properties(context.Context, client.Name) (map[string]string, error) {
	return map[string]string{}, nil
}

func (s listSource) items(_ context.Context, namespace client.Name, _ func(string)) iter.Seq2[*Item, error] {
	return func(yield func(*Item, error) bool) {
		for _, row := range s[namespace.String()] {
			if !yield(&Item{Kind: row.Kind, Name: row.Name, listed: &entry{file: row.File}}, nil) {
				return
			}
		}
	}
}

func (listSource) load(_ context.Context, it *Item) (*entry, error) { return it.listed, nil }

func (listSource) Close() {}
