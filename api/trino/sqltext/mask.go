package sqltext

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/floeberg/floeberg/authz/restriction"
	"github.com/floeberg/floeberg/internal/iceberg/types"
)

// null is the mask that hides a value of any type. Trino converts each mask to its column's type, provided that the conversion is lossless.
const null = "NULL"

// mask returns the SQL that replaces the value of a field, or "" if nothing in it is masked.
func (r *Restrictions) mask(f types.Field, value string) string {
	if action := r.bound.MaskOf(f.ID); action != "" {
		return apply(action, f.Type, value)
	}
	if f.Type.Kind != types.KindStruct {
		return ""
	}
	parts, masked := make([]string, len(f.Type.Fields)), false
	for i, inner := range f.Type.Fields {
		part := fmt.Sprintf("%s[%d]", value, i+1)
		mask := r.mask(inner, part)
		parts[i], masked = cmp.Or(mask, part), masked || mask != ""
	}
	if !masked {
		return ""
	}
	return "IF(" + value + " IS NOT NULL, ROW(" + strings.Join(parts, ", ") + "))"
}

// apply returns the SQL that applies a masking action to value. The action was checked against the type when the restrictions were bound
// to the schema.
func apply(action restriction.Action, t *types.Type, value string) string {
	switch action {
	case restriction.MaskToFixedValue:
		return fixedValue(t)
	case restriction.SHA256QueryLocal:
		return fixedValue(t) // It needs a secret salt, and Trino shows the SQL of masks to its users.
	case restriction.MaskAlphanum:
		return alphanum(value)
	case restriction.ShowFirst4:
		return "concat(substr(" + value + ", 1, 4), " + alphanum("substr("+value+", 5)") + ")"
	case restriction.ShowLast4:
		hidden := "greatest(length(" + value + ") - 4, 0)"
		return "concat(" + alphanum("substr("+value+", 1, "+hidden+")") + ", substr(" + value + ", " + hidden + " + 1))"
	case restriction.TruncateToYear:
		return "date_trunc('year', " + value + ")"
	case restriction.TruncateToMonth:
		return "date_trunc('month', " + value + ")"
	case restriction.SHA256Global:
		if form, ok := hashes[t.Kind]; ok {
			return fmt.Sprintf(form, value)
		}
	}
	return null
}

func alphanum(value string) string {
	return "regexp_replace(regexp_replace(" + value + ", '[^0-9(),.@-]', 'x'), '[0-9]', 'n')"
}

// hashes maps each type to the SQL format string of its SHA-256 mask. An integer is hashed as little-endian bytes, and the hash is read
// back in the same byte order.
var hashes = map[types.Kind]string{
	types.KindString: "lower(to_hex(sha256(to_utf8(%s))))",
	types.KindBinary: "sha256(%s)",
	types.KindInt:    "from_big_endian_32(reverse(substr(sha256(reverse(to_big_endian_32(%s))), 1, 4)))",
	types.KindLong:   "from_big_endian_64(reverse(substr(sha256(reverse(to_big_endian_64(%s))), 1, 8)))",
}

var fixedValues = map[types.Kind]string{
	types.KindBoolean: "false", types.KindInt: "0", types.KindLong: "0", types.KindFloat: "REAL '0'", types.KindDouble: "DOUBLE '0'",
	types.KindDate: "DATE '1970-01-01'", types.KindTime: "TIME '00:00:00'",
	types.KindTimestamp: "TIMESTAMP '1970-01-01 00:00:00'", types.KindTimestamptz: "TIMESTAMP '1970-01-01 00:00:00 UTC'",
	types.KindTimestampNs: "TIMESTAMP '1970-01-01 00:00:00'", types.KindTimestamptzNs: "TIMESTAMP '1970-01-01 00:00:00 UTC'",
	types.KindString: "'XXXXXXXX'", types.KindUUID: "UUID '00000000-0000-0000-0000-000000000000'", types.KindBinary: "X''",
	types.KindList: "ARRAY[]", types.KindMap: "MAP()",
}

func fixedValue(t *types.Type) string {
	switch t.Kind {
	case types.KindDecimal:
		return "CAST(0 AS " + t.String() + ")"
	case types.KindFixed:
		return "rpad(X'', " + strings.Trim(t.String(), "fixed[]") + ", X'00')"
	case types.KindStruct:
		parts := make([]string, len(t.Fields))
		for i, f := range t.Fields {
			parts[i] = fixedValue(f.Type)
		}
		return "ROW(" + strings.Join(parts, ", ") + ")"
	}
	return cmp.Or(fixedValues[t.Kind], null)
}
