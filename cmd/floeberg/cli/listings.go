package cli

import (
	"context"
	"io"
	"iter"
	"net/url"

	"github.com/spf13/cobra"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/api/management"
)

// GetPages requests all pages of a listing. The function items returns the items of a page
// and the token of the next one.
func GetPages[P, T any](cmd *cobra.Command, r *Remote, path string, query url.Values, items func(*P) ([]T, string)) ([]T, error) {
	return AllItems(cmd.Context(), r.Client, path, query, items)
}

// AllItems is GetPages for a client without a command.
func AllItems[P, T any](ctx context.Context, c *client.Client, path string, query url.Values, items func(*P) ([]T, string)) ([]T, error) {
	all := []T{}
	next := func(page *P) string {
		_, token := items(page)
		return token
	}
	for page, err := range client.Pages(ctx, c, path, query, next) {
		if err != nil {
			return nil, err
		}
		found, _ := items(page)
		all = append(all, found...)
	}
	return all, nil
}

// PrintPages requests all pages of a listing and prints the items as a table; see GetPages.
func PrintPages[P, T any](
	cmd *cobra.Command, r *Remote, path string, query url.Values, items func(*P) ([]T, string), header []string, row func(*T) []string,
) error {
	list, err := GetPages(cmd, r, path, query, items)
	if err != nil {
		return err
	}
	return r.Print(list, func(w io.Writer) error { return WriteTable(w, header, RowsOf(list, row)) })
}

// AllNames returns all names of a listing.
func AllNames(listing iter.Seq2[client.Name, error]) ([]client.Name, error) {
	var names []client.Name
	for name, err := range listing {
		if err != nil {
			return nil, err
		}
		names = append(names, name)
	}
	return names, nil
}

// Dropped returns the dropped objects of a kind whose names begin with a name.
func (r *Remote) Dropped(ctx context.Context, kind client.Kind, below client.Name) ([]management.Dropped, error) {
	warehouse, err := r.WarehousePath(ctx, "")
	if err != nil {
		return nil, err
	}
	return r.DroppedIn(ctx, warehouse, kind, below)
}

// DroppedIn is dropped for the warehouse with a path in the management API.
func (r *Remote) DroppedIn(ctx context.Context, warehouse string, kind client.Kind, below client.Name) ([]management.Dropped, error) {
	return AllItems(ctx, r.Client, warehouse+"/dropped", url.Values{"kind": {string(kind)}, "path": {PathParam(below)}},
		func(page *management.DroppedList) ([]management.Dropped, string) {
			return page.Dropped, page.NextPageToken
		})
}
