package ui_test

import (
	"log/slog"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/api/middleware"
	"github.com/floeberg/floeberg/ui"
)

var (
	trusted    = middleware.Proxies{Trusted: []netip.Prefix{netip.MustParsePrefix("192.0.2.7/32")}}
	belowAPath = map[string]string{"X-Forwarded-Proto": "https", "X-Forwarded-Host": "tools.default.test", "X-Forwarded-Prefix": "/lake/"}
	addresses  = regexp.MustCompile(`(?:href|src|action)="([^"]*)"`)
)

// checkBehindProxy checks that a response never leads the browser outside of the proxy's path.
func (v visit) checkBehindProxy(t *testing.T, a *api, opts ui.Options) {
	t.Helper()
	header := maps.Clone(belowAPath)
	maps.Copy(header, v.header)
	v.header, opts.Proxies = header, trusted
	w := v.send(t, a, opts)
	links := []string{w.Header().Get("Location"), strings.TrimPrefix(w.Header().Get("Refresh"), "0; url=")}
	for _, match := range addresses.FindAllStringSubmatch(w.Body.String(), -1) {
		links = append(links, match[1])
	}
	for _, cookie := range w.Result().Cookies() {
		if !cookie.Secure || !strings.HasPrefix(cookie.Path, "/lake/ui/") {
			t.Errorf("behind a proxy, %s sets the cookie %s", v.path, cookie)
		}
	}
	allowed := []string{"/lake/ui/", "#", "https://docs.cedarpolicy.com", "https://id.test/auth?redirect=" + url.QueryEscape("https://tools.default.test/lake/ui/sign-in/return")}
	for _, link := range links {
		if link != "" && !slices.ContainsFunc(allowed, func(prefix string) bool { return strings.HasPrefix(link, prefix) }) {
			t.Errorf("behind a proxy, %s leads to %s", v.path, link)
		}
	}
}

func TestBehindProxy(t *testing.T) {
	t.Parallel()
	a, opts := newAPI(), ui.Options{SignIn: true, Proxies: trusted}
	a.responses["GET /v1/config"] = `{"overrides":{"prefix":"sales"}}`
	a.responses[connection("sales")] = onMinIO
	connect := visit{path: "/ui/connect", key: key, header: belowAPath}
	wantText(t, connect.send(t, a, opts), http.StatusOK, "spark.sql.catalog.floeberg.uri=https://tools.default.test/lake\n", "rest-catalog.warehouse=sales\n")
	wantText(t, connect.send(t, a, withKeys), http.StatusOK, "spark.sql.catalog.floeberg.uri=http://example.com\n", `href="/ui/cluster"`)
	wantText(t, visit{path: "/ui//cluster", key: key}.of(t, a, opts), http.StatusNotFound)
	wantText(t, visit{path: "/ui/cluster", key: key, header: map[string]string{"X-Forwarded-Prefix": "//other.test"}}.send(t, a, opts), http.StatusBadRequest, "a path such as /lake")

	// Over plain HTTP, a form's Origin is compared with the host that the browser sees.
	signIn := visit{
		method: http.MethodPost, path: "/ui/sign-in", form: url.Values{"key": {key}},
		header: map[string]string{"Origin": "http://tools.test", "X-Forwarded-Host": "tools.test"},
	}
	wantSeeOther(t, signIn.send(t, a, opts), "/ui/")
	wantText(t, signIn.send(t, a, withKeys), http.StatusForbidden, "--http-trusted-proxies")
}

func TestUntrustedProxyIsLoggedOnce(t *testing.T) {
	t.Parallel()
	var log strings.Builder
	console := ui.New(ui.Options{SignIn: true, Logger: slog.New(slog.NewTextHandler(&log, nil))})(newAPI())
	for range 2 {
		r := httptest.NewRequest(http.MethodGet, "/ui/sign-in", nil)
		r.Header.Set("X-Forwarded-Proto", "https")
		console.ServeHTTP(httptest.NewRecorder(), r)
	}
	if strings.Count(log.String(), "--http-trusted-proxies") != 1 {
		t.Errorf("the log has %q", &log)
	}
}

func TestViewAsGroupsWithCommas(t *testing.T) {
	t.Parallel()
	w := post(t, newAPI(), "/ui/view-as", url.Values{"id": {"ann"}, "groups": {`crew, "CN=Lake Admins,DC=example" `}})
	principal, err := url.ParseQuery(w.Result().Cookies()[0].Value)
	if want := []string{"crew", "CN=Lake Admins,DC=example"}; err != nil || !slices.Equal(principal["group"], want) {
		t.Errorf("the groups are %q, want %q; %v", principal["group"], want, err)
	}
}
