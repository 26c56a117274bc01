package rules

import (
	"flag"
	"go/ast"
	"go/parser"
	"go/token"
	"os"
	"path"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

var update = flag.Bool("update", false, "rewrite the golden files")

// jsonPackages have the structs that nodes store as JSON, or send to nodes and workers of other versions.
var jsonPackages = []string{
	"cluster", "fsm", "ops", "internal/app", "internal/base", "internal/catalog", "internal/config", "internal/deletion",
	"internal/install", "internal/ledger", "internal/maintenance", "internal/secret", "internal/storage/config.go", "internal/warehouse",
}

// TestJSONNamesAreKept fails if a JSON name changes, or depends on the name of a Go field.
// Tests with a single binary would not notice such a change.
func TestJSONNamesAreKept(t *testing.T) {
	t.Parallel()
	var structs []string
	sources(t, func(file, source string) {
		if !belowAny(file, jsonPackages) {
			return
		}
		parsed, err := parser.ParseFile(token.NewFileSet(), file, source, parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		for node := range ast.Preorder(parsed) {
			declared, ok := node.(*ast.StructType)
			if !ok {
				continue
			}
			names, unnamed := jsonNames(declared)
			if len(names) == 0 {
				continue
			}
			if len(unnamed) > 0 {
				t.Errorf("%s: the fields %v need a name in their json tag", file, unnamed)
			}
			structs = append(structs, path.Dir(file)+": "+strings.Join(names, " ")+"\n")
		}
	})
	slices.Sort(structs)
	got := strings.Join(structs, "")

	const golden = "testdata/json_names.txt"
	if *update {
		if err := os.WriteFile(golden, []byte(got), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if diff := cmp.Diff(read(t, "test/suites/rules/"+golden), got); diff != "" {
		t.Errorf("JSON names have changed. Released names must stay; record new ones with -update:\n%s", diff)
	}
}

// jsonNames returns the names in a struct's json tags, and the exported fields without such a name.
func jsonNames(declared *ast.StructType) (names, unnamed []string) {
	for _, field := range declared.Fields.List {
		var tag reflect.StructTag
		if field.Tag != nil {
			tag = reflect.StructTag(strings.Trim(field.Tag.Value, "`"))
		}
		name, _, _ := strings.Cut(tag.Get("json"), ",")
		switch {
		case name == "-":
		case name != "":
			names = append(names, name)
		case slices.ContainsFunc(field.Names, (*ast.Ident).IsExported):
			unnamed = append(unnamed, field.Names[0].Name)
		}
	}
	slices.Sort(names)
	return names, unnamed
}
