package types

import (
	"encoding/binary"
	"math"
	"math/big"
	"math/bits"
	"strings"
	"time"
	"unicode/utf8"
)

// Transform is a partition transform for a column of a certain type.
type Transform struct {
	name   string
	width  int64 // of a bucket or truncate
	source *Type
}

// TransformOf returns the transform of a partition field. It returns false if the partition value says nothing about the column.
// This is the case if the transform is void, is unknown, or has several source columns.
func (f *PartitionField) TransformOf(source *Type) (Transform, bool) {
	if len(f.SourceIDs) != 1 {
		return Transform{}, false
	}
	return newTransform(f.Transform, source)
}

// IsVoid reports whether the field's value is always null.
func (f *PartitionField) IsVoid() bool { return strings.EqualFold(f.Transform, "void") }

// ResultWithoutSource returns the type of the field's partition values. If that type depends on the type of the source column, it returns nil.
func (f *PartitionField) ResultWithoutSource() *Type {
	if t, ok := f.TransformOf(simpleTypes["timestamp"]); ok && !t.Identity() {
		return t.Result()
	}
	return nil
}

// TruncateWidth returns the width of the transform truncate, and 0 for other transforms.
func (f *PartitionField) TruncateWidth() int64 {
	if name, width, _ := parseTransform(f.Transform); name == "truncate" {
		return width
	}
	return 0
}

func newTransform(transform string, source *Type) (Transform, bool) {
	name, width, err := parseTransform(transform)
	if err != nil || !transformable(name, source.Kind) {
		return Transform{}, false
	}
	switch name {
	case "bucket", "truncate":
		return Transform{name, width, source}, width > 0
	case "identity", "year", "month", "day", "hour":
		return Transform{name, width, source}, true
	}
	return Transform{}, false
}

// Equal reports whether two transforms of a column have the same results.
func (t Transform) Equal(other Transform) bool { return t.name == other.name && t.width == other.width }

// Identity reports whether the partition value is the column's value.
func (t Transform) Identity() bool { return t.name == "identity" }

// IsBucket reports whether the transform is a bucket. Don't call Sources for a bucket: its values form no range.
func (t Transform) IsBucket() bool { return t.name == "bucket" }

// Result returns the type of the partition value.
func (t Transform) Result() *Type {
	switch t.name {
	case "identity", "truncate":
		return t.source
	case "day":
		return simpleTypes["date"]
	}
	return simpleTypes["int"]
}

// Results returns the range of the results for a range of the column's values.
func (t Transform) Results(r Range) Range {
	integer := t.name == "truncate" && (t.source.Kind == KindInt || t.source.Kind == KindLong)
	switch {
	case r.single():
		return Only(t.apply(r.Lower))
	case t.IsBucket(), integer && (!r.HasLower || t.apply(r.Lower).high > r.Lower.high): // The least integers wrap around.
		return Range{}
	}
	r.Prefix = r.Prefix && t.length(r.Upper) < t.width
	r.Lower, r.Upper = t.apply(r.Lower), t.apply(r.Upper)
	return r
}

// apply returns the result for a value.
func (t Transform) apply(v Value) Value {
	switch t.name {
	case "identity":
		return v
	case "bucket":
		return Value{high: t.Bucket(v)}
	case "truncate":
		return t.truncate(v)
	case "hour":
		return Value{high: floorDiv(v.high, t.source.perDay()/24)}
	}
	n := floorDiv(v.high, t.source.perDay())
	switch at := time.Unix(n*24*60*60, 0).UTC(); t.name {
	case "year":
		n = int64(at.Year() - 1970)
	case "month":
		n = int64(at.Year()-1970)*12 + int64(at.Month()-1)
	}
	return Value{high: n}
}

func (t Transform) truncate(v Value) Value {
	switch t.source.Kind {
	case KindString:
		end := 0
		for n := int64(0); n < t.width && end < len(v.text); n++ {
			_, size := utf8.DecodeRuneInString(v.text[end:])
			end += size
		}
		v.text = v.text[:end]
	case KindBinary:
		v.text = v.text[:min(t.length(v), t.width)]
	case KindDecimal:
		n := v.unscaled()
		return decimalValue(n.Sub(n, new(big.Int).Mod(n, big.NewInt(t.width))))
	case KindInt:
		v.high = int64(int32(floorDiv(v.high, t.width) * t.width))
	default:
		v.high = floorDiv(v.high, t.width) * t.width
	}
	return v
}

// length returns the characters of a string, or the bytes of a binary value.
func (t Transform) length(v Value) int64 {
	if t.source.Kind == KindString {
		return int64(utf8.RuneCountInString(v.text))
	}
	return int64(len(v.text))
}

// Sources returns the range of column values that map to the given range of partition values. Set roundedUp if Iceberg 0.10 or older
// may have written the partition values, because those versions rounded times before 1970 up.
func (t Transform) Sources(partitions Range, roundedUp bool) Range {
	first, last := partitions, partitions
	switch t.name {
	case "identity":
		return partitions
	case "truncate":
		t.extend(&last)
		return last
	default:
		n := partitions.Lower.high
		if roundedUp && n <= 0 && !(t.name == "day" && t.source.Kind == KindDate) {
			n = add(n, -1)
		}
		first.Lower.high = t.start(n)
		last.Upper.high = add(t.start(add(partitions.Upper.high, 1)), -1)
	}
	last.Lower = first.Lower
	return last
}

// extend widens r to include all values that truncate to r's upper bound.
func (t Transform) extend(r *Range) {
	switch t.source.Kind {
	case KindString, KindBinary:
		r.Prefix = t.length(r.Upper) >= t.width
	case KindDecimal:
		var carry uint64
		r.Upper.low, carry = bits.Add64(r.Upper.low, uint64(t.width-1), 0)
		r.Upper.high += int64(carry)
	default:
		t.extendInteger(r)
	}
}

// extendInteger is extend for an int or a long.
// Truncating the lowest values of the type underflows, so their partition value wraps around to one of the highest.
func (t Transform) extendInteger(r *Range) {
	n := r.Upper.high
	last := n + t.width - 1
	if n <= math.MaxInt32 {
		last = int64(int32(last))
	}
	switch wraps := last < n && n > 0; {
	case r.single() && wraps && n%t.width != 0:
		*r = Range{Upper: Value{high: last}, HasUpper: true}
	case !r.HasUpper || n%t.width != 0 || wraps && !r.single():
		*r = Range{}
	default:
		r.Upper.high = add(n, t.width-1)
	}
}

// start returns the first column value in period n. A period is a year, month, day or hour, depending on the transform. Period 0 begins on
// 1970-01-01.
func (t Transform) start(n int64) int64 {
	n = max(min(n, math.MaxInt32), math.MinInt32)
	perDay := t.source.perDay()
	switch t.name {
	case "hour":
		return multiply(n, perDay/24)
	case "year":
		n = floorDiv(time.Date(1970+int(n), 1, 1, 0, 0, 0, 0, time.UTC).Unix(), 24*60*60)
	case "month":
		n = floorDiv(time.Date(1970, time.Month(1+n), 1, 0, 0, 0, 0, time.UTC).Unix(), 24*60*60)
	}
	return multiply(n, perDay)
}

// Bucket returns the bucket of a column value.
func (t Transform) Bucket(v Value) int64 {
	var raw [16]byte
	var hash uint32
	switch t.source.Kind {
	case KindString, KindUUID, KindFixed, KindBinary:
		hash = murmur3(v.text)
	case KindDecimal:
		binary.BigEndian.PutUint64(raw[:8], uint64(v.high))
		binary.BigEndian.PutUint64(raw[8:], v.low)
		i := 0
		for i < 15 && (raw[i] == 0 && raw[i+1] < 0x80 || raw[i] == 0xFF && raw[i+1] >= 0x80) {
			i++ // the shortest form is hashed
		}
		hash = murmur3(raw[i:])
	case KindTimestampNs, KindTimestamptzNs:
		binary.LittleEndian.PutUint64(raw[:8], uint64(floorDiv(v.high, 1000)))
		hash = murmur3(raw[:8])
	default:
		binary.LittleEndian.PutUint64(raw[:8], uint64(v.high))
		hash = murmur3(raw[:8])
	}
	return int64(hash&math.MaxInt32) % t.width
}

// murmur3 returns the 32-bit hash of the format's specification.
func murmur3[T string | []byte](data T) uint32 {
	const c1, c2 = 0xcc9e2d51, 0x1b873593
	mix := func(k uint32) uint32 { return bits.RotateLeft32(k*c1, 15) * c2 }
	var h, k uint32
	for i := range len(data) {
		k |= uint32(data[i]) << (8 * (i % 4))
		if i%4 == 3 {
			h = bits.RotateLeft32(h^mix(k), 13)*5 + 0xe6546b64
			k = 0
		}
	}
	h ^= mix(k) ^ uint32(len(data))
	h = (h ^ h>>16) * 0x85ebca6b
	h = (h ^ h>>13) * 0xc2b2ae35
	return h ^ h>>16
}
