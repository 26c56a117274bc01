package app_test

import (
	"bytes"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/internal/base/health"
)

// allTests returns the source of all tests of the module.
func allTests(t *testing.T) []byte {
	t.Helper()
	var tests bytes.Buffer
	err := filepath.WalkDir("../..", func(path string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() || !strings.HasSuffix(path, "_test.go") {
			return err
		}
		text, err := os.ReadFile(path)
		tests.Write(text)
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return tests.Bytes()
}

func TestEveryKindOfProblemHasATest(t *testing.T) {
	t.Parallel()
	tests := allTests(t)
	for _, kind := range health.Kinds() {
		if !bytes.Contains(tests, []byte(`"`+kind.Code)) && !bytes.Contains(tests, []byte(kind.Code+": ")) {
			t.Errorf("no test expects the problem %s", kind.Code)
		}
	}
}

// Every documented metric must be checked by a test.
func TestDocumentedMetricsExist(t *testing.T) {
	t.Parallel()
	tests := allTests(t)
	pages, err := filepath.Glob("../../docs/*.md")
	if err != nil {
		t.Fatal(err)
	}
	named := 0
	for _, page := range pages {
		text, err := os.ReadFile(page)
		if err != nil {
			t.Fatal(err)
		}
		for _, m := range regexp.MustCompile("`(floeberg_[a-z_]*[a-z])[`{_]").FindAllSubmatch(text, -1) {
			named++
			if !bytes.Contains(tests, m[1]) {
				t.Errorf("%s names %s, which no test looks at", filepath.Base(page), m[1])
			}
		}
	}
	if named < 10 {
		t.Errorf("only %d series were found", named)
	}
}
