package planner

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/floeberg/floeberg/internal/base/background"
	"github.com/floeberg/floeberg/internal/base/budget"
	"github.com/floeberg/floeberg/internal/base/parallel"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/iceberg/manifest"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/internal/storage"
	"github.com/floeberg/floeberg/internal/storage/storepath"
	"github.com/floeberg/floeberg/internal/warehouse"
)

// reader reads the manifest lists and manifests of a table.
type reader struct {
	*Planner
	table Table
	store *warehouse.Store
	// reserved is the memory of the manifests that were not in the cache and are still in use.
	reserved atomic.Int64
}

// reserve adds the memory for a part of a manifest to the account of the request.
func (r *reader) reserve(ctx context.Context, bytes int) error {
	account := budget.Of(ctx)
	if err := account.Check(r.reserved.Add(int64(bytes))); err != nil {
		return ledger.Refuse(ledger.KindTooLarge, "The manifests are too large, so %s: %v", planAtClient, err)
	}
	if err := account.Grow(int64(bytes)); err != nil {
		return ledger.Refuse(ledger.KindBusy, "Too many large requests are under way: %v", err)
	}
	return nil
}

// list returns the manifests of a snapshot.
func (r *reader) list(ctx context.Context, s iceberg.Snapshot) ([]manifest.File, error) {
	if s.ManifestList == "" {
		out := make([]manifest.File, len(s.Manifests))
		for i, path := range s.Manifests {
			out[i] = manifest.Embedded(path, s.ID)
		}
		return out, nil
	}
	return read(ctx, r, s.ManifestList, "", s.KeyID != "", func(in io.Reader) (out []manifest.File, size int, err error) {
		for f, err := range manifest.ReadList(in) {
			if err != nil {
				return nil, 0, err
			}
			out = append(out, f)
			size += listEntryBytes + len(f.Path)
		}
		return out, size, nil
	})
}

// listEntryBytes is the memory size of an entry of a manifest list without its path.
const listEntryBytes = 300

// manifests reads the given manifest files, and returns their content in the order of the files.
func (r *reader) manifests(ctx context.Context, files []listed) ([]*manifest.Manifest, error) {
	return parallel.Map(ctx, parallel.AtOnce(maxReads), files, func(ctx context.Context, f listed) (*manifest.Manifest, error) {
		return read(ctx, r, f.Path, inherited(f.File), f.Encrypted, func(in io.Reader) (*manifest.Manifest, int, error) {
			var refusal error // the error of reserve, which ReadWithin may misreport as a malformed file
			m, err := manifest.ReadWithin(in, f.File, func(bytes int) error {
				refusal = r.reserve(ctx, bytes)
				return refusal
			})
			if err != nil {
				return nil, 0, cmp.Or(refusal, err)
			}
			return m, m.Bytes(), nil
		})
	})
}

// inherited returns a cache key for the values, such as the sequence number, that files inherit from the manifest list entry f.
// Another snapshot or table may list the same manifest with different values.
func inherited(f *manifest.File) string {
	first := int64(-1)
	if f.FirstRowID != nil {
		first = *f.FirstRowID
	}
	return fmt.Sprint(f.SpecID, f.Deletes, f.SequenceNumber, f.SnapshotID, first)
}

// read returns the parsed content of a file, from the cache if possible. If the result depends on more than the file's content, pass
// those other inputs as variant, which becomes part of the cache key.
func read[T any](ctx context.Context, r *reader, location, variant string, encrypted bool, parse func(io.Reader) (T, int, error)) (T, error) {
	var none T
	path, err := r.table.confine(location)
	if err != nil {
		return none, err
	}
	if encrypted {
		return none, ledger.Refuse(ledger.KindUnsupported, "The manifest %s is encrypted, so the catalog can't plan scans of the table: %s", location, planAtClient)
	}
	value, err := r.cache.get(ctx, strings.Join([]string{r.store.ID, path, variant}, "\x00"), func() (value any, bytes int, err error) {
		defer background.Recover(nil, &err)
		in, _, err := r.store.Download(ctx, path)
		if err != nil {
			return nil, 0, err
		}
		err = r.compute(ctx, func() (err error) {
			value, bytes, err = parse(in)
			return err
		})
		return value, bytes, err
	})
	if err != nil {
		return none, explain(err, location)
	}
	return value.(T), nil //nolint:forcetypeassert // the key determines the type
}

// planAtClient is the remedy if the catalog can't plan scans of a table.
const planAtClient = "let clients plan them (floeberg warehouse update --server-planning=false)"

// confine returns the canonical location of a manifest. It refuses one that is not below the table's locations: the
// caller has no permission to read the files of other tables.
func (t *Table) confine(location string) (string, error) {
	path, err := storepath.CanonicalFile(location)
	if err != nil || !slices.ContainsFunc(t.Locations, func(l string) bool { return storepath.Within(l, path) }) {
		return "", ledger.Refuse(ledger.KindUnsupported, "The manifest %s is not below the location of the table, so the catalog can't plan scans of it: %s", location, planAtClient)
	}
	return path, nil
}

// explain returns the error for the client if a manifest can't be read.
func explain(err error, location string) error {
	switch {
	case errors.Is(err, storage.ErrNotFound):
		return ledger.RefuseBecause(ledger.KindNotFound, err, "The manifest %s is missing from the object store: restore it, or roll the table back to an earlier snapshot", location)
	case errors.Is(err, manifest.ErrMalformed), errors.Is(err, manifest.ErrUnsupported):
		return ledger.RefuseBecause(ledger.KindUnprocessable, err, "The manifest %s can't be read (%v): roll the table back to an earlier snapshot", location, err)
	case errors.Is(err, storage.ErrUnavailable):
		return ledger.RefuseBecause(ledger.KindUnavailable, err, "The manifest %s can't be read because the object store does not respond; try again", location)
	}
	return err
}
