package apply

import (
	"fmt"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/spf13/cobra"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/internal/base/usertext"
)

// readInput reads a file from standard input.
func readInput(text string) ([]*section, error) {
	cmd := &cobra.Command{}
	cmd.SetIn(strings.NewReader(text))
	return readFiles(cmd, []string{"-"})
}

// FuzzFile checks that each error names a line of the file, and that a valid file is refused without its [end] line.
func FuzzFile(f *testing.F) {
	for _, text := range []string{
		"[warehouse.lake]\nroot = 's3://b/p'\npurge-delay = '7d'\nmaintenance = 'expire,compact'\nclient-defaults = {a.b = 1}",
		"[namespace.lake.hr]\nread = [\n'group:a',\n'key:b']\nproperties.gc.enabled = true",
		"[[table.lake.'hr.pay'.masks]]\ncolumn = 'a'\n[[table.lake.'hr.pay'.filters]]\ncolumn = 'b'\nin = [1, 'EU']",
		"[cluster]\npolicies = \"\"\"\n@id(\"a\") permit (principal, action, resource);\n\"\"\"",
		"[namespace.hr]\nread = [“a”]",
		`cluster.policies = "\n\n\n\nwrong"`,
	} {
		f.Add(text + "\n[end]\n")
	}
	f.Fuzz(func(t *testing.T, text string) {
		decoded, err := usertext.Decode([]byte(text))
		if err != nil || !utf8.Valid(decoded) {
			return
		}
		text = strings.ReplaceAll(string(decoded), "\r\n", "\n")
		root, _ := (&file{text: text, offsets: map[string]int{}}).parse() // readInput returns the same error
		if strings.Contains(fmt.Sprint(root.raw), "policy-file") {
			return // The test must not open arbitrary files.
		}
		lines := strings.Split(text, "\n")
		if _, refusal := readInput(text); refusal != nil {
			var line int
			_, err := fmt.Sscanf(refusal.Error(), "-:%d:", &line)
			if err != nil || line < 1 || line > len(lines) {
				t.Fatalf("the error names none of the %d lines: %v", len(lines), refusal)
			}
			return
		}
		for kept := range root.get("end").line() {
			if _, err := readInput(strings.Join(lines[:kept], "\n")); err == nil {
				t.Fatalf("the first %d lines are accepted as a complete file", kept)
			}
		}
	})
}

// FuzzExportedSection checks that the names, properties and filters of an export read back unchanged.
func FuzzExportedSection(f *testing.F) {
	f.Add("sales", "gc.enabled", "true")
	f.Add(`a."b`, "it's", "\\\n\x00\x7f\u2028😀")
	f.Fuzz(func(t *testing.T, name, key, text string) {
		if name == "" || key == "" || !utf8.ValidString(name+" "+key+" "+text) || namesSecret(key) {
			return
		}
		on := place{kindNamespace, "lake", client.Name{"top", name}}
		filter := rule{ChangeRestriction: management.ChangeRestriction{Type: management.TypeFilter, Column: name, In: []string{"x" + text}}}
		e := &exporter{lines: map[string][]string{}}
		e.addProperties(on, map[string]string{key: text})
		e.add(on, "filters = ["+filter.String()+"]", "[end]")
		exported := strings.Join(e.lines[on.String()], "\n")
		sections, err := readInput(exported)
		if err != nil {
			t.Fatalf("%v in:\n%s", err, exported)
		}
		got := sections[0]
		if !got.is(on) || got.properties[key].raw != text || !got.restrictions[0].same(filter) {
			t.Fatalf("got %s, %q and %s from:\n%s", got, got.properties[key].raw, got.restrictions, exported)
		}
	})
}

// FuzzWarehouseSetting checks that the canonical form of a value reads back unchanged, and fits into a request.
func FuzzWarehouseSetting(f *testing.F) {
	for _, text := range []string{"1.5d", "2", "Expire, compact", "all", "none", "S3A://b//p/", "/a b"} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		for _, key := range []string{"maintenance", "purge-delay", "max-format-version", "delegation", "root"} {
			const layout = "warehouse.lake.%s = %s\n[end]"
			sections, err := readInput(fmt.Sprintf(layout, key, format(text)))
			if err != nil {
				continue
			}
			canonical := sections[0].settings[key]
			again, err := readInput(fmt.Sprintf(layout, key, format(canonical)))
			if err != nil || again[0].settings[key] != canonical {
				t.Errorf("%s: %q becomes %s, which does not read back: %v", key, text, format(canonical), err)
			}
			if _, err := settingRequest(key, canonical); err != nil {
				t.Errorf("%s: %v", key, err)
			}
		}
	})
}
