package disk

import (
	"errors"
	"os"
	"path/filepath"
)

// Probe writes to a disk only to see how long that takes. Its file has no name, so the file appears in no copy or backup of the
// directory.
type Probe struct {
	// Folder is a directory on the disk to probe.
	Folder string

	file *os.File
}

// Write writes and syncs one block, always the same one.
func (p *Probe) Write() error {
	if p.file == nil {
		path := filepath.Join(p.Folder, "probe")
		file, err := os.OpenFile(path, os.O_CREATE|os.O_WRONLY, 0o600)
		if err != nil {
			return err
		}
		if err := os.Remove(path); err != nil {
			return errors.Join(err, file.Close())
		}
		p.file = file
	}
	if _, err := p.file.WriteAt([]byte("probe\n"), 0); err != nil {
		return err
	}
	return SyncData(p.file)
}

// Close closes the file.
func (p *Probe) Close() {
	if p.file != nil {
		_ = p.file.Close() // its content has no value
		p.file = nil
	}
}
