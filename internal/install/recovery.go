package install

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/floeberg/floeberg/internal/config"
	"github.com/floeberg/floeberg/internal/install/bundle"
)

var adminKeyLine = regexp.MustCompile(`(?m)^export FLOEBERG_KEY=["']?([^"'\s]+)`)

func (m *Machine) config() (*config.Config, error) {
	sources, err := config.Installed(m.Root)
	if err != nil {
		return nil, err
	}
	if m.Root != "" {
		sources.Flags["data-dir"] = m.Root + dataDir
	}
	return config.Load(sources)
}

// Bundle returns the machine's current settings and keys. It includes the admin key if AdminFile contains one.
func (m *Machine) Bundle() (*bundle.Bundle, error) {
	cfg, err := m.config()
	if err != nil {
		return nil, err
	}
	b, err := bundle.Of(cfg)
	if err != nil {
		return nil, err
	}
	admin, _ := os.ReadFile(m.Root + AdminFile) // the file has a key only on the first machine
	if match := adminKeyLine.FindSubmatch(admin); match != nil {
		b.AdminKey = string(match[1])
	}
	return b, nil
}

// CheckRecoverable returns an error unless a restore could rebuild a cluster from a bundle.
func CheckRecoverable(b *bundle.Bundle) error {
	for _, setting := range []string{"cluster-ca", "cluster-ca-key", "snapshot-key"} {
		if len(b.Files[b.Settings[setting]]) == 0 || b.Settings["snapshot-store"] == "" {
			return fmt.Errorf("a recovery file needs backup-store, and the files of cluster-ca, cluster-ca-key and backup-key in %s; for a manual setup, see docs/backup.md", configDir)
		}
	}
	return nil
}

func sameCA(a, b *bundle.Bundle) bool {
	return bytes.Equal(a.Files[a.Settings["cluster-ca"]], b.Files[b.Settings["cluster-ca"]])
}

// checkRecoveryFile checks that path is writable, and that any existing file there is a recovery file of the same
// cluster.
func checkRecoveryFile(path string, b *bundle.Bundle) error {
	if err := unix.Access(filepath.Dir(path), unix.W_OK); err != nil {
		return fmt.Errorf("can't write to %s (%w): name a file in another directory", filepath.Dir(path), err)
	}
	data, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if old, err := bundle.Decode(data); err != nil || !sameCA(old, b) {
		return fmt.Errorf("%s exists, and is not this cluster's recovery file: move it away, or name another file", path)
	}
	return nil
}

// WriteRecoveryFile writes a recovery file durably. It overwrites an existing file only if that file belongs to the
// same cluster. It omits the cluster settings that a restore can read from the backup, which has their current values.
func WriteRecoveryFile(path string, b *bundle.Bundle) error {
	if err := checkRecoveryFile(path, b); err != nil {
		return err
	}
	if err := checkNotSplit(b); err != nil {
		return err
	}
	data, err := b.Without(func(name string) bool { return !bundle.ReachesBackups(name) && !bundle.OnlyForChecks(name) }).Encode()
	if err != nil {
		return err
	}
	return replaceFile(path, data, nil)
}

// checkNotSplit refuses OIDC and Trino settings that are split between the machine's files and the cluster settings. These settings
// depend on each other, and a recovery file would contain only the machine's part.
func checkNotSplit(b *bundle.Bundle) error {
	var own, shared string
	for _, s := range config.Settings() {
		section, _, _ := strings.Cut(s.Name, "-")
		switch {
		case !s.Cluster || b.Settings[s.WireName()] == "" || section != "oidc" && section != "trino":
		case b.InCluster(s):
			shared = s.Name
		default:
			own = s.Name
		}
	}
	if own != "" && shared != "" {
		return fmt.Errorf("%s is in this machine's files and %s in the cluster, so a restore could not start: run floeberg config move first", own, shared)
	}
	return nil
}

// SaveRecoveryFile writes the requested recovery file, if there is one. The id is "" before the cluster exists.
func (in *Installation) SaveRecoveryFile(clusterID string) error {
	if in.request.RecoveryFile == "" {
		return nil
	}
	b := *in.Bundle
	b.ClusterID = clusterID
	return WriteRecoveryFile(in.request.RecoveryFile, &b)
}
