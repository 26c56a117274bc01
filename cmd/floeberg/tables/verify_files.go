package tables

import (
	"fmt"
	"io"
	"path"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/cmd/floeberg/cli"
)

// damaged returns the files that readers need and can't use.
func (v *Verification) damaged() []management.DamagedFile {
	if v.Files == nil {
		return nil
	}
	return v.Files.Damaged
}

// damage summarizes the files of a damaged table.
func (v *Verification) damage() string {
	files := v.damaged()
	text := fmt.Sprintf("damaged: %s %s", files[0].Location, files[0].Problem)
	switch {
	case v.Files.More:
		text += fmt.Sprintf(" (more than %d files in all)", len(files))
	case len(files) > 1:
		text += fmt.Sprintf(" (%d files in all)", len(files))
	}
	return text
}

// repair returns a shell command that makes a damaged table readable without its lost files, or a shell comment with advice.
func (v *Verification) repair(cmd *cobra.Command) string {
	intact := v.Files.Intact
	switch {
	case v.damaged()[0].Location == v.MetadataLocation:
		return fmt.Sprintf("%s --property replaced-metadata-file=%s  # any commit writes a new metadata file; no row is lost",
			v.command(cmd, "table update"), cli.ShellWord(path.Base(v.MetadataLocation)))
	case len(v.Files.Refs) > 0 && !slices.Contains(v.Files.Refs, "main"):
		line := fmt.Sprintf("# %s: main is intact; drop these branches or tags with an engine: %s", v.fullName(), strings.Join(v.Files.Refs, ", "))
		if intact != nil {
			line += fmt.Sprintf(". Or remove the commits after %s, on main too: %s --to r%d", cli.TimeText(intact.Updated), v.command(cmd, "undo"), intact.Revision)
		}
		return line
	case intact == nil:
		return fmt.Sprintf("# %s: no intact state since its last rename or undrop is in the history; rebuild the table, or choose an earlier change from: %s",
			v.fullName(), v.command(cmd, "undo"))
	case intact.Empty:
		return fmt.Sprintf("%s --to r%d  # removes ALL rows", v.command(cmd, "undo"), intact.Revision)
	}
	return fmt.Sprintf("%s --to r%d  # removes the commits after %s", v.command(cmd, "undo"), intact.Revision, cli.TimeText(intact.Updated))
}

// writeRepairs prints repair instructions for each table that is damaged or has rows in the wrong partition.
func writeRepairs(w io.Writer, cmd *cobra.Command, found ...*Verification) {
	intro := "\nCopy the files back, and verify again. If they are permanently lost, run:\n"
	for _, v := range found {
		if len(v.damaged()) > 0 {
			fmt.Fprintf(w, "%s  %s\n", intro, cli.Printable(v.repair(cmd)))
			intro = ""
		}
	}
	// Repairs of misplaced rows are SQL statements. Print them to standard error, because a runbook runs the standard output as a shell script.
	for _, v := range found {
		writeMisplacedRepair(cmd.ErrOrStderr(), cmd, v)
	}
}
