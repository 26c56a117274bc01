package main

import (
	"fmt"
	"io"
	"runtime"
	"runtime/debug"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/floeberg/floeberg/cmd/floeberg/cli"
	"github.com/floeberg/floeberg/internal/app"
)

// release is the number of the release that this source becomes. The first section of CHANGELOG.md has it too.
const release = "0.7"

// version has the commit, its time and the version of the source. The linker sets it if the binary is built with make.
// In an archive of the source, git replaces the placeholders.
var version = "$Format:%H %ct %h %(describe:tags=true)$"

// binaryVersion returns the version of the binary: its tag, or the number of the next release with the commit.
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

// untaggedModule begins the version that Go records for a commit without a tag before it.
const untaggedModule = "v0.0.0-"

// sourceVersion returns the name that git or Go has for the binary's source, and its commit. Each is "" if it is unknown.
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

type versionInfo struct {
	Version string `json:"version"`
	Commit  string `json:"commit,omitempty"`
	Go      string `json:"go"`
	OS      string `json:"os"`
	Arch    string `json:"arch"`
	app.Formats
}

func versionCommand() *cobra.Command {
	cmd := &cobra.Command{Use: "version", Short: "Print the version of the binary and of the formats that it supports", Args: cli.NoArgs}
	cli.RunLocally(cmd, func(_ *cobra.Command, p *cli.Printer, _ []string) error {
		_, revision := sourceVersion()
		info := versionInfo{
			Version: binaryVersion(), Commit: revision, Go: runtime.Version(), OS: runtime.GOOS, Arch: runtime.GOARCH, Formats: app.KnownFormats(),
		}
		return p.Print(info, func(w io.Writer) error {
			return cli.WriteFields(w, []cli.Field{
				{"floeberg", info.Version},
				{"commit", info.Commit},
				{"go", info.Go},
				{"platform", info.OS + "/" + info.Arch},
				{"command versions", fmt.Sprintf("%d to %d", info.OldestCommand, info.NewestCommand)},
				{"data directory format", strconv.Itoa(info.Folder)},
				{"state format", strconv.Itoa(info.State)},
				{"backup format", strconv.Itoa(info.Snapshot)},
			})
		})
	})
	return cmd
}
