package thrift

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"slices"
)

// The size and depth limits of a message. A response with a hundred tables takes a few megabytes at most, and nests six
// levels deep.
const (
	maxBytes = 64 << 20
	maxDepth = 32
)

// version is in the first two bytes of each message.
const version = 0x8001

// The kinds of messages.
const (
	Call      = 1
	Reply     = 2
	Exception = 3
)

// Message is a call or its response.
type Message struct {
	Kind     byte
	Method   string
	Sequence int32
	Body     Struct
}

// Encode returns the bytes of the message.
func (m Message) Encode() []byte {
	b := appendText(binary.BigEndian.AppendUint32(nil, version<<16|uint32(m.Kind)), m.Method)
	return append(binary.BigEndian.AppendUint32(b, uint32(m.Sequence)), m.Body.Value().raw...)
}

// Begins reports whether a message can begin with these bytes.
func Begins(b []byte) bool { return len(b) >= 2 && binary.BigEndian.Uint16(b) == version }

// Read reads one message, and no byte after it. It makes many small reads, so r should be buffered.
func Read(r io.Reader) (Message, error) {
	s := scanner{from: r}
	head := s.number(4)
	if s.err == nil && head>>16 != version {
		return Message{}, errors.New("it is not in Thrift's binary protocol")
	}
	m := Message{Kind: byte(head), Method: s.value(TypeText, 0).Text(), Sequence: int32(s.number(4))}
	m.Body = s.value(TypeStruct, 0).Struct()
	return m, s.err
}

// scanner finds the end of each encoded value, and validates the value. After an error, its methods return zero values.
type scanner struct {
	from io.Reader // nil when rescanning bytes that were already validated
	buf  []byte
	at   int
	err  error
}

// advance consumes the next n bytes, reading them if necessary. It reports whether it succeeded.
func (s *scanner) advance(n int64) bool {
	if s.err == nil && n > int64(maxBytes-s.at) {
		s.err = fmt.Errorf("it is longer than %d MiB", maxBytes>>20)
	}
	for s.err == nil && len(s.buf) < s.at+int(n) {
		have, more := len(s.buf), min(s.at+int(n)-len(s.buf), 64<<10)
		s.buf = slices.Grow(s.buf, more)[:have+more]
		if _, s.err = io.ReadFull(s.from, s.buf[have:]); errors.Is(s.err, io.EOF) {
			s.err = io.ErrUnexpectedEOF
		}
	}
	if s.err == nil {
		s.at += int(n)
	}
	return s.err == nil
}

// number reads a big-endian unsigned integer of up to four bytes. A negative length thus becomes a huge one, and fails
// the size limit.
func (s *scanner) number(bytes int) (n int64) {
	if s.advance(int64(bytes)) {
		for _, b := range s.buf[s.at-bytes : s.at] {
			n = n<<8 | int64(b)
		}
	}
	return n
}

// fixedSizes maps each fixed-size type (bool, byte, double, the three integers and UUID) to its size in bytes.
var fixedSizes = [256]int64{2: 1, 3: 1, 4: 8, 6: 2, TypeI32: 4, TypeI64: 8, 16: 16}

func (s *scanner) value(t Type, depth int) Value {
	start := s.at
	switch {
	case s.err != nil:
	case depth > maxDepth:
		s.err = fmt.Errorf("it is nested more than %d deep", maxDepth)
	case fixedSizes[t] > 0:
		s.advance(fixedSizes[t])
	case t == TypeText:
		s.advance(s.number(4))
	case t == TypeStruct:
		for field := Type(s.number(1)); field != typeStop; field = Type(s.number(1)) {
			s.advance(2)
			s.value(field, depth+1)
		}
	case t == TypeList, t == typeSet:
		s.elements(depth, Type(s.number(1)))
	case t == TypeMap:
		s.elements(depth, Type(s.number(1)), Type(s.number(1)))
	default:
		s.err = fmt.Errorf("it has a value of the unknown type %d", t)
	}
	if s.err != nil {
		return Value{}
	}
	return Value{t, s.buf[start:s.at:s.at]}
}

// elements reads the element count of a container, and then the elements. Each element consists of one value for each
// of the given types.
func (s *scanner) elements(depth int, types ...Type) {
	n := s.number(4)
	if n > maxBytes {
		s.advance(n) // record the size error now, since each element takes at least one byte
	}
	for ; n > 0 && s.err == nil; n-- {
		for _, t := range types {
			s.value(t, depth+1)
		}
	}
}
