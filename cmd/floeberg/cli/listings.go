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

// AllItems requests all pages of a listing. The function items returns the items of a page.
func AllItems[P, T any](ctx context.Context, c *client.Client, op management.Operation[management.None, P], items func(*P) []T) ([]T, error) {
	all := []T{}
	for page, err := range client.List(ctx, c, op) {
		if err != nil {
			return nil, err
		}
		all = append(all, items(page)...)
	}
	return all, nil
}

// PrintPages requests all pages of a listing and prints the items as a table; see AllItems.
func PrintPages[P, T any](
	cmd *cobra.Command, r *Remote, op management.Operation[management.None, P], items func(*P) []T, header []string, row func(*T) []string,
) error {
	list, err := AllItems(cmd.Context(), r.Client, op, items)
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
	return AllItems(ctx, r.Client, management.OpListDropped.With(url.Values{"kind": {string(kind)}, "path": {PathParam(below)}}),
		func(page *management.DroppedList) []management.Dropped { return page.Dropped })
}

// HeldPurges returns the tables whose names begin with a name, and whose purge has begun but waits for another table or fails.
func (r *Remote) HeldPurges(ctx context.Context, below client.Name) ([]management.Dropped, error) {
	return AllItems(ctx, r.Client, management.OpListDropped.With(url.Values{"purging": {"true"}, "path": {PathParam(below)}}),
		func(page *management.DroppedList) []management.Dropped { return page.Dropped })
}
