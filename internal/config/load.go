package config

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/pelletier/go-toml/v2"

	"github.com/floeberg/floeberg/internal/base/usertext"
)

// EnvPrefix is the prefix of all environment variables for settings.
const EnvPrefix = "FLOEBERG_"

// FileFlag is the name of the flag for the settings file. FLOEBERG_CONFIG is the variable.
const FileFlag = "config"

// Problem is an invalid setting; it prevents the start.
type Problem struct {
	// Source is the flag, variable or key with the value, such as --http-listen.
	Source string
	// Reason describes the problem and the expected value.
	Reason string
}

// Error returns one line.
func (p *Problem) Error() string { return p.Source + ": " + p.Reason }

func problem(source, format string, args ...any) error {
	return &Problem{Source: source, Reason: fmt.Sprintf(format, args...)}
}

// Sources holds the inputs of Load, besides the file.
type Sources struct {
	// Flags maps the given flags, without dashes, to their values.
	Flags map[string]string
	// Environ is the environment, NAME=VALUE.
	Environ []string
	// HostName returns the default of the node's id; nil uses os.Hostname.
	HostName func() (string, error)
	// MemoryLimitMB is the default of --memory-mb; see MemoryLimitMB.
	MemoryLimitMB int
}

// sourced is a value and its source.
type sourced struct {
	value, source string
}

// Load reads and checks the settings. Flags override the environment, which overrides
// the file, which overrides the defaults. Errors are of type *Problem.
func Load(from Sources) (*Config, error) {
	settings := Settings()
	values := make(map[string]sourced, len(settings))
	for _, s := range settings {
		if s.Default != "" {
			values[s.Name] = sourced{s.Default, s.Key()}
		}
	}
	environ, err := readEnviron(settings, from.Environ)
	if err != nil {
		return nil, err
	}
	if path, source := filePath(from); path != "" {
		if err := readFile(settings, path, source, values); err != nil {
			return nil, err
		}
	}
	maps.Copy(values, environ)
	for _, s := range settings {
		if v, ok := from.Flags[s.Name]; ok {
			values[s.Name] = sourced{v, "--" + s.Name}
		}
	}

	cfg := &Config{values: make(map[string]string, len(values))}
	for _, s := range settings {
		g, ok := values[s.Name]
		cfg.values[s.Name] = g.value
		// Without a default, an empty value unsets the setting, so that a flag can
		// override the file.
		if !ok || g.value == "" && s.Default == "" {
			continue
		}
		if err := s.parse(cfg, g.value); err != nil {
			if s.Secret {
				return nil, problem(g.source, "%v", err)
			}
			return nil, problem(g.source, "%v, not %q", err, g.value)
		}
	}
	if cfg.NodeID == "" {
		if cfg.NodeID, err = from.hostName(); err != nil {
			return nil, problem("node-id", "this machine has no usable host name (%v): set --node-id", err)
		}
	}
	// Resolve it now, in case the working directory changes later.
	if cfg.DataDir, err = filepath.Abs(cfg.DataDir); err != nil {
		return nil, problem("data-dir", "can't be resolved to an absolute path: %v", err)
	}
	if cfg.Warehouse == "" {
		cfg.Warehouse = defaultWarehouse(cfg.DataDir)
	}
	if cfg.values["audit-log"] == "" {
		cfg.Audit.File = defaultAudit(cfg.DataDir)
	}
	cfg.Tracing.readOpenTelemetry(from.Environ)
	cfg.fitMemory(from.MemoryLimitMB)
	return cfg, cfg.validate()
}

func (from Sources) hostName() (string, error) {
	ask := from.HostName
	if ask == nil {
		ask = os.Hostname
	}
	name, err := ask()
	if err != nil {
		return "", err
	}
	return name, oneWord(name)
}

func envName(name string) string {
	return strings.ToUpper(strings.ReplaceAll(name, "-", "_"))
}

func filePath(from Sources) (path, source string) {
	if path, ok := from.Flags[FileFlag]; ok {
		return path, "--" + FileFlag
	}
	name := EnvPrefix + envName(FileFlag)
	for _, pair := range from.Environ {
		if k, v, _ := strings.Cut(pair, "="); k == name && v != "" {
			return v, name
		}
	}
	return "", ""
}

// otherVariables matches variables that have the prefix and are not settings: those of
// client commands and test tools, and those that Kubernetes adds for a service named
// floeberg. Any other unknown variable is a misspelling, so it stops the start.
var otherVariables = regexp.MustCompile(`^FLOEBERG_(CONFIG|ADDR|KEY|OUTPUT|SOURCE_TOKEN|SOURCE_CREDENTIAL|TOOLS(_.*)?|BIN(_.*)?|TEST(_.*)?|BENCH(_.*)?|` +
	`(.*_)?SERVICE_(HOST|PORT)(_.*)?|PORT|(.*_)?PORT_[0-9]+_(TCP|UDP)(_.*)?|.+_PORT)$`)

func readEnviron(settings []Setting, environ []string) (map[string]sourced, error) {
	byEnv, standard := make(map[string]string, len(settings)), make(map[string]Setting)
	for _, s := range settings {
		byEnv[s.Env()] = s.Name
		if s.OtherEnv != "" {
			standard[s.OtherEnv] = s
		}
	}
	out := make(map[string]sourced)
	for _, pair := range environ {
		name, value, _ := strings.Cut(pair, "=")
		if !strings.HasPrefix(name, EnvPrefix) {
			// Other programs share these variables, so a value that is invalid here is ignored.
			s, known := standard[name]
			if known && value != "" && out[s.Name].source == "" && s.parse(&Config{}, value) == nil {
				out[s.Name] = sourced{value, name}
			}
			continue
		}
		setting, known := byEnv[name]
		switch {
		case !known && otherVariables.MatchString(name):
		case !known:
			return nil, problem(name, "unknown setting%s; unset the variable", nearest(name, settings, Setting.Env))
		case value == "":
			// Compose and unit files pass unset variables as empty ones.
		default:
			out[setting] = sourced{value, name}
		}
	}
	return out, nil
}

func readFile(settings []Setting, path, source string, values map[string]sourced) error {
	data, err := usertext.ReadFile(path)
	if err != nil {
		return problem(source, "can't read the file: %v", err)
	}
	var tree map[string]any
	if err := toml.Unmarshal(data, &tree); err != nil {
		var decode *toml.DecodeError
		if errors.As(err, &decode) {
			row, column := decode.Position()
			return problem(path, "line %d, column %d: %v", row, column, decode)
		}
		return problem(path, "%v", err)
	}
	byName := make(map[string]Setting, len(settings))
	for _, s := range settings {
		byName[s.Name] = s
	}
	seen := make(map[string]string)
	return eachKey("", tree, func(key string, value any) error {
		s, known := byName[settingName(key)]
		if !known {
			return problem(path, "%s: unknown setting%s; remove the key", key, nearest(key, settings, Setting.Key))
		}
		if before, twice := seen[s.Name]; twice {
			return problem(path, "%s: already set as %s; remove one", key, before)
		}
		seen[s.Name] = key
		written, err := writeValue(s, value)
		if err != nil {
			return problem(path, "%s: %v", key, err)
		}
		values[s.Name] = sourced{written, path + ": " + key}
		return nil
	})
}

// settingName returns the setting for a key. Dots, dashes and underscores are
// equivalent: s3.access-key-id, s3.access_key_id, s3-access-key-id.
func settingName(key string) string {
	return strings.NewReplacer(".", "-", "_", "-").Replace(key)
}

// eachKey calls fn for each leaf in key order, so that the first reported problem is
// always the same.
func eachKey(prefix string, tree map[string]any, fn func(key string, value any) error) error {
	for _, name := range slices.Sorted(maps.Keys(tree)) {
		key := name
		if prefix != "" {
			key = prefix + "." + name
		}
		if sub, ok := tree[name].(map[string]any); ok {
			if err := eachKey(key, sub, fn); err != nil {
				return err
			}
			continue
		}
		if err := fn(key, tree[name]); err != nil {
			return err
		}
	}
	return nil
}

// writeValue converts a value of the file to the form that a flag has, so that one
// parser handles all sources.
func writeValue(setting Setting, value any) (string, error) {
	switch v := value.(type) {
	case string:
		return v, nil
	case bool:
		return fmt.Sprint(v), nil
	case int64, float64:
		return fmt.Sprint(v), nil
	case []any:
		items := make([]string, len(v))
		for i, item := range v {
			s, ok := item.(string)
			if !ok {
				return "", errors.New("expected a list of strings")
			}
			if setting.Quoted {
				s = quoteItem(s)
			} else if strings.Contains(s, ",") {
				return "", errors.New("expected no commas in the strings of the list")
			}
			items[i] = s
		}
		return strings.Join(items, ","), nil
	case time.Time, toml.LocalDate, toml.LocalTime, toml.LocalDateTime:
		return "", errors.New("expected a string")
	default:
		return "", errors.New("expected a string, a number, a boolean or a list of strings")
	}
}

// nearest suggests a setting with a similar name.
func nearest(name string, settings []Setting, spell func(Setting) string) string {
	best, bestDistance := "", 4
	for _, s := range settings {
		if d := distance(name, spell(s)); d < bestDistance {
			best, bestDistance = spell(s), d
		}
	}
	if best == "" {
		return ""
	}
	return " (did you mean " + best + "?)"
}

// distance returns the Levenshtein distance of a and b.
func distance(a, b string) int {
	row := make([]int, len(b)+1)
	for j := range row {
		row[j] = j
	}
	for i := range len(a) {
		diagonal := row[0]
		row[0] = i + 1
		for j := range len(b) {
			cost := diagonal
			if a[i] != b[j] {
				cost = 1 + min(diagonal, row[j], row[j+1])
			}
			diagonal, row[j+1] = row[j+1], cost
		}
	}
	return row[len(b)]
}
