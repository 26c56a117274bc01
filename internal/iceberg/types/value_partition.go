package types

import (
	"math"
	"strconv"
	"strings"
	"unicode/utf8"
)

const microsPerDay = 24 * 60 * 60 * 1_000_000

// avroUnits maps Avro's date and timestamp types to their units per day.
// Dates are included because a date column may have been promoted to a timestamp.
var avroUnits = map[string]int64{
	"int": 1, "int/date": 1,
	"long/timestamp-millis": microsPerDay / 1000, "long/local-timestamp-millis": microsPerDay / 1000,
	"long/timestamp-micros": microsPerDay, "long/local-timestamp-micros": microsPerDay,
	"long/timestamp-nanos": microsPerDay * 1000, "long/local-timestamp-nanos": microsPerDay * 1000,
}

// ReadPartition decodes a manifest's partition value. avro is the value's Avro type, such as "int" or "long/timestamp-millis". It
// returns false unless the value converts exactly to a value of t.
func (t *Type) ReadPartition(raw, avro string) (v Value, ok bool) {
	physical, logical, _ := strings.Cut(avro, "/")
	switch physical {
	case "int":
		return t.partitionNumber(int64(int32(littleEndian(raw))), avro)
	case "long":
		return t.partitionNumber(littleEndian(raw), avro)
	case "boolean":
		ok = t.Kind == KindBoolean
	case "float", "double":
		v, ok = t.ReadValue(raw)
		return v, ok && t.IsFloat() && (t.Kind == KindDouble || v == floatValue(float64(float32(v.float()))))
	case "string", "bytes", "fixed":
		switch t.Kind {
		case KindString:
			ok = (logical == "" || physical == "string") && utf8.ValidString(raw)
		case KindUUID:
			if physical == "string" {
				return parseUUID(raw)
			}
			ok = logical == "" || logical == "uuid"
		case KindFixed, KindBinary:
			ok = logical == "" && (t.Kind == KindBinary || len(raw) == t.length)
		case KindDecimal:
			ok = physical != "string" && (logical == "" || logical == "decimal("+strconv.Itoa(t.scale)+")")
		}
	}
	if !ok {
		return v, false
	}
	return t.ReadValue(raw)
}

// partitionNumber converts an int or a long of Avro to the unit of the type.
func (t *Type) partitionNumber(n int64, avro string) (v Value, ok bool) {
	plain, small := avro == "int" || avro == "long", n == int64(int32(n))
	switch t.Kind {
	case KindInt:
		ok = plain && small
	case KindLong:
		ok = plain
	case KindDate:
		ok = (plain || avro == "int/date") && small
	case KindTime:
		if avro == "int/time-millis" {
			n *= 1000
		}
		ok = (avro == "long" || avro == "long/time-micros" || avro == "int/time-millis") && n >= 0 && n < microsPerDay
	case KindTimestamp, KindTimestamptz, KindTimestampNs, KindTimestamptzNs:
		switch from, to := avroUnits[avro], t.perDay(); {
		case avro == "long" || from == to:
			ok = true
		case from > to:
			n, ok = n/(from/to), n%(from/to) == 0
		case from > 0:
			n = multiply(n, to/from)
			ok = n != math.MaxInt64 && n != math.MinInt64
		}
	}
	return Value{high: n}, ok
}
