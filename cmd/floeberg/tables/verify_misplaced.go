package tables

import (
	"fmt"
	"io"
	"maps"
	"slices"

	"github.com/spf13/cobra"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/cmd/floeberg/cli"
)

// misplaced returns nil unless the table has rows in the wrong partition.
func (v *Verification) misplaced() *management.MisplacedRows {
	if v.Files == nil {
		return nil
	}
	return v.Files.Misplaced
}

// writeMisplacedRepair prints the steps that move a table's misplaced rows, if it has any.
func writeMisplacedRepair(w io.Writer, cmd *cobra.Command, v *Verification) {
	found := v.misplaced()
	if found == nil {
		return
	}
	fmt.Fprintf(w, "\nTo move the misplaced rows of %s, run one of these statements. They change no value:\n", cli.Printable(v.fullName()))
	for _, engine := range slices.Sorted(maps.Keys(found.Repairs)) {
		fmt.Fprintf(w, "  %s\n", cli.Printable(found.Repairs[engine]+";  -- "+engine))
	}
	fmt.Fprintf(w, "Then remove the old files from the table:\n  %s --only compact\n", cli.Printable(v.command(cmd, "table maintain")))
	fmt.Fprintln(w, "The usual cause is DuckDB outside of UTC. Give its writers the settings of floeberg connect duckdb.")
}
