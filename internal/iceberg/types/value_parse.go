package types

import (
	"bytes"
	"encoding/hex"
	"math/big"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/floeberg/floeberg/internal/iceberg/internal/jsonread"
)

// parseValue parses the JSON single-value form of a primitive type. A number beyond the
// range of the type becomes the nearest value.
func (t *Type) parseValue(raw []byte) (v Value, ok bool) {
	switch t.Kind {
	case KindBoolean:
		if string(raw) == "true" {
			v.high = 1
		}
		return v, v.high == 1 || string(raw) == "false"
	case KindInt:
		v.high, ok = jsonread.DecodeInt(raw, 32)
		return v, ok
	case KindLong:
		v.high, ok = jsonread.DecodeInt(raw, 64)
		return v, ok
	case KindFloat, KindDouble:
		// Whole numbers need a fraction here, because readers reject the document
		// otherwise.
		if !isNumber(raw) || !bytes.ContainsAny(raw, ".eE") {
			return v, false
		}
		return t.parseFloat(raw), true
	}
	text, ok := jsonread.DecodeString(raw)
	if !ok {
		return v, false
	}
	return t.parseText(text)
}

func isNumber(raw []byte) bool { return raw[0] == '-' || raw[0] >= '0' && raw[0] <= '9' }

// parseFloat parses a JSON number with the precision of the type.
func (t *Type) parseFloat(raw []byte) Value {
	bits := 64
	if t.Kind == KindFloat {
		bits = 32
	}
	f, _ := strconv.ParseFloat(string(raw), bits) // infinite if out of range
	return floatValue(f)
}

// parseText parses a value whose JSON form is a string.
func (t *Type) parseText(s string) (v Value, ok bool) {
	switch t.Kind {
	case KindString:
		return Value{text: s}, true
	case KindUUID:
		return parseUUID(s)
	case KindFixed, KindBinary:
		raw, err := hex.DecodeString(s)
		return Value{text: string(raw)}, err == nil && (t.Kind == KindBinary || len(raw) == t.length)
	case KindDecimal:
		v, _, ok := t.parseDecimal(s)
		return v, ok && decimalScale(s) == t.scale
	case KindTime:
		nanos, ok := parseClock(s)
		return Value{high: nanos / int64(time.Microsecond)}, ok
	case KindTimestamptz, KindTimestamptzNs:
		if s, ok = strings.CutSuffix(s, "+00:00"); !ok {
			return v, false
		}
	}
	return t.parseDateTime(s)
}

func parseUUID(s string) (Value, bool) {
	if len(s) != 36 || s[8] != '-' || s[13] != '-' || s[18] != '-' || s[23] != '-' {
		return Value{}, false
	}
	raw, err := hex.DecodeString(strings.ReplaceAll(s, "-", ""))
	return Value{text: string(raw)}, err == nil && len(raw) == 16
}

var decimalText = regexp.MustCompile(`^[+-]?(\d+\.?\d*|\.\d+)([eE][+-]?\d{1,3})?$`)

// parseDecimal parses a decimal with any scale. If exact is false, the type has no such
// value, and v is the next smaller one.
func (t *Type) parseDecimal(s string) (v Value, exact, ok bool) {
	if !decimalText.MatchString(s) {
		return v, false, false
	}
	n, ok := new(big.Rat).SetString(s)
	if ok {
		n.Mul(n, new(big.Rat).SetInt(tenTo(t.scale)))
		v = decimalValue(new(big.Int).Div(n.Num(), n.Denom()))
	}
	return v, ok && n.IsInt(), ok
}

// decimalScale returns the scale of a valid decimal: the number of fraction digits minus the
// exponent.
func decimalScale(s string) int {
	mantissa, exponent, _ := strings.Cut(strings.ToLower(s), "e")
	_, fraction, _ := strings.Cut(mantissa, ".")
	n, _ := strconv.Atoi(exponent)
	return len(fraction) - n
}

// parseDateTime parses a date, or a date and a time, in units of the type since 1970.
func (t *Type) parseDateTime(s string) (v Value, ok bool) {
	perDay := t.perDay()
	date, clock, hasClock := strings.Cut(s, "T")
	if perDay == 0 || hasClock != (t.Kind != KindDate) {
		return v, false
	}
	days, ok := parseDate(date)
	if !ok || !hasClock {
		return Value{high: days}, ok
	}
	nanos, ok := parseClock(clock)
	return Value{high: add(multiply(days, perDay), nanos/(24*int64(time.Hour)/perDay))}, ok
}

// parseDate returns the days since 1970. Years outside 0000 to 9999 have a sign and more
// digits.
func parseDate(s string) (days int64, ok bool) {
	year := 0
	signed := s != "" && (s[0] == '-' || s[0] == '+')
	if signed {
		i := strings.IndexByte(s[1:], '-') + 1
		if i < 5 || i > 10 {
			return 0, false
		}
		n, err := strconv.Atoi(s[1:i])
		if err != nil || s[1] == '+' || s[1] == '-' {
			return 0, false
		}
		if year = n; s[0] == '-' {
			year = -n
		}
		// The calendar repeats every 400 years, so the last four digits determine leap
		// years.
		s = s[i-4:]
	}
	at, err := time.Parse("2006-01-02", s)
	if err != nil {
		return 0, false
	}
	if signed {
		at = time.Date(year, at.Month(), at.Day(), 0, 0, 0, 0, time.UTC)
	}
	return floorDiv(at.Unix(), 24*60*60), true
}

// parseClock returns the nanoseconds since midnight.
func parseClock(s string) (nanos int64, ok bool) {
	clock, fraction, found := strings.Cut(s, ".")
	if found && (len(fraction) > 9 || strings.Trim(fraction, "0123456789") != "") {
		return 0, false
	}
	for _, layout := range []string{"15:04:05", "15:04"} {
		at, err := time.Parse(layout, clock)
		if err != nil {
			continue
		}
		nanos, _ = strconv.ParseInt((fraction + "000000000")[:9], 10, 64)
		nanos += int64(at.Sub(at.Truncate(24 * time.Hour)))
		return nanos, len(clock) == len(layout) && (!found || layout == "15:04:05")
	}
	return 0, false
}
