// Package jsonbody parses request bodies that are JSON objects. Its errors name the
// invalid field.
package jsonbody

import (
	"bytes"
	"encoding/json"
	"encoding/json/jsontext"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/floeberg/floeberg/internal/base/wording"
)

// maxQuotedNumber limits the bytes of a number that an error quotes.
const maxQuotedNumber = 32

// Malformed is returned when a request body is invalid. Its text can be sent to the
// client.
type Malformed struct {
	// Field is the path of the invalid field, or "" for the whole body.
	Field   string
	Problem string
}

// Error names the field and the problem.
func (m *Malformed) Error() string {
	if m.Field == "" {
		return "Invalid request body: " + m.Problem
	}
	return fmt.Sprintf("Invalid request body: field %q %s", m.Field, m.Problem)
}

// Fault returns a Malformed for a field.
func Fault(field, format string, args ...any) error {
	return &Malformed{Field: field, Problem: fmt.Sprintf(format, args...)}
}

// Decode parses a body that must be one JSON object. It ignores unknown fields; FindUnknown finds them.
func Decode(body []byte, into any) error {
	trimmed := bytes.TrimLeft(body, " \t\r\n")
	switch {
	case len(trimmed) == 0:
		return Fault("", "it is empty")
	case !utf8.Valid(body):
		return Fault("", "it is not valid UTF-8: convert it to UTF-8")
	case trimmed[0] != '{':
		return Fault("", "it is not a JSON object")
	}
	err := json.Unmarshal(body, into)
	var wrongType *json.UnmarshalTypeError
	var syntax *json.SyntaxError
	switch {
	case err == nil:
		return nil
	case errors.As(err, &wrongType):
		if number, is := strings.CutPrefix(wrongType.Value, "number "); is {
			return Fault(wrongType.Field, "must be an integer of at most 64 bits, not %s", wording.Shorten(number, maxQuotedNumber))
		}
		return Fault(wrongType.Field, "must be %s, not %s", typeName(wrongType), wrongType.Value)
	case errors.As(err, &syntax):
		// For a multi-byte character, encoding/json quotes only the first byte. Quote the whole character instead.
		rest := body[max(syntax.Offset, 1)-1:]
		char, _ := utf8.DecodeRune(rest)
		text := strings.Replace(syntax.Error(), "'"+string(rune(rest[0]))+"'", strconv.QuoteRune(char), 1)
		return Fault("", "%s (at byte %d)", text, syntax.Offset)
	}
	return Fault("", "%s", err)
}

// kindNames has the names that encoding/json gives to the kinds of values.
var kindNames = map[jsontext.Kind]string{'"': "string", '0': "number", 't': "bool", 'f': "bool", '[': "array", '{': "object"}

// wrongValue returns the error for the value that dec has just read. encoding/json adds no path to the errors of a type's own method.
func wrongValue[T any](dec *jsontext.Decoder, value string) error {
	path := strings.Join(slices.Collect(dec.StackPointer().Tokens()), ".")
	return &json.UnmarshalTypeError{Value: value, Type: reflect.TypeFor[T](), Field: path}
}

// typeName returns the JSON name of the type that a field must have.
func typeName(err *json.UnmarshalTypeError) string {
	t := err.Type
	for t.Kind() == reflect.Pointer {
		t = t.Elem()
	}
	switch t.Kind() {
	case reflect.String:
		return "a string"
	case reflect.Bool:
		return "true or false"
	case reflect.Slice, reflect.Array:
		return "an array"
	case reflect.Struct, reflect.Map:
		return "an object"
	}
	return "an integer"
}

// Present returns raw, or nil if the field is missing or null.
func Present(raw json.RawMessage) json.RawMessage {
	if len(raw) == 0 || string(raw) == "null" {
		return nil
	}
	return raw
}

// Values checks that no value of a map is null.
func Values(field string, in map[string]*string) (map[string]string, error) {
	out := make(map[string]string, len(in))
	for key, value := range in {
		if value == nil {
			return nil, Fault(field+"."+key, "must be a string, not null")
		}
		out[key] = *value
	}
	return out, nil
}

// Names checks that no name in a list is null.
func Names(field string, in []*string) ([]string, error) {
	out := make([]string, len(in))
	for i, name := range in {
		if name == nil {
			return nil, Fault(field, "must not hold null")
		}
		out[i] = *name
	}
	return out, nil
}
