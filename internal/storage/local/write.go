package local

import (
	"bufio"
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"syscall"

	"github.com/floeberg/floeberg/internal/base/disk"
)

// write creates a file and makes it durable. It never replaces a file. With Config.InPlace, the file has its final name from the
// start, so a crash can leave a partial file under that name. Otherwise a crash can only leave a file with a temporary name.
func (s *Backend) write(root rootFolder, name string, body [][]byte) error {
	at := path.Dir(name)
	in, err := s.openFolder(root, at)
	if err != nil {
		return err
	}
	if err := s.writeIn(in, path.Base(name), body); err != nil {
		return errors.Join(err, in.Close())
	}
	return errors.Join(s.syncs.close(in), s.syncParents(root, at))
}

func (s *Backend) writeIn(in folder, name string, body [][]byte) error {
	if s.inPlace {
		return s.writeSynced(in, name, body)
	}
	temporary := temporaryName()
	if err := s.writeSynced(in, temporary, body); err != nil {
		return err
	}
	if err := s.publish(in, temporary, name); err != nil {
		return errors.Join(err, discard(in, temporary))
	}
	return nil
}

func temporaryName() string { return ".floeberg-" + rand.Text() + ".tmp" }

// writeSynced creates a file, writes body to it, and syncs it to disk. After a failure, it removes the file if it has created one.
func (s *Backend) writeSynced(in folder, name string, body [][]byte) error {
	f, err := in.create(name, fileMode&s.mask)
	if err != nil {
		return err // An existing file is somebody else's.
	}
	if err = writePieces(f, body); err == nil {
		err = disk.Sync(f)
	}
	if err = errors.Join(err, f.Close()); err != nil {
		return errors.Join(err, discard(in, name))
	}
	return nil
}

// bufferBytes is how many bytes are collected for one write system call. Smaller writes take more CPU.
const bufferBytes = 256 << 10

// writePieces writes the pieces of a file.
func writePieces(f *os.File, body [][]byte) error {
	if len(body) == 1 {
		_, err := f.Write(body[0])
		return err
	}
	w := bufio.NewWriterSize(f, bufferBytes)
	for _, piece := range body {
		if _, err := w.Write(piece); err != nil {
			return err
		}
	}
	return w.Flush()
}

// publish gives a finished file its final name, and fails if that name is taken.
func (s *Backend) publish(in folder, temporary, name string) error {
	err := in.link(temporary, name)
	switch {
	case err == nil:
		return discard(in, temporary)
	case !linksUnsupported(err):
		return err
	}
	return s.publishByRename(in, temporary, name)
}

// publishByRename is used instead of publish if the file system has no hard links, as on some network and removable file systems.
// It first reserves the name with an empty file that nothing refers to, then renames the finished file over the empty file. Like
// publish, it never overwrites another writer's file. But a crash between the two steps leaves the empty file.
func (s *Backend) publishByRename(in folder, temporary, name string) error {
	if err := s.writeSynced(in, name, nil); err != nil {
		return err
	}
	if err := in.rename(temporary, name); err != nil {
		return errors.Join(err, discard(in, name))
	}
	return nil
}

func linksUnsupported(err error) bool {
	return errors.Is(err, syscall.EPERM) || errors.Is(err, errors.ErrUnsupported) || errors.Is(err, syscall.EMLINK)
}

func discard(in folder, name string) error {
	if err := in.remove(name); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("clean up: %w", err)
	}
	return nil
}

// openFolder opens a directory, and creates it and its parents if necessary. New directories are durable only after a call to syncParents.
func (s *Backend) openFolder(root rootFolder, name string) (folder, error) {
	opened, err := root.folder(name)
	if !errors.Is(err, fs.ErrNotExist) || name == "." {
		return opened, err
	}
	parent, err := s.openFolder(root, path.Dir(name))
	if err != nil {
		return folder{}, err
	}
	defer parent.Close()
	// Clear the durable flag before creating the directory, because the flag may belong to a removed directory of the same name.
	// All later calls then sync the new directory.
	s.setDurable(name, false)
	// If the directory exists, another call has created it meanwhile.
	if err := parent.makeFolder(path.Base(name), folderMode&s.mask); err != nil && !errors.Is(err, fs.ErrExist) {
		return folder{}, err
	}
	return root.folder(name)
}

// syncParents makes the entries of a directory and of all its parents durable. Otherwise a power loss could remove the directory of
// a synced file. syncParents also covers directories that another process created, because that process may have crashed before
// syncing them.
func (s *Backend) syncParents(root rootFolder, name string) error {
	if name == "." || s.isDurable(name) {
		return nil
	}
	parent := path.Dir(name)
	// Sync from the root down, because marking a directory as durable implies that its parents are durable.
	if err := s.syncParents(root, parent); err != nil {
		return err
	}
	f, err := root.folder(parent)
	if err != nil {
		return err
	}
	if err := s.syncs.close(f); err != nil {
		return err
	}
	s.setDurable(name, true)
	return nil
}

func (s *Backend) isDurable(name string) bool {
	s.durableMu.Lock()
	defer s.durableMu.Unlock()
	_, ok := s.durable[name]
	return ok
}

func (s *Backend) setDurable(name string, durable bool) {
	s.durableMu.Lock()
	defer s.durableMu.Unlock()
	if !durable {
		delete(s.durable, name)
		return
	}
	if len(s.durable) >= maxDurable {
		clear(s.durable)
	}
	s.durable[name] = struct{}{}
}
