package reach

import (
	"bytes"
	"context"
	"errors"
	"fmt"

	"github.com/floeberg/floeberg/internal/iceberg/manifest"
)

// maxDecodedBytes bounds the memory for one manifest with its statistics.
const maxDecodedBytes = 128 << 20

var errTooLarge = errors.New("it needs too much memory")

// manifestsIn returns the entries of a manifest list.
func (w Walker) manifestsIn(ctx context.Context, list string) (manifests []manifest.File, _ error) {
	err := w.readEach(ctx, []*index{{File: w.fileAt(list, HeightList)}}, func(f *index, body []byte) error {
		if err := f.requireSound(); err != nil {
			return err
		}
		for m, err := range manifest.ReadList(bytes.NewReader(body)) {
			if err != nil {
				return &Damage{f.Location, err}
			}
			manifests = append(manifests, m)
		}
		return nil
	})
	return manifests, err
}

// decodeEach calls visit with the content of each manifest. It stops at the first manifest that it can't read.
func (w Walker) decodeEach(ctx context.Context, manifests []manifest.File, visit func(path string, m *manifest.Manifest)) error {
	files := make([]*index, len(manifests))
	entries := make(map[*index]*manifest.File, len(manifests))
	for i, m := range manifests {
		files[i] = &index{File: w.fileAt(m.Path, HeightManifest)}
		files[i].Size = m.Length
		entries[files[i]] = &manifests[i]
	}
	return w.readEach(ctx, files, func(f *index, body []byte) error {
		if err := f.requireSound(); err != nil {
			return err
		}
		reserved := 0
		m, err := manifest.ReadWithin(bytes.NewReader(body), entries[f], func(more int) error {
			reserved += more
			if reserved > maxDecodedBytes {
				return errTooLarge
			}
			return nil
		})
		if err != nil {
			return &Damage{f.Location, err}
		}
		visit(entries[f].Path, m)
		return ctx.Err()
	})
}

func (f *File) requireSound() error {
	switch {
	case f.Damage != nil:
		return f.Damage
	case f.Missing:
		return fmt.Errorf("%s %s", f.Location, IsMissing)
	case f.Outside:
		return fmt.Errorf("%s is outside of the table's own directories", f.Location)
	}
	return nil
}
