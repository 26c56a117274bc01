// Package sqltext translates row filters and column masks into the SQL of Trino. Names and values become quoted text, and
// no text of a request becomes SQL. It does no I/O.
package sqltext

import (
	"errors"
	"fmt"
	"strings"

	"github.com/floeberg/floeberg/internal/iceberg/types"
)

// ErrUntranslatable is returned when Trino's SQL can't express a restriction safely.
var ErrUntranslatable = errors.New("the restriction can't be translated for Trino")

// identifier quotes a name, and text quotes a string. Trino's only escape sequence is the doubled quote.
func identifier(name string) string { return `"` + strings.ReplaceAll(name, `"`, `""`) + `"` }
func text(value string) string      { return "'" + strings.ReplaceAll(value, "'", "''") + "'" }

// literalPrefixes maps each type to the SQL keyword that precedes the quoted text of its literals.
var literalPrefixes = map[types.Kind]string{
	types.KindBoolean: "BOOLEAN ", types.KindInt: "INTEGER ", types.KindLong: "BIGINT ",
	types.KindFloat: "REAL ", types.KindDouble: "DOUBLE ", types.KindDecimal: "DECIMAL ",
	types.KindDate: "DATE ", types.KindTime: "TIME ",
	types.KindTimestamp: "TIMESTAMP ", types.KindTimestamptz: "TIMESTAMP ",
	types.KindTimestampNs: "TIMESTAMP ", types.KindTimestamptzNs: "TIMESTAMP ",
	types.KindString: "", types.KindUUID: "UUID ", types.KindFixed: "X", types.KindBinary: "X",
}

// literal returns the SQL literal for a value of type t. The value is one of the Values of a types.Condition.
func literal(t *types.Type, value string) (string, error) {
	prefix, ok := literalPrefixes[t.Kind]
	if prefix == "DATE " || prefix == "TIMESTAMP " {
		ok = strings.IndexByte(value, '-') == len("2026") // Years with a sign are rare, and engines disagree on them.
		value = strings.NewReplacer("T", " ", "+00:00", " UTC").Replace(value)
	}
	if !ok {
		return "", fmt.Errorf("%w: the value %s of type %s", ErrUntranslatable, value, t)
	}
	return prefix + text(value), nil
}
