package config

import (
	"errors"
	"fmt"
	"io/fs"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/floeberg/floeberg/internal/base/usertext"
)

// The files and the user of the packaged service.
const (
	InstalledFile        = "/etc/floeberg/floeberg.toml"
	InstalledEnvironment = "/etc/floeberg/environment"
	DefaultDataDir       = "/var/lib/floeberg"
	ServiceUser          = "floeberg"
)

// Installed returns the configuration sources of the packaged service. It looks for the service's files below the directory in the parameter
// root, which is "" for this machine. The sources exclude the environment of this process. If there is no configuration file, the error is
// fs.ErrNotExist.
func Installed(root string) (Sources, error) {
	file := filepath.Join(root, InstalledFile)
	_, err := os.Stat(file)
	if errors.Is(err, fs.ErrNotExist) {
		return Sources{}, err
	}
	text, err := os.ReadFile(filepath.Join(root, InstalledEnvironment))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return Sources{}, fmt.Errorf("can't read the service's configuration: %w; run this command as root", err)
	}
	environ, err := parseEnvironment(string(text))
	return Sources{Flags: map[string]string{FileFlag: file}, Environ: environ}, err
}

const (
	quotedAssignment = `[ \t]*\w+[ \t]*=[ \t]*(?:"(?:[^"\\]|\\.)*"|'[^']*')`
	restOfLine       = `(?:[^\\\n]|\\.?)*\n?`
)

var environmentEntry = regexp.MustCompile(`(?s)(?:` + quotedAssignment + `)?` + restOfLine)

// SplitEnvironment splits an EnvironmentFile of systemd after each line break that is neither escaped nor within a quoted value.
func SplitEnvironment(text string) []string { return environmentEntry.FindAllString(text, -1) }

// parseEnvironment parses an EnvironmentFile of systemd. Its errors never include the value of a variable.
func parseEnvironment(text string) (environ []string, err error) {
	for _, entry := range SplitEnvironment(text) {
		name, value, assigns := strings.Cut(entry, "=")
		name = strings.TrimSpace(name)
		switch {
		case !assigns, strings.HasPrefix(name, "#"), strings.HasPrefix(name, ";"):
		case strings.HasPrefix(name, "export "):
			return nil, Problems{problem(InstalledEnvironment, "systemd ignores the line with %q: remove the word export", name)}
		default:
			environ = append(environ, name+"="+unquoteVariable(strings.TrimSpace(value)))
		}
	}
	return environ, nil
}

func unquoteVariable(value string) string {
	enclosed := len(value) > 1 && value[0] == value[len(value)-1]
	switch {
	case enclosed && value[0] == '\'':
		return value[1 : len(value)-1]
	case enclosed && value[0] == '"':
		return strings.NewReplacer("\\\n", "", `\\`, `\`, `\"`, `"`, `\$`, `$`, "\\`", "`").Replace(value[1 : len(value)-1])
	}
	return strings.NewReplacer("\\\n", "", `\\`, `\`, `\`, "").Replace(value)
}

// File returns the configuration file that Load reads, or "" if there is none.
func (from Sources) File() string {
	path, _ := filePath(from)
	return path
}

// Paths returns the files that the settings name.
func (c *Config) Paths() (paths []string) {
	for _, s := range Settings() {
		if value := c.values[s.Name]; s.File && value != "" {
			paths = append(paths, usertext.Path(value))
		}
	}
	for _, key := range append([]string{c.SecretKey}, c.SecretKeysPrevious...) {
		if u, err := url.Parse(key); err == nil && u.Scheme == "file" {
			paths = append(paths, u.Path)
		}
	}
	slices.Sort(paths)
	return slices.Compact(paths)
}
