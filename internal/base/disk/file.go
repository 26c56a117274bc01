// Package disk writes files that survive a power loss, and watches for a disk that hangs.
package disk

import (
	"errors"
	"os"
	"path/filepath"
)

// WriteSecret writes a new file that only this user may read. It returns fs.ErrExist,
// and changes nothing, if the file exists.
func WriteSecret(path, text string) error {
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	if err := finish(f, text); err != nil {
		return errors.Join(err, os.Remove(path))
	}
	return nil
}

// Write writes a file that only this user may read. A crash may leave it half written.
func Write(path, text string) error {
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return err
	}
	return finish(f, text)
}

// Replace writes a file that only this user may read. After a crash the file has either
// its old or its new content.
func Replace(path, text string) error {
	temp := path + ".tmp"
	if err := Write(temp, text); err != nil {
		return err
	}
	return Rename(temp, path)
}

// Rename moves a file or folder within a file system and syncs the folder that it moves to.
func Rename(from, to string) error {
	if err := os.Rename(from, to); err != nil {
		return err
	}
	return SyncParent(to)
}

// SyncParent syncs the folder of a file. Without that, a power loss can undo the creation
// or the renaming of the file.
func SyncParent(path string) error {
	folder, err := os.Open(filepath.Dir(path))
	if err != nil {
		return err
	}
	return errors.Join(Sync(folder), folder.Close())
}

func finish(f *os.File, text string) error {
	_, err := f.WriteString(text)
	if err == nil {
		err = Sync(f)
	}
	if err := errors.Join(err, f.Close()); err != nil {
		return err
	}
	return SyncParent(f.Name())
}
