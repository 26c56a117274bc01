package importer

import (
	"bytes"
	"encoding/csv"
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"
)

// record is a row of a list, with the line on which it begins.
type record struct {
	line  int
	cells []string
}

var (
	// decoration matches the rulers and footers that SQL clients print, such as "+---+" and "(3 rows)".
	decoration = regexp.MustCompile(`^(?:[-+=|:\x{2500}-\x{257f} \t]*|\(\d+ \pL+\)|(?:\d+|No) rows? (?:in set|selected).*|Empty set.*|Time: [\d.,]+ ms.*)$`)
	// separatorLine matches a line such as "sep=;", which declares a CSV file's separator for spreadsheet applications.
	separatorLine = regexp.MustCompile(`(?i)^"?sep=.?"?[,;]*$`)
	// jsonStart matches the beginning of a JSON object, or of an array of objects.
	jsonStart = regexp.MustCompile(`^\s*(?:\[\s*)?\{\s*"\w+"\s*:`)
	// fileLocation matches the beginning of a URL or an absolute path.
	fileLocation = regexp.MustCompile(`^(?:[a-zA-Z][a-zA-Z0-9+.-]*:)?/`)
)

// separators are the cell separators that SQL clients and spreadsheets use. The last one is a box-drawing character.
var separators = []rune{'\t', '|', ';', ',', '│'}

// linesToGuess is the number of lines that guessSeparator examines.
const linesToGuess = 100

// listText returns the text of a list. If the file has another format, the error names that format.
func listText(raw []byte, decode func([]byte) ([]byte, error)) ([]byte, error) {
	switch {
	case bytes.HasPrefix(raw, []byte("PK\x03\x04")), bytes.HasPrefix(raw, []byte("\xd0\xcf\x11\xe0")):
		return nil, errors.New("it is a workbook or an archive: save the list as CSV")
	case bytes.HasPrefix(raw, []byte("SQLite format")):
		return nil, errors.New("it is a database: export the rows of iceberg_tables with sqlite3 -header")
	}
	return decode(raw)
}

// readRecords splits the text of a list. It leaves out empty rows, rulers and footers.
func readRecords(text []byte) ([]record, error) {
	if jsonStart.Match(text) {
		return nil, errors.New("it is JSON, but a list must be CSV: run floeberg export without --output json, or save the list as CSV")
	}
	lines := strings.Split(string(text), "\n")
	for n, line := range lines {
		// Concatenated exports each begin with a byte-order mark, and the copy command of Windows ends them with Ctrl-Z.
		lines[n] = strings.Trim(line, "\ufeff\x1a")
		if line = strings.TrimSpace(lines[n]); decoration.MatchString(line) || separatorLine.MatchString(line) {
			lines[n] = ""
		}
	}
	reader := newReader(strings.Join(lines, "\n"), guessSeparator(lines))
	var records []record
	for {
		cells, err := reader.Read()
		if errors.Is(err, io.EOF) {
			return records, nil
		}
		if fault, ok := errors.AsType[*csv.ParseError](err); ok {
			return nil, fmt.Errorf("line %d has a stray or missing quote: export the list as CSV, which doubles a quote in a name", fault.StartLine)
		}
		if err != nil {
			return nil, err
		}
		if cells = trimCells(cells); len(filled(cells)) > 0 {
			line, _ := reader.FieldPos(0)
			records = append(records, record{line, cells})
		}
	}
}

// guessSeparator returns the separator that gives the most plausible rows. A row is plausible if it is a header, or if it has
// names and a location.
func guessSeparator(lines []string) rune {
	lines = filled(lines)
	best, most := ',', 0
	for _, separator := range separators {
		score := 0
		for _, line := range lines[:min(len(lines), linesToGuess)] {
			cells, _ := newReader(line, separator).Read() // a faulty line counts for no separator
			cells = trimCells(cells)
			if _, isHeader := headerColumns(cells); isHeader || len(cells) > 2 && slices.ContainsFunc(cells, fileLocation.MatchString) {
				score++
			}
			// Give an extra point if a cell is a whole URL. A wrong separator can cut a URL in two, and the second part then looks like a path.
			if len(cells) > 2 && slices.ContainsFunc(cells, isURL) {
				score++
			}
		}
		if score > most {
			best, most = separator, score
		}
	}
	return best
}

func isURL(cell string) bool { return fileLocation.MatchString(cell) && cell[0] != '/' }

func newReader(text string, separator rune) *csv.Reader {
	reader := csv.NewReader(strings.NewReader(text))
	reader.Comma, reader.FieldsPerRecord = separator, -1
	reader.TrimLeadingSpace = separator != '\t' // it would swallow empty cells
	return reader
}

// trimCells removes the padding of aligned columns, and the single quotes that beeline puts around each cell.
func trimCells(cells []string) []string {
	quoted := true
	for n := range cells {
		cells[n] = strings.TrimSpace(cells[n])
		quoted = quoted && (cells[n] == "" || isNull(cells[n]) || len(cells[n]) > 1 && cells[n][0] == '\'' && strings.HasSuffix(cells[n], "'"))
	}
	for n, cell := range cells {
		if quoted && !isNull(cell) {
			cells[n] = cell[1 : len(cell)-1]
		}
	}
	return cells
}

// filled returns the texts that are not empty.
func filled(texts []string) []string {
	return slices.DeleteFunc(slices.Clone(texts), func(text string) bool { return text == "" })
}

// isNull reports whether a cell has SQL's NULL, in the spelling of any client.
func isNull(cell string) bool {
	return slices.Contains([]string{"", "null", `\n`, "[null]", "(null)", "<null>"}, strings.ToLower(cell))
}
