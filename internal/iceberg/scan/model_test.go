package scan_test

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/floeberg/floeberg/internal/iceberg/types"
)

// This file has a second, simple implementation of types, transforms and filters. A value is
// nil, a bool, an int64, a float64 or a string; a decimal is its unscaled value.

// kind is a column type with sample values.
type kind struct {
	name    string
	samples []any
	avro    string                  // type of the partition value
	encode  func(any) (any, []byte) // returns a value's Avro form and its binary single-value form
	literal func(any) []string      // returns a value's JSON forms
	// promoted is the type to which the column may change.
	promoted *kind
	// perDay is the number of the type's units in one day. It is set for dates and timestamps.
	perDay     int64
	transforms []string
}

func text(s string) string { raw, _ := json.Marshal(s); return string(raw) }

func int4(v any) (any, []byte) {
	n := int32(v.(int64))
	return n, binary.LittleEndian.AppendUint32(nil, uint32(n))
}

func int8s(v any) (any, []byte) {
	return v, binary.LittleEndian.AppendUint64(nil, uint64(v.(int64)))
}

func stringBytes(v any) (any, []byte) { return v, []byte(v.(string)) }
func fixedBytes(v any) (any, []byte)  { return []byte(v.(string)), []byte(v.(string)) }

func numberText(v any) []string { return []string{fmt.Sprint(v)} }

func hexText(v any) []string {
	return []string{text(strings.ToUpper(hex.EncodeToString([]byte(v.(string)))))}
}

// instant returns a function that lists the JSON forms of a date or timestamp: a string, and a number of days or
// microseconds. Only the string can express nanoseconds exactly.
func instant(perDay int64, layout string) func(any) []string {
	return func(v any) []string {
		n := v.(int64)
		day := n / perDay
		if n%perDay < 0 {
			day--
		}
		at := time.Unix(day*86400, (n-day*perDay)*(86400e9/perDay)).UTC()
		forms := []string{text(at.Format(layout))}
		switch {
		case perDay < 86400e9:
			forms = append(forms, fmt.Sprint(n))
		case n%1000 == 0:
			forms = append(forms, fmt.Sprint(n/1000))
		}
		return forms
	}
}

var (
	bucketAnd = func(more ...string) []string { return append(more, "identity", "bucket[3]", "void") }
	times     = bucketAnd("year", "month", "day", "hour")

	longKind = &kind{
		name: "long", samples: []any{int64(-7), int64(-1), int64(0), int64(3), int64(10), int64(11), int64(math.MaxInt32), int64(math.MinInt64), int64(math.MaxInt64)},
		avro: `"long"`, encode: int8s, literal: numberText, transforms: bucketAnd("truncate[10]"),
	}
	intKind = &kind{
		name: "int", samples: []any{int64(-7), int64(-1), int64(0), int64(3), int64(10), int64(11), int64(math.MaxInt32), int64(math.MinInt32)},
		avro: `"int"`, encode: int4, literal: numberText, transforms: bucketAnd("truncate[10]"), promoted: longKind,
	}
	doubleKind = &kind{
		name: "double", samples: []any{-1.5, math.Copysign(0, -1), 0.0, 2.25, 1e10, math.NaN(), math.Inf(1)},
		avro: `"double"`,
		encode: func(v any) (any, []byte) {
			return v, binary.LittleEndian.AppendUint64(nil, math.Float64bits(v.(float64)))
		},
		literal: func(v any) []string {
			number := strconv.FormatFloat(v.(float64), 'e', -1, 64)
			return []string{number, text(number)}
		},
		transforms: []string{"identity"},
	}
	kinds = []*kind{
		longKind, intKind, doubleKind,
		{
			name: "float", samples: doubleKind.samples, avro: `"float"`, literal: doubleKind.literal, transforms: doubleKind.transforms, promoted: doubleKind,
			encode: func(v any) (any, []byte) {
				f := float32(v.(float64))
				return f, binary.LittleEndian.AppendUint32(nil, math.Float32bits(f))
			},
		},
		{
			name: "decimal(9, 2)", samples: []any{int64(-12345), int64(-100), int64(-1), int64(0), int64(7), int64(255), int64(999999999)},
			avro: `{"type":"fixed","name":"d%d","size":4}`, transforms: bucketAnd("truncate[50]"),
			encode: func(v any) (any, []byte) {
				raw := binary.BigEndian.AppendUint32(nil, uint32(int32(v.(int64))))
				short := raw
				for len(short) > 1 && (short[0] == 0 && short[1] < 0x80 || short[0] == 0xFF && short[1] >= 0x80) {
					short = short[1:]
				}
				return raw, short
			},
			literal: func(v any) []string {
				n := v.(int64)
				sign := ""
				if n < 0 {
					n, sign = -n, "-"
				}
				return []string{text(fmt.Sprintf("%s%d.%02d", sign, n/100, n%100))}
			},
		},
		{name: "date", samples: []any{int64(-400), int64(-1), int64(0), int64(1), int64(58), int64(59), int64(18262)}, avro: `{"type":"int","logicalType":"date"}`, encode: int4, literal: instant(1, "2006-01-02"), perDay: 1, transforms: bucketAnd("year", "month", "day")},
		{name: "time", samples: []any{int64(0), int64(1), int64(3600e6), int64(86400e6 - 1)}, avro: `"long"`, encode: int8s, transforms: bucketAnd(), literal: func(v any) []string {
			return []string{text(time.UnixMicro(v.(int64)).UTC().Format("15:04:05.000000")), fmt.Sprint(v)}
		}},
		{name: "timestamp", samples: instantsOf(86400e6), avro: `"long"`, encode: int8s, literal: instant(86400e6, "2006-01-02T15:04:05.000000"), perDay: 86400e6, transforms: times},
		{name: "timestamptz", samples: instantsOf(86400e6), avro: `"long"`, encode: int8s, literal: instant(86400e6, "2006-01-02T15:04:05.000000-07:00"), perDay: 86400e6, transforms: times},
		{name: "timestamp_ns", samples: instantsOf(86400e9), avro: `"long"`, encode: int8s, literal: instant(86400e9, "2006-01-02T15:04:05.000000000"), perDay: 86400e9, transforms: times},
		{name: "string", samples: []any{"", "a", "ab", "abc", "abcd", "ac", "b", "é", "éa", "z\U0010FFFF"}, avro: `"string"`, encode: stringBytes, literal: func(v any) []string { return []string{text(v.(string))} }, transforms: bucketAnd("truncate[2]")},
		{name: "uuid", samples: []any{"0123456789abcdef", "\x00123456789abcdef", "\xFF123456789abcdef", "\x80123456789abcdef"}, avro: `{"type":"fixed","name":"u%d","size":16}`, encode: fixedBytes, transforms: bucketAnd(), literal: func(v any) []string {
			h := hex.EncodeToString([]byte(v.(string)))
			return []string{text(h[:8] + "-" + h[8:12] + "-" + h[12:16] + "-" + h[16:20] + "-" + h[20:])}
		}},
		{name: "fixed[2]", samples: []any{"ab", "\x00\x01", "\xFF\x00"}, avro: `{"type":"fixed","name":"f%d","size":2}`, encode: fixedBytes, literal: hexText, transforms: bucketAnd()},
		{name: "binary", samples: []any{"", "\x00", "a", "ab", "abc", "\xFF\xFF\x01"}, avro: `"bytes"`, encode: stringBytes, literal: hexText, transforms: bucketAnd("truncate[2]")},
		{name: "boolean", samples: []any{true, false}, avro: `"boolean"`, transforms: []string{"identity"}, literal: numberText, encode: func(v any) (any, []byte) {
			if v.(bool) {
				return v, []byte{1}
			}
			return v, []byte{0}
		}},
	}
)

func instantsOf(perDay int64) []any {
	return []any{-40 * perDay, -perDay, -perDay / 2, int64(-1), int64(0), int64(1), perDay / 24, perDay - 1, perDay, 59 * perDay, 18262*perDay + perDay/3}
}

// transformed applies a transform, and returns the result with the kind that says how to encode it. If oldWriter is set, it rounds
// times before 1970 up, as old writers did.
func transformed(transform string, k *kind, v any, oldWriter bool) (any, *kind) {
	name, rest, _ := strings.Cut(transform, "[")
	width, _ := strconv.ParseInt(strings.TrimSuffix(rest, "]"), 10, 64)
	result := intKind
	if name == "identity" || name == "truncate" {
		result = k
	}
	if v == nil || name == "void" {
		return nil, result
	}
	switch name {
	case "identity":
		return v, result
	case "bucket":
		return bucketOf(k, v, transform), result
	case "truncate":
		switch v := v.(type) {
		case int64:
			if v -= (v%width + width) % width; k == intKind {
				v = int64(int32(v))
			}
			return v, result
		case string:
			if k.name == "binary" {
				return v[:min(len(v), int(width))], result
			}
			for n := range v {
				if int64(utf8.RuneCountInString(v[:n])) == width {
					return v[:n], result
				}
			}
			return v, result
		}
	}
	return timeOf(name, k.perDay, v.(int64), oldWriter), result
}

func timeOf(name string, perDay, n int64, oldWriter bool) int64 {
	day := n / perDay
	if n%perDay < 0 {
		day--
	}
	at := time.Unix(day*86400, (n-day*perDay)*(86400e9/perDay)).UTC()
	var out int64
	var start time.Time
	switch name {
	case "year":
		out, start = int64(at.Year()-1970), time.Date(at.Year(), 1, 1, 0, 0, 0, 0, time.UTC)
	case "month":
		out, start = int64(at.Year()-1970)*12+int64(at.Month()-1), time.Date(at.Year(), at.Month(), 1, 0, 0, 0, 0, time.UTC)
	case "day":
		out, start = day, at.Truncate(24*time.Hour)
	case "hour":
		out, start = int64(math.Floor(float64(at.Unix())/3600)), at.Truncate(time.Hour)
	}
	if oldWriter && out < 0 && !at.Equal(start) {
		out++
	}
	return out
}

// bucketOf uses the product's hash, which TestBucket compares with the specification.
func bucketOf(k *kind, v any, transform string) int64 {
	t := typeOf(k.name)
	f := types.PartitionField{SourceIDs: []int{1}, Transform: transform}
	bucket, _ := f.TransformOf(t)
	_, raw := k.encode(v)
	value, _ := t.ReadValue(string(raw))
	return bucket.Bucket(value)
}

func compare(a, b any) int {
	switch a := a.(type) {
	case bool:
		return cmp.Compare(fmt.Sprint(a), fmt.Sprint(b))
	case int64:
		return cmp.Compare(a, b.(int64))
	case float64:
		return cmp.Compare(a, b.(float64))
	}
	return strings.Compare(a.(string), b.(string))
}

func isNaN(v any) bool {
	f, ok := v.(float64)
	return ok && math.IsNaN(f)
}

// expr is a filter. A comparison has the JSON texts of its values, too.
type expr struct {
	op          string
	left, right *expr
	column      int
	// transform is the transform to apply to the column, or "" for none. kind is the column's type.
	transform string
	kind      *kind
	values    []any
	texts     []string
}

// json encodes the filter as JSON. It refers to columns by name, or by field id if names is nil.
func (e *expr) json(names []string) string {
	switch e.op {
	case "true", "false":
		return e.op
	case "and", "or":
		return fmt.Sprintf(`{"type":%q,"left":%s,"right":%s}`, e.op, e.left.json(names), e.right.json(names))
	case "not":
		return fmt.Sprintf(`{"type":"not","child":%s}`, e.left.json(names))
	}
	ref := fmt.Sprintf(`{"type":"reference","id":%d}`, e.column+1)
	if names != nil {
		ref = fmt.Sprintf(`{"type":"reference","name":%q}`, names[e.column])
	}
	if name, width, ok := strings.Cut(strings.TrimSuffix(e.transform, "]"), "["); ok {
		ref = fmt.Sprintf(`{"type":"apply","function":%q,"arguments":[%s,%s]}`, name, width, ref)
	} else if name != "" {
		ref = fmt.Sprintf(`{"type":"apply","function":%q,"arguments":[%s]}`, name, ref)
	}
	switch {
	case len(e.values) == 0:
		return fmt.Sprintf(`{"type":%q,"child":%s}`, e.op, ref)
	case e.op == "in" || e.op == "not-in":
		return fmt.Sprintf(`{"type":%q,"child":%s,"values":[%s]}`, e.op, ref, strings.Join(e.texts, ","))
	}
	return fmt.Sprintf(`{"type":%q,"left":%s,"right":%s}`, e.op, ref, e.texts[0])
}

var opposite = map[string]string{
	"is-null": "not-null", "not-null": "is-null", "is-nan": "not-nan", "not-nan": "is-nan", "lt": "gt-eq", "gt-eq": "lt", "gt": "lt-eq", "lt-eq": "gt",
	"eq": "not-eq", "not-eq": "eq", "in": "not-in", "not-in": "in", "starts-with": "not-starts-with", "not-starts-with": "starts-with",
}

// meaning has the semantics with which a reader evaluates a filter: whether null matches not-eq, and whether -0.0 is
// less than 0.0, as in Java.
type meaning struct{ nullDiffers, zerosDiffer bool }

func (e *expr) matches(row []any, m meaning, negated bool) bool {
	switch e.op {
	case "true", "false":
		return (e.op == "true") != negated
	case "not":
		return e.left.matches(row, m, !negated)
	case "and", "or":
		l, r := e.left.matches(row, m, negated), e.right.matches(row, m, negated)
		if (e.op == "and") != negated {
			return l && r
		}
		return l || r
	}
	op, v := e.op, row[e.column]
	if negated {
		op = opposite[op]
	}
	if e.transform != "" {
		v, _ = transformed(e.transform, e.kind, v, false)
	}
	order := func(x any) int {
		if f, ok := v.(float64); ok && m.zerosDiffer && f == 0 && x.(float64) == 0 {
			return cmp.Compare(math.Copysign(1, f), math.Copysign(1, x.(float64)))
		}
		return compare(v, x)
	}
	in := func() bool {
		for _, x := range e.values {
			if order(x) == 0 {
				return true
			}
		}
		return false
	}
	switch {
	case op == "is-null" || op == "not-null":
		return (v == nil) == (op == "is-null")
	case v == nil:
		return m.nullDiffers && strings.HasPrefix(op, "not-")
	case op == "is-nan" || op == "not-nan":
		return isNaN(v) == (op == "is-nan")
	case isNaN(v):
		return strings.HasPrefix(op, "not-")
	}
	switch op {
	case "lt":
		return order(e.values[0]) < 0
	case "lt-eq":
		return order(e.values[0]) <= 0
	case "gt":
		return order(e.values[0]) > 0
	case "gt-eq":
		return order(e.values[0]) >= 0
	case "eq", "in":
		return in()
	case "not-eq", "not-in":
		return !in()
	}
	return strings.HasPrefix(v.(string), e.values[0].(string)) == (op == "starts-with")
}

// parseResidual parses a residual filter. It resolves each literal by looking up its JSON text in the original filters.
func (d *drawnTable) parseResidual(raw []byte, from ...*expr) (*expr, error) {
	if s := string(raw); s == "true" || s == "false" {
		return &expr{op: s}, nil
	}
	var j struct {
		Type               string
		Term               any
		Left, Right, Value json.RawMessage
		Values             []json.RawMessage
	}
	decoder := json.NewDecoder(bytes.NewReader(raw))
	decoder.DisallowUnknownFields()
	if err := decoder.Decode(&j); err != nil {
		return nil, err
	}
	e := &expr{op: j.Type}
	if j.Term == nil {
		var err error
		if e.left, err = d.parseResidual(j.Left, from...); err == nil {
			e.right, err = d.parseResidual(j.Right, from...)
		}
		return e, err
	}
	if term, ok := j.Term.(map[string]any); ok {
		j.Term, e.transform = term["term"], term["transform"].(string)
	}
	e.column = slices.Index(d.names, j.Term.(string))
	e.kind = d.now[e.column]
	if j.Value != nil {
		j.Values = append(j.Values, j.Value)
	}
	for _, value := range j.Values {
		v, ok := valueOf(string(value), e, from...)
		if !ok {
			return nil, fmt.Errorf("%s is not a value of the filter", value)
		}
		e.values = append(e.values, v)
	}
	return e, nil
}

func valueOf(text string, like *expr, from ...*expr) (any, bool) {
	for _, e := range from {
		if e == nil {
			continue
		}
		for i := range e.texts {
			if e.column == like.column && e.transform == like.transform && e.texts[i] == text {
				return e.values[i], true
			}
		}
		if v, ok := valueOf(text, like, e.left, e.right); ok {
			return v, true
		}
	}
	return nil, false
}
