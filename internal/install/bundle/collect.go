package bundle

import (
	"errors"
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/floeberg/floeberg/internal/base/usertext"
	"github.com/floeberg/floeberg/internal/config"
)

// Of returns the settings and files of a node. The caller adds ClusterID, Members and AdminKey.
//
// If the cluster's CA is in ROOT/etc/floeberg, then ROOT is the machine's root directory, and the bundle's paths omit it.
func Of(cfg *config.Config) (*Bundle, error) {
	settings, err := cfg.Effective()
	if err != nil {
		return nil, err
	}
	for _, name := range perMachine {
		delete(settings, name)
	}
	c := collector{Bundle: &Bundle{Format: Format, Settings: settings, Files: make(map[string][]byte)}}
	if root, _, ok := strings.Cut(cfg.ClusterTLS.CA, Dir+"/"); ok {
		c.root = root
	}
	for _, s := range config.Settings() {
		switch value, ok := settings[s.WireName()]; {
		case !ok:
		case cfg.Origin(s) == config.OriginCluster:
			if c.Cluster = append(c.Cluster, s.WireName()); s.File {
				file := Dir + "/cluster-" + s.Name // only a drill writes it
				settings[s.WireName()], c.Files[file] = file, []byte(cfg.ClusterSettings().Values[s.Name])
			}
		case s.VotersOnly && cfg.Nonvoter:
			delete(settings, s.WireName())
		case s.File, s.Name == "proxy-members-file" && strings.HasPrefix(value, c.root+Dir+"/node/"):
			settings[s.WireName()] = c.addFile(s.Name, usertext.Path(value))
		case s.Name == "secret-key":
			settings[s.WireName()] = c.addKeys(s.Name, cfg.SecretKey)
		case s.Name == "secret-key-previous":
			settings[s.WireName()] = c.addKeys(s.Name, cfg.SecretKeysPrevious...)
		}
	}
	usesS3 := strings.HasPrefix(cfg.Warehouse, "s3") || strings.HasPrefix(cfg.SnapshotStore, "s3")
	if usesS3 && cfg.S3.AccessKeyID == "" {
		c.warn("the S3 credentials are not copied, because s3-access-key-id is not set: give each new machine the same role or AWS_* variables")
	}
	if c.err != nil {
		return nil, c.err
	}
	return c.Bundle, nil
}

type collector struct {
	*Bundle
	root string
	err  error
}

func (b *Bundle) warn(format string, args ...any) {
	b.Warnings = append(b.Warnings, fmt.Sprintf(format, args...))
}

// addFile adds the file of a setting, and returns its path on a new machine.
func (c *collector) addFile(setting, file string) string {
	if absolute, err := filepath.Abs(file); err == nil {
		file = absolute
	}
	if !strings.HasPrefix(file, c.root+Dir+"/") {
		c.warn("%s (%s) is not copied, because it is outside %s: put it on each new machine first", file, setting, Dir)
		return file
	}
	target := strings.TrimPrefix(file, c.root)
	if shared(target) {
		var err error
		if c.Files[target], err = os.ReadFile(file); err != nil {
			c.err = errors.Join(c.err, fmt.Errorf("%s: %w; the file must exist, and the group floeberg must be able to read it", setting, err))
		}
	}
	return target
}

// addKeys adds the secret keys that are files, and returns the value of their setting on a new machine.
func (c *collector) addKeys(setting string, keys ...string) string {
	var out []string
	for _, key := range keys {
		switch u, err := url.Parse(key); {
		case err != nil: // config.Load refuses it
		case u.Scheme == "file":
			key = (&url.URL{Scheme: "file", Path: c.addFile(setting, u.Path)}).String()
		case u.Scheme == "env":
			c.warn("the variable %s (%s) is not copied: set it for the service on each new machine first", u.Host, setting)
		default:
			c.warn("the credentials for %s:// (%s) are not copied: give each new machine access to that key first", u.Scheme, setting)
		}
		out = append(out, key)
	}
	return strings.Join(out, ",")
}

// foreignVariable matches the variables that affect a node and are not settings.
var foreignVariable = regexp.MustCompile(`^((AWS|AZURE|GOOGLE|VAULT|SSL_CERT)_\w+|(?i:https?_proxy))=.`)

// WarnAboutVariables adds a warning if the environment of a node has variables that a new machine may need too.
func (b *Bundle) WarnAboutVariables(environ []string) {
	var names []string
	for _, pair := range environ {
		if m := foreignVariable.FindStringSubmatch(pair); m != nil {
			names = append(names, m[1])
		}
	}
	if slices.Sort(names); len(names) > 0 {
		b.warn("only FLOEBERG_* variables are copied: set %s for the service on each new machine first", strings.Join(names, ", "))
	}
}
