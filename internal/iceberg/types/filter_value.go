package types

import (
	"encoding/hex"
	"math"
	"math/big"
	"regexp"
	"strings"
	"time"

	"github.com/floeberg/floeberg/internal/iceberg/internal/jsonread"
)

// filterValue converts a client's literal to a value of the column type t. Clients don't know the column's type yet when they send
// a literal, so it arrives as the user wrote it. A number may be text, a date or timestamp may be a count of days or microseconds,
// and a decimal may have any scale. If exact is false, the type can't represent the literal, and v is the next smaller value.
func (t *Type) filterValue(l literal) (v Value, exact, ok bool) {
	text, isText := jsonread.DecodeString(l.raw)
	if !isText {
		text = string(l.raw)
	}
	switch t.Kind {
	case KindBoolean:
		v, ok = t.parseValue([]byte(strings.ToLower(text)))
	case KindInt, KindLong:
		v, ok = parseWhole(text)
	case KindFloat, KindDouble:
		if l.dataType != nil && l.dataType.Kind == KindFloat {
			t = l.dataType
		}
		v, ok = t.parseFloatText(text)
	case KindDecimal:
		return t.parseDecimal(text)
	case KindDate, KindTime, KindTimestamp, KindTimestamptz, KindTimestampNs, KindTimestamptzNs:
		if isText {
			return t.parseTime(text)
		}
		v, ok = t.countedTime(l)
	case KindUUID:
		if raw, err := hex.DecodeString(text); err == nil && isText && len(raw) == 16 {
			return Value{text: string(raw)}, true, true
		}
		v, ok = t.parseValue(l.raw)
	default:
		v, ok = t.parseValue(l.raw)
	}
	return v, ok, ok
}

// parseWhole parses a whole number of 64 bits. It refuses fractions, because some clients round them and others don't.
func parseWhole(text string) (Value, bool) {
	if n, ok := jsonread.DecodeInt([]byte(text), 64); ok {
		return Value{high: n}, true
	}
	if !decimalText.MatchString(text) {
		return Value{}, false
	}
	n, ok := new(big.Rat).SetString(text)
	if !ok || !n.IsInt() || !n.Num().IsInt64() {
		return Value{}, false
	}
	return Value{high: n.Num().Int64()}, true
}

var infinityText = regexp.MustCompile(`^[+-]?(?i:inf|infinity)$`)

// parseFloatText parses a number or an infinity. NaN is not a literal: filters have is-nan for it.
func (t *Type) parseFloatText(text string) (Value, bool) {
	if !decimalText.MatchString(text) && !infinityText.MatchString(text) {
		return Value{}, false
	}
	return t.parseFloat([]byte(text)), true
}

// countedTime converts a numeric literal to a time value. The number counts days for a date, and microseconds for the
// other types.
func (t *Type) countedTime(l literal) (v Value, ok bool) {
	if l.dataType != nil && l.dataType.perDay() != 0 && (l.dataType.perDay() != t.perDay() || t.nanos()) {
		return v, false // The literal's declared type uses a different time unit.
	}
	v.high, ok = jsonread.DecodeInt(l.raw, 64)
	if !t.nanos() {
		return v, ok
	}
	// Java may send a number that already counts nanoseconds. Multiplying such a number by 1000 overflows, so the number is rejected. The only
	// exception is a time within a few months of 1970, which does not overflow.
	v.high = multiply(v.high, 1000)
	return v, ok && v.high != math.MaxInt64 && v.high != math.MinInt64
}

func (t *Type) nanos() bool { return t.perDay() == 24*int64(time.Hour) }

// parseTime parses a date, a time or a timestamp. A timestamp without an offset is in UTC, as PyIceberg sends it. For a date
// column, a timestamp is reduced to its day, as in Iceberg's libraries.
func (t *Type) parseTime(text string) (v Value, exact, ok bool) {
	date, clock, hasClock := strings.Cut(text, "T")
	offset := 0
	if i := strings.IndexAny(clock, "Z+-"); i >= 0 && (t.Kind == KindTimestamptz || t.Kind == KindTimestamptzNs) {
		zone, err := time.Parse("Z07:00", clock[i:])
		if err != nil {
			return v, false, false
		}
		_, offset = zone.Zone()
		clock = clock[:i]
	}
	switch {
	case t.Kind == KindTime:
		clock = text
		v, ok = t.parseText(text)
	case t.Kind == KindDate:
		_, valid := parseClock(clock)
		v, ok = t.parseDateTime(date)
		return v, true, ok && (valid || !hasClock)
	default:
		v, ok = t.parseDateTime(date + "T" + clock)
		v.high = add(v.high, -int64(offset)*(t.perDay()/(24*60*60)))
	}
	nanos, _ := parseClock(clock)
	return v, t.nanos() || nanos%1000 == 0, ok
}
