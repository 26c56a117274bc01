package config_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/internal/config"
)

// eachSource returns three sources with the same settings. The first uses flags, the second uses environment variables, and the third uses a
// file.
func eachSource(t *testing.T, values map[string]string) []config.Sources {
	t.Helper()
	var environ, lines []string
	for name, value := range values {
		environ = append(environ, config.Setting{Name: name}.Env()+"="+value)
		lines = append(lines, name+" = '"+value+"'")
	}
	return []config.Sources{{Flags: values}, {Environ: environ}, settingsFile(t, strings.Join(lines, "\n"))}
}

// A backup setting can be set by its old and its new name. JSON keeps the old name, because other releases read it.
func TestOldNamesOfBackupSettings(t *testing.T) {
	t.Parallel()
	for suffix, value := range map[string]string{"store": "s3://backups", "key": file(t, "key"), "upload-interval": "2h", "keep": "3", "max-age": "7d"} {
		old, current := "snapshot-"+suffix, "backup-"+suffix
		for _, values := range []map[string]string{{old: value}, {current: value}, {old: value, current: value}} {
			for _, from := range eachSource(t, values) {
				from.Environ = append(from.Environ, "FLOEBERG_DATA_DIR="+t.TempDir())
				cfg, err := load(t, from)
				if err != nil {
					t.Fatal(err)
				}
				if effective, err := cfg.Effective(); err != nil || effective[old] != value || effective[current] != "" {
					t.Errorf("%v: Effective: %v, %v", from, effective, err)
				}
				if cfg.Shared()[old] == "" || !slices.Contains(cfg.Redacted(), config.RedactedSetting{Name: old, Value: value}) {
					t.Errorf("%v: Shared or Redacted lacks %s", from, old)
				}
			}
		}
	}
}

func TestOldAndNewNameDiffer(t *testing.T) {
	t.Parallel()
	for _, from := range eachSource(t, map[string]string{"snapshot-keep": "3", "backup-keep": "4"}) {
		wantProblems(t, from, "has a different value under its old name")
	}
	for flag, text := range map[string]string{"backup-keep": "snapshot-keep = 3", "snapshot-keep": "[backup]\nkeep = 3"} {
		from := settingsFile(t, text)
		from.Flags[flag] = "4"
		if cfg, err := load(t, from); err != nil || cfg.SnapshotKeep != 4 {
			t.Errorf("--%s does not override %q: %v", flag, text, err)
		}
	}
}
