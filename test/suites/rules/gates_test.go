package rules

import (
	"go/ast"
	"go/constant"
	"go/parser"
	"go/token"
	"go/types"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/fsm/command"
)

// oldVersions returns the constants of package command that name the version of a feature, up to command.OldestWritten.
func oldVersions(t *testing.T) map[string]bool {
	t.Helper()
	files := token.NewFileSet()
	parsed, err := parser.ParseFile(files, "../../../fsm/command/version.go", nil, parser.SkipObjectResolution)
	if err != nil {
		t.Fatal(err)
	}
	// The constants need no import and no other file, so the errors of the rest don't matter.
	checked, _ := (&types.Config{Error: func(error) {}}).Check("command", files, []*ast.File{parsed}, nil)
	old := map[string]bool{}
	for _, name := range checked.Scope().Names() {
		c, ok := checked.Scope().Lookup(name).(*types.Const)
		if !ok || name == "FirstVersion" || name == "NewestVersion" {
			continue
		}
		if version, exact := constant.Uint64Val(c.Val()); exact && version <= uint64(command.OldestWritten) {
			old[name] = true
		}
	}
	if !old["HistoryVersion"] || !old["OldestWritten"] {
		t.Fatalf("the versions are not understood: %v", old)
	}
	return old
}

func isOldGate(node ast.Node, old map[string]bool) bool {
	switch node := node.(type) {
	case *ast.SelectorExpr:
		return types.ExprString(node.X) == "command" && old[node.Sel.Name]
	case *ast.BinaryExpr:
		_, isNumber := node.Y.(*ast.BasicLit)
		return isNumber && strings.Contains(strings.ToLower(types.ExprString(node.X)), "commandversion")
	}
	return false
}

// TestNoOldVersionGates checks that outside of the state machine, one place asks whether the data is from before the last release. So the
// gate of a new feature lives for one release.
func TestNoOldVersionGates(t *testing.T) {
	t.Parallel()
	old := oldVersions(t)
	sources(t, func(file, source string) {
		if below(file, "fsm") || file == "cluster/writable.go" {
			return
		}
		files := token.NewFileSet()
		parsed, err := parser.ParseFile(files, file, source, parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		for node := range ast.Preorder(parsed) {
			if isOldGate(node, old) {
				t.Errorf("%s names an old command version: no change is made there, so delete the gate, or decide by the stored form",
					files.Position(node.Pos()))
			}
		}
	})
}
