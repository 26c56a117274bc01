package types

import (
	"encoding/binary"
	"fmt"
	"math"
)

// avroTypes has the Avro types of the kinds without parameters.
var avroTypes = map[Kind]string{
	KindBoolean: `"boolean"`, KindInt: `"int"`, KindLong: `"long"`, KindFloat: `"float"`, KindDouble: `"double"`,
	KindString: `"string"`, KindBinary: `"bytes"`,
	KindDate:          `{"type":"int","logicalType":"date"}`,
	KindTime:          `{"type":"long","logicalType":"time-micros"}`,
	KindTimestamp:     `{"type":"long","logicalType":"timestamp-micros","adjust-to-utc":false}`,
	KindTimestamptz:   `{"type":"long","logicalType":"timestamp-micros","adjust-to-utc":true}`,
	KindTimestampNs:   `{"type":"long","logicalType":"timestamp-nanos","adjust-to-utc":false}`,
	KindTimestamptzNs: `{"type":"long","logicalType":"timestamp-nanos","adjust-to-utc":true}`,
}

// AvroType returns the Avro schema of partition values of the type. Some types need a name, which must be unique in the
// file. It returns false if the type can't be a partition value, and for fixed, whose encoding differs between libraries.
func (t *Type) AvroType(name string) (string, bool) {
	switch t.Kind {
	case KindUUID:
		return fmt.Sprintf(`{"type":"fixed","name":%q,"size":16,"logicalType":"uuid"}`, name), true
	case KindDecimal:
		return fmt.Sprintf(`{"type":"fixed","name":%q,"size":%d,"logicalType":"decimal","precision":%d,"scale":%d}`,
			name, t.avroDecimalBytes(), t.length, t.scale), true
	}
	text, ok := avroTypes[t.Kind]
	return text, ok
}

// avroDecimalBytes returns the fewest bytes that hold all values of a decimal type.
func (t *Type) avroDecimalBytes() int { return tenTo(t.length).BitLen()/8 + 1 }

// AppendAvro appends a value in the encoding of AvroType. It cuts a decimal that has too many digits for the type.
func (t *Type) AppendAvro(dst []byte, v Value) []byte {
	switch t.Kind {
	case KindString, KindBinary:
		return append(binary.AppendVarint(dst, int64(len(v.text))), v.text...)
	case KindDecimal:
		return append(dst, v.twosComplement()[16-t.avroDecimalBytes():]...)
	case KindBoolean, KindFloat, KindDouble, KindUUID:
		return append(dst, t.Bound(v)...)
	}
	return binary.AppendVarint(dst, v.high)
}

// Bound returns a value in the binary single-value form. The result is never nil.
func (t *Type) Bound(v Value) []byte {
	switch t.Kind {
	case KindString, KindBinary, KindFixed, KindUUID:
		return append([]byte{}, v.text...)
	case KindBoolean:
		return []byte{byte(v.high)}
	case KindInt, KindDate:
		return binary.LittleEndian.AppendUint32(nil, uint32(v.high))
	case KindFloat:
		return binary.LittleEndian.AppendUint32(nil, math.Float32bits(float32(v.float())))
	case KindDouble:
		return binary.LittleEndian.AppendUint64(nil, math.Float64bits(v.float()))
	case KindDecimal:
		b := v.twosComplement()
		for len(b) > 1 && b[0] == byte(int8(b[1])>>7) {
			b = b[1:]
		}
		return b
	}
	return binary.LittleEndian.AppendUint64(nil, uint64(v.high))
}

// twosComplement returns the 16 bytes of a decimal's unscaled value, big-endian.
func (v Value) twosComplement() []byte {
	return binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64(nil, uint64(v.high)), v.low)
}
