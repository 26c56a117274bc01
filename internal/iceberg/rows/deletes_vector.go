package rows

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"hash/crc32"
	"io"

	"github.com/RoaringBitmap/roaring/v2"

	"github.com/floeberg/floeberg/internal/iceberg/scan"
)

const (
	vectorMagic = "\xD1\xD3\x39\x64"
	// maxDeletionVectorBytes is more than a vector for maxRecords rows needs.
	maxDeletionVectorBytes = 160 << 20
)

func isDeletionVector(f *scan.File) bool {
	return f.Content == scan.PositionDeletes && f.Format == "puffin"
}

// fetchDeletionVector returns the blob of a data file's deletion vector.
func fetchDeletionVector(ctx context.Context, store Store, f *scan.File, dataPath string) ([]byte, error) {
	if f.ReferencedFile != dataPath {
		return nil, refuse("the deletion vector is for the data file %q", f.ReferencedFile)
	}
	if f.ContentOffset < 0 || f.ContentSize < 12 || f.ContentSize > maxDeletionVectorBytes {
		return nil, damaged("the manifest has a deletion vector of %d bytes at offset %d", f.ContentSize, f.ContentOffset)
	}
	return store.ReadRange(ctx, f.Path, f.ContentOffset, int(f.ContentSize))
}

// decodeDeletionVector sets the positions of a deletion vector in mask. The blob in the Puffin file
// has a length, a magic number, a bitmap and a checksum.
func decodeDeletionVector(blob []byte, f *scan.File, mask *rowMask) error {
	body, checksum := blob[4:len(blob)-4], binary.BigEndian.Uint32(blob[len(blob)-4:])
	bitmap, ok := bytes.CutPrefix(body, []byte(vectorMagic))
	switch {
	case !ok || int64(binary.BigEndian.Uint32(blob)) != int64(len(body)):
		return damaged("there is no deletion vector of %d bytes at offset %d", f.ContentSize, f.ContentOffset)
	case crc32.ChecksumIEEE(body) != checksum:
		return damaged("the deletion vector has a wrong checksum")
	}
	positions, rest, err := readBitmaps(bitmap, mask)
	if err == nil && (len(rest) > 0 || positions != f.Records) {
		return damaged("the deletion vector has %d positions and %d more bytes, but %d positions by the manifest", positions, len(rest), f.Records)
	}
	return err
}

// readBitmaps sets the positions of a 64-bit Roaring bitmap in mask. It returns the number of positions, and the bytes after
// the bitmap. The bitmap is a list of 32-bit bitmaps, each preceded by the upper 32 bits of its positions. readBitmaps reads
// one 32-bit bitmap at a time, because package roaring64 would hold them all, which takes many times their encoded size.
func readBitmaps(data []byte, mask *rowMask) (positions int64, rest []byte, err error) {
	if len(data) < 8 {
		return 0, nil, invalidBitmap(io.ErrUnexpectedEOF)
	}
	rest, last := data[8:], int64(-1)
	for range binary.LittleEndian.Uint64(data) {
		if len(rest) < 4 {
			return 0, nil, invalidBitmap(io.ErrUnexpectedEOF)
		}
		upper := int64(binary.LittleEndian.Uint32(rest)) << 32
		bitmap, size, err := readBitmap(rest[4:])
		if err != nil {
			return 0, nil, invalidBitmap(err)
		}
		for lower := range roaring.Values(bitmap) {
			position := upper + int64(lower)
			if position <= last {
				return 0, nil, invalidBitmap(errors.New("its positions are not sorted"))
			}
			if err := mask.set(position); err != nil {
				return 0, nil, err
			}
			positions, last = positions+1, position
		}
		rest = rest[4+size:]
	}
	return positions, rest, nil
}

// readBitmap returns the 32-bit Roaring bitmap at the start of data, and its size in bytes.
func readBitmap(data []byte) (*roaring.Bitmap, int64, error) {
	bitmap := roaring.New()
	size, err := bitmap.FromBuffer(data)
	if err == nil {
		err = bitmap.Validate()
	}
	if err == nil && bitmap.HasRunCompression() {
		// Validate does not check that the runs hold as many positions as the header says. To check that, encode the bitmap again
		// and compare the bytes.
		var written []byte
		if written, err = bitmap.ToBytes(); err == nil && !bytes.Equal(written, data[:size]) {
			err = errors.New("its header does not match its runs")
		}
	}
	return bitmap, size, err
}

func invalidBitmap(cause error) error {
	return damaged("the deletion vector has an invalid bitmap: %v", cause)
}
