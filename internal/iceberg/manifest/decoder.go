package manifest

import (
	"encoding/binary"
)

// decoder reads the values of one block.
type decoder struct {
	data []byte
	pos  int // of the next value
	// left is how many more values may be read. The size of the block does not limit their number, because some types take zero bytes.
	left  int
	depth int
	value [8]byte // of readValue
}

func newDecoder(data []byte) *decoder {
	const perByte = 4
	return &decoder{data: data, left: perByte * (len(data) + 1024)}
}

// enter counts a value and increases the nesting depth.
func (d *decoder) enter() error {
	if d.left--; d.left < 0 {
		return malformed("block has more values than its size allows")
	}
	if d.depth++; d.depth > maxDepth {
		return malformed("value is nested more than %d levels deep", maxDepth)
	}
	return nil
}

func (d *decoder) leave() { d.depth-- }

func (d *decoder) varint() (int64, error) {
	if d.pos < len(d.data) && d.data[d.pos] < 0x80 {
		b := int64(d.data[d.pos])
		d.pos++
		return b>>1 ^ -(b & 1), nil
	}
	v, n := binary.Varint(d.data[d.pos:])
	if n <= 0 {
		return 0, malformed("invalid varint")
	}
	d.pos += n
	return v, nil
}

// readBytes returns the next n bytes.
func (d *decoder) readBytes(n uint64) ([]byte, error) {
	if n > uint64(len(d.data)-d.pos) {
		return nil, malformed("value of %d bytes exceeds the rest of its block", n)
	}
	v := d.data[d.pos:][:n]
	d.pos += int(n)
	return v, nil
}

func (d *decoder) readLengthPrefixed() ([]byte, error) {
	n, err := d.varint()
	if err != nil {
		return nil, err
	}
	if n < 0 {
		return nil, malformed("value has a negative length")
	}
	return d.readBytes(uint64(n))
}

// unionBranch reads the branch index of a union and returns the schema of that branch. It
// returns any other schema unchanged.
func (d *decoder) unionBranch(s *schema) (*schema, error) {
	if s.kind != kindUnion {
		return s, nil
	}
	i, err := d.varint()
	if err != nil {
		return nil, err
	}
	if i < 0 || i >= int64(len(s.branches)) {
		return nil, malformed("union branch index is out of range")
	}
	// Avro does not allow unions that directly contain unions.
	if s = s.branches[i]; s.kind == kindUnion {
		return nil, malformed("invalid schema: union directly in a union")
	}
	return s, nil
}

// readInteger reads an int or a long into v. For null, it leaves v unchanged.
func (d *decoder) readInteger(s *schema, v *int64) error {
	s, err := d.unionBranch(s)
	if err != nil || s.kind == kindNull {
		return err
	}
	if s.kind != kindInt && s.kind != kindLong {
		return malformed("expected an int or a long")
	}
	*v, err = d.varint()
	return err
}

// readValue reads a value of a primitive type in Iceberg's binary single-value form. It
// returns nil for null. The result is only valid until the next call.
func (d *decoder) readValue(s *schema) ([]byte, error) {
	s, err := d.unionBranch(s)
	if err != nil {
		return nil, err
	}
	switch s.kind {
	case kindNull:
		return nil, nil
	case kindInt, kindLong:
		n, err := d.varint()
		if s.kind == kindInt {
			return binary.LittleEndian.AppendUint32(d.value[:0], uint32(n)), err
		}
		return binary.LittleEndian.AppendUint64(d.value[:0], uint64(n)), err
	case kindBoolean:
		return d.readBytes(1)
	case kindFloat:
		return d.readBytes(4)
	case kindDouble:
		return d.readBytes(8)
	case kindBytes, kindString:
		return d.readLengthPrefixed()
	case kindFixed:
		return d.readBytes(s.size)
	}
	return nil, malformed("expected a value of a primitive type")
}

// readItems calls each for every item of an array or a map; null has none. The callback must
// read or skip the item.
func (d *decoder) readItems(s *schema, each func(s *schema) error) error {
	s, err := d.unionBranch(s)
	if err != nil || s.kind == kindNull {
		return err
	}
	if s.kind != kindArray && s.kind != kindMap {
		return malformed("expected an array")
	}
	for {
		count, err := d.varint()
		if err == nil && count < 0 {
			// The size of the items in bytes follows.
			count = -count
			_, err = d.varint()
		}
		switch {
		case err != nil || count == 0:
			return err
		case count < 0:
			return malformed("invalid item count of an array or map")
		}
		for range count {
			if d.left--; d.left < 0 {
				return malformed("block has more values than its size allows")
			}
			if s.kind == kindMap {
				if _, err := d.readLengthPrefixed(); err != nil {
					return err
				}
			}
			if err := each(s.items); err != nil {
				return err
			}
		}
	}
}

// fields maps the name of each wanted field of a record to its destination.
// A *int64 or *[]byte receives the value, and a function is called to read it.
// A *[]byte becomes nil for null, and is only valid until the next value is read.
type fields map[string]any

func (d *decoder) readFields(s *schema, wanted fields) error {
	return d.readRecord(s, func(name string, s *schema) (err error) {
		switch v := wanted[name].(type) {
		case *int64:
			return d.readInteger(s, v)
		case *[]byte:
			*v, err = d.readValue(s)
			return err
		case func(*decoder, *schema) error:
			return v(d, s)
		}
		return d.skipValue(s)
	})
}

// readRecord calls each for every field of a record in order. The callback must read or
// skip the value.
func (d *decoder) readRecord(s *schema, each func(name string, s *schema) error) error {
	if err := d.enter(); err != nil {
		return err
	}
	defer d.leave()
	s, err := d.unionBranch(s)
	if err != nil {
		return err
	}
	if s.kind != kindRecord {
		return malformed("expected a record")
	}
	for _, f := range s.fields {
		if err := each(f.name, f.schema); err != nil {
			return err
		}
	}
	return nil
}

// skipValue skips a value.
func (d *decoder) skipValue(s *schema) error {
	if err := d.enter(); err != nil {
		return err
	}
	defer d.leave()
	s, err := d.unionBranch(s)
	if err != nil {
		return err
	}
	switch s.kind {
	case kindNull:
	case kindBoolean:
		_, err = d.readBytes(1)
	case kindInt, kindLong:
		_, err = d.varint()
	case kindFloat:
		_, err = d.readBytes(4)
	case kindDouble:
		_, err = d.readBytes(8)
	case kindBytes, kindString:
		_, err = d.readLengthPrefixed()
	case kindFixed:
		_, err = d.readBytes(s.size)
	case kindRecord:
		for _, f := range s.fields {
			if err := d.skipValue(f.schema); err != nil {
				return err
			}
		}
	case kindArray, kindMap:
		err = d.readItems(s, d.skipValue)
	case kindUnion:
		err = malformed("invalid schema: union directly in a union")
	}
	return err
}
