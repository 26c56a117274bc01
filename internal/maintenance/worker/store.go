package worker

import (
	"context"
	"io"

	"github.com/floeberg/floeberg/internal/maintenance/reach"
	"github.com/floeberg/floeberg/internal/storage"
	"github.com/floeberg/floeberg/internal/storage/storepath"
)

// ownStore restricts access to the table's own directories. Writers choose the paths in a table's metadata, so a compaction could
// otherwise copy another table's rows into this table.
type ownStore struct {
	store storage.Store
	// folders lists the directories in which the worker may write and delete. readable also includes Table.AddedFolders, which the
	// worker may only read.
	folders, readable []string
}

// canonical returns the form in which locations are compared.
func canonical(location string) (string, error) {
	path, err := storepath.CanonicalObject(location)
	if err != nil {
		return "", skipErrorf(CodeFile, "the path %.300q can't be compared with others: it needs a known scheme such as s3: or file:, and no \".\" or \"..\" segment", location)
	}
	return path, nil
}

func confine(folders []string, location string) (string, error) {
	path, err := canonical(location)
	if err == nil && !reach.Inside(folders, path) {
		err = skipOutside(location)
	}
	return path, err
}

func skipOutside(location string) error {
	return skipErrorf(CodeFile, "%s is not in a directory that the table has alone (floeberg table folders lists them)", location)
}

// Get reads a whole file in the table's folders.
func (s *ownStore) Get(ctx context.Context, location string, maxBytes int64) ([]byte, error) {
	path, err := confine(s.readable, location)
	if err != nil {
		return nil, err
	}
	return s.store.Get(ctx, path, maxBytes)
}

// ReadRange reads a part of a file in the table's folders.
func (s *ownStore) ReadRange(ctx context.Context, location string, offset int64, length int) ([]byte, error) {
	path, err := confine(s.readable, location)
	if err != nil {
		return nil, err
	}
	return s.store.ReadRange(ctx, path, offset, length)
}

// Put writes a file in the table's folders.
func (s *ownStore) Put(ctx context.Context, location string, body ...[]byte) error {
	path, err := confine(s.folders, location)
	if err != nil {
		return err
	}
	return s.store.Put(ctx, path, body...)
}

// Upload streams a file into the table's folders.
func (s *ownStore) Upload(ctx context.Context, location string, body io.Reader) (int64, error) {
	path, err := confine(s.folders, location)
	if err != nil {
		return 0, err
	}
	return s.store.Upload(ctx, path, body)
}
