// Package importer registers the tables and views of another Iceberg REST catalog in a
// warehouse of this cluster. It only reads the source, and it replaces nothing that the
// warehouse already has, so an interrupted import can be repeated.
package importer

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"sync"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/internal/base/parallel"
)

// tablesAtOnce is the number of tables that are imported at the same time.
const tablesAtOnce = 8

// Status is the result for an item.
type Status string

// The statuses.
const (
	Importable Status = "importable" // of a dry run
	Registered Status = "registered"
	Created    Status = "created" // a view without a metadata file
	Present    Status = "present" // the warehouse had it before
	Skipped    Status = "skipped"
	Gone       Status = "gone" // the source dropped it during the import
)

// Item is a table or a view of the source, or a namespace that can't be imported.
type Item struct {
	Kind   client.Kind
	Name   client.Name
	Status Status
	Reason string
}

// Import is an import of a catalog.
type Import struct {
	// Source is the other catalog, and Target the warehouse.
	Source, Target *client.Client
	// Roots are the locations that the warehouse includes.
	Roots []string
	// Namespaces limits the import to these and those in them. Default all.
	Namespaces []client.Name
	// DryRun changes nothing.
	DryRun bool
	// Progress is called after each item, one call at a time.
	Progress func(done, total int)
	// Warn is called with a remark that is about no item.
	Warn func(text string)

	mu    sync.Mutex
	items []*Item
}

// Run imports all tables and views, and returns them. It returns an error if the source or the
// cluster no longer answers; the next run then continues.
func (i *Import) Run(ctx context.Context) ([]*Item, error) {
	ignored, err := i.Source.FollowConfig(ctx)
	if err != nil {
		return nil, errors.New(explain(err))
	}
	if ignored != "" {
		i.Warn(fmt.Sprintf("the source asks clients to use %q. The import stays at the given URL: it sends credentials and headers "+
			"to no other host or port, and does not leave HTTPS. If you trust that address, give it as the URL", ignored))
	}
	namespaces, err := i.listNamespaces(ctx)
	if err != nil {
		return nil, errors.New(explain(err))
	}
	if err := parallel.Each(ctx, parallel.AtOnce(tablesAtOnce), namespaces, i.list); err != nil {
		return nil, err
	}
	slices.SortFunc(i.items, func(a, b *Item) int { return slices.Compare(a.Name, b.Name) })
	done := 0
	err = parallel.Each(ctx, parallel.AtOnce(tablesAtOnce), i.items, func(ctx context.Context, _ int, it *Item) error {
		if it.Status == "" {
			if err := i.importItem(ctx, it); err != nil {
				return err
			}
		}
		i.mu.Lock()
		defer i.mu.Unlock()
		done++
		i.Progress(done, len(i.items))
		return nil
	})
	if err != nil {
		return nil, err
	}
	return i.items, i.confirmGone(ctx)
}

// confirmGone skips the items that the source did not find, but still lists. It has such an item,
// and can't serve it: because of characters in its name, for example.
func (i *Import) confirmGone(ctx context.Context) error {
	listings := map[string]map[string]bool{} // by kind and namespace
	for _, it := range i.items {
		if it.Status != Gone {
			continue
		}
		parent, last := it.Name.Split()
		key := string(it.Kind) + " " + parent.String()
		if listings[key] == nil {
			listed, err := i.listAgain(ctx, it.Kind, parent)
			if err != nil {
				return errors.New(explain(err))
			}
			listings[key] = listed
		}
		if listings[key][last] {
			it.Status, it.Reason = Skipped, "it is listed, but "+it.Reason
		}
	}
	return nil
}

// listAgain returns the last levels of the names in a namespace. A dropped namespace has none.
func (i *Import) listAgain(ctx context.Context, kind client.Kind, parent client.Name) (map[string]bool, error) {
	names := i.Source.Entries(ctx, kind, parent)
	if kind == client.KindNamespace {
		names = i.Source.Namespaces(ctx, parent)
	}
	listed := map[string]bool{}
	for name, err := range names {
		if client.IsNotFound(err) && client.IsUnsupported(err) { // at the first page
			break
		}
		if err != nil {
			return nil, err
		}
		listed[name[len(name)-1]] = true
	}
	return listed, nil
}

// listNamespaces returns the namespaces of the source.
func (i *Import) listNamespaces(ctx context.Context) (all []client.Name, err error) {
	tops := i.Namespaces
	if len(tops) == 0 {
		tops = []client.Name{nil}
	}
	for _, top := range tops {
		if len(top) > 0 {
			if _, err := i.Source.Namespace(ctx, top); err != nil {
				return nil, err
			}
			all = append(all, top)
		}
		for name, err := range i.Source.AllNamespaces(ctx, top) {
			if len(top) > 0 && client.IsUnsupported(err) {
				break // the source has no nested namespaces
			}
			if err != nil {
				return nil, err
			}
			all = append(all, name)
		}
	}
	slices.SortFunc(all, slices.Compare[client.Name])
	return slices.CompactFunc(all, slices.Equal[client.Name]), nil
}

// list creates a namespace if it is missing, and adds its tables and views to the items.
func (i *Import) list(ctx context.Context, _ int, namespace client.Name) error {
	if err := i.createNamespace(ctx, namespace); err != nil {
		return i.skip(ctx, i.add(client.KindNamespace, namespace), i.Target, err)
	}
	for _, kind := range []client.Kind{client.KindTable, client.KindView} {
		for name, err := range i.Source.Entries(ctx, kind, namespace) {
			if kind == client.KindView && i.hasNoViews(ctx, err) {
				break
			}
			if err != nil {
				return i.skip(ctx, i.add(client.KindNamespace, namespace), i.Source, err)
			}
			i.add(kind, append(slices.Clip(namespace), name[len(name)-1]))
		}
	}
	return nil
}

// hasNoViews reports whether a listing of views failed because the source has no such feature.
func (i *Import) hasNoViews(ctx context.Context, err error) bool {
	var refusal *client.Error
	if !client.IsUnsupported(err) || !errors.As(err, &refusal) {
		return false
	}
	// These two also have other causes.
	ambiguous := refusal.Status == http.StatusBadRequest || refusal.Status == http.StatusNotFound
	return !ambiguous || !i.Source.Announces(ctx, "GET /v1/{prefix}/namespaces/{namespace}/views")
}

func (i *Import) add(kind client.Kind, name client.Name) *Item {
	i.mu.Lock()
	defer i.mu.Unlock()
	it := &Item{Kind: kind, Name: name}
	i.items = append(i.items, it)
	return it
}

// createNamespace creates a missing namespace and its parents, with the source's properties.
func (i *Import) createNamespace(ctx context.Context, name client.Name) error {
	if i.DryRun || len(name) == 0 {
		return nil
	}
	exists := func() error {
		_, err := i.Target.Namespace(ctx, name)
		return err
	}
	if err := exists(); !client.IsNotFound(err) {
		return err
	}
	return ensure(exists, func() error {
		if err := i.createNamespace(ctx, name[:len(name)-1]); err != nil {
			return err
		}
		properties, err := i.Source.Namespace(ctx, name)
		if err != nil {
			return errors.New(explain(err))
		}
		if i.checkLocation(properties["location"]) != nil {
			delete(properties, "location") // the default is below the parent's
		}
		return i.Target.PostCatalog(ctx, map[string]any{"namespace": name, "properties": properties}, nil)
	})
}

// skip skips an item because of a server's error. It returns an error if the server no longer
// answers: all further items would fail too.
func (i *Import) skip(ctx context.Context, it *Item, server *client.Client, err error) error {
	it.Status, it.Reason = Skipped, err.Error()
	var refusal *client.Error
	answered := errors.As(err, &refusal)
	if server == i.Source {
		it.Reason = explain(err)
		if answered && slices.Contains([]string{"NoSuchNamespaceException", "NoSuchTableException", "NoSuchViewException"}, refusal.Type) {
			it.Status = Gone
		}
	}
	if answered && refusal.Status < http.StatusInternalServerError && refusal.Status != http.StatusUnauthorized {
		return nil
	}
	for _, err := range server.Namespaces(ctx, nil) {
		if err != nil {
			return errors.New(it.Reason)
		}
		break
	}
	return nil
}
