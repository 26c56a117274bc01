package importer

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"unicode"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/internal/base/usertext"
)

// Row is a table or a view in a list.
type Row struct {
	Kind client.Kind
	Name client.Name
	// File is the metadata file. It is empty if the list has NULL.
	File string
}

// columns holds the position in a row of each column that the import reads. The position of a missing column is -1.
type columns struct {
	namespace, table, file, kind, catalog int
	// Only the cells in the range [first, count) may have a value.
	first, count int
}

// listHeadBytes is how many bytes of a list ReadList checks before it reads the rest. maxListBytes limits the size of the whole list.
const listHeadBytes, maxListBytes = 1 << 20, 128 << 20

// ReadList is ParseList for a stream. It checks the first listHeadBytes before it reads the rest, so that a wrong file fails early.
func ReadList(r io.Reader, catalog string) ([]Row, error) {
	buffered := bufio.NewReaderSize(r, listHeadBytes)
	head, err := buffered.Peek(listHeadBytes)
	if err == nil {
		err = checkHead(head)
	}
	if err != nil && !errors.Is(err, io.EOF) {
		return nil, err
	}
	raw, err := io.ReadAll(io.LimitReader(buffered, maxListBytes+1))
	if err != nil {
		return nil, err
	}
	if len(raw) > maxListBytes {
		return nil, fmt.Errorf("it is larger than %d MiB: split it by namespace", maxListBytes>>20)
	}
	return ParseList(raw, catalog)
}

// checkHead returns an error unless head, the beginning of a file, has the columns of a list of tables. It ignores an
// incomplete last line.
func checkHead(head []byte) error {
	text, err := listText(head, usertext.DecodeHead)
	if err != nil {
		return err
	}
	if end := bytes.LastIndexByte(text, '\n'); end > 0 {
		text = text[:end]
	}
	records, err := readRecords(text)
	if err == nil {
		_, _, err = findColumns(records)
	}
	return err
}

// ParseList parses a list of tables in the formats that SQL clients and spreadsheets save. If the rows have a catalog name, as in a
// JDBC catalog, the catalog argument selects which rows to return. Errors include the line number.
func ParseList(raw []byte, catalog string) ([]Row, error) {
	text, err := listText(raw, usertext.Decode)
	if err != nil {
		return nil, err
	}
	records, err := readRecords(text)
	if err != nil {
		return nil, err
	}
	layout, records, err := findColumns(records)
	if err != nil {
		return nil, err
	}
	if records, err = layout.ofCatalog(records, catalog); err != nil {
		return nil, err
	}
	if len(records) == 0 {
		return nil, errors.New("it has no rows")
	}
	var rows []Row
	var lines []int
	positions := map[string]int{}
	for _, r := range records {
		row, err := layout.row(r.cells)
		if err != nil {
			return nil, fmt.Errorf("line %d: %w", r.line, err)
		}
		switch at, again := positions[row.Name.String()]; {
		case !again:
			positions[row.Name.String()] = len(rows)
			rows, lines = append(rows, row), append(lines, r.line)
		case rows[at].File != row.File || rows[at].Kind != row.Kind:
			return nil, fmt.Errorf("lines %d and %d differ, but both name %s: keep one of them", lines[at], r.line, row.Name)
		}
	}
	return rows, nil
}

// findColumns determines the positions of a list's columns. It also returns the data rows, that is, the records without title lines and header
// lines.
func findColumns(records []record) (columns, []record, error) {
	for n, r := range records {
		if layout, ok := headerColumns(r.cells); ok {
			return layout, slices.DeleteFunc(records[n+1:], func(other record) bool { return slices.Equal(other.cells, r.cells) }), nil
		}
		file := slices.IndexFunc(r.cells, fileLocation.MatchString)
		if file < 0 {
			continue
		}
		after := filled(r.cells[file+1:])
		if len(filled(r.cells[:file])) > 2 || file < 2 || len(after) > 1 {
			return columns{}, nil, fmt.Errorf("line %d: expected namespace, table and metadata file in this order. "+
				"Other columns need a header with the names table_namespace, table_name and metadata_location", r.line)
		}
		titles := 0
		for titles < n && isTitle(records[titles].cells) {
			titles++
		}
		records = records[titles:]
		return columns{namespace: file - 2, table: file - 1, file: file, kind: file + 1, catalog: -1, first: file - 2, count: file + 2}, records, nil
	}
	if len(records) == 0 {
		return columns{catalog: -1}, nil, nil
	}
	return columns{}, nil, fmt.Errorf("line %d: expected namespace, table and metadata file, separated by commas, semicolons, tabs or bars", records[0].line)
}

// isTitle reports whether the cells have a single text that contains no URL.
func isTitle(cells []string) bool {
	texts := filled(cells)
	return len(texts) == 1 && !strings.Contains(texts[0], ":/")
}

// headerColumns returns the columns that a header names. It reports false if the cells are not a header.
func headerColumns(cells []string) (columns, bool) {
	names := make([]string, len(cells))
	for n, cell := range cells {
		cell = cell[strings.LastIndexByte(cell, '.')+1:] // beeline begins with the name of the SQL table
		names[n] = strings.NewReplacer(" ", "", "_", "", "-", "").Replace(strings.ToLower(cell))
	}
	find := func(candidates ...string) int {
		for _, candidate := range candidates {
			if at := slices.Index(names, candidate); at >= 0 {
				return at
			}
		}
		return -1
	}
	c := columns{
		namespace: find("tablenamespace", "namespace", "database", "dbname", "db", "schema", "name"),
		table:     find("tablename", "tblname", "table", "name"),
		file:      find("metadatalocation", "metadatafile", "paramvalue", "metadata", "file", "location"),
		kind:      find("icebergtype", "tabletype", "type", "kind"),
		catalog:   find("catalogname", "ctlgname", "catalog"),
		count:     len(cells),
	}
	return c, min(c.namespace, c.table, c.file) >= 0 && c.namespace != c.table
}

// ofCatalog returns the rows that belong to one catalog. A list can have rows of several catalogs, because JDBC catalogs can share a database.
func (c columns) ofCatalog(records []record, catalog string) ([]record, error) {
	if c.catalog < 0 {
		if catalog != "" {
			return nil, errors.New("it has no column catalog_name: leave out --source-warehouse")
		}
		return records, nil
	}
	byCatalog := map[string][]record{}
	for _, r := range records {
		if _, err := c.row(r.cells); err != nil {
			return nil, fmt.Errorf("line %d: %w", r.line, err)
		}
		name := cellAt(r.cells, c.catalog)
		byCatalog[name] = append(byCatalog[name], r)
	}
	if catalog == "" && len(byCatalog) <= 1 {
		return records, nil
	}
	if catalog == "" || byCatalog[catalog] == nil {
		return nil, fmt.Errorf("it has the catalogs %q: choose one with --source-warehouse", slices.Sorted(maps.Keys(byCatalog)))
	}
	return byCatalog[catalog], nil
}

func (c columns) row(cells []string) (Row, error) {
	if len(cells) <= max(c.namespace, c.table, c.file) {
		return Row{}, fmt.Errorf("expected namespace, table and metadata file, not %q", usertext.Excerpt(strings.Join(filled(cells), " ")))
	}
	if len(filled(cells[:c.first]))+len(filled(cells[min(c.count, len(cells)):])) > 0 {
		return Row{}, errors.New("it has too many columns: put a name that contains the separator in double quotes")
	}
	namespace := strings.Split(cells[c.namespace], ".")
	if quoted, err := client.ParseName(cells[c.namespace]); err == nil && quoted.String() == cells[c.namespace] {
		namespace = quoted
	}
	row := Row{Name: append(namespace, cells[c.table]), File: cells[c.file]}
	for _, text := range append(slices.Clip(row.Name), row.File) {
		if err := usertext.LookalikeAtEnds(text); err != nil {
			return Row{}, fmt.Errorf("%q %w", usertext.Excerpt(text), err)
		}
		if strings.ContainsFunc(text, unicode.IsControl) {
			return Row{}, fmt.Errorf("%q has a line break or another control character: check the quotes", usertext.Excerpt(text))
		}
	}
	switch {
	case isNull(row.File):
		row.File = ""
	case !fileLocation.MatchString(row.File):
		return Row{}, fmt.Errorf("expected a metadata file such as s3://lake/orders/metadata/00001.metadata.json, not %q. "+
			"If the line is a header, name its columns namespace, table and metadata_location", usertext.Excerpt(row.File))
	}
	if slices.Contains(row.Name, "") {
		return Row{}, errors.New("the namespace, a level of it or the table has no name")
	}
	row.File = usertext.Location(row.File)
	switch kind := cellAt(cells, c.kind); {
	case isNull(kind), strings.EqualFold(kind, "table"), strings.EqualFold(kind, "iceberg"):
		row.Kind = client.KindTable
	case strings.EqualFold(kind, "view"), strings.EqualFold(kind, "iceberg-view"):
		row.Kind = client.KindView
	default:
		return Row{}, fmt.Errorf("expected the type TABLE or VIEW, not %q; a list with other columns needs a header", usertext.Excerpt(kind))
	}
	return row, nil
}

// cellAt returns a cell, or "" if the row has none at that position.
func cellAt(cells []string, at int) string {
	if at < 0 || at >= len(cells) {
		return ""
	}
	return cells[at]
}
