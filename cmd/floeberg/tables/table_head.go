package tables

import (
	"fmt"
	"io"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/cmd/floeberg/cli"
)

// longestCell is the maximum number of characters in one cell of the output.
const longestCell = 100

func tableHeadCommand(connect cli.Connect) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "head NAMESPACE.TABLE",
		Short: "Preview the first rows of a table",
		Long: `Preview the first rows of a table's main branch, in no particular order. A node reads the
Parquet files and applies their deletes. You need permission to read the table without
a mask or filter.

Long values end with "…". A terminal shows only the columns that fit; a pipe gets all of them.
--output json has all values in full, as strings or null.`,
		Args: cli.OneArg("a table"),
	}
	limit := cmd.Flags().Int("limit", management.DefaultPreviewRows, fmt.Sprintf("the number of rows, at most %d", management.MaxPreviewRows))
	cmd.RunE = cli.Connected(connect, func(cmd *cobra.Command, r *cli.Remote, args []string) error {
		name, err := cli.EntryArg(args[0])
		if err != nil {
			return err
		}
		if *limit < 1 || *limit > management.MaxPreviewRows {
			return cli.Usagef("--limit: expected a number from 1 to %d", management.MaxPreviewRows)
		}
		var head management.TableRows
		if err := r.PreviewRows(cmd.Context(), name, *limit, &head); err != nil {
			return err
		}
		if head.Truncated {
			r.Warn([]string{fmt.Sprintf("row %d exceeds the size limit of a preview; query the table with an engine for more", len(head.Rows)+1)})
		}
		return r.Print(head, func(w io.Writer) error { return writeHead(w, &head) })
	})
	return cmd
}

func writeHead(w io.Writer, head *management.TableRows) error {
	var header []string
	for _, column := range head.Columns {
		header = append(header, cli.Printable(column.Name))
	}
	rows := cli.RowsOf(head.Rows, func(row *[]*string) (cells []string) {
		for _, value := range *row {
			cells = append(cells, cellText(value))
		}
		return cells
	})
	if lineWidth := terminalWidth(w); lineWidth > 0 {
		return writeFitted(w, append([][]string{header}, rows...), lineWidth)
	}
	return cli.WriteTable(w, header, rows)
}

// cellText formats a value for a table cell. It quotes a value that could be mistaken for a different value, such as the string
// "NULL", or that could control the terminal.
func cellText(value *string) string {
	if value == nil {
		return "NULL"
	}
	cell := *value
	if runes := []rune(cell); len(runes) > longestCell {
		cell = string(runes[:longestCell]) + "…"
	}
	if cell == "" || cell == "NULL" || cell[0] == '"' || cell != strings.TrimSpace(cli.Printable(cell)) {
		return strconv.Quote(cell)
	}
	return cell
}
