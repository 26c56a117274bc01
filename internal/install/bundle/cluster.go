package bundle

import (
	"maps"
	"slices"
	"strings"

	"github.com/floeberg/floeberg/internal/config"
)

// InCluster reports whether a setting's value is stored in the cluster settings, and not in a machine's files.
func (b *Bundle) InCluster(s config.Setting) bool {
	return s.Cluster && slices.Contains(b.Cluster, s.WireName())
}

// ClusterValues returns the cluster settings in the form of config.ClusterSettings.Values.
func (b *Bundle) ClusterValues() map[string]string {
	values := map[string]string{}
	for _, s := range config.Settings() {
		if value := b.Settings[s.WireName()]; value != "" && b.InCluster(s) {
			if values[s.Name] = value; s.File {
				values[s.Name] = string(b.Files[value])
			}
		}
	}
	return values
}

// Without returns a copy of b without the cluster settings for which omit returns true. It also omits the files that these settings name.
func (b *Bundle) Without(omit func(name string) bool) *Bundle {
	rest := *b
	rest.Settings, rest.Files, rest.Cluster = maps.Clone(b.Settings), maps.Clone(b.Files), nil
	for _, s := range config.Settings() {
		switch value, set := b.Settings[s.WireName()]; {
		case !set || !b.InCluster(s):
		case !omit(s.Name):
			rest.Cluster = append(rest.Cluster, s.WireName())
		default:
			if delete(rest.Settings, s.WireName()); s.File {
				delete(rest.Files, value)
			}
		}
	}
	return &rest
}

// ReachesBackups reports whether the named cluster setting is needed to access the backup store. A restore reads all other
// cluster settings from the backup.
func ReachesBackups(name string) bool {
	store, _, _ := strings.Cut(name, "-")
	return name == "backup-store" || slices.Contains([]string{"s3", "gcs", "azure"}, store) && !strings.HasPrefix(name, "s3-sts-")
}

// OnlyForChecks reports whether the recovery file keeps the named cluster setting only for checks. A restore reads such a setting
// from the backup anyway. But a drill needs the STS settings to vend credentials, and a restore needs the archive interval to
// detect a live cluster.
func OnlyForChecks(name string) bool {
	return strings.HasPrefix(name, "s3-sts-") || name == "log-archive-interval"
}
