package config

import (
	"net/url"
	"reflect"
	"slices"
	"strings"
	"testing"
)

// parseValue parses the value of one setting as a node does.
func parseValue(s Setting, value string) (*Config, Problems) {
	l := &loader{values: map[string]sourced{s.Name: {value: value, source: s.Name}}}
	cfg := &Config{values: map[string]string{}}
	l.apply(cfg, s)
	return cfg, l.problems
}

// FuzzClusterValue checks that each cluster setting either accepts a value, or refuses it with an error that names the setting. No output may
// show a secret.
func FuzzClusterValue(f *testing.F) {
	for _, value := range []string{"", "on", "100", "0.5", "1d12h", "s3://a/b,/c", "https://example.com", `"a,b",c`, "10.0.0.0/8", "a=b", "“a”", "NaN"} {
		f.Add(value)
	}
	settings := slices.DeleteFunc(Settings(), func(s Setting) bool { return !s.Cluster || s.File })
	f.Fuzz(func(t *testing.T, text string) {
		for _, s := range settings {
			value := text
			if s.Secret {
				value += "hunter2"
			}
			cfg, problems := parseValue(s, value)
			shown := problems.Error() + cfg.Display(s)
			if s.Secret && strings.Contains(shown, "hunter2") {
				t.Errorf("%s shows its secret: %s", s.Name, shown)
			}
			if len(problems) > 0 {
				if problems[0].Source != s.Name || problems[0].Reason == "" {
					t.Errorf("%s: the error lacks the name or the cause: %v", s.Name, problems)
				}
				continue
			}
			// Setting.Means compares parsed values, so parsing a value twice must give equal results. NaN would break this.
			again, _ := parseValue(s, cfg.values[s.Name])
			if !reflect.DeepEqual(cfg, again) {
				t.Errorf("%s: %q does not read back", s.Name, value)
			}
		}
	})
}

// FuzzPasswordInURL builds URLs with a password. If net/url recognizes the password, no part of it may appear in the displayed value or in an
// error.
func FuzzPasswordInURL(f *testing.F) {
	for _, text := range []string{"", "%40", ":", ",", "@"} {
		f.Add(text)
	}
	setting, err := ClusterSetting("s3-endpoint")
	if err != nil {
		f.Fatal(err)
	}
	f.Fuzz(func(t *testing.T, text string) {
		for _, scheme := range []string{"https", "htps"} {
			value := scheme + "://ann:hunter2" + text + "hunter2@example.com"
			parsed, err := url.Parse(value)
			if err != nil || strings.Contains(parsed.Redacted(), "hunter2") {
				return
			}
			cfg, problems := parseValue(setting, value)
			if shown := cfg.Display(setting) + " " + problems.Error(); strings.Contains(shown, "hunter2") {
				t.Errorf("the password is visible: %s", shown)
			}
		}
	})
}
