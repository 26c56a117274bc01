package importer

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"
)

// trinoPrimitives maps Trino's types to Iceberg's, for the types where parameters such as a length can be ignored. The Iceberg type may be
// wider than the Trino type. This is safe, because Trino allows a view's column to have a wider type than the view's query returns.
var trinoPrimitives = map[string]string{
	"boolean": "boolean", "tinyint": "int", "smallint": "int", "integer": "int", "int": "int", "bigint": "long",
	"real": "float", "double": "double", "varchar": "string", "varbinary": "binary", "date": "date", "uuid": "uuid",
	"time": "time", "timestamp": "timestamp", "timestamp with time zone": "timestamptz",
}

var (
	// trinoPrimitive matches a type such as decimal(10,2) or timestamp(3) with time zone.
	trinoPrimitive = regexp.MustCompile(`^([a-z ]+?)(?:\((\d+)(?:, ?(\d+))?\))?( with time zone)?$`)
	// trinoField matches the name and the type of a field of a row.
	trinoField = regexp.MustCompile(`(?s)^(?:"((?:[^"]|"")+)"|([^\s"(]+)) +(.+)$`)
)

const (
	maxTimeDigits = 6  // of Iceberg's times
	maxTypeDepth  = 64 // bounds the recursion
)

// schemaBuilder converts Trino's types to Iceberg's, and numbers the fields.
type schemaBuilder struct{ lastID int }

func (b *schemaBuilder) nextID() int {
	b.lastID++
	return b.lastID
}

func (b *schemaBuilder) field(name, trinoType string, depth int) (map[string]any, error) {
	id := b.nextID()
	converted, err := b.convert(trinoType, depth)
	return map[string]any{"id": id, "name": name, "required": false, "type": converted}, err
}

// convert returns the JSON value of an Iceberg type.
func (b *schemaBuilder) convert(trinoType string, depth int) (any, error) {
	trinoType = strings.TrimSpace(trinoType)
	name, inner, _ := strings.Cut(trinoType, "(")
	inner, closed := strings.CutSuffix(inner, ")")
	if closed && depth < maxTypeDepth {
		switch parts := splitParameters(inner); {
		case name == "array" && len(parts) == 1:
			id := b.nextID()
			element, err := b.convert(parts[0], depth+1)
			return map[string]any{"type": "list", "element-id": id, "element-required": false, "element": element}, err
		case name == "map" && len(parts) == 2:
			keyID, valueID := b.nextID(), b.nextID()
			key, err := b.convert(parts[0], depth+1)
			if err != nil {
				return nil, err
			}
			value, err := b.convert(parts[1], depth+1)
			return map[string]any{"type": "map", "key-id": keyID, "key": key, "value-id": valueID, "value-required": false, "value": value}, err
		case name == "row":
			return b.row(parts, depth+1)
		}
	}
	return primitiveType(trinoType)
}

func (b *schemaBuilder) row(parts []string, depth int) (any, error) {
	fields := make([]any, len(parts))
	for n, part := range parts {
		m := trinoField.FindStringSubmatch(strings.TrimSpace(part))
		if m == nil {
			return nil, fmt.Errorf("no row with a field without a name (%s)", strings.TrimSpace(part))
		}
		var err error
		if fields[n], err = b.field(strings.ReplaceAll(m[1], `""`, `"`)+m[2], m[3], depth); err != nil {
			return nil, err
		}
	}
	return map[string]any{"type": "struct", "fields": fields}, nil
}

func primitiveType(trinoType string) (string, error) {
	if m := trinoPrimitive.FindStringSubmatch(strings.ToLower(trinoType)); m != nil {
		name := m[1] + m[4]
		precision, _ := strconv.Atoi(m[2]) // 0 if the type has none
		switch converted, known := trinoPrimitives[name]; {
		case name == "decimal" && m[3] != "":
			return fmt.Sprintf("decimal(%s, %s)", m[2], m[3]), nil
		case known && (name == "varchar" || precision <= maxTimeDigits):
			return converted, nil
		}
	}
	return "", fmt.Errorf("no type %s", trinoType)
}

// splitParameters splits at the commas outside of parentheses and quotes.
func splitParameters(text string) (parts []string) {
	depth, quoted, start := 0, false, 0
	for n, c := range text {
		switch {
		case c == '"':
			quoted = !quoted
		case quoted:
		case c == '(':
			depth++
		case c == ')':
			depth--
		case c == ',' && depth == 0:
			parts, start = append(parts, text[start:n]), n+1
		}
	}
	return append(parts, text[start:])
}
