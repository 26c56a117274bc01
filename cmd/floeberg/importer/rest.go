package importer

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"iter"
	"net/http"
	"slices"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/cmd/floeberg/cli"
)

// restSource is another Iceberg REST catalog.
type restSource struct{ *client.Client }

func (s restSource) namespaces(ctx context.Context, only []client.Name, warn func(string)) (all []client.Name, err error) {
	ignored, err := s.FollowConfig(ctx)
	if err != nil {
		return nil, errors.New(explain(err))
	}
	if ignored != "" {
		warn(fmt.Sprintf("the source asks clients to use %q. The import stays at the given URL: it sends credentials and headers "+
			"to no other host or port, and does not leave HTTPS. If you trust that address, give it as the URL", ignored))
	}
	if len(only) == 0 {
		only = []client.Name{nil}
	}
	for _, top := range only {
		if len(top) > 0 {
			if _, err := s.Namespace(ctx, top); err != nil {
				return nil, errors.New(explain(err))
			}
			all = append(all, top)
		}
		below, err := cli.NamespacesBelow(ctx, s.Client, top)
		if len(top) > 0 && client.IsUnsupported(err) {
			continue // the source has no nested namespaces
		}
		if err != nil {
			return nil, errors.New(explain(err))
		}
		all = append(all, below...)
	}
	return all, nil
}

func (s restSource) properties(ctx context.Context, namespace client.Name) (map[string]string, error) {
	properties, err := s.Namespace(ctx, namespace)
	return properties, s.classify(ctx, client.KindNamespace, namespace, err)
}

func (s restSource) items(ctx context.Context, namespace client.Name, _ func(string)) iter.Seq2[*Item, error] {
	return func(yield func(*Item, error) bool) {
		for _, kind := range []client.Kind{client.KindTable, client.KindView} {
			for name, err := range s.Entries(ctx, kind, namespace) {
				if kind == client.KindView && s.hasNoViews(ctx, err) {
					break
				}
				if err != nil {
					yield(nil, s.classify(ctx, client.KindNamespace, namespace, err))
					return
				}
				if !yield(&Item{Kind: kind, Name: append(slices.Clip(namespace), name[len(name)-1])}, nil) {
					return
				}
			}
		}
	}
}

// hasNoViews reports whether a listing of views failed because the source has no such feature.
func (s restSource) hasNoViews(ctx context.Context, err error) bool {
	var refusal *client.Error
	if !client.IsUnsupported(err) || !errors.As(err, &refusal) {
		return false
	}
	// The statuses 400 and 404 can have other causes than missing support for views. So they count as "no views" only if the
	// source does not announce the endpoint that lists views.
	ambiguous := refusal.Status == http.StatusBadRequest || refusal.Status == http.StatusNotFound
	return !ambiguous || !s.Announces(ctx, "GET /v1/{prefix}/namespaces/{namespace}/views")
}

func (s restSource) load(ctx context.Context, it *Item) (*entry, error) {
	doc, err := client.Load[json.RawMessage](ctx, s.Client, it.Kind, it.Name)
	if err != nil {
		return nil, s.classify(ctx, it.Kind, it.Name, err)
	}
	e := &entry{file: doc.MetadataLocation, metadata: doc.Metadata, labels: doc.Labels}
	if err := json.Unmarshal(e.metadata, &metadata{}); err != nil {
		return nil, &itemError{Skipped, explain(err)}
	}
	return e, nil
}

// classify converts an error to an *itemError, unless the source no longer responds.
func (s restSource) classify(ctx context.Context, kind client.Kind, name client.Name, err error) error {
	switch {
	case err == nil:
		return nil
	case !stillResponds(ctx, s.Client, err):
		return errors.New(explain(err))
	case client.MissingKind(err) == "":
		return &itemError{Skipped, explain(err)}
	}
	// The source may list an item that it can't serve, for example because of characters in the item's name.
	switch listed, listErr := s.isListed(ctx, kind, name); {
	case listErr != nil:
		return errors.New(explain(listErr))
	case listed:
		return &itemError{Skipped, "it is listed, but " + explain(err)}
	}
	return &itemError{Gone, explain(err)}
}

// isListed lists the parent namespace again, and reports whether it contains name. It returns false if the parent was
// dropped.
func (s restSource) isListed(ctx context.Context, kind client.Kind, name client.Name) (bool, error) {
	parent, last := name.Split()
	names := s.Entries(ctx, kind, parent)
	if kind == client.KindNamespace {
		names = s.Namespaces(ctx, parent)
	}
	for listed, err := range names {
		if client.IsNotFound(err) && client.IsUnsupported(err) { // the first page was not found, so the parent is gone
			break
		}
		if err != nil || listed[len(listed)-1] == last {
			return err == nil, err
		}
	}
	return false, nil
}

// stillResponds reports whether a catalog serves other requests after an error.
func stillResponds(ctx context.Context, server *client.Client, err error) bool {
	if refusal, ok := errors.AsType[*client.Error](err); ok && isRefusal(err) && refusal.Status != http.StatusUnauthorized {
		return true
	}
	for _, err := range server.Namespaces(ctx, nil) {
		return err == nil
	}
	return true
}
