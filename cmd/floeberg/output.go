package main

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
	outputJSON  = "json"
)

// formatsAnnotation is the key below which --output has its formats, for completion.
const formatsAnnotation = "formats"

// printer writes the results of a command.
type printer struct {
	out, err io.Writer
	format   string
}

// print writes a result as JSON or as text.
func (p *printer) print(value any, asText func(io.Writer) error) error {
	if p.format == outputJSON {
		return writeJSON(p.out, value)
	}
	return asText(p.out)
}

// warn prints the warnings of a node.
func (p *printer) warn(warnings []string) {
	for _, warning := range warnings {
		fmt.Fprintln(p.err, "warning: "+printable(warning))
	}
}

// outputFlag adds --output and -o for table, JSON and more formats. The returned function checks its
// value.
func outputFlag(flags *pflag.FlagSet, more ...string) func(cmd *cobra.Command) (*printer, error) {
	formats := append([]string{outputTable, outputJSON}, more...)
	last := len(formats) - 1
	expected := strings.Join(formats[:last], ", ") + " or " + formats[last]
	format := flags.StringP("output", "o", outputTable, expected)
	flags.Lookup("output").Annotations = map[string][]string{formatsAnnotation: formats}
	return func(cmd *cobra.Command) (*printer, error) {
		if !slices.Contains(formats, *format) {
			return nil, usagef("--output: expected %s, not %q", expected, *format)
		}
		return &printer{out: cmd.OutOrStdout(), err: cmd.ErrOrStderr(), format: *format}, nil
	}
}

// runLocally sets the function of a command that calls no node, and adds --output.
func runLocally(cmd *cobra.Command, run func(cmd *cobra.Command, p *printer, args []string) error) {
	output := outputFlag(cmd.Flags())
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		p, err := output(cmd)
		if err != nil {
			return err
		}
		return run(cmd, p, args)
	}
}

// writeJSON also escapes the control characters beyond ASCII, which JSON allows in strings.
func writeJSON(w io.Writer, value any) error {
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

// writeTable prints a header and rows in aligned columns.
func writeTable(w io.Writer, header []string, rows [][]string) error {
	return writeRows(w, append([][]string{header}, rows...))
}

func writeRows(w io.Writer, rows [][]string) error {
	var text strings.Builder
	out := tabwriter.NewWriter(&text, 0, 8, 2, ' ', 0)
	for _, row := range rows {
		for i := range row {
			if i > 0 {
				fmt.Fprint(out, "\t")
			}
			fmt.Fprint(out, printable(row[i]))
		}
		fmt.Fprintln(out)
	}
	if err := out.Flush(); err != nil {
		return err
	}
	for line := range strings.Lines(text.String()) {
		// tabwriter pads the cells before an empty last one.
		if _, err := fmt.Fprintln(w, strings.TrimRight(line, " \n")); err != nil {
			return err
		}
	}
	return nil
}

// field is a name and a value, printed as one line.
type field [2]string

// writeFields prints the fields that have a value.
func writeFields(w io.Writer, fields []field) error {
	var rows [][]string
	for _, f := range fields {
		if f[1] != "" {
			rows = append(rows, f[:])
		}
	}
	return writeRows(w, rows)
}

// rowsOf returns a row of a table for each item of a list.
func rowsOf[T any](list []T, row func(*T) []string) [][]string {
	rows := make([][]string, len(list))
	for i := range list {
		rows[i] = row(&list[i])
	}
	return rows
}

// writeSection prints an empty line and a table, or nothing if there are no rows.
func writeSection(w io.Writer, header []string, rows [][]string) error {
	if len(rows) == 0 {
		return nil
	}
	fmt.Fprintln(w)
	return writeTable(w, header, rows)
}

// isControl reports whether a character could break the layout, reverse the text or control the terminal.
func isControl(r rune) bool { return unicode.In(r, unicode.Cc, unicode.Bidi_Control) }

// printable replaces control characters by spaces.
func printable(text string) string {
	return strings.Map(func(r rune) rune {
		if isControl(r) {
			return ' '
		}
		return r
	}, text)
}

func propertyRows(properties map[string]string) [][]string {
	rows := make([][]string, 0, len(properties))
	for _, key := range slices.Sorted(maps.Keys(properties)) {
		rows = append(rows, []string{key, properties[key]})
	}
	return rows
}

var propertyHeader = []string{"PROPERTY", "VALUE"}
