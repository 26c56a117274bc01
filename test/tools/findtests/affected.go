package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
)

// groupSize is the highest number of packages in one call of go test. It is small, because go test continues to link the
// remaining packages after a failure.
const groupSize = 3

// imports has the imports of a package and those of its untagged tests.
type imports struct{ code, tests []string }

// graph has the imports of each package of the module. It names these packages by their directories, as in "./api".
type graph map[string]imports

func printAffected(files []testFile, changed []string, stdout, stderr io.Writer) error {
	packages, err := listPackages(stderr)
	if err != nil {
		return err
	}
	untagged, tagged := map[string]int{}, map[string]int{}
	for _, f := range files {
		if f.compiledWith() {
			untagged[f.dir()] += len(f.tests)
		} else {
			tagged[f.dir()] += len(f.tests)
		}
	}
	var groups strings.Builder
	var leftOut []string
	seen := map[string]bool{}
	for _, level := range packages.affectedBy(changed) {
		var dirs []string
		for _, dir := range level {
			if seen[dir] {
				continue
			}
			seen[dir] = true
			if untagged[dir] > 0 {
				dirs = append(dirs, dir)
			}
			if tagged[dir] > 0 {
				leftOut = append(leftOut, fmt.Sprintf("%d in %s", tagged[dir], dir))
			}
		}
		for group := range slices.Chunk(dirs, groupSize) {
			groups.WriteString(strings.Join(group, " ") + "\n")
		}
	}
	if len(leftOut) > 0 {
		_, _ = fmt.Fprintf(stderr, "Leaving out tagged tests, which need a server, root or much time: %s.\n", strings.Join(leftOut, ", "))
	}
	_, err = io.WriteString(stdout, groups.String())
	return err
}

// affectedBy returns the packages that need testing after a change to the files. It returns them in groups, from the nearest to the farthest:
//  1. The packages that contain the files.
//  2. The packages in parent directories of group 1, if they depend on group 1.
//  3. The direct importers of group 1, then their importers, and so on, with one group for each level.
//
// A package can appear in several groups.
func (g graph) affectedBy(files []string) [][]string {
	var own, changedCode []string
	for _, file := range files {
		enclosing := g.enclosing(file)
		if len(enclosing) == 0 || filepath.Base(file) == "DESIGN.md" {
			continue
		}
		own = append(own, enclosing[0])
		if !strings.HasSuffix(file, "_test.go") && !strings.Contains(file, "/testdata/") {
			changedCode = append(changedCode, enclosing[0])
		}
	}
	importers := g.importers(changedCode)
	dependents := slices.Concat(importers...)
	var parents []string
	for _, dir := range changedCode {
		for _, parent := range g.enclosing(dir) {
			if slices.Contains(dependents, parent) {
				parents = append(parents, parent)
			}
		}
	}
	return append([][]string{own, parents}, importers...)
}

// enclosing returns the packages in the directories above a path, from the nearest to the outermost.
func (g graph) enclosing(path string) []string {
	var dirs []string
	for dir := filepath.Dir(path); dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
		if _, ok := g["./"+dir]; ok {
			dirs = append(dirs, "./"+dir)
		}
	}
	return dirs
}

// importers returns the packages that depend on dirs, through their code or their tests. The first list holds the direct importers, the second
// list holds the importers of those, and so on.
func (g graph) importers(dirs []string) [][]string {
	var levels [][]string
	reached := map[string]bool{}
	for len(dirs) > 0 {
		inDirs := func(dir string) bool { return slices.Contains(dirs, dir) }
		var level, next []string
		for _, dir := range slices.Sorted(maps.Keys(g)) {
			switch {
			case reached[dir]:
			case slices.ContainsFunc(g[dir].code, inDirs):
				reached[dir] = true
				level = append(level, dir)
				next = append(next, dir)
			case slices.ContainsFunc(g[dir].tests, inDirs):
				level = append(level, dir)
			}
		}
		levels = append(levels, level)
		dirs = next
	}
	return levels
}

func listPackages(stderr io.Writer) (graph, error) {
	cmd := exec.Command("go", "list", "-e", "-json=ImportPath,Module,Imports,TestImports,XTestImports", "./...")
	cmd.Stderr = stderr
	out, err := cmd.Output()
	if err != nil {
		return nil, fmt.Errorf("go list: %w", err)
	}
	packages := graph{}
	decoder := json.NewDecoder(bytes.NewReader(out))
	for decoder.More() {
		var p struct {
			ImportPath                         string
			Module                             struct{ Path string }
			Imports, TestImports, XTestImports []string
		}
		err := decoder.Decode(&p)
		if err != nil {
			return nil, fmt.Errorf("reading the output of go list: %w", err)
		}
		packages["."+strings.TrimPrefix(p.ImportPath, p.Module.Path)] = imports{
			code:  directories(p.Module.Path, p.Imports),
			tests: directories(p.Module.Path, slices.Concat(p.TestImports, p.XTestImports)),
		}
	}
	return packages, nil
}

// directories returns the directories of the import paths that belong to the module.
func directories(module string, importPaths []string) []string {
	var dirs []string
	for _, path := range importPaths {
		if dir, ok := strings.CutPrefix(path, module+"/"); ok {
			dirs = append(dirs, "./"+dir)
		}
	}
	return dirs
}
