package rows

import (
	"bytes"
	"context"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"slices"
	"strconv"

	"github.com/RoaringBitmap/roaring/v2"

	"github.com/floeberg/floeberg/internal/iceberg/scan"
)

const (
	puffinMagic = "PFA1"
	// rowPositionField is the reserved id of the column _pos.
	rowPositionField = 2147483645
)

// writeVector stores a Puffin file with one deletion vector, and reads the file back to verify it.
func (f *DeleteOutput) writeVector(ctx context.Context, store Store, path string, deleted *roaring.Bitmap, rows int64) error {
	blob, err := vectorBlob(deleted)
	if err != nil {
		return err
	}
	f.Path, f.Records, f.ContentOffset, f.ContentSize = path, int64(deleted.GetCardinality()), int64(len(puffinMagic)), int64(len(blob))
	// The snapshot and the sequence number are -1, as the specification demands for a vector.
	footer, err := json.Marshal(map[string]any{
		"properties": map[string]string{"created-by": createdBy},
		"blobs": []map[string]any{{
			"type": "deletion-vector-v1", "fields": []int{rowPositionField}, "snapshot-id": -1, "sequence-number": -1, "offset": f.ContentOffset, "length": f.ContentSize,
			"properties": map[string]string{"referenced-data-file": f.DataPath, "cardinality": strconv.FormatInt(f.Records, 10)},
		}},
	})
	if err != nil {
		return err
	}
	magic, noFlags := []byte(puffinMagic), make([]byte, 4)
	body := slices.Concat(magic, blob, magic, footer, binary.LittleEndian.AppendUint32(nil, uint32(len(footer))), noFlags, magic)
	if f.Size, err = store.Upload(ctx, path, bytes.NewReader(body)); err == nil {
		err = f.verifyVector(ctx, store, int64(len(body)), deleted, rows)
	}
	if err != nil {
		// The new file is bad, not the table, so the error must not wrap ErrRefused.
		return errors.New("new file " + path + ": " + err.Error())
	}
	return nil
}

// vectorBlob returns the blob that decodeDeletionVector reads. All positions fit into 32 bits, so it has one bitmap.
func vectorBlob(deleted *roaring.Bitmap) ([]byte, error) {
	deleted.RunOptimize()
	bitmap, err := deleted.ToBytes()
	if err != nil {
		return nil, err
	}
	count, upperHalf := binary.LittleEndian.AppendUint64(nil, 1), make([]byte, 4)
	body := slices.Concat([]byte(vectorMagic), count, upperHalf, bitmap)
	return binary.BigEndian.AppendUint32(append(binary.BigEndian.AppendUint32(nil, uint32(len(body))), body...), crc32.ChecksumIEEE(body)), nil
}

func (f *DeleteOutput) verifyVector(ctx context.Context, store Store, size int64, deleted *roaring.Bitmap, rows int64) error {
	if f.Size != size {
		return fmt.Errorf("the store has %d of its %d bytes", f.Size, size)
	}
	found := &rowMask{rows: rows}
	stored := &scan.File{Path: f.Path, ReferencedFile: f.DataPath, Records: f.Records, ContentOffset: f.ContentOffset, ContentSize: f.ContentSize}
	blob, err := fetchDeletionVector(ctx, store, stored, f.DataPath)
	if err != nil {
		return err
	}
	if err := decodeDeletionVector(blob, stored, found); err != nil {
		return err
	}
	if !roaring.FromDense(found.bits, true).Equals(deleted) {
		return errors.New("it was read back with other positions than were written")
	}
	return nil
}
