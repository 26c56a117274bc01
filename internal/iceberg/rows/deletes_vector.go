package rows

import (
	"bytes"
	"context"
	"encoding/binary"
	"hash/crc32"
	"math/bits"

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

// readDeletionVector sets the positions of a deletion vector in mask. The blob in the Puffin file
// has a length, a magic number, a bitmap and a checksum.
func readDeletionVector(ctx context.Context, store Store, f *scan.File, dataPath string, mask *rowMask) error {
	if f.ReferencedFile != dataPath {
		return refuse("the deletion vector is for the data file %q", f.ReferencedFile)
	}
	if f.ContentOffset < 0 || f.ContentSize < 12 || f.ContentSize > maxDeletionVectorBytes {
		return damaged("the manifest has a deletion vector of %d bytes at offset %d", f.ContentSize, f.ContentOffset)
	}
	blob, err := store.ReadRange(ctx, f.Path, f.ContentOffset, int(f.ContentSize))
	if err != nil {
		return err
	}
	body, checksum := blob[4:len(blob)-4], binary.BigEndian.Uint32(blob[len(blob)-4:])
	bitmap, ok := bytes.CutPrefix(body, []byte(vectorMagic))
	switch {
	case !ok || int64(binary.BigEndian.Uint32(blob)) != int64(len(body)):
		return damaged("there is no deletion vector of %d bytes at offset %d", f.ContentSize, f.ContentOffset)
	case crc32.ChecksumIEEE(body) != checksum:
		return damaged("the deletion vector has a wrong checksum")
	}
	r := &roaringReader{data: bitmap, mask: mask}
	for buckets := r.number(8); buckets > 0 && r.err == nil; buckets-- {
		r.readBucket(int64(r.number(4) << 32))
	}
	if r.err == nil && (len(r.data) > 0 || r.count != f.Records) {
		return damaged("the deletion vector has %d positions and %d more bytes, but %d positions by the manifest", r.count, len(r.data), f.Records)
	}
	return r.err
}

// roaringReader reads the portable format of Roaring bitmaps into a mask. It does nothing after its first error.
type roaringReader struct {
	data []byte
	mask *rowMask
	// count is the number of positions so far, and next is higher than all of them.
	count, next int64
	err         error
}

func (r *roaringReader) fail() {
	if r.err == nil {
		r.err = damaged("the deletion vector has an invalid bitmap")
	}
}

func (r *roaringReader) bytes(n int) []byte {
	if r.err != nil || n > len(r.data) {
		r.fail()
		return nil
	}
	taken := r.data[:n]
	r.data = r.data[n:]
	return taken
}

// number reads a little-endian number of n bytes.
func (r *roaringReader) number(n int) uint64 {
	var number [8]byte
	copy(number[:], r.bytes(n))
	return binary.LittleEndian.Uint64(number[:])
}

func (r *roaringReader) add(position int64) {
	if position < r.next {
		r.fail()
	}
	if r.err == nil {
		r.err = r.mask.set(position)
		r.count, r.next = r.count+1, position+1
	}
}

// readBucket reads a bitmap of 32 bits, whose positions begin at base.
func (r *roaringReader) readBucket(base int64) {
	const (
		cookieWithoutRuns, cookieWithRuns = 12346, 12347
		maxContainers                     = 1 << 16
		// With runs, fewer containers than this have no offsets.
		offsetsFrom = 4
	)
	var containers uint64
	var runs []byte
	switch cookie := r.number(4); {
	case cookie&0xFFFF == cookieWithRuns:
		containers = cookie>>16 + 1
		runs = r.bytes(int(containers+7) / 8)
	case cookie == cookieWithoutRuns:
		if containers = r.number(4); containers > maxContainers {
			r.fail()
		}
	default:
		r.fail()
	}
	headers := r.bytes(4 * int(containers))
	if runs == nil || containers >= offsetsFrom {
		r.bytes(4 * int(containers))
	}
	for i := 0; i < int(containers) && r.err == nil; i++ {
		key, cardinality := binary.LittleEndian.Uint16(headers[4*i:]), int64(binary.LittleEndian.Uint16(headers[4*i+2:]))+1
		before := r.count
		r.readContainer(base+int64(key)<<16, cardinality, runs != nil && runs[i/8]>>(i%8)&1 != 0)
		if r.count-before != cardinality {
			r.fail()
		}
	}
}

// readContainer reads up to 65,536 positions from base on: runs, an array or a bit set.
func (r *roaringReader) readContainer(base, cardinality int64, hasRuns bool) {
	const maxArray, words = 4096, 1024
	switch {
	case hasRuns:
		for range r.number(2) {
			start, more := int64(r.number(2)), int64(r.number(2))
			if start+more > 0xFFFF {
				r.fail()
			}
			for i := start; i <= start+more && r.err == nil; i++ {
				r.add(base + i)
			}
		}
	case cardinality <= maxArray:
		for range cardinality {
			r.add(base + int64(r.number(2)))
		}
	default:
		for i := range int64(words) {
			for word := r.number(8); word != 0; word &= word - 1 {
				r.add(base + 64*i + int64(bits.TrailingZeros64(word)))
			}
		}
	}
}
