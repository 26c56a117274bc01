package state_test

import (
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"
)

var update = flag.Bool("update", false, "add new fields to testdata/fields.txt")

// TestSpacesAreUnique fails if two keyspaces have the same number.
func TestSpacesAreUnique(t *testing.T) {
	t.Parallel()
	files, err := filepath.Glob("*.go")
	if err != nil {
		t.Fatal(err)
	}
	spaces := map[string]string{}
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		for _, m := range regexp.MustCompile(`(Space\w+)\s+Space = (\w+)`).FindAllStringSubmatch(string(text), -1) {
			if other, ok := spaces[m[2]]; ok {
				t.Errorf("%s and %s have the same number %s", other, m[1], m[2])
			}
			spaces[m[2]] = m[1]
		}
	}
	if len(spaces) < 20 {
		t.Errorf("found only %d keyspaces", len(spaces))
	}
}

// TestFieldsAreKept fails if a field of a record was removed, renumbered or got another type. Stored records would lose that
// field's value.
func TestFieldsAreKept(t *testing.T) {
	t.Parallel()
	const path = "testdata/fields.txt"
	var fields []string
	protoregistry.GlobalFiles.RangeFiles(func(f protoreflect.FileDescriptor) bool {
		for i := range f.Messages().Len() {
			for j := range f.Messages().Get(i).Fields().Len() {
				if field := f.Messages().Get(i).Fields().Get(j); strings.HasPrefix(f.Path(), "fsm/state/") {
					fields = append(fields, fmt.Sprintf("%s %s=%d", field.FullName(), field.Kind(), field.Number()))
				}
			}
		}
		return true
	})
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	known := strings.Split(strings.TrimSpace(string(text)), "\n")
	if *update {
		known = append(known, fields...)
		slices.Sort(known)
		known = slices.Compact(known)
		if err := os.WriteFile(path, []byte(strings.Join(known, "\n")+"\n"), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	for _, field := range known {
		if !slices.Contains(fields, field) {
			t.Errorf("stored records can have the field %s, which was removed or changed", field)
		}
	}
	for _, field := range fields {
		if !slices.Contains(known, field) {
			t.Errorf("new field %s: run this test with -update", field)
		}
	}
}
