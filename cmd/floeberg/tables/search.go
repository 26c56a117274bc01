package tables

import (
	"context"
	"fmt"
	"io"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/cmd/floeberg/cli"
)

const (
	// searchTimeout is the timeout of a search. It is long, because the first search may have to index a very large
	// catalog.
	searchTimeout = "3m"
	// searchPageSize is the largest page that a node returns.
	searchPageSize = 1000
)

// SearchCommand returns "floeberg search".
func SearchCommand() *cobra.Command {
	cmd, connect := cli.RemoteCommand("search TEXT…", "Find namespaces, tables and views",
		`The search covers names, columns, comments, properties, labels, locations and UUIDs, and shows
only what you may load. A hit has all the words, also as parts of longer words. Case and
accents are ignored. The path of a file finds the table that it belongs to.

  floeberg search orders email
  floeberg search pii=yes
  floeberg search s3://lake/sales/orders/data/00001.parquet`)
	cmd.Args = func(cmd *cobra.Command, args []string) error {
		return cli.ExactArgs(max(1, len(args)), "a text to search for")(cmd, args)
	}
	cmd.PersistentFlags().Lookup("warehouse").Usage = "search only this warehouse (default all)"
	limit := cmd.Flags().Int("limit", 50, "maximum number of hits; 0 is all")
	cmd.RunE = cli.Connected(connect.WithTimeout(searchTimeout), func(cmd *cobra.Command, r *cli.Remote, args []string) error {
		if *limit < 0 {
			return cli.Usagef("--limit: expected 0 or more, not %d", *limit)
		}
		query := url.Values{"q": {strings.Join(args, " ")}}
		if warehouse := cmd.Flag("warehouse").Value.String(); warehouse != "" {
			// Check that the warehouse exists, because the search returns the same result for a misspelled warehouse as for an
			// empty one.
			if _, err := r.Warehouse(cmd.Context()); client.IsNotFound(err) {
				return err
			}
			query.Set("warehouse", warehouse)
		}
		hits, err := runSearch(cmd.Context(), r, query, *limit)
		if err != nil {
			return err
		}
		return r.Print(hits, func(w io.Writer) error { return writeHits(w, hits) })
	})
	return cmd
}

// runSearch returns up to limit hits, or all for 0. It prints a warning if the result is incomplete.
func runSearch(ctx context.Context, r *cli.Remote, query url.Values, limit int) ([]management.SearchHit, error) {
	size := searchPageSize
	if limit > 0 {
		size = min(limit, size)
	}
	query.Set("page_size", strconv.Itoa(size))
	hits, onlyNames := []management.SearchHit{}, false
	for page, err := range client.List(ctx, r.Client, management.OpSearch.With(query)) {
		if err != nil {
			return nil, err
		}
		hits, onlyNames = append(hits, page.Hits...), onlyNames || page.OnlyNames
		if limit > 0 && len(hits) >= limit {
			if len(hits) > limit || page.NextPageToken != "" {
				fmt.Fprintln(r.Err, "there are more hits: add a word, or show all with --limit 0")
			}
			hits = hits[:limit]
			break
		}
	}
	if onlyNames {
		fmt.Fprintln(r.Err, "only names were searched: the node has too little memory to index the other texts")
	}
	return hits, nil
}

func writeHits(w io.Writer, hits []management.SearchHit) error {
	return cli.WriteTable(w, []string{"KIND", "WAREHOUSE", "NAME", "FOUND IN"}, cli.RowsOf(hits, func(h *management.SearchHit) []string {
		matches := []string{"name"}
		if len(h.Matches) > 0 {
			matches = nil
		}
		for _, m := range h.Matches {
			matches = append(matches, m.String())
		}
		return []string{h.Kind, h.Warehouse, client.Name(append(slices.Clip(h.Namespace), h.Name)).String(), strings.Join(matches, "; ")}
	}))
}
