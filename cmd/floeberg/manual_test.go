package main

import (
	"io/fs"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"net/url"
	"path"
	"regexp"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"golang.org/x/net/html"

	"github.com/floeberg/floeberg/api/middleware"
	"github.com/floeberg/floeberg/cmd/floeberg/rootcmd"
	"github.com/floeberg/floeberg/internal/base/health"
	"github.com/floeberg/floeberg/internal/base/manual"
	"github.com/floeberg/floeberg/test/helpers/clitest"
	"github.com/floeberg/floeberg/ui"
)

// runWithManual runs a command line with the embedded pages, which clitest lacks.
func runWithManual(t *testing.T, args ...string) (code int, output string) {
	t.Helper()
	var out strings.Builder
	code = rootcmd.Run(t.Context(), currentBuild(), args, &out, &out)
	return code, out.String()
}

func TestManualCommand(t *testing.T) {
	t.Parallel()
	const complete = cobra.ShellCompNoDescRequestCmd + " "
	for _, tc := range []struct {
		line    string
		code    int
		pattern string
	}{
		{"manual", clitest.ExitDone, `^PAGE +TITLE\nREADME .*\nbackup .*\nCHANGELOG `},
		{"manual readme", clitest.ExitDone, `^# floeberg\n.* \(CONTRIBUTING.md in the source\)`},
		{"manual docs/backup.md", clitest.ExitDone, `^# Backup`},
		{"manual operations#quorum-is-lost", clitest.ExitDone, `^## Quorum is lost\n`},
		{"manual bakcup", clitest.ExitUsage, `no page "bakcup"; the nearest are: backup, `},
		{"manual DBT", clitest.ExitDone, `^\S+#\S*dbt.*To print a section, run: floeberg manual \S+dbt`},
		{"manual purge", clitest.ExitDone, `^\S+#\S*purge[^\n]*\n([^\n]+\n){39}\n.* best 20 of \d+ sections`},
		{"manual lost Quorum", clitest.ExitDone, `^\S+#\S*quorum.*`},
		{"manual -- --purge-delay", clitest.ExitDone, `\n    [^\n]*--purge-delay`},
		{"manual operations#quorum-is", clitest.ExitUsage, `no section "quorum-is"; the nearest are: quorum-is-lost, `},
		{"manual backup xyzzy", clitest.ExitUsage, `^floeberg: no section matches`},
		{complete + "manual backu", clitest.ExitDone, `^backup\n:`},
		{complete + "manual operations#quorum-is-l", clitest.ExitDone, `^operations#quorum-is-lost\n:`},
	} {
		code, output := runWithManual(t, strings.Fields(tc.line)...)
		if code != tc.code || !regexp.MustCompile("(?s)"+tc.pattern).MatchString(output) {
			t.Errorf("%s: exit code %d, want %d and %s in:\n%.2000s", tc.line, code, tc.code, tc.pattern, output)
		}
	}
}

// proxyPrefix is the path below which manualSite serves the console.
const proxyPrefix = "/lake"

// manualSite is a console behind a proxy, as a browser sees it that is not signed in.
type manualSite struct {
	t       *testing.T
	console http.Handler
	// ids has the element ids of each path that was visited.
	ids map[string]map[string]bool
}

func newManualSite(t *testing.T) *manualSite {
	t.Helper()
	api := http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { t.Errorf("the manual calls the API: %s", r.URL) })
	options := ui.Options{
		SignIn: true, NodeID: "n1", Manual: currentBuild().Manual, Logger: slog.New(slog.DiscardHandler),
		Proxies: middleware.Proxies{Trusted: []netip.Prefix{netip.MustParsePrefix("192.0.2.0/24")}},
	}
	return &manualSite{t: t, console: ui.New(options)(api), ids: map[string]map[string]bool{}}
}

func (s *manualSite) get(publicPath string) *httptest.ResponseRecorder {
	ownPath, hasPrefix := strings.CutPrefix(publicPath, proxyPrefix)
	if !hasPrefix {
		s.t.Errorf("%s lacks the proxy's prefix", publicPath)
	}
	r := httptest.NewRequest(http.MethodGet, ownPath, http.NoBody)
	r.Header.Set("X-Forwarded-Prefix", proxyPrefix)
	w := httptest.NewRecorder()
	s.console.ServeHTTP(w, r)
	return w
}

// follow checks a link and its anchor. It also follows all links of a page that it has not visited yet.
func (s *manualSite) follow(from *url.URL, link string) {
	to, err := from.Parse(link)
	if err != nil {
		s.t.Errorf("%s: %v", from, err)
		return
	}
	if to.Host != "" || to.Path == proxyPrefix+"/ui/" {
		return
	}
	if s.ids[to.Path] == nil {
		s.visit(from, &url.URL{Path: to.Path})
	}
	if to.Fragment != "" && !s.ids[to.Path][to.Fragment] {
		s.t.Errorf("%s links to %s, which has no such anchor", from, to)
	}
}

func (s *manualSite) visit(from, page *url.URL) {
	ids := map[string]bool{}
	s.ids[page.Path] = ids
	w := s.get(page.Path)
	policy := w.Header().Get("Content-Security-Policy")
	if w.Code != http.StatusOK || !strings.HasPrefix(policy, "default-src 'none';") || strings.Contains(policy, "unsafe") {
		s.t.Errorf("%s links to %s: status %d, policy %q", from, page, w.Code, policy)
		return
	}
	contentType := w.Header().Get("Content-Type")
	if !strings.HasPrefix(contentType, "text/html") && contentType != "image/svg+xml" {
		return
	}
	root, err := html.Parse(w.Body)
	if err != nil {
		s.t.Fatal(err)
	}
	var links []string
	for node := range root.Descendants() {
		s.checkPolicy(page, node)
		for _, attribute := range node.Attr {
			switch attribute.Key {
			case "href", "src":
				links = append(links, attribute.Val)
			case "id":
				if ids[attribute.Val] {
					s.t.Errorf("%s has the anchor %s twice", page, attribute.Val)
				}
				ids[attribute.Val] = true
			}
		}
	}
	for _, link := range links {
		s.follow(page, link)
	}
}

// checkPolicy checks that the Content-Security-Policy blocks no style or picture of an element.
func (s *manualSite) checkPolicy(page *url.URL, node *html.Node) {
	if node.Type == html.ElementNode && node.Data == "style" {
		s.t.Errorf("%s has a <style>, which its policy blocks: use attributes such as fill", page)
	}
	for _, attribute := range node.Attr {
		if attribute.Key == "style" {
			s.t.Errorf("%s has style=%q, which its policy blocks: use attributes such as fill", page, attribute.Val)
		}
		if attribute.Key == "src" && strings.Contains(attribute.Val, ":") {
			s.t.Errorf("%s loads %s, which its policy blocks: put the file into docs", page, attribute.Val)
		}
	}
}

// TestServedManual follows each link, anchor and picture of the served pages, and the runbook of each problem.
func TestServedManual(t *testing.T) {
	t.Parallel()
	site := newManualSite(t)
	start := &url.URL{Path: proxyPrefix + "/ui/docs/"}
	site.follow(start, "")
	files, err := fs.Glob(currentBuild().Manual, "docs/*")
	if err != nil || len(files) == 0 {
		t.Fatalf("%d files: %v", len(files), err)
	}
	for _, file := range append(files, "CHANGELOG.md") {
		if site.ids[start.Path+strings.TrimSuffix(path.Base(file), ".md")] == nil {
			t.Errorf("no link leads to %s", file)
		}
	}

	pages := manual.New(currentBuild().Manual)
	if len(health.Kinds()) == 0 {
		t.Fatal("no kind of problem is registered")
	}
	for _, kind := range health.Kinds() {
		reference, _ := manual.Reference(kind.RunbookURL())
		site.follow(start, reference)
		name, anchor, _ := strings.Cut(reference, "#")
		page, err := pages.Page(name)
		if err == nil {
			_, err = page.Text(anchor)
		}
		if err != nil {
			t.Errorf("the runbook of %s: %v", kind.Code, err)
		}
	}
}

func TestOtherAddressesOfTheManual(t *testing.T) {
	t.Parallel()
	site := newManualSite(t)
	for from, to := range map[string]string{"/ui/docs": "/ui/docs/", "/ui/docs/docs/backup.md": "/ui/docs/backup"} {
		if got := site.get(proxyPrefix + from).Header().Get("Location"); got != proxyPrefix+to {
			t.Errorf("%s leads to %q, want %s below the prefix", from, got, to)
		}
	}
	w := site.get(proxyPrefix + "/ui/docs/bakcup")
	if w.Code != http.StatusNotFound || !strings.Contains(w.Body.String(), "the nearest are: backup") {
		t.Errorf("an unknown page: status %d:\n%s", w.Code, w.Body)
	}
}

func TestMenuOfTheManual(t *testing.T) {
	t.Parallel()
	pages := manual.New(currentBuild().Manual)
	var parts []string
	listed := map[string]bool{}
	for _, part := range pages.Menu() {
		parts = append(parts, part.Name)
		for _, entry := range part.Entries {
			name, _, _ := strings.Cut(entry.Reference, "#")
			listed[name] = true
		}
	}
	if got := strings.Join(parts, " "); got != "Start Use Secure Operate Reference" {
		t.Errorf("the parts are %s", got)
	}
	for _, page := range pages.Pages() {
		if !listed[page.Name] {
			t.Errorf("no menu leads to the page %s: add it to the README's last table", page.Name)
		}
	}
}

func TestSearchOfTheServedManual(t *testing.T) {
	t.Parallel()
	site := newManualSite(t)
	for query, want := range map[string]string{
		"":             `<h2>Operate</h2>`,
		"DBT":          `href="/lake/ui/docs/clients#dbt"`,
		"e":            "best 50 of",
		`"><i>xyzzy`:   "No section has all these words",
		"\xff\x00 dbt": "No section has all these words",
	} {
		w := site.get(proxyPrefix + "/ui/docs/?q=" + url.QueryEscape(query))
		body := w.Body.String()
		if w.Code != http.StatusOK || !strings.Contains(body, want) || !strings.Contains(body, `action="/lake/ui/docs/"`) || strings.Contains(body, "<i>") {
			t.Errorf("%q: status %d, want %s in:\n%s", query, w.Code, want, body)
		}
	}
}
