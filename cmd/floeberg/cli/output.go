package cli

import (
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"text/tabwriter"
	"unicode"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// The output formats.
const (
	outputTable = "table"
	OutputJSON  = "json"
)

// formatsAnnotation is the key of the flag annotation that lists the formats of --output, for shell completion.
const formatsAnnotation = "formats"

// Printer writes the results of a command.
type Printer struct {
	Out, Err io.Writer
	Format   string
}

// Print writes a result as JSON or as text.
func (p *Printer) Print(value any, asText func(io.Writer) error) error {
	if p.Format == OutputJSON {
		return WriteJSON(p.Out, value)
	}
	return asText(p.Out)
}

// Warn prints the warnings of a node.
func (p *Printer) Warn(warnings []string) {
	for _, warning := range warnings {
		fmt.Fprintln(p.Err, "warning: "+Printable(warning))
	}
}

// outputFlag adds the flag --output (-o), which accepts table, json and any additional formats given. The returned function validates the
// flag's value, and returns a Printer for that format.
func outputFlag(flags *pflag.FlagSet, more ...string) func(cmd *cobra.Command) (*Printer, error) {
	formats := append([]string{outputTable, OutputJSON}, more...)
	last := len(formats) - 1
	expected := strings.Join(formats[:last], ", ") + " or " + formats[last]
	format := flags.StringP("output", "o", outputTable, expected)
	flags.Lookup("output").Annotations = map[string][]string{formatsAnnotation: formats}
	return func(cmd *cobra.Command) (*Printer, error) {
		if !slices.Contains(formats, *format) {
			return nil, Usagef("--output: expected %s, not %q", expected, *format)
		}
		return &Printer{Out: cmd.OutOrStdout(), Err: cmd.ErrOrStderr(), Format: *format}, nil
	}
}

// RunLocally sets the function of a command that calls no node, and adds --output.
func RunLocally(cmd *cobra.Command, run func(cmd *cobra.Command, p *Printer, args []string) error) {
	output := outputFlag(cmd.Flags())
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		p, err := output(cmd)
		if err != nil {
			return err
		}
		return run(cmd, p, args)
	}
}

// WriteJSON writes value as indented JSON. It also escapes non-ASCII control characters, which JSON allows in strings, so that
// they can't control the terminal.
func WriteJSON(w io.Writer, value any) error {
	var plain, escaped strings.Builder
	out := json.NewEncoder(&plain)
	out.SetIndent("", "  ")
	out.SetEscapeHTML(false)
	if err := out.Encode(value); err != nil {
		return err
	}
	for _, r := range plain.String() {
		if r > '~' && isControl(r) {
			fmt.Fprintf(&escaped, `\u%04x`, r)
		} else {
			escaped.WriteRune(r)
		}
	}
	_, err := io.WriteString(w, escaped.String())
	return err
}

// WriteTable prints a header and rows in aligned columns.
func WriteTable(w io.Writer, header []string, rows [][]string) error {
	return WriteRows(w, append([][]string{header}, rows...))
}

// WriteRows prints rows in aligned columns.
func WriteRows(w io.Writer, rows [][]string) error {
	var text strings.Builder
	out := tabwriter.NewWriter(&text, 0, 8, 2, ' ', 0)
	for _, row := range rows {
		for i := range row {
			if i > 0 {
				fmt.Fprint(out, "\t")
			}
			fmt.Fprint(out, Printable(row[i]))
		}
		fmt.Fprintln(out)
	}
	if err := out.Flush(); err != nil {
		return err
	}
	for line := range strings.Lines(text.String()) {
		// Trim the trailing spaces that tabwriter leaves if a row's last cell is empty.
		if _, err := fmt.Fprintln(w, strings.TrimRight(line, " \n")); err != nil {
			return err
		}
	}
	return nil
}

// Field is a name and a value, printed as one line.
type Field [2]string

// WriteFields prints the fields that have a value.
func WriteFields(w io.Writer, fields []Field) error {
	var rows [][]string
	for _, f := range fields {
		if f[1] != "" {
			rows = append(rows, f[:])
		}
	}
	return WriteRows(w, rows)
}

// RowsOf returns a row of a table for each item of a list.
func RowsOf[T any](list []T, row func(*T) []string) [][]string {
	rows := make([][]string, len(list))
	for i := range list {
		rows[i] = row(&list[i])
	}
	return rows
}

// WriteSection prints an empty line and a table, or nothing if there are no rows.
func WriteSection(w io.Writer, header []string, rows [][]string) error {
	if len(rows) == 0 {
		return nil
	}
	fmt.Fprintln(w)
	return WriteTable(w, header, rows)
}

// isControl reports whether a character could break the layout, reverse the text or control the terminal.
func isControl(r rune) bool { return unicode.In(r, unicode.Cc, unicode.Bidi_Control) }

// Printable replaces control characters by spaces.
func Printable(text string) string {
	return strings.Map(func(r rune) rune {
		if isControl(r) {
			return ' '
		}
		return r
	}, text)
}

// PropertyRows returns a row for each property, sorted by key.
func PropertyRows(properties map[string]string) [][]string {
	rows := make([][]string, 0, len(properties))
	for _, key := range slices.Sorted(maps.Keys(properties)) {
		rows = append(rows, []string{key, properties[key]})
	}
	return rows
}

// PropertyHeader names the columns of PropertyRows.
var PropertyHeader = []string{"PROPERTY", "VALUE"}
