package main

import (
	"go/ast"
	"go/build/constraint"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// testFile describes a _test.go file.
type testFile struct {
	path       string
	constraint constraint.Expr // nil without a //go:build line
	tests      []string        // the functions that go test -run selects
	// hasLongForm reports whether the file uses test/helpers/long to do extra work under "make long".
	hasLongForm bool
}

// platformTags are the build tags that Go sets in CI.
var platformTags = []string{"linux", "unix", "amd64"}

var testName = regexp.MustCompile(`^(Test|Fuzz|Example)($|\P{Ll})`)

// dir returns the file's package, as an argument for go test.
func (f testFile) dir() string { return "./" + filepath.Dir(f.path) }

// compiledWith reports whether the tags satisfy the file's build constraint.
func (f testFile) compiledWith(tags ...string) bool {
	if f.constraint == nil {
		return true
	}
	return f.constraint.Eval(func(tag string) bool { return slices.Contains(tags, tag) || slices.Contains(platformTags, tag) })
}

// addedBy reports whether the file is compiled with the tag, but not without it.
func (f testFile) addedBy(tag string) bool { return f.compiledWith(tag) && !f.compiledWith() }

// readTestFiles returns all test files of the module. Unlike go list, it also finds a package in which every file has an unknown build tag.
func readTestFiles() ([]testFile, error) {
	var files []testFile
	err := filepath.WalkDir(".", func(path string, entry fs.DirEntry, err error) error {
		if err != nil || path == "." {
			return err
		}
		if entry.IsDir() && ignoredByGo(path) {
			return fs.SkipDir
		}
		if !strings.HasSuffix(path, "_test.go") || ignoredByGo(path) {
			return nil
		}
		file, err := readTestFile(path)
		files = append(files, file)
		return err
	})
	return files, err
}

// ignoredByGo reports whether the pattern ./... leaves out a file or a directory.
func ignoredByGo(path string) bool {
	name := filepath.Base(path)
	_, err := os.Stat(filepath.Join(path, "go.mod"))
	otherModule := err == nil
	return otherModule || name == "testdata" || name[0] == '.' || name[0] == '_'
}

func readTestFile(path string) (testFile, error) {
	file := testFile{path: path}
	source, err := parser.ParseFile(token.NewFileSet(), path, nil, parser.ParseComments|parser.SkipObjectResolution)
	if err != nil {
		return file, err
	}
	for node := range ast.Preorder(source) {
		switch node := node.(type) {
		case *ast.FuncDecl:
			if node.Recv == nil && node.Name.Name != "TestMain" && testName.MatchString(node.Name.Name) {
				file.tests = append(file.tests, node.Name.Name)
			}
		case *ast.SelectorExpr:
			pkg, ok := node.X.(*ast.Ident)
			if ok && pkg.Name == "long" && slices.Contains([]string{"Only", "Size", "Subtests"}, node.Sel.Name) {
				file.hasLongForm = true
			}
		}
	}
	for _, group := range source.Comments {
		for _, comment := range group.List {
			if comment.Pos() < source.Package && constraint.IsGoBuild(comment.Text) {
				file.constraint, err = constraint.Parse(comment.Text)
			}
		}
	}
	return file, err
}
