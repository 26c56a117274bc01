// Package thrift reads and writes Thrift's strict binary protocol.
//
// This package is used instead of Apache's library for two reasons.
//
// First, a Value keeps the bytes that it was read from, so a table can be written back to any version of Hive without losing fields. The
// library's generated structs drop unknown fields, and without these structs the library reads only single numbers and strings.
//
// Second, this package allocates memory only for the bytes that arrive, not for the lengths that a message announces.
package thrift

import (
	"encoding/binary"
	"iter"
	"maps"
	"slices"
)

// Type is the type of a value.
type Type byte

// The types that the metastore's calls use.
const (
	TypeI32    Type = 8
	TypeI64    Type = 10
	TypeText   Type = 11
	TypeStruct Type = 12
	TypeMap    Type = 13
	TypeList   Type = 15

	typeStop Type = 0 // ends a struct
	typeSet  Type = 14
)

// Value is a valid Thrift value in encoded form. A decoding method, such as Int or Text, returns a zero value if the Value has a different
// type.
type Value struct {
	Type Type
	raw  []byte
}

// Struct has the fields of a struct by their ids.
type Struct map[int16]Value

// I32 encodes a number or an enum.
func I32(n int32) Value { return Value{TypeI32, binary.BigEndian.AppendUint32(nil, uint32(n))} }

// I64 encodes a number.
func I64(n int64) Value { return Value{TypeI64, binary.BigEndian.AppendUint64(nil, uint64(n))} }

// Text encodes a string.
func Text(s string) Value { return Value{TypeText, appendText(nil, s)} }

func appendText(b []byte, s string) []byte {
	return append(binary.BigEndian.AppendUint32(b, uint32(len(s))), s...)
}

// List encodes a list of values of one type.
func List(of Type, values ...Value) Value {
	raw := binary.BigEndian.AppendUint32([]byte{byte(of)}, uint32(len(values)))
	for _, v := range values {
		raw = append(raw, v.raw...)
	}
	return Value{TypeList, raw}
}

// Texts encodes a list of strings.
func Texts(texts []string) Value {
	values := make([]Value, len(texts))
	for i, s := range texts {
		values[i] = Text(s)
	}
	return List(TypeText, values...)
}

// TextSet encodes a set of strings. texts must not contain duplicates.
func TextSet(texts []string) Value { return Value{typeSet, Texts(texts).raw} }

// Map encodes a map of strings.
func Map(m map[string]string) Value {
	raw := binary.BigEndian.AppendUint32([]byte{byte(TypeText), byte(TypeText)}, uint32(len(m)))
	for _, key := range slices.Sorted(maps.Keys(m)) {
		raw = appendText(appendText(raw, key), m[key])
	}
	return Value{TypeMap, raw}
}

// Value encodes the struct.
func (s Struct) Value() Value {
	var raw []byte
	for _, id := range slices.Sorted(maps.Keys(s)) {
		raw = append(binary.BigEndian.AppendUint16(append(raw, byte(s[id].Type)), uint16(id)), s[id].raw...)
	}
	return Value{TypeStruct, append(raw, byte(typeStop))}
}

// Int decodes a number of 32 or 64 bits.
func (v Value) Int() int64 {
	switch v.Type {
	case TypeI32:
		return int64(int32(binary.BigEndian.Uint32(v.raw)))
	case TypeI64:
		return int64(binary.BigEndian.Uint64(v.raw))
	}
	return 0
}

// Text decodes a string.
func (v Value) Text() string {
	if v.Type != TypeText {
		return ""
	}
	return string(v.raw[4:])
}

// IsListOf reports whether the value is a list with the given element type.
func (v Value) IsListOf(of Type) bool { return v.Type == TypeList && Type(v.raw[0]) == of }

// List returns the elements of a list. If v is not a list with the given element type, the sequence is empty.
func (v Value) List(of Type) iter.Seq[Value] {
	return func(yield func(Value) bool) {
		if !v.IsListOf(of) {
			return
		}
		for s := (scanner{buf: v.raw, at: 5}); s.at < len(v.raw) && yield(s.value(of, 0)); {
		}
	}
}

// Texts decodes a list of strings.
func (v Value) Texts() (texts []string) {
	for element := range v.List(TypeText) {
		texts = append(texts, element.Text())
	}
	return texts
}

// Map decodes a map of strings. The result is never nil.
func (v Value) Map() map[string]string {
	m := map[string]string{}
	if v.Type != TypeMap || Type(v.raw[0]) != TypeText || Type(v.raw[1]) != TypeText {
		return m
	}
	for s := (scanner{buf: v.raw, at: 6}); s.at < len(v.raw); {
		key := s.value(TypeText, 0).Text()
		m[key] = s.value(TypeText, 0).Text()
	}
	return m
}

// Struct decodes a struct. The result is never nil.
func (v Value) Struct() Struct {
	fields := Struct{}
	if v.Type != TypeStruct {
		return fields
	}
	s := scanner{buf: v.raw}
	for t := Type(s.number(1)); t != typeStop; t = Type(s.number(1)) {
		id := int16(s.number(2))
		fields[id] = s.value(t, 0)
	}
	return fields
}
