package bootstrap

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"strings"

	"github.com/floeberg/floeberg/authz/authn"
	"github.com/floeberg/floeberg/internal/base/disk"
	"github.com/floeberg/floeberg/internal/datadir"
)

// keyFile is the file of a generated admin key. The node writes the key to a pending file before it proposes the key to the cluster. So even
// after a crash, the cluster never has an admin key that nobody knows.
type keyFile struct {
	path string
	// inImage is true in the container image, which has no shell to read the file with.
	inImage bool
}

func (f keyFile) pendingPath() string { return f.path + datadir.PendingSuffix }

// proposal returns the key to propose. It reuses the pending key if there is one, because the cluster may already have accepted
// that key.
func (f keyFile) proposal() (string, error) {
	key, err := f.pending()
	if err != nil {
		return "", err
	}
	// A crash during the write leaves an invalid key in the file. Such a key was never proposed, so it is safe to replace.
	if authn.CheckKey(key) == nil {
		return key, nil
	}
	key = authn.MintKey()
	if err := disk.Write(f.pendingPath(), key+"\n"); err != nil {
		return "", fmt.Errorf("writing the admin key: %w", err)
	}
	return key, nil
}

// pending returns the key in the pending file, or "".
func (f keyFile) pending() (string, error) {
	raw, err := os.ReadFile(f.pendingPath())
	if errors.Is(err, fs.ErrNotExist) {
		return "", nil
	}
	if err != nil {
		return "", fmt.Errorf("reading the admin key: %w", err)
	}
	return strings.TrimSpace(string(raw)), nil
}

// accept turns the pending key into the admin key.
func (f keyFile) accept() error {
	if err := disk.Rename(f.pendingPath(), f.path); err != nil {
		return fmt.Errorf("writing the admin key: %w", err)
	}
	return nil
}

// announce prints the admin key if out is a terminal. Otherwise it prints only the name of the key's file, because the output
// often ends up in a log that many people can read.
func (f keyFile) announce(out io.Writer, terminal bool, key string) error {
	text := fmt.Sprintf("The admin key of the new cluster is in %s\n", f.path)
	if f.inImage {
		text += fmt.Sprintf("Print it with Docker or Podman: docker cp CONTAINER:%s - | tar -xOf -\n", f.path)
	}
	if terminal {
		text = fmt.Sprintf("Admin key of the new cluster, shown this once and kept in %s:\n%s\n", f.path, key)
	}
	_, err := io.WriteString(out, text)
	return err
}

// discard removes the pending key.
func (f keyFile) discard() error {
	if err := os.Remove(f.pendingPath()); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("removing an unused admin key: %w", err)
	}
	return nil
}
