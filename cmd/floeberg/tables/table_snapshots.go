package tables

import (
	"context"
	"fmt"
	"io"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/cmd/floeberg/cli"
)

// snapshotInfo is a snapshot in the form of --output json.
type snapshotInfo struct {
	ID        int64     `json:"id"`
	ParentID  int64     `json:"parent_id,omitempty"`
	CreatedAt time.Time `json:"created_at"`
	Operation string    `json:"operation"`
	Refs      []string  `json:"refs"`
	totals
}

func tableSnapshotsCommand(connect cli.Connect) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "snapshots NAMESPACE.TABLE",
		Short: "List the snapshots of a table with their rows, branches and tags, the newest first",
		Args:  cli.OneArg("a table"),
	}
	limit := cmd.Flags().Uint("limit", 100, "list at most this many; 0 is all")
	cmd.RunE = cli.Connected(connect, func(cmd *cobra.Command, r *cli.Remote, args []string) error {
		name, err := cli.EntryArg(args[0])
		if err != nil {
			return err
		}
		table, err := r.TableWithoutHistory(cmd.Context(), name)
		if err != nil {
			return err
		}
		all, total, err := newestSnapshots(cmd.Context(), r, name, *limit)
		if err != nil {
			return err
		}
		if len(all) < total {
			fmt.Fprintf(r.Err, "these are the newest %d of %d snapshots; --limit 0 lists all\n", len(all), total)
		}
		refs := map[int64][]string{}
		for _, ref := range table.Refs {
			refs[ref.SnapshotID] = append(refs[ref.SnapshotID], ref.Name)
		}
		list := make([]snapshotInfo, len(all))
		for i := range all {
			s := &all[i]
			list[i] = snapshotInfo{s.ID, s.ParentID, s.CreatedAt(), s.Summary.Operation, append([]string{}, refs[s.ID]...), totalsOf(&s.Summary)}
			if table.Hidden == management.HiddenCounts {
				list[i].totals = hiddenTotals
			}
		}
		return r.Print(list, func(w io.Writer) error {
			return cli.WriteTable(w, []string{"SNAPSHOT", "TIME", "OPERATION", "ROWS", "SIZE", "REFS"}, cli.RowsOf(list, func(s *snapshotInfo) []string {
				return []string{strconv.FormatInt(s.ID, 10), cli.TimeText(s.CreatedAt), cli.OrDash(s.Operation), s.rowsText, s.sizeText, strings.Join(s.Refs, ", ")}
			}))
		})
	})
	return cmd
}

// newestSnapshots returns a table's newest snapshots, and the total number of its snapshots. It returns at most limit
// snapshots, or all if limit is 0.
func newestSnapshots(ctx context.Context, r *cli.Remote, name client.Name, limit uint) (newest []client.HistoryEntry, total int, err error) {
	if limit > 0 && limit <= management.MaxSnapshots {
		if newest, total, err = r.NewestSnapshots(ctx, name, int(limit)); err == nil {
			return newest, total, nil
		}
	}
	// Fall back to loading the table, which also works with other catalogs and for an earlier point in time.
	newest, err = r.History(ctx, name, 0)
	if total = len(newest); limit > 0 {
		newest = newest[:min(limit, uint(total))]
	}
	return newest, total, err
}
