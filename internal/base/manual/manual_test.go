package manual_test

import (
	"strings"
	"testing"
	"testing/fstest"

	"github.com/floeberg/floeberg/internal/base/manual"
)

const backup = "# Backup\n\nSee [the chart](../deploy/helm), [the start](../README.md#try) and [a site](https://example.com/a.md).\n\n" +
	"## Set `it_up`, [now](#backup)!\n\n```sh\n# no heading\nx[0](../y)\n```\n\n### Example\n\nOne.\n\n" +
	"## Restore\n\n| a |\n| --: |\n| b |\n\n### Example\n\n![Two](a.svg)\n"

func sample() *manual.Manual {
	return manual.New(fstest.MapFS{
		"README.md":       {Data: []byte("# floeberg\n\n[B](docs/backup.md)\n\n[N](docs/nodes.md), [B](docs/backup.md#restore), [C](CHANGELOG.md)\n")},
		"CHANGELOG.md":    {Data: []byte("# Changelog\n")},
		"docs/another.md": {Data: []byte("# Another\n")},
		"docs/backup.md":  {Data: []byte(backup)},
		"docs/nodes.md":   {Data: []byte("# Nodes\n")},
		"docs/a.svg":      {Data: []byte("<svg/>")},
	})
}

func backupPage(t *testing.T) *manual.Page {
	t.Helper()
	page, err := sample().Page("docs/Backup.md")
	if err != nil {
		t.Fatal(err)
	}
	return page
}

func TestPagesFollowTheIndex(t *testing.T) {
	t.Parallel()
	var got []string
	for _, page := range sample().Pages() {
		got = append(got, page.Name+"="+page.Title)
	}
	if strings.Join(got, " ") != "README=floeberg nodes=Nodes backup=Backup CHANGELOG=Changelog another=Another" {
		t.Errorf("got %q", got)
	}
}

func TestTextOfSections(t *testing.T) {
	t.Parallel()
	const setUp = "## Set `it_up`, [now](#backup)!\n\n```sh\n# no heading\nx[0](../y)\n```\n\n### Example\n\nOne.\n"
	const restore = "## Restore\n\n| a |\n| --: |\n| b |\n\n### Example\n\n![Two](a.svg)\n"
	for anchor, want := range map[string]string{
		"set-it_up-now": setUp, "Restore": restore,
		"example": "### Example\n\nOne.\n", "example-1": "### Example\n\n![Two](a.svg)\n",
	} {
		got, err := backupPage(t).Text(anchor)
		if err != nil || got != want {
			t.Errorf("%s: got %q, %v; want %q", anchor, got, err, want)
		}
	}
}

func TestHTML(t *testing.T) {
	t.Parallel()
	got := backupPage(t).HTML()
	for _, want := range []string{
		"the chart (deploy/helm in the source)", `href="README#try"`, `href="https://example.com/a.md"`, `href="#backup"`,
		`<h2 id="set-it_up-now">`, `<h3 id="example-1">`, `<td align="right">`, `<a href="a.svg"><img src="a.svg" alt="Two"></a>`, "x[0](../y)",
		`</pre><button type="button" class="quiet small copy">Copy</button>`,
	} {
		if !strings.Contains(got, want) {
			t.Errorf("%s is missing in:\n%s", want, got)
		}
	}
}

func TestOnlyPicturesAreFiles(t *testing.T) {
	t.Parallel()
	for name, want := range map[string]string{"a.svg": "<svg/>", "b.svg": "", "backup.md": "", "../docs/a.svg": ""} {
		if got := string(sample().Picture(name)); got != want {
			t.Errorf("%s: got %q", name, got)
		}
	}
}

func TestReference(t *testing.T) {
	t.Parallel()
	for url, want := range map[string]string{
		"file:///usr/share/doc/floeberg/docs/backup.md#set-it-up":   "backup#set-it-up",
		"https://git.example.com/docs/x/blob/v1/docs/nodes.md#a-b2": "nodes#a-b2",
		"https://example.com/docs/backup.md#a;b":                    "",
		"https://example.com/docs/a/b.md#c":                         "",
		"https://example.com/backup.md#a":                           "",
	} {
		got, ok := manual.Reference(url)
		if got != want || ok != (want != "") {
			t.Errorf("%s: got %q, %t", url, got, ok)
		}
	}
}
