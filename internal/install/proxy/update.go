package proxy

import (
	"bytes"
	"context"
	"crypto/sha256"
	"crypto/tls"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"syscall"

	"github.com/floeberg/floeberg/internal/base/disk"
	"github.com/floeberg/floeberg/internal/base/tlsfiles"
	"github.com/floeberg/floeberg/internal/config"
)

const (
	pathUnit = "floeberg-proxy.path"
	// loadedSuffix names the file with the checksum of all that a service has loaded. It is written last, so the next
	// update completes one that was interrupted.
	loadedSuffix = ".loaded"
)

// Update writes the files for the members in the members file, and enables the proxies and floeberg-proxy.path. It
// returns the services that it started or reloaded: those that were stopped, or whose files have changed.
func (m Machine) Update(ctx context.Context, cfg *config.Config) (updated []string, err error) {
	if cfg.Proxy.MembersFile == "" {
		return nil, errors.New("proxy-members-file is not set, so the members are unknown: see docs/security.md")
	}
	lock, err := m.lock()
	if err != nil {
		return nil, err
	}
	defer lock.Close()
	if err := m.Check(ctx, cfg); err != nil {
		return nil, err
	}
	members, err := ReadMembers(m.path(cfg.Proxy.MembersFile))
	if err != nil {
		return nil, err
	}
	files, err := Files(cfg, members)
	if err != nil {
		return nil, err
	}
	certificates, err := m.copyPair(cfg)
	if err != nil {
		return nil, err
	}
	otherInput := map[service][]byte{haproxy: certificates}
	for _, s := range services(cfg) {
		changed, err := m.updateService(ctx, s, files[s.file], otherInput[s])
		if err != nil {
			return updated, err
		}
		if changed {
			updated = append(updated, s.name)
		}
	}
	if m.isActive(ctx, pathUnit) {
		return updated, nil
	}
	return updated, m.Systemctl(ctx, "enable", "--now", pathUnit)
}

// lock waits for other updates: systemd may start one while a user runs another.
func (m Machine) lock() (*os.File, error) {
	path := m.path("/run/floeberg-proxy.lock")
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return nil, err
	}
	file, err := os.OpenFile(path, os.O_CREATE|os.O_WRONLY, 0o600)
	if err != nil {
		return nil, fmt.Errorf("%w: run the command as root", err)
	}
	if err := syscall.Flock(int(file.Fd()), syscall.LOCK_EX); err != nil {
		return nil, errors.Join(err, file.Close())
	}
	return file, nil
}

// copyPair writes pairFile, and returns all certificates that HAProxy reads.
func (m Machine) copyPair(cfg *config.Config) ([]byte, error) {
	pair := frontendPair(cfg)
	cert, errCert := tlsfiles.ReadPEM(m.path(pair.Cert))
	key, errKey := tlsfiles.ReadPEM(m.path(pair.Key))
	ca, errCA := os.ReadFile(m.path(cfg.ClusterTLS.CA))
	if err := errors.Join(errCert, errKey, errCA); err != nil {
		return nil, err
	}
	if _, err := tls.X509KeyPair(cert, key); err != nil {
		return nil, fmt.Errorf("%s and %s are not a certificate and its key (%w): replace both; nothing was changed", pair.Cert, pair.Key, err)
	}
	if err := os.MkdirAll(filepath.Dir(m.path(pairFile)), 0o755); err != nil {
		return nil, err
	}
	return slices.Concat(cert, ca), disk.Replace(m.path(pairFile), string(cert)+"\n"+string(key))
}

func (m Machine) updateService(ctx context.Context, s service, content, otherInput []byte) (changed bool, err error) {
	path := m.path(s.file)
	sum := fmt.Sprintf("%x\n", sha256.Sum256(slices.Concat(content, otherInput)))
	// An unreadable file counts as changed.
	old, _ := os.ReadFile(path)
	loaded, _ := os.ReadFile(path + loadedSuffix)
	running := len(loaded) > 0 && m.isActive(ctx, s.name)
	if running && string(loaded) == sum && bytes.Equal(old, content) {
		return false, nil
	}
	if err := m.writeValid(ctx, s, content); err != nil {
		return false, err
	}
	if running {
		err = m.Systemctl(ctx, "reload", s.name)
	} else {
		err = m.start(ctx, s)
	}
	if err != nil {
		return false, fmt.Errorf("%w; see journalctl -u %s", err, s.name)
	}
	return true, disk.Replace(path+loadedSuffix, sum)
}

// writeValid replaces the configuration file unless HAProxy refuses the new one.
func (m Machine) writeValid(ctx context.Context, s service, content []byte) error {
	path := m.path(s.file)
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return err
	}
	next := path + ".new"
	if err := disk.Write(next, string(content)); err != nil {
		return err
	}
	// keepalived 2.2.7 ends its own --config-test with SIGTERM if the file has a script_user.
	if s == haproxy {
		if err := m.run(ctx, s.name, "-c", "-f", next); err != nil {
			return errors.Join(err, os.Remove(next))
		}
	}
	return disk.Rename(next, path)
}

func (m Machine) start(ctx context.Context, s service) error {
	// SELinux lets neither service connect to the ports 8180 and 8181.
	if m.run(ctx, "selinuxenabled") == nil {
		if err := m.run(ctx, "setsebool", "-P", s.name+"_connect_any", "on"); err != nil {
			return err
		}
	}
	if err := m.Systemctl(ctx, "enable", s.name); err != nil {
		return err
	}
	// Debian has already started HAProxy, with its default configuration.
	return m.Systemctl(ctx, "restart", s.name)
}
