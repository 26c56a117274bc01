package ui_test

import (
	"net/http"
	"regexp"
	"strings"
	"testing"
)

func TestBrowsersKeepTheFilesOfAPage(t *testing.T) {
	t.Parallel()
	get := func(path string) (int, string) {
		w := visit{path: path}.of(t, newAPI(), withKeys)
		return w.Code, w.Header().Get("Cache-Control")
	}
	page := visit{path: "/ui/sign-in"}.of(t, newAPI(), withKeys)
	links := regexp.MustCompile(`/ui/static/[^"]*`).FindAllString(page.Body.String(), -1)
	if len(links) == 0 {
		t.Fatalf("the page links to no file:\n%s", page.Body)
	}
	for _, link := range links {
		if status, caching := get(link); status != http.StatusOK || !strings.Contains(caching, "immutable") {
			t.Errorf("%s: status %d, Cache-Control %q, want a file that browsers keep", link, status, caching)
		}
		// During an upgrade, a load balancer can send a request for one release's file to a node of another release.
		file, _, _ := strings.Cut(link, "?")
		for _, other := range []string{file, file + "?v=0123456789abcdef"} {
			if status, caching := get(other); status != http.StatusOK || caching != "no-store" {
				t.Errorf("%s: status %d, Cache-Control %q, want a file that browsers don't keep", other, status, caching)
			}
		}
	}
	if status, caching := get("/ui/static/none.css?v="); status != http.StatusNotFound || caching != "no-store" {
		t.Errorf("an unknown file: status %d, Cache-Control %q", status, caching)
	}
}
