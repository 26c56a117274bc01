package iceberg

import "fmt"

// readTransformTerm reads an operand that applies a partition transform to a column. It returns the
// transform as partition specs name it, and the column's JSON. The column is nil for other operands.
func readTransformTerm(r *reader, raw []byte) (transform string, column []byte) {
	term := readObject(raw, "term")
	switch kind := term.optString("type"); {
	case kind == nil:
		return "", nil
	case *kind == "transform":
		transform, column = term.string("transform"), term.raw("term")
	case *kind == "apply":
		transform, column = readTransformCall(term)
	default:
		return "", nil
	}
	if term.err == nil && transform == "" {
		term.fail("Invalid expression: %s is not a partition transform of a column, and the catalog evaluates no other functions", excerpt(raw))
	}
	if r.err = term.err; r.err != nil {
		return "", nil
	}
	return transform, column
}

// readTransformCall reads a call such as day(column) or bucket(16, column). The transform is "" for other calls.
func readTransformCall(r *reader) (transform string, column []byte) {
	function, list := r.raw("function"), r.raw("arguments")
	if r.err != nil {
		return "", nil
	}
	name, arguments := readFunctionName(r, function), r.toArray("arguments", list)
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
func readFunctionName(r *reader, raw []byte) string {
	if raw[0] == '{' {
		function := readObject(raw, "function")
		catalog := function.optString("catalog")
		if raw = function.raw("identifier"); function.err != nil || catalog != nil && *catalog != "iceberg_functions" {
			return ""
		}
	}
	if raw[0] == '[' {
		parts := r.toArray("identifier", raw)
		if len(parts) != 1 {
			return ""
		}
		raw = parts[0]
	}
	name, _ := decodeString(raw)
	return name
}
