// Package sqltext translates row filters and column masks into the SQL of Trino. Names and values become quoted text, and
// no text of a request becomes SQL. It does no I/O.
package sqltext

import (
	"errors"
	"fmt"
	"strings"

	"github.com/floeberg/floeberg/internal/iceberg"
)

// ErrUntranslatable is returned when Trino's SQL can't express a restriction safely.
var ErrUntranslatable = errors.New("the restriction can't be translated for Trino")

// identifier and text quote a name and a string. Trino knows no escape but the doubled quote.
func identifier(name string) string { return `"` + strings.ReplaceAll(name, `"`, `""`) + `"` }
func text(value string) string      { return "'" + strings.ReplaceAll(value, "'", "''") + "'" }

// literalPrefixes has the word before the quoted text of a literal.
var literalPrefixes = map[iceberg.Kind]string{
	iceberg.KindBoolean: "BOOLEAN ", iceberg.KindInt: "INTEGER ", iceberg.KindLong: "BIGINT ",
	iceberg.KindFloat: "REAL ", iceberg.KindDouble: "DOUBLE ", iceberg.KindDecimal: "DECIMAL ",
	iceberg.KindDate: "DATE ", iceberg.KindTime: "TIME ",
	iceberg.KindTimestamp: "TIMESTAMP ", iceberg.KindTimestamptz: "TIMESTAMP ",
	iceberg.KindTimestampNs: "TIMESTAMP ", iceberg.KindTimestamptzNs: "TIMESTAMP ",
	iceberg.KindString: "", iceberg.KindUUID: "UUID ", iceberg.KindFixed: "X", iceberg.KindBinary: "X",
}

// literal returns the SQL of a value of iceberg.Condition.
func literal(t *iceberg.Type, value string) (string, error) {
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
