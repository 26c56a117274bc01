package client

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"iter"
	"net/url"
	"slices"
	"strconv"
	"strings"
)

// Segment escapes a name as one segment of a path. A "+" is escaped too, because
// servers decode it as a space for old clients.
func Segment(name string) string {
	return strings.ReplaceAll(url.PathEscape(name), "+", "%2B")
}

// NamespaceSegment escapes a namespace as one segment of a management path.
func NamespaceSegment(path []string) string {
	return Segment(strings.Join(path, defaultSeparator))
}

// CatalogPath returns the URL path /v1/{prefix}/namespaces/{namespace}/{more...} for the client's warehouse.
func (c *Client) CatalogPath(ctx context.Context, namespace []string, more ...string) (string, error) {
	cfg, err := c.configured(ctx)
	if err != nil {
		return "", err
	}
	path := "/v1" + cfg.prefix + "/namespaces"
	if len(namespace) > 0 {
		path += "/" + Segment(strings.Join(namespace, cfg.separator))
	}
	for _, part := range more {
		path += "/" + Segment(part)
	}
	return path, nil
}

// pages yields the pages of a listing. Each page is newly allocated, so the caller may retain it.
func pages[T any](ctx context.Context, c *Client, path string, query url.Values, tokenParameter string, next func(*T) string) iter.Seq2[*T, error] {
	return func(yield func(*T, error) bool) {
		ask := url.Values{}
		for name, values := range query {
			ask[name] = values
		}
		given := map[string]bool{}
		// An empty token requests the first page.
		for token := ""; ; {
			ask.Set(tokenParameter, token)
			page := new(T)
			if err := c.Get(ctx, path, ask, page); err != nil {
				if refusal := (*Error)(nil); errors.As(err, &refusal) {
					refusal.Page = len(given) + 1
				}
				yield(nil, err)
				return
			}
			if !yield(page, nil) {
				return
			}
			if token = next(page); token == "" {
				return
			}
			if given[token] {
				yield(nil, fmt.Errorf("GET %s: the listing never ends: the server returned the page token %s twice", path, token))
				return
			}
			given[token] = true
		}
	}
}

// Pages yields the pages of a listing under /management. The function next extracts the next page's token from a page.
func Pages[T any](ctx context.Context, c *Client, path string, query url.Values, next func(*T) string) iter.Seq2[*T, error] {
	return pages(ctx, c, path, query, "page_token", next)
}

// listed is one page of an Iceberg REST listing of namespaces, tables or views.
type listed struct {
	Namespaces  [][]string
	Identifiers []struct {
		Namespace []string
		Name      string
	}
	Next string `json:"next-page-token"`
	// Some catalogs, such as S3 Tables, use a nonstandard field name for the page token.
	NextCamel string `json:"nextPageToken"`
	NextSnake string `json:"next_page_token"`
}

func (l *listed) next() string { return cmp.Or(l.Next, l.NextCamel, l.NextSnake) }

func (l *listed) names() []Name {
	out := make([]Name, 0, len(l.Namespaces)+len(l.Identifiers))
	for _, name := range l.Namespaces {
		out = append(out, name)
	}
	for _, id := range l.Identifiers {
		out = append(out, append(id.Namespace, id.Name))
	}
	return out
}

// names yields the full names from an Iceberg REST listing. The arguments namespace and more form its path, as in CatalogPath.
func (c *Client) names(ctx context.Context, query url.Values, namespace []string, more ...string) iter.Seq2[Name, error] {
	return func(yield func(Name, error) bool) {
		path, err := c.CatalogPath(ctx, namespace, more...)
		if err != nil {
			yield(nil, err)
			return
		}
		for page, err := range pages(ctx, c, path, query, "pageToken", (*listed).next) {
			if err != nil {
				yield(nil, err)
				return
			}
			for _, name := range page.names() {
				if !yield(name, nil) {
					return
				}
			}
		}
	}
}

// Namespaces yields the direct children of parent, or the top-level namespaces if parent is empty.
func (c *Client) Namespaces(ctx context.Context, parent []string) iter.Seq2[Name, error] {
	return func(yield func(Name, error) bool) {
		cfg, err := c.configured(ctx)
		if err != nil {
			yield(nil, err)
			return
		}
		query := url.Values{}
		if len(parent) > 0 {
			query.Set("parent", strings.Join(parent, cfg.separator))
		}
		for name, err := range c.names(ctx, query, nil) {
			// Skip names that are not below the parent. Some servers also list the parent itself or its siblings.
			if err == nil && (len(name) <= len(parent) || !slices.Equal(name[:len(parent)], parent)) {
				continue
			}
			if !yield(name, err) {
				return
			}
		}
	}
}

// Page returns one page of the direct children of a namespace, and the token of the next page. Pass an empty token for the first
// page. On the last page, the returned token is empty.
func (c *Client) Page(ctx context.Context, kind Kind, namespace []string, token string, size int) ([]Name, string, error) {
	cfg, err := c.configured(ctx)
	if err != nil {
		return nil, "", err
	}
	query := url.Values{"pageToken": {token}, "pageSize": {strconv.Itoa(size)}}
	path := "/v1" + cfg.prefix + "/namespaces"
	if kind != KindNamespace {
		path += "/" + Segment(strings.Join(namespace, cfg.separator)) + "/" + string(kind) + "s"
	} else if len(namespace) > 0 {
		query.Set("parent", strings.Join(namespace, cfg.separator))
	}
	page := &listed{}
	if err := c.Get(ctx, path, query, page); err != nil {
		return nil, "", err
	}
	return page.names(), page.next(), nil
}

// Entries yields the full names of the tables or views in a namespace.
func (c *Client) Entries(ctx context.Context, kind Kind, namespace []string) iter.Seq2[Name, error] {
	return c.names(ctx, nil, namespace, string(kind)+"s")
}

// Namespace returns a namespace's properties.
func (c *Client) Namespace(ctx context.Context, namespace []string) (map[string]string, error) {
	var body struct {
		Properties map[string]string `json:"properties"`
	}
	path, err := c.CatalogPath(ctx, namespace)
	if err != nil {
		return nil, err
	}
	err = c.Get(ctx, path, nil, &body)
	return body.Properties, err
}

// Kind is a kind of resource in a catalog.
type Kind string

// The kinds of resources.
const (
	KindNamespace Kind = "namespace"
	KindTable     Kind = "table"
	KindView      Kind = "view"
)

// Document is the response to a load of a table or a view.
type Document[T any] struct {
	MetadataLocation string       `json:"metadata-location"`
	Metadata         T            `json:"metadata"`
	Labels           LoadedLabels `json:"labels"`
	// Hidden is management.HiddenFiles if a mask applies to the caller, and management.HiddenCounts if a row filter applies. Table.Hidden
	// describes what the response then omits.
	Hidden string `json:"x-hidden,omitempty"`
}

// Load requests a table or a view.
func Load[T any](ctx context.Context, c *Client, kind Kind, name Name) (*Document[T], error) {
	path, err := c.entryPath(ctx, kind, name)
	if err != nil {
		return nil, err
	}
	doc := &Document[T]{}
	if err := c.Get(ctx, path, nil, doc); err != nil {
		return nil, err
	}
	return doc, nil
}

func (c *Client) entryPath(ctx context.Context, kind Kind, name Name) (string, error) {
	if kind == KindNamespace {
		return c.CatalogPath(ctx, name)
	}
	namespace, last := name.Split()
	return c.CatalogPath(ctx, namespace, string(kind)+"s", last)
}
