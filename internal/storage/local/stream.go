package local

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path"
	"strings"

	"github.com/floeberg/floeberg/internal/base/disk"
	"github.com/floeberg/floeberg/internal/storage"
)

// filePartBytes is small because each part is synced. The warehouse may share a disk with the Raft log, whose syncs
// would otherwise wait for all the unwritten data of a large file.
const filePartBytes = 1 << 20

// upload writes a file under a temporary name in its final folder.
type upload struct {
	store               *Backend
	location, temporary string
	size                int64
}

// Begin implements storage.Backend.
func (s *Backend) Begin(ctx context.Context, location string) (storage.Upload, error) {
	u := &upload{store: s, location: location}
	u.temporary = strings.TrimSuffix(location, path.Base(location)) + temporaryName()
	_, err := inFolder(ctx, s, u.temporary, 0, func(root rootFolder, name string, _ *storage.Budget) (struct{}, error) {
		return struct{}{}, despiteRemoval(func() error {
			in, err := s.openFolder(root, path.Dir(name))
			if err != nil {
				return err
			}
			defer in.Close()
			return s.writeSynced(in, path.Base(name), nil)
		})
	})
	return u, folderRemoved(err)
}

func (u *upload) PartBytes() int { return filePartBytes }

func (u *upload) Part(ctx context.Context, body []byte) error {
	offset := u.size
	_, err := inRoot(ctx, u.store, u.temporary, int64(len(body)), func(root *os.Root, name string, _ *storage.Budget) (_ struct{}, err error) {
		f, err := root.OpenFile(name, os.O_WRONLY, 0)
		if err != nil {
			return struct{}{}, err
		}
		defer func() { err = errors.Join(err, f.Close()) }()
		if _, err := f.WriteAt(body, offset); err != nil {
			return struct{}{}, err
		}
		return struct{}{}, disk.Sync(f)
	})
	if err == nil {
		u.size += int64(len(body))
	}
	return folderRemoved(err)
}

func (u *upload) Finish(ctx context.Context) error {
	_, err := inFolder(ctx, u.store, u.location, 0, func(root rootFolder, name string, _ *storage.Budget) (struct{}, error) {
		in, err := root.folder(path.Dir(name))
		if err != nil {
			return struct{}{}, err
		}
		if err := u.store.publish(in, path.Base(u.temporary), path.Base(name)); err != nil {
			return struct{}{}, errors.Join(err, in.Close())
		}
		return struct{}{}, errors.Join(u.store.syncs.close(in), u.store.syncParents(root, path.Dir(name)))
	})
	return folderRemoved(err)
}

func (u *upload) Abort(ctx context.Context) error { return u.store.Remove(ctx, u.temporary) }

// ReadBlock implements storage.Backend.
func (s *Backend) ReadBlock(ctx context.Context, location string, offset int64, length int) (storage.Block, error) {
	return inFolder(ctx, s, location, int64(length), func(root rootFolder, name string, _ *storage.Budget) (storage.Block, error) {
		f, info, err := s.openFile(root, name)
		if err != nil {
			return storage.Block{}, err
		}
		defer f.Close()
		b := storage.Block{Size: info.Size(), Tag: fmt.Sprint(info.ModTime().UnixNano())}
		if left := b.Size - offset; left < int64(length) {
			length = int(max(left, 0))
		}
		body := make([]byte, length)
		n, err := f.ReadAt(body, offset)
		if errors.Is(err, io.EOF) {
			err = nil // The file was truncated meanwhile; blockReader notices that.
		}
		b.Body = body[:n]
		return b, err
	})
}
