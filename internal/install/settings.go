package install

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/floeberg/floeberg/internal/base/disk"
	"github.com/floeberg/floeberg/internal/config"
	"github.com/floeberg/floeberg/internal/install/bundle"
)

// clusterValues returns the cluster settings with which the node first starts. It returns nil for a drill, because a drill ignores the cluster
// settings and keeps all settings in its own files.
func (in *Installation) clusterValues() map[string]string {
	switch in.Kind {
	case Drill:
		return nil
	case Restore:
		return in.Bundle.Without(bundle.OnlyForChecks).ClusterValues()
	}
	return in.Bundle.ClusterValues()
}

// omitClusterSettings returns the given settings without the cluster settings. If a cluster setting refers to a file, omitClusterSettings also
// removes that file from the files to be written.
func (in *Installation) omitClusterSettings(settings map[string]string) map[string]string {
	own := maps.Clone(settings)
	for _, s := range config.Settings() {
		if in.Kind != Drill && in.Bundle.InCluster(s) {
			if delete(own, s.WireName()); s.File {
				delete(in.files, settings[s.WireName()])
			}
		}
	}
	return own
}

// writeClusterSettings replaces the copy of the cluster settings in the data directory. After a reset, the directory still has
// the previous cluster's copy.
func (in *Installation) writeClusterSettings() error {
	m, staged := in.machine, config.ClusterDirectory(in.scratch)
	if err := (config.ClusterSettings{Values: in.clusterValues()}).Save(staged); err != nil {
		return err
	}
	entries, err := os.ReadDir(staged)
	if err = errors.Join(err, os.MkdirAll(m.Root+dataDir, 0o700)); err != nil {
		return err
	}
	// This process runs as root, and the service's user can create symbolic links in the data directory. os.Root prevents this process from
	// following a link that leads out of the directory.
	root, err := os.OpenRoot(m.Root + dataDir)
	if err != nil {
		return err
	}
	defer root.Close()
	dir := filepath.Base(staged)
	err = errors.Join(root.Lchown(".", m.UID, m.GID), root.Chmod(".", 0o700), root.RemoveAll(dir), root.Mkdir(dir, 0o700), root.Lchown(dir, m.UID, m.GID))
	if err != nil {
		return err
	}
	for _, e := range entries {
		data, err := os.ReadFile(filepath.Join(staged, e.Name()))
		if err != nil {
			return err
		}
		f, err := root.OpenFile(filepath.Join(dir, e.Name()), os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
		if err != nil {
			return err
		}
		_, err = f.Write(data)
		if err := errors.Join(err, f.Chown(m.UID, m.GID), f.Sync(), f.Close(), disk.SyncParent(f.Name())); err != nil {
			return err
		}
	}
	return disk.SyncParent(config.ClusterDirectory(m.Root + dataDir))
}

// describeClusterSettings returns the initial cluster settings as text, without their secrets.
func (in *Installation) describeClusterSettings() (text []byte) {
	values := in.clusterValues()
	for _, name := range slices.Sorted(maps.Keys(values)) {
		text = fmt.Appendf(text, "%s = %s\n", name, config.DisplayValue(name, values[name]))
	}
	return text
}

// useRunningSettings replaces the planned configuration with the node's, which has the restored cluster settings.
func (in *Installation) useRunningSettings() error {
	cfg, err := in.machine.config()
	if err != nil {
		return err
	}
	if in.Config = cfg; in.Kind != Restore {
		return nil
	}
	values := cfg.ClusterSettings().Values
	overridden, err := cfg.Overridden(slices.Collect(maps.Keys(values)))
	if err != nil {
		return err
	}
	var names []string
	for _, s := range overridden {
		names = append(names, s.Name)
	}
	if names != nil {
		in.machine.logf("warning: the recovery file has put other values for these restored cluster settings into %s, and they win: %s; "+
			"to use the restored ones, remove them there and restart the node, before other machines join", configDir, strings.Join(names, ", "))
	}
	if values["proxy-cert"] == "" || slices.Contains(names, "proxy-cert") {
		return nil
	}
	if checkCompanyCertificate(cfg.Proxy.Name, []byte(values["proxy-cert"]), []byte(values["proxy-key"])) != nil {
		return fmt.Errorf("the restored certificate for clients has expired, or is not for %s; replace it: . %s && floeberg config set proxy-cert=@FILE proxy-key=@FILE", cfg.Proxy.Name, AdminFile)
	}
	return nil
}
