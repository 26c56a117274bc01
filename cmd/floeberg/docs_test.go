package main

import (
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"unicode"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/floeberg/floeberg/test/helpers/clitest"
	"github.com/floeberg/floeberg/test/helpers/manual"
)

// foreign lists the flags that appear in the documentation but belong to other tools. It maps each flag to its tool.
var foreign = map[string]string{
	"detach": "docker compose", "wait": "docker compose",
	"clusterrole": "kubectl", "from-env-file": "kubectl", "from-file": "kubectl", "service-account-issuer": "the API server of Kubernetes",
	"fail": "curl", "silent": "curl", "header": "curl", "json": "curl",
	"system": "useradd", "home-dir": "useradd", "shell": "useradd", "user-group": "useradd", "now": "systemctl",
	"properties-file": "spark-sql", "csv": "psql", "address": "minio", "target": "dbt", "select": "dbt",
	"check": "sha256sum", "ignore-missing": "sha256sum",
	"format": "podman", "build-context": "podman", "volume": "podman", "publish": "podman", "env": "podman",
	"rm": "docker", "network": "docker", "platform": "docker", "volumes": "docker compose", "volumes-from": "docker", "user": "docker",
	"create-namespace": "helm", "untar": "helm", "untardir": "helm",
	"cascade": "kubectl", "delete-emptydir-data": "kubectl", "ignore-daemonsets": "kubectl", "patch-file": "kubectl", "replicas": "kubectl",
}

// TestDocsNameFlagsThatAreThere checks that each flag in the documentation exists.
func TestDocsNameFlagsThatAreThere(t *testing.T) {
	t.Parallel()
	known := map[string]bool{"help": true}
	var learn func(cmd *cobra.Command)
	learn = func(cmd *cobra.Command) {
		for _, flags := range []*pflag.FlagSet{cmd.Flags(), cmd.PersistentFlags()} {
			flags.VisitAll(func(f *pflag.Flag) {
				// "--tls-*" stands for all flags that begin with "tls-".
				section, _, _ := strings.Cut(f.Name, "-")
				known[f.Name], known[section+"-*"] = true, true
			})
		}
		for _, sub := range cmd.Commands() {
			learn(sub)
		}
	}
	learn(rootCommand())
	pages, err := filepath.Glob("../../docs/*.md")
	if err != nil {
		t.Fatal(err)
	}
	flag := regexp.MustCompile(`(^|[^-\w])--([a-z][a-z0-9-]*[a-z0-9](-\*)?)`)
	named := 0
	for _, page := range append(pages, "../../README.md") {
		text, err := os.ReadFile(page)
		if err != nil {
			t.Fatal(err)
		}
		for _, m := range flag.FindAllSubmatch(text, -1) {
			named++
			if name := string(m[2]); !known[name] && foreign[name] == "" {
				t.Errorf("%s names --%s, which nothing has", filepath.Base(page), name)
			}
		}
	}
	if named < 200 {
		t.Errorf("only %d flags were found", named)
	}
}

// TestInstallPage checks that a node accepts the settings in docs/install-manual.md, and all examples in the packaged
// configuration file. It creates the certificates and keys with the commands that the page shows.
func TestInstallPage(t *testing.T) {
	page := manual.Page(t, "install-manual.md")
	packaged, err := os.ReadFile("../../deploy/package/floeberg.toml")
	if err != nil {
		t.Fatal(err)
	}
	settings := []string{regexp.MustCompile(`(?m)^#([a-z-]+ = )`).ReplaceAllString(string(packaged), "$1")}
	for _, block := range regexp.MustCompile("(?s)```toml\n(.*?)```").FindAllStringSubmatch(page, -1) {
		settings = append(settings, block[1])
	}
	dir := t.TempDir()
	t.Setenv("FLOEBERG_GOSSIP_KEY", "ERAPDg0MCwoJCAcGBQQDAg==")
	for _, args := range [][]string{
		{"cert", "ca", "--out", dir},
		{"cert", "node", "--ca", dir, "--id", "node1", "--host", "10.0.0.1", "--out", dir},
		{"backup", "keygen", "--out", filepath.Join(dir, "snapshot.key")},
		{"secret", "keygen", "--out", filepath.Join(dir, "secret.key")},
	} {
		if code, _, stderr := clitest.Command(t, args...); code != clitest.ExitDone {
			t.Errorf("%v: exit code %d: %s", args, code, stderr)
		}
	}
	for _, text := range settings {
		path := filepath.Join(dir, "floeberg.toml")
		if err := os.WriteFile(path, []byte(strings.ReplaceAll(text, "/etc/floeberg", dir)), 0o600); err != nil {
			t.Fatal(err)
		}
		if code, _, stderr := clitest.Command(t, "config", "check", "--config", path); code != clitest.ExitDone || !strings.Contains(text, "warehouse = ") {
			t.Errorf("exit code %d: %s\n%s", code, stderr, text)
		}
	}
}

// TestLinks checks that links between Markdown files lead to a file, and to a heading in it.
func TestLinks(t *testing.T) {
	t.Parallel()
	// The alerts link to the installed manual.
	checkLinks(t, "../..", "deploy/prometheus/floeberg.rules.yml")
}

// TestLinksOfPackages checks the links of the manual that archives and packages contain.
func TestLinksOfPackages(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	if out, err := exec.CommandContext(t.Context(), "../../deploy/package/manual.sh", dir).CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	checkLinks(t, dir)
}

// checkLinks checks the links in the Markdown files below root. The parameter "others" lists more files to check. Links in these other files
// use the paths that the Markdown files have after installation.
func checkLinks(t *testing.T, root string, others ...string) {
	t.Helper()
	var pages []string
	err := filepath.WalkDir(root, func(path string, d fs.DirEntry, err error) error {
		if err == nil && filepath.Ext(path) == ".md" {
			pages = append(pages, path)
		}
		return err
	})
	if err != nil || len(pages) == 0 {
		t.Fatalf("%d pages: %v", len(pages), err)
	}
	code := regexp.MustCompile("(?ms)^```.*?^```$")
	heading := regexp.MustCompile(`(?m)^#+ (.*)$`)
	anchorsByPage := map[string]map[string]bool{}
	anchors := func(page string) map[string]bool {
		if found, ok := anchorsByPage[page]; ok {
			return found
		}
		text, err := os.ReadFile(page)
		if err != nil {
			t.Error(err)
		}
		found := map[string]bool{"": true}
		for _, m := range heading.FindAllSubmatch(code.ReplaceAll(text, nil), -1) {
			found[anchor(string(m[1]))] = true
		}
		anchorsByPage[page] = found
		return found
	}
	links := map[string]*regexp.Regexp{}
	for _, file := range others {
		links[filepath.Join(root, file)] = regexp.MustCompile(`file:///usr/share/doc/floeberg/(\S+)#(\S+)`)
	}
	for _, page := range pages {
		links[page] = regexp.MustCompile(`\]\(([^):#]*)(?:#([^)]*))?\)`)
	}
	for page, link := range links {
		text, err := os.ReadFile(page)
		if err != nil {
			t.Fatal(err)
		}
		folder := filepath.Dir(page)
		if filepath.Ext(page) != ".md" {
			folder = root
		}
		for _, m := range link.FindAllSubmatch(text, -1) {
			target := page
			if len(m[1]) > 0 {
				target = filepath.Join(folder, string(m[1]))
			}
			if _, err := os.Stat(target); err != nil {
				t.Errorf("%s: broken link: %v", page, err)
			} else if fragment := string(m[2]); fragment != "" && !anchors(target)[fragment] {
				t.Errorf("%s links to %s#%s, which has no such heading", page, m[1], fragment)
			}
		}
	}
}

// anchor returns the fragment that GitHub gives to a heading.
func anchor(heading string) string {
	return strings.Map(func(r rune) rune {
		switch {
		case r == ' ':
			return '-'
		case r == '-' || r == '_' || unicode.IsLetter(r) || unicode.IsDigit(r):
			return unicode.ToLower(r)
		}
		return -1
	}, heading)
}
