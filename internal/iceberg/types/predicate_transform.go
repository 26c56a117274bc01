package types

import (
	"fmt"

	"github.com/floeberg/floeberg/internal/iceberg/internal/jsonread"
)

// readTransformTerm reads an operand that applies a partition transform to a column. It returns the
// transform as partition specs name it, and the column's JSON. The column is nil for other operands.
func readTransformTerm(r *jsonread.Reader, raw []byte) (transform string, column []byte) {
	term := jsonread.Object(raw, "term")
	switch kind := term.OptString("type"); {
	case kind == nil:
		return "", nil
	case *kind == "transform":
		transform, column = term.String("transform"), term.Raw("term")
	case *kind == "apply":
		transform, column = readTransformCall(term)
	default:
		return "", nil
	}
	if term.Err == nil && transform == "" {
		term.Fail("Invalid expression: %s is not a partition transform of a column, and the catalog evaluates no other functions", jsonread.Excerpt(raw))
	}
	if r.Err = term.Err; r.Err != nil {
		return "", nil
	}
	return transform, column
}

// readTransformCall reads a call such as day(column) or bucket(16, column). The transform is "" for other calls.
func readTransformCall(r *jsonread.Reader) (transform string, column []byte) {
	function, list := r.Raw("function"), r.Raw("arguments")
	if r.Err != nil {
		return "", nil
	}
	name, arguments := readFunctionName(r, function), r.ToArray("arguments", list)
	switch {
	case len(arguments) == 1 && arguments[0][0] == '{':
		return name, arguments[0]
	case len(arguments) == 2 && arguments[1][0] == '{' && (name == "bucket" || name == "truncate"):
		if width, ok := readScalar(r, name, arguments[0]); ok {
			return fmt.Sprintf("%s[%s]", name, width.raw), arguments[1]
		}
	}
	return "", nil
}

// readFunctionName returns the name of a function of the specification, or "" if the function has a
// namespace or belongs to another catalog.
func readFunctionName(r *jsonread.Reader, raw []byte) string {
	if raw[0] == '{' {
		function := jsonread.Object(raw, "function")
		catalog := function.OptString("catalog")
		if raw = function.Raw("identifier"); function.Err != nil || catalog != nil && *catalog != "iceberg_functions" {
			return ""
		}
	}
	if raw[0] == '[' {
		parts := r.ToArray("identifier", raw)
		if len(parts) != 1 {
			return ""
		}
		raw = parts[0]
	}
	name, _ := jsonread.DecodeString(raw)
	return name
}
