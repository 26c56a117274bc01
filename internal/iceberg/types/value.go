package types

import (
	"fmt"
	"math"
	"math/big"
	"strconv"
	"strings"
	"time"

	"github.com/floeberg/floeberg/internal/iceberg/internal/jsonread"
)

// Value is a value of a primitive type. Values of the same type can be compared.
type Value struct {
	// high is a number, a date or a time. A floating-point number is mapped to an integer that sorts in the same order, with -0.0 before 0.0.
	high int64
	low  uint64 // lower half of a decimal
	text string // strings, UUIDs and bytes
}

// NaN is the value of all floating-point numbers that are not a number.
var NaN = Value{high: math.MaxInt64, low: 1}

var (
	negativeZero = floatValue(math.Copysign(0, -1))
	positiveZero = floatValue(0)
)

// Compare returns -1, 0 or 1. Strings and bytes are compared as unsigned bytes.
func (v Value) Compare(other Value) int {
	switch {
	case v.high != other.high:
		if v.high < other.high {
			return -1
		}
		return 1
	case v.low != other.low:
		if v.low < other.low {
			return -1
		}
		return 1
	}
	return strings.Compare(v.text, other.text)
}

// Int returns the value of an integer type.
func (v Value) Int() int64 { return v.high }

// WithoutSignOfZero returns 0.0 for the floating-point number -0.0, and other numbers unchanged.
func (v Value) WithoutSignOfZero() Value {
	if v == negativeZero {
		return positiveZero
	}
	return v
}

// HasPrefix reports whether a string begins with another.
func (v Value) HasPrefix(prefix Value) bool { return strings.HasPrefix(v.text, prefix.text) }

func floatValue(f float64) Value {
	if f != f {
		return NaN
	}
	bits := int64(math.Float64bits(f))
	if bits < 0 {
		bits ^= math.MaxInt64
	}
	return Value{high: bits}
}

func (v Value) float() float64 {
	switch {
	case v == NaN:
		return math.NaN()
	case v.high < 0:
		return math.Float64frombits(uint64(v.high ^ math.MaxInt64))
	}
	return math.Float64frombits(uint64(v.high))
}

// perDay returns the number of units in a day for dates and timestamps, and 0 for other
// types.
func (t *Type) perDay() int64 {
	switch t.Kind {
	case KindDate:
		return 1
	case KindTimestamp, KindTimestamptz:
		return 24 * int64(time.Hour/time.Microsecond)
	case KindTimestampNs, KindTimestamptzNs:
		return 24 * int64(time.Hour)
	}
	return 0
}

// ReadValue decodes the binary single-value form, in which manifests have bounds and
// partition values. It also accepts the form of a type that can be promoted to t.
func (t *Type) ReadValue(raw string) (v Value, ok bool) {
	switch t.Kind {
	case KindString, KindBinary, KindFixed:
		return Value{text: raw}, true
	case KindUUID:
		return Value{text: raw}, len(raw) == 16
	case KindDecimal:
		return readDecimal(raw)
	case KindBoolean:
		return Value{high: littleEndian(raw)}, len(raw) == 1
	case KindFloat, KindDouble:
		switch len(raw) {
		case 4:
			return floatValue(float64(math.Float32frombits(uint32(littleEndian(raw))))), true
		case 8:
			return floatValue(math.Float64frombits(uint64(littleEndian(raw)))), true
		}
	case KindInt, KindLong, KindDate, KindTime, KindTimestamp, KindTimestamptz, KindTimestampNs, KindTimestamptzNs:
		switch len(raw) {
		case 4:
			n := int64(int32(littleEndian(raw)))
			if perDay := t.perDay(); perDay > 0 {
				n = multiply(n, perDay) // a date that was promoted to a timestamp
			}
			return Value{high: n}, true
		case 8:
			return Value{high: littleEndian(raw)}, true
		}
	}
	return Value{}, false
}

func littleEndian(raw string) int64 {
	var n uint64
	for i := range min(len(raw), 8) {
		n |= uint64(raw[i]) << (8 * i)
	}
	return int64(n)
}

// readDecimal reads the unscaled value, a big-endian number in two's complement.
func readDecimal(raw string) (Value, bool) {
	if len(raw) == 0 || len(raw) > 16 {
		return Value{}, false
	}
	v := Value{high: int64(int8(raw[0])) >> 7}
	v.low = uint64(v.high)
	for _, b := range []byte(raw) {
		v.high = v.high<<8 | int64(v.low>>56)
		v.low = v.low<<8 | uint64(b)
	}
	return v, true
}

// decimalValue converts n to a 128-bit Value. It clamps a number that is too large for that.
func decimalValue(n *big.Int) Value {
	if n.BitLen() > 127 {
		return Value{high: int64(n.Sign()) * math.MaxInt64}
	}
	if n.Sign() < 0 {
		n = new(big.Int).Add(n, new(big.Int).Lsh(big.NewInt(1), 128))
	}
	v, _ := readDecimal(string(n.FillBytes(make([]byte, 16))))
	return v
}

// unscaled returns the unscaled value of a decimal.
func (v Value) unscaled() *big.Int {
	n := new(big.Int).Lsh(big.NewInt(v.high), 64)
	return n.Add(n, new(big.Int).SetUint64(v.low))
}

// AppendValue appends the JSON single-value form.
func (t *Type) AppendValue(dst []byte, v Value) []byte {
	switch t.Kind {
	case KindBoolean:
		return strconv.AppendBool(dst, v.high != 0)
	case KindInt, KindLong:
		return strconv.AppendInt(dst, v.high, 10)
	case KindFloat, KindDouble:
		f, bits := v.float(), 64
		if t.Kind == KindFloat {
			bits = 32
		}
		text := strconv.FormatFloat(f, 'g', -1, bits)
		switch {
		case v == NaN:
			return jsonread.AppendString(dst, text)
		case math.IsInf(f, 0):
			// Readers require a JSON number, and round 1e999 to infinity.
			text = strings.Replace(strings.TrimPrefix(text, "+"), "Inf", "1e999", 1)
		case !strings.ContainsAny(text, ".e"):
			text += ".0" // Readers require a fraction.
		}
		return append(dst, text...)
	}
	return jsonread.AppendString(dst, t.valueText(v))
}

// valueText returns the text of a value whose JSON form is a string.
func (t *Type) valueText(v Value) string {
	switch t.Kind {
	case KindString:
		return v.text
	case KindUUID:
		return fmt.Sprintf("%x-%x-%x-%x-%x", v.text[:4], v.text[4:6], v.text[6:8], v.text[8:10], v.text[10:])
	case KindFixed, KindBinary:
		return fmt.Sprintf("%X", v.text)
	case KindDecimal:
		return new(big.Rat).SetFrac(v.unscaled(), tenTo(t.scale)).FloatString(t.scale)
	case KindTime:
		return time.UnixMicro(v.high).UTC().Format(timeLayout)
	}
	perDay := t.perDay()
	if perDay == 0 {
		return ""
	}
	days := floorDiv(v.high, perDay)
	at := time.Unix(days*24*60*60, (v.high-days*perDay)*(24*int64(time.Hour)/perDay)).UTC()
	text := at.Format("2006-01-02")
	if at.Year() > 9999 {
		text = "+" + text
	}
	if t.Kind == KindDate {
		return text
	}
	text += "T" + at.Format(timeLayout)
	if t.Kind == KindTimestamptz || t.Kind == KindTimestamptzNs {
		text += "+00:00"
	}
	return text
}

const timeLayout = "15:04:05.999999999"

func tenTo(n int) *big.Int { return new(big.Int).Exp(big.NewInt(10), big.NewInt(int64(n)), nil) }

func floorDiv(a, b int64) int64 {
	q := a / b
	if a%b < 0 {
		q--
	}
	return q
}

// multiply returns the product, clamped to the range of int64. The factor b must be positive.
func multiply(a, b int64) int64 {
	switch {
	case a > math.MaxInt64/b:
		return math.MaxInt64
	case a < math.MinInt64/b:
		return math.MinInt64
	}
	return a * b
}

// add returns the sum, clamped to the range of int64.
func add(a, b int64) int64 {
	switch {
	case b > 0 && a > math.MaxInt64-b:
		return math.MaxInt64
	case b < 0 && a < math.MinInt64-b:
		return math.MinInt64
	}
	return a + b
}
