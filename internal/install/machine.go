// Package install turns a machine on which the floeberg package is installed into a node. It plans the files, checks them, writes
// them and starts the services. DESIGN.md gives the order of the steps, and explains why each step can be repeated.
package install

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/user"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"syscall"

	"github.com/floeberg/floeberg/internal/base/disk"
	"github.com/floeberg/floeberg/internal/install/proxy"
)

// The files of an installation.
const (
	configDir       = "/etc/floeberg"
	configFile      = configDir + "/floeberg.toml"
	environmentFile = configDir + "/environment"
	recordFile      = configDir + "/install.json"
	caKeyFile       = configDir + "/ca.key"
	nodeDir         = configDir + "/node"
	nodeCertFile    = nodeDir + "/node.crt"
	nodeKeyFile     = nodeDir + "/node.key"
	membersFile     = nodeDir + "/members"
	dataDir         = "/var/lib/floeberg"

	// CAFile is the certificate of the cluster's CA.
	CAFile = configDir + "/ca.crt"
	// AdminFile sets the environment variables with which the first admin uses the command line.
	AdminFile = configDir + "/admin.env"
)

// Machine is the host of a node.
type Machine struct {
	// Root is prepended to all file paths on the machine. It is "" outside of tests.
	Root string
	// UID and GID are those of the service's user.
	UID, GID int
	// Proxy is this machine as package proxy sees it. The installation also runs its own commands through Proxy.
	Proxy proxy.Machine
	// Log receives progress and warnings.
	Log io.Writer
}

// Local returns this machine and a lock. No other installation can run until the caller closes the lock.
func Local(log io.Writer) (m *Machine, _ io.Closer, err error) {
	if os.Geteuid() != 0 {
		return nil, nil, errors.New("only root can read and write " + configDir + ": run the command with sudo")
	}
	service, err := user.Lookup("floeberg")
	if err != nil {
		return nil, nil, fmt.Errorf("%w: install floeberg's deb or rpm package first", err)
	}
	lock, err := os.Open("/run/systemd/system")
	if err != nil {
		return nil, nil, errors.New("this machine does not run systemd: configure the node by hand, as in docs/install-manual.md")
	}
	if err := syscall.Flock(int(lock.Fd()), syscall.LOCK_EX|syscall.LOCK_NB); err != nil {
		return nil, nil, errors.Join(errors.New("another floeberg init, join or config move is running on this machine: wait for its end"), lock.Close())
	}
	m = &Machine{Log: log}
	m.UID, _ = strconv.Atoi(service.Uid) // ids are numbers on Unix
	m.GID, _ = strconv.Atoi(service.Gid)
	return m, lock, nil
}

// UseServiceEnvironment removes cloud credentials, CAs and proxies from this process's environment. Otherwise the checks of a new
// cluster could pass with settings that the operator's shell has, but the service lacks.
func UseServiceEnvironment() (err error) {
	ofShell := regexp.MustCompile(`^(AWS_|AZURE_|GOOGLE_|MINIO_|SSL_CERT_|(?i:https?_proxy=))`)
	for _, pair := range os.Environ() {
		if name, _, _ := strings.Cut(pair, "="); ofShell.MatchString(pair) && name != "AWS_EC2_METADATA_DISABLED" {
			err = errors.Join(err, os.Unsetenv(name))
		}
	}
	return errors.Join(err, os.Setenv("HOME", dataDir))
}

func (m *Machine) logf(format string, args ...any) { fmt.Fprintf(m.Log, format+"\n", args...) }

func (m *Machine) exists(path string) bool {
	_, err := os.Lstat(m.Root + path)
	return err == nil
}

// write replaces a file atomically. The service owns the files in nodeDir, and reads the others through its group.
func (m *Machine) write(path string, data []byte) error {
	owner, mode := os.Geteuid(), fs.FileMode(0o640)
	switch {
	case filepath.Dir(path) == nodeDir:
		owner, mode = m.UID, 0o600
	case path == environmentFile, path == recordFile, path == AdminFile:
		mode = 0o600
	}
	if err := m.makeDir(filepath.Dir(path), owner); err != nil {
		return err
	}
	return replaceFile(m.Root+path, data, func(f *os.File) error { return errors.Join(f.Chown(owner, m.GID), f.Chmod(mode)) })
}

func (m *Machine) makeDir(dir string, owner int) error {
	if dir != configDir {
		if err := m.makeDir(filepath.Dir(dir), os.Geteuid()); err != nil {
			return err
		}
	}
	dir = m.Root + dir
	if err := os.MkdirAll(dir, 0o750); err != nil {
		return err
	}
	return errors.Join(os.Chown(dir, owner, m.GID), os.Chmod(dir, 0o750), disk.SyncParent(dir))
}

// replaceFile writes a file atomically and durably, with mode 0600 unless setAccess changes that.
func replaceFile(path string, data []byte, setAccess func(*os.File) error) error {
	f, err := os.CreateTemp(filepath.Dir(path), ".floeberg-*")
	if err != nil {
		return err
	}
	if _, err = f.Write(data); err == nil && setAccess != nil {
		err = setAccess(f)
	}
	if err = errors.Join(err, f.Sync(), f.Close()); err != nil {
		return errors.Join(err, os.Remove(f.Name()))
	}
	return disk.Rename(f.Name(), path)
}
