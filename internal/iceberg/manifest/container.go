package manifest

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"errors"
	"io"
	"slices"
)

const (
	// maxBlockBytes limits the size of a block, both compressed and decompressed. Writers
	// end a block after 64 KiB or a hundred objects.
	maxBlockBytes = 64 << 20
	// maxHeaderBytes limits the size of the file header, which contains the table schema.
	maxHeaderBytes = 16 << 20
	// maxHeaderEntries limits the number of metadata entries in the header.
	maxHeaderEntries = 1024
	syncBytes        = 16
)

var magic = []byte("Obj\x01")

// container reads an Avro object container file.
type container struct {
	in         *bufio.Reader
	schema     *schema
	fixed      []*schema // types whose encoding is not yet known
	decompress decompressor
	sync       [syncBytes]byte
	packed     []byte // the current block with its sync marker
	plain      []byte
}

// openContainer reads the file header.
func openContainer(r io.Reader) (*container, error) {
	f := &container{in: bufio.NewReader(r)}
	header, err := f.readHeader()
	if err != nil {
		return nil, err
	}
	if f.schema, f.fixed, err = schemaOf(header["avro.schema"]); err != nil {
		return nil, err
	}
	if f.decompress, err = decompressorFor(string(header["avro.codec"])); err != nil {
		return nil, err
	}
	_, err = io.ReadFull(f.in, f.sync[:])
	return f, unexpectedEnd(err)
}

// HeaderSchema returns the JSON of the table's schema in the header of a manifest, or nil if there is none.
func HeaderSchema(r io.Reader) ([]byte, error) {
	header, err := (&container{in: bufio.NewReader(r)}).readHeader()
	return header["schema"], err
}

// readHeader reads the magic bytes and the metadata map of the file header.
func (f *container) readHeader() (map[string][]byte, error) {
	begin := make([]byte, len(magic))
	if _, err := io.ReadFull(f.in, begin); err != nil {
		return nil, unexpectedEnd(err)
	}
	if !bytes.Equal(begin, magic) {
		return nil, malformed("missing magic bytes")
	}
	values := make(map[string][]byte)
	left := int64(maxHeaderBytes)
	one := func() ([]byte, error) {
		n, err := f.varint()
		if err != nil {
			return nil, err
		}
		if n < 0 || n > left {
			return nil, malformed("header value of %d bytes exceeds the limit", n)
		}
		left -= n
		return f.read(nil, int(n))
	}
	for {
		count, err := f.varint()
		if err != nil {
			return nil, err
		}
		if count == 0 {
			return values, nil
		}
		if count < 0 {
			// A negative count is followed by the size of the entries in bytes. Only a reader that skips the entries needs that size.
			count = -count
			if _, err := f.varint(); err != nil {
				return nil, err
			}
		}
		for range count {
			name, err := one()
			if err != nil {
				return nil, err
			}
			if len(values) == maxHeaderEntries {
				return nil, malformed("header has more than %d entries", maxHeaderEntries)
			}
			if values[string(name)], err = one(); err != nil {
				return nil, err
			}
		}
	}
}

// nextBlock reads the next block and returns its number of objects. It returns io.EOF
// after the last block.
func (f *container) nextBlock() (*decoder, int64, error) {
	if _, err := f.in.Peek(1); err != nil {
		return nil, 0, err // includes io.EOF
	}
	objects, err := f.varint()
	if err != nil {
		return nil, 0, err
	}
	size, err := f.varint()
	if err != nil {
		return nil, 0, err
	}
	if objects < 0 || size < 0 || size > maxBlockBytes {
		return nil, 0, malformed("invalid block header: %d objects, %d bytes", objects, size)
	}
	if f.packed, err = f.read(f.packed, int(size)+syncBytes); err != nil {
		return nil, 0, err
	}
	if !bytes.Equal(f.packed[size:], f.sync[:]) {
		return nil, 0, malformed("sync marker does not match after a block")
	}
	if f.plain, err = f.decompress(f.plain[:0], f.packed[:size]); err != nil {
		return nil, 0, err
	}
	if f.fixed != nil && !f.fits(objects) {
		// Iceberg's Java library writes a length before each partition value of type fixed, so read these values as type bytes.
		for _, s := range f.fixed {
			s.kind = kindBytes
		}
	}
	f.fixed = nil
	return newDecoder(f.plain), objects, nil
}

// read reads n bytes into a buffer. The buffer grows with the bytes received, because an announced size may be false.
func (f *container) read(buffer []byte, n int) ([]byte, error) {
	for buffer = buffer[:0]; len(buffer) < n; {
		have := len(buffer)
		more := min(n-have, max(have, 1<<16))
		buffer = slices.Grow(buffer, more)[:have+more]
		if _, err := io.ReadFull(f.in, buffer[have:]); err != nil {
			return nil, unexpectedEnd(err)
		}
	}
	return buffer, nil
}

// fits reports whether the current block has exactly this number of objects of the schema.
func (f *container) fits(objects int64) bool {
	d := newDecoder(f.plain)
	for range objects {
		if d.skipValue(f.schema) != nil {
			return false
		}
	}
	return d.pos == len(d.data)
}

func (f *container) varint() (int64, error) {
	raw, err := f.in.Peek(binary.MaxVarintLen64)
	v, n := binary.Varint(raw)
	switch {
	case n > 0:
		_, err = f.in.Discard(n)
		return v, err
	case n == 0 && err != nil:
		return 0, unexpectedEnd(err)
	}
	return 0, malformed("invalid varint")
}

// unexpectedEnd replaces io.EOF within a header or block by ErrMalformed.
func unexpectedEnd(err error) error {
	if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
		return malformed("unexpected end of file")
	}
	return err
}
