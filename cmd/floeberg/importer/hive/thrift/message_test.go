package thrift_test

import (
	"bytes"
	"errors"
	"io"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/cmd/floeberg/importer/hive/thrift"
)

// head is the beginning of a reply to the method "m", with the sequence number 7.
const head = "\x80\x01\x00\x02" + "\x00\x00\x00\x01m" + "\x00\x00\x00\x07"

// everyType is a reply with a field of each type.
const everyType = head +
	"\x02\x00\x01\x01" + // bool
	"\x03\x00\x02\xff" + // byte
	"\x04\x00\x03\x3f\xf0\x00\x00\x00\x00\x00\x00" + // double
	"\x06\x00\x04\x00\x01" + // i16
	"\x08\x00\x05\xff\xff\xff\xfe" +
	"\x0a\x00\x06\x00\x00\x00\x01\x00\x00\x00\x00" +
	"\x0b\x00\x07\x00\x00\x00\x02ab" +
	"\x0c\x00\x08" + "\x0b\x00\x01\x00\x00\x00\x01c\x00" +
	"\x0d\x00\x09\x0b\x0b\x00\x00\x00\x01" + "\x00\x00\x00\x01k\x00\x00\x00\x01v" +
	"\x0e\x00\x0a\x08\x00\x00\x00\x01\x00\x00\x00\x05" + // set
	"\x0f\x00\x0b\x0b\x00\x00\x00\x02" + "\x00\x00\x00\x01x\x00\x00\x00\x00" +
	"\x10\x00\x0c0123456789abcdef" + // UUID
	"\x00"

func TestEveryType(t *testing.T) {
	t.Parallel()
	r := strings.NewReader(everyType + "next")
	m, err := thrift.Read(r)
	if err != nil || m.Kind != thrift.Reply || m.Method != "m" || m.Sequence != 7 || r.Len() != len("next") {
		t.Fatalf("got %+v, %v, with %d bytes left", m, err, r.Len())
	}
	b := m.Body
	if b[5].Int() != -2 || b[6].Int() != 1<<32 || b[7].Text() != "ab" || b[8].Struct()[1].Text() != "c" ||
		!maps.Equal(b[9].Map(), map[string]string{"k": "v"}) || !slices.Equal(b[11].Texts(), []string{"x", ""}) {
		t.Errorf("wrong values in %+v", b)
	}
	b[5], b[6], b[7], b[8] = thrift.I32(-2), thrift.I64(1<<32), thrift.Text("ab"), thrift.Struct{1: thrift.Text("c")}.Value()
	b[9], b[11] = thrift.Map(map[string]string{"k": "v"}), thrift.Texts([]string{"x", ""})
	if got := string(m.Encode()); got != everyType {
		t.Errorf("encoded as %q", got)
	}
}

func TestCutMessages(t *testing.T) {
	t.Parallel()
	for n := range len(everyType) {
		if _, err := thrift.Read(strings.NewReader(everyType[:n])); !errors.Is(err, io.ErrUnexpectedEOF) {
			t.Errorf("%d bytes: %v", n, err)
		}
	}
}

var invalid = map[string]string{
	"HTTP/1.1 400 Bad Request":                                         "not in Thrift's binary protocol",
	head + "\x0b\x00\x00\x7f\xff\xff\xff":                              "longer than 64 MiB",
	head + "\x0b\x00\x00\xff\xff\xff\xff":                              "longer than 64 MiB",
	head + "\x0f\x00\x00\x0c\x7f\xff\xff\xff":                          "longer than 64 MiB",
	head + "\x0f\x00\x00\x00\x00\x00\x00\x01":                          "unknown type 0",
	head + "\x63\x00\x00":                                              "unknown type 99",
	head + strings.Repeat("\x0c\x00\x01", 40):                          "nested more than 32 deep",
	head + "\x0f\x00\x00" + strings.Repeat("\x0f\x00\x00\x00\x01", 40): "nested more than 32 deep",
}

func TestInvalidMessages(t *testing.T) {
	t.Parallel()
	for message, want := range invalid {
		if _, err := thrift.Read(strings.NewReader(message)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %v, want %s", message, err, want)
		}
	}
}

// FuzzRead checks that every decoder can be called on every value of a valid message, and that encoding preserves the message.
func FuzzRead(f *testing.F) {
	f.Add([]byte(everyType))
	for _, message := range slices.Sorted(maps.Keys(invalid)) {
		f.Add([]byte(message))
	}
	f.Fuzz(func(t *testing.T, input []byte) {
		m, err := thrift.Read(bytes.NewReader(input))
		if err != nil {
			return
		}
		decodeAll(m.Body.Value())
		encoded := m.Encode()
		again, err := thrift.Read(bytes.NewReader(encoded))
		if err != nil || len(encoded) > len(input) || !bytes.Equal(again.Encode(), encoded) {
			t.Errorf("%q is encoded as %q: %v", input, encoded, err)
		}
	})
}

func decodeAll(v thrift.Value) {
	_, _, _, _ = v.Int(), v.Text(), v.Texts(), v.Map()
	for _, field := range v.Struct() {
		decodeAll(field)
	}
	for of := range thrift.Type(17) {
		for element := range v.List(of) {
			decodeAll(element)
		}
	}
}
