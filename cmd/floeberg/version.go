package main

import (
	"runtime/debug"
	"strings"

	"github.com/floeberg/floeberg"
	"github.com/floeberg/floeberg/cmd/floeberg/rootcmd"
)

// release is the version under which this source will be released. It matches the first section of CHANGELOG.md.
const release = "0.10"

// version holds the source's commit, the commit's time and the version name. The linker sets it if the binary is built with make. In a
// source archive, git replaces the placeholders.
var version = "$Format:%H %ct %h %(describe:tags=true)$"

// binaryVersion returns the version of the binary. For a tagged build, this is the tag. Otherwise it is the number of the next
// release, followed by "-dev" and the commit, if known.
func binaryVersion() string {
	name, _ := sourceVersion()
	switch {
	case name == "":
		return release + "-dev"
	case strings.Contains(name, ".") && !strings.HasPrefix(name, untaggedModule):
		return name
	}
	return release + "-dev+" + strings.TrimPrefix(name, untaggedModule)
}

// untaggedModule is the prefix of Go's pseudo-version for a commit that has no tagged ancestor.
const untaggedModule = "v0.0.0-"

// sourceVersion returns the version name and the commit of the binary's source, as recorded by git or by the Go toolchain. Each
// is "" if it is unknown.
func sourceVersion() (name, revision string) {
	if fields := strings.Fields(version); len(fields) > 0 && !strings.HasPrefix(version, "$") {
		if len(fields) > 1 {
			revision = fields[0]
		}
		return fields[len(fields)-1], revision
	}
	info, ok := debug.ReadBuildInfo()
	if !ok {
		return "", ""
	}
	if recorded := info.Main.Version; recorded != "" && recorded != "(devel)" {
		name = recorded
	}
	for _, setting := range info.Settings {
		if setting.Key == "vcs.revision" {
			revision = setting.Value
		}
	}
	return name, revision
}

// currentBuild returns the version and the commit of this binary.
func currentBuild() rootcmd.Build {
	_, commit := sourceVersion()
	return rootcmd.Build{Version: binaryVersion(), Commit: commit, Manual: floeberg.Manual}
}
