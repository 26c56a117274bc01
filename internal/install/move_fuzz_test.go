package install

import (
	"fmt"
	"strings"
	"testing"

	"github.com/pelletier/go-toml/v2"
)

// FuzzWithoutKeys compares the removal of a key from the text with its removal from the parsed file.
func FuzzWithoutKeys(f *testing.F) {
	f.Add("a = 1\nmoved = [\n'x', # ]\n'y',\n]\nb = 2\n")
	f.Add("a = \"\"\"\nmoved = 1\n\"\"\"\r\n'moved' = true\r\n[s]\nmoved = 2")
	f.Fuzz(func(t *testing.T, text string) {
		var want, got map[string]any
		if toml.Unmarshal([]byte(text), &want) != nil {
			return
		}
		if strings.Contains(fmt.Sprint(want["moved"]), "map[") {
			return // No setting has a table as its value.
		}
		delete(want, "moved")
		rest := withoutKeys(text, func(key string) bool { return key == "moved" })
		err := toml.Unmarshal([]byte(rest), &got)
		if err != nil || fmt.Sprint(got) != fmt.Sprint(want) {
			t.Fatalf("got %q, %v, want %v", rest, err, want)
		}
	})
}

// FuzzWithoutVariables checks that a variable is removed with all its lines, and that the other variables stay.
func FuzzWithoutVariables(f *testing.F) {
	f.Add("secret")
	f.Add(`a"b$c\`)
	f.Add("two\nlines")
	f.Add("a\nFLOEBERG_MOVED=b")
	f.Fuzz(func(t *testing.T, value string) {
		unquoted := strings.NewReplacer(`\`, `\\`, "\n", "\\\n")
		for _, written := range []string{
			`"` + shellEscaper.Replace(value) + `"`,
			"'" + strings.ReplaceAll(value, "'", "") + "'",
			"x" + unquoted.Replace(value),
		} {
			kept := "# a='comment\nFLOEBERG_KEPT=" + written + "\n"
			text := kept + "FLOEBERG_MOVED=" + written + "\n" + kept
			if got := withoutVariables(text, func(key string) bool { return key == "moved" }); got != kept+kept {
				t.Errorf("%q becomes %q", text, got)
			}
		}
	})
}
