package main

import (
	"os"
	"strings"
	"testing"
	"testing/fstest"
)

// source returns a Go file. An empty constraint leaves it untagged.
func source(constraint, body string) *fstest.MapFile {
	text := "package p\n" + body
	if constraint != "" {
		text = "//go:build " + constraint + "\n\n" + text
	}
	return &fstest.MapFile{Data: []byte(text)}
}

// enterModule changes to the directory of a small module, in which store/s3 has no tests of its own.
func enterModule(t *testing.T, appTest *fstest.MapFile) {
	t.Helper()
	t.Chdir(t.TempDir())
	err := os.CopyFS(".", fstest.MapFS{
		"go.mod":               {Data: []byte("module example.com/m\n")},
		"store/s3/s3.go":       source("", ""),
		"store/open/open.go":   source("", `import _ "example.com/m/store/s3"`),
		"store/store_test.go":  source("", `import _ "example.com/m/store/open"; func TestFile() {}`),
		"store/server_test.go": source("integration", "func TestMain() {}; func TestServer() {}"),
		"store/size_test.go":   source("integration || long_stores", "func TestSize() { long.Size(1, 2) }"),
		"other/other_test.go":  source("", "func TestOther() {}"),
		"app/app.go":           source("", `import _ "example.com/m/store/s3"`),
		"app/app_test.go":      appTest,
	})
	if err != nil {
		t.Fatal(err)
	}
}

func TestSelection(t *testing.T) {
	enterModule(t, source("", "func TestApp() {}"))
	for args, want := range map[string]string{
		"tagged integration":                   "-tags integration -run ^(TestServer|TestSize)$ ./store\n",
		"tagged -with integration long_stores": "-tags long_stores,integration -run ^(TestSize)$ ./store\n",
		"affected store/s3/s3.go":              "Leaving out tagged tests, which need a server, root or much time: 2 in ./store.\n./store\n./app\n",
		"affected app/testdata/x README.md":    "./app\n",
		"check integration long_stores":        "",
	} {
		var out strings.Builder
		err := run(strings.Fields(args), &out, &out)
		if err != nil || out.String() != want {
			t.Errorf("%s: got %q, %v; want %q", args, &out, err, want)
		}
	}
}

func TestCheckRefuses(t *testing.T) {
	for want, file := range map[string]*fstest.MapFile{
		"no target runs it:":           source("intgration", "func TestApp() {}"),
		"two targets":                  source("integration || faults", "func TestApp() {}"),
		"no target runs its full size": source("integration || long_typo", "func TestApp() { long.Size(1, 2) }"),
		"same name":                    source("integration", "func TestFile() {}"),
	} {
		t.Run(want, func(t *testing.T) {
			enterModule(t, file)
			err := run([]string{"check", "integration", "faults", "long_stores"}, t.Output(), t.Output())
			if err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("got %v", err)
			}
		})
	}
}
