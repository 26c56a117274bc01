package manifest

import (
	"bytes"
	"compress/bzip2"
	"compress/flate"
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"io"
	"strings"
	"sync"

	"github.com/klauspost/compress/snappy"
	"github.com/klauspost/compress/zstd"
)

// decompressor returns a block decompressed. It uses the memory of dst, which is empty, or that of the block.
type decompressor func(dst, block []byte) ([]byte, error)

func decompressorFor(codec string) (decompressor, error) {
	switch codec {
	case "", "null":
		return func(_, block []byte) ([]byte, error) { return block, nil }, nil
	case "deflate":
		return inflate, nil
	case "bzip2":
		return func(dst, block []byte) ([]byte, error) {
			return readBlock(dst, bzip2.NewReader(bytes.NewReader(block)))
		}, nil
	case "snappy":
		return decompressSnappy, nil
	case "zstandard":
		return decompressZstd, nil
	}
	const shown = 32
	if len(codec) > shown {
		codec = codec[:shown]
	}
	return nil, fmt.Errorf("%w: unknown codec %q (supported: null, deflate, bzip2, snappy, zstandard)", ErrUnsupported, strings.ToValidUTF8(codec, "?"))
}

func tooLarge() error { return malformed("block is larger than %d bytes", maxBlockBytes) }

// readBlock reads all of a decompressing reader.
func readBlock(dst []byte, in io.Reader) ([]byte, error) {
	out := bytes.NewBuffer(dst)
	n, err := io.Copy(out, io.LimitReader(in, maxBlockBytes+1))
	switch {
	case err != nil:
		return nil, malformed("cannot decompress block: %v", err)
	case n > maxBlockBytes:
		return nil, tooLarge()
	}
	return out.Bytes(), nil
}

// inflater is the result of flate.NewReader.
type inflater interface {
	io.Reader
	flate.Resetter
}

// inflaters are reused, because each has a window of 32 KiB, and PyIceberg writes a block for each entry.
var inflaters = sync.Pool{New: func() any { return flate.NewReader(bytes.NewReader(nil)) }}

func inflate(dst, block []byte) ([]byte, error) {
	r, _ := inflaters.Get().(inflater)
	defer inflaters.Put(r)
	if err := r.Reset(bytes.NewReader(block), nil); err != nil {
		return nil, err
	}
	return readBlock(dst, r)
}

// decompressSnappy reads a snappy block and the CRC-32 checksum that follows it.
func decompressSnappy(dst, block []byte) ([]byte, error) {
	const sumBytes = 4
	if len(block) < sumBytes {
		return nil, malformed("block has no checksum")
	}
	body, sum := block[:len(block)-sumBytes], binary.BigEndian.Uint32(block[len(block)-sumBytes:])
	n, err := snappy.DecodedLen(body)
	switch {
	case err != nil:
		return nil, malformed("cannot decompress block: %v", err)
	case n > maxBlockBytes:
		return nil, tooLarge()
	}
	out, err := snappy.Decode(dst[:cap(dst)], body)
	switch {
	case err != nil:
		return nil, malformed("cannot decompress block: %v", err)
	case crc32.ChecksumIEEE(out) != sum:
		return nil, malformed("block checksum does not match")
	}
	return out, nil
}

// zstdDecoder is shared by all files and created on first use.
var zstdDecoder = sync.OnceValues(func() (*zstd.Decoder, error) {
	return zstd.NewReader(nil, zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxMemory(maxBlockBytes), zstd.WithDecoderLowmem(true))
})

func decompressZstd(dst, block []byte) ([]byte, error) {
	d, err := zstdDecoder()
	if err != nil {
		return nil, err
	}
	out, err := d.DecodeAll(block, dst)
	if err != nil {
		return nil, malformed("cannot decompress block: %v", err)
	}
	return out, nil
}
