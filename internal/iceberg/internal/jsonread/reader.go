// Package jsonread validates and compacts JSON, reads members of compact JSON without decoding the rest, and appends
// members to an object.
package jsonread

import (
	"slices"

	"github.com/floeberg/floeberg/internal/iceberg/formaterr"
)

// Member is a name and the raw value of an object member.
type Member struct {
	Name string
	Raw  []byte
}

// Reader decodes the members of an object. It keeps the first error in Err, and all later calls return zero
// values. Error texts match those of Iceberg's Java parsers.
type Reader struct {
	Members []Member
	Arrays  map[string][][]byte // members whose elements were stored one by one
	Err     error
}

// Object returns a reader of an object's members. The parameter "what" names the object in error messages.
func Object(raw []byte, what string) *Reader {
	r := &Reader{Members: make([]Member, 0, 8)}
	c := WalkObject(raw)
	for c.Next() {
		r.Members = append(r.Members, Member{memberName(c.Key), c.Value})
	}
	if c.Bad {
		r.Err = formaterr.Invalidf("Cannot parse %s from non-object: %s", what, Excerpt(raw))
	}
	return r
}

// commonNames interns the member names of snapshots and log entries. Each name occurs thousands of times in a document, and all
// occurrences can share one string.
var commonNames = func() map[string]string {
	names := map[string]string{}
	for _, name := range []string{
		"snapshot-id", "parent-snapshot-id", "sequence-number", "timestamp-ms", "summary", "manifest-list", "schema-id",
		"first-row-id", "added-rows", "key-id", "metadata-file", "statistics-path", "file-size-in-bytes",
		"id", "name", "required", "type", "doc",
	} {
		names[name] = name
	}
	return names
}()

func memberName(key []byte) string {
	if name, ok := commonNames[string(key)]; ok {
		return name
	}
	return string(key)
}

// Fail sets the error, unless there is one already.
func (r *Reader) Fail(format string, args ...any) {
	if r.Err == nil {
		r.Err = formaterr.Invalidf(format, args...)
	}
}

// Has reports whether a member exists, even if it is null.
func (r *Reader) Has(name string) bool {
	return slices.ContainsFunc(r.Members, func(m Member) bool { return m.Name == name })
}

// Optional returns a member unless it is missing or null.
func (r *Reader) Optional(name string) ([]byte, bool) {
	if r.Err != nil {
		return nil, false
	}
	for i := range r.Members {
		if r.Members[i].Name == name {
			return r.Members[i].Raw, !IsNull(r.Members[i].Raw)
		}
	}
	return nil, false
}

// required returns a member and fails if it is missing or null. The argument kind is for
// the message.
func (r *Reader) required(name, kind string) ([]byte, bool) {
	raw, ok := r.Optional(name)
	if !ok && r.Err == nil {
		if r.Has(name) {
			r.Fail("Cannot parse to %s value: %s: null", article(kind), name)
		} else {
			r.Fail("Cannot parse missing %s: %s", kind, name)
		}
	}
	return raw, ok
}

func article(kind string) string {
	switch kind {
	case "int":
		return "an integer"
	default:
		return "a " + kind
	}
}

// Raw returns the JSON of a required member.
func (r *Reader) Raw(name string) []byte {
	raw, ok := r.Optional(name)
	if !ok {
		r.Fail("Cannot parse missing field: %s", name)
	}
	return raw
}

func (r *Reader) toInt(name, kind string, raw []byte, bits int) int64 {
	n, ok := DecodeInt(raw, bits)
	if !ok {
		r.Fail("Cannot parse to %s value: %s: %s", article(kind), name, Excerpt(raw))
	}
	return n
}

// Int returns a required 32-bit integer.
func (r *Reader) Int(name string) int {
	if raw, ok := r.required(name, "int"); ok {
		return int(r.toInt(name, "int", raw, 32))
	}
	return 0
}

// Long returns a required 64-bit integer.
func (r *Reader) Long(name string) int64 {
	if raw, ok := r.required(name, "long"); ok {
		return r.toInt(name, "long", raw, 64)
	}
	return 0
}

// OptInt returns a 32-bit integer, or nil if it is missing or null.
func (r *Reader) OptInt(name string) *int {
	if raw, ok := r.Optional(name); ok {
		n := int(r.toInt(name, "int", raw, 32))
		return &n
	}
	return nil
}

// OptLong returns a 64-bit integer, or nil if it is missing or null.
func (r *Reader) OptLong(name string) *int64 {
	if raw, ok := r.Optional(name); ok {
		n := r.toInt(name, "long", raw, 64)
		return &n
	}
	return nil
}

func (r *Reader) toString(name string, raw []byte) string {
	s, ok := DecodeString(raw)
	if !ok {
		r.Fail("Cannot parse to a string value: %s: %s", name, Excerpt(raw))
	}
	return s
}

// String returns a required string.
func (r *Reader) String(name string) string {
	if raw, ok := r.required(name, "string"); ok {
		return r.toString(name, raw)
	}
	return ""
}

// OptString returns a string, or nil if it is missing or null.
func (r *Reader) OptString(name string) *string {
	if raw, ok := r.Optional(name); ok {
		s := r.toString(name, raw)
		return &s
	}
	return nil
}

// Bool returns a required boolean.
func (r *Reader) Bool(name string) bool {
	raw, ok := r.required(name, "boolean")
	if ok && string(raw) != "true" && string(raw) != "false" {
		r.Fail("Cannot parse to a boolean value: %s: %s", name, Excerpt(raw))
	}
	return string(raw) == "true"
}

// Array returns the elements of a required array.
func (r *Reader) Array(name string) [][]byte {
	if raw, ok := r.required(name, "list"); ok {
		return r.ToArray(name, raw)
	}
	return nil
}

// OptArray returns the elements of an array, or nil if it is missing or null.
func (r *Reader) OptArray(name string) [][]byte {
	if elems, ok := r.Arrays[name]; ok {
		return elems
	}
	if raw, ok := r.Optional(name); ok {
		return r.ToArray(name, raw)
	}
	return nil
}

// ToArray returns the elements of raw. name is for errors.
func (r *Reader) ToArray(name string, raw []byte) [][]byte {
	out := [][]byte{}
	c := WalkArray(raw)
	for c.Next() {
		out = append(out, c.Value)
	}
	if c.Bad {
		r.Fail("Cannot parse JSON array from non-array value: %s: %s", name, Excerpt(raw))
	}
	return out
}

// ParseElements parses the elements of an array. It stops after the first error.
func ParseElements[T any](r *Reader, elems [][]byte, parse func([]byte) (T, error)) []T {
	var out []T
	for _, raw := range elems {
		var elem T
		if r.Err == nil {
			elem, r.Err = parse(raw)
		}
		if r.Err != nil {
			return nil
		}
		out = append(out, elem)
	}
	return out
}

// Ints decodes elements as 32-bit integers.
func (r *Reader) Ints(name string, elems [][]byte) []int {
	out := make([]int, 0, len(elems))
	for _, raw := range elems {
		out = append(out, int(r.toInt(name, "int", raw, 32)))
	}
	return out
}

// Longs decodes elements as 64-bit integers.
func (r *Reader) Longs(name string, elems [][]byte) []int64 {
	out := make([]int64, 0, len(elems))
	for _, raw := range elems {
		out = append(out, r.toInt(name, "long", raw, 64))
	}
	return out
}

// Strings decodes elements as strings.
func (r *Reader) Strings(name string, elems [][]byte) []string {
	out := make([]string, 0, len(elems))
	for _, raw := range elems {
		s, ok := DecodeString(raw)
		if !ok {
			r.Fail("Cannot parse string from non-text value in %s: %s", name, Excerpt(raw))
		}
		out = append(out, s)
	}
	return out
}

// StringMap returns a required object of strings.
func (r *Reader) StringMap(name string) map[string]string {
	if raw, ok := r.required(name, "map"); ok {
		return r.ToStringMap(name, raw)
	}
	return nil
}

// ToStringMap decodes raw as an object of strings.
func (r *Reader) ToStringMap(name string, raw []byte) map[string]string {
	out := map[string]string{}
	c := WalkObject(raw)
	for c.Next() {
		out[string(c.Key)] = r.toString(string(c.Key), c.Value)
	}
	if c.Bad {
		r.Fail("Cannot parse string map from non-object value: %s: %s", name, Excerpt(raw))
	}
	return out
}

// CheckStringMap makes the checks of ToStringMap without building the map.
func (r *Reader) CheckStringMap(name string, raw []byte) {
	c := WalkObject(raw)
	for c.Next() {
		if c.Value[0] != '"' {
			r.Fail("Cannot parse to a string value: %s: %s", Excerpt(c.Key), Excerpt(c.Value))
		}
	}
	if c.Bad {
		r.Fail("Cannot parse string map from non-object value: %s: %s", name, Excerpt(raw))
	}
}

// Others returns the members with names other than the given ones.
func (r *Reader) Others(names []string) []Member {
	var out []Member
	for _, m := range r.Members {
		if !slices.Contains(names, m.Name) {
			out = append(out, m)
		}
	}
	return out
}
