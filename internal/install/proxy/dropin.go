package proxy

import (
	"context"
	"errors"
	"os"
	"path/filepath"

	"github.com/floeberg/floeberg/internal/base/disk"
)

func (s service) dropInFile() string {
	return "/etc/systemd/system/" + s.name + ".service.d/floeberg.conf"
}

// updateDropIn installs the systemd drop-in that sets the order in which services stop. The drop-in takes effect without a restart
// of the service.
func (m Machine) updateDropIn(ctx context.Context, s service) error {
	path := m.path(s.dropInFile())
	if old, _ := os.ReadFile(path); string(old) == s.dropIn { // an unreadable file counts as changed
		return nil
	}
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return err
	}
	if err := disk.Replace(path, s.dropIn); err != nil {
		return err
	}
	if err := m.loadDropIn(ctx, s); err != nil {
		return errors.Join(err, os.Remove(path)) // so that the next update retries
	}
	return nil
}

func (m Machine) loadDropIn(ctx context.Context, s service) error {
	if err := os.Chmod(m.path(s.dropInFile()), 0o644); err != nil {
		return err
	}
	// This applies the [Install] section, and reloads systemd.
	return m.Systemctl(ctx, "enable", s.name)
}
