//go:build engines

package app_test

import (
	"net/http"
	"net/url"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/test/servers/dexserver"
)

// With --public-url, a proxy does not have to forward the public address or strip the path prefix.
func TestConsoleAtPublicURL(t *testing.T) {
	t.Parallel()
	provider := dexserver.Start(t)
	n := startReady(t, t.TempDir(), flags{
		"bootstrap-key": adminKey, "public-url": "https://tools.example/lake",
		"oidc-issuer": provider.Issuer, "oidc-client-id": dexserver.Console, "oidc-scopes": "email",
	})
	open := func(path string) (location, cookie string) {
		t.Helper()
		req, err := http.NewRequestWithContext(t.Context(), http.MethodGet, n.URL()+path, nil)
		if err != nil {
			t.Fatal(err)
		}
		req.Header.Set("Accept", "text/html")
		res, err := n.client.Transport.RoundTrip(req)
		if err != nil {
			t.Fatal(err)
		}
		defer res.Body.Close()
		return res.Header.Get("Location"), res.Header.Get("Set-Cookie")
	}
	for _, prefix := range []string{"", "/lake"} {
		n.must(t, 200, "GET", prefix+namespaces, "")
		if to, _ := open(prefix + "/"); to != "/lake/ui/" {
			t.Errorf("%s/ leads to %s", prefix, to)
		}
		to, cookie := open(prefix + "/ui/sign-in/provider")
		if !strings.Contains(to, "redirect_uri="+url.QueryEscape("https://tools.example/lake/ui/sign-in/return")+"&") || !strings.Contains(to, "scope=openid+email&") {
			t.Errorf("people sign in at %s", to)
		}
		if !strings.Contains(cookie, "Path=/lake/ui/sign-in;") || !strings.Contains(cookie, "Secure") {
			t.Errorf("the cookie is %s", cookie)
		}
	}
}
