package client_test

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/floeberg/floeberg/api/client"
)

// handlerTransport serves requests to all addresses without a network.
type handlerTransport http.HandlerFunc

func (h handlerTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	w := httptest.NewRecorder()
	h(w, r)
	res := w.Result()
	res.Request = r
	return res, nil
}

func TestFollowConfig(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct {
		from, to                   string
		anonymous, withCredentials bool // whether a client of that kind follows the new URI
	}{
		{"https://a.test/iceberg/dev", "https://a.test/iceberg", true, true},
		{"https://a.test", "https://A.test:443/x", true, true},
		{"http://a.test", "https://a.test", true, true},
		{"https://a.test", "https://a.test:8443", true, false},
		{"https://a.test", "https://b.a.test", true, false},
		{"http://a.test", "http://b.test", true, false},
		{"https://a.test", "http://a.test", false, false},
		{"https://a.test", "HTTP://a.test:443", false, false},
		{"https://a.test", "https://user:word@a.test", false, false},
		{"http://a.test", "iceberg", false, false},
	} {
		for kind, opts := range map[string]client.Options{
			"anonymous": {}, "key": {Key: "k"}, "header": {Header: http.Header{"Realm": {"r"}}}, "signature": {Authorize: func(*http.Request) error { return nil }},
		} {
			var last string
			opts.Addresses = []string{tc.from}
			opts.Transport = handlerTransport(func(w http.ResponseWriter, r *http.Request) {
				last = r.URL.String()
				fmt.Fprintf(w, `{"overrides":{"uri":%q}}`, tc.to)
			})
			c, err := client.New(opts)
			if err != nil {
				t.Fatal(err)
			}
			ignored, err := c.FollowConfig(t.Context())
			if err == nil {
				_, err = c.Namespace(t.Context(), []string{"n"})
			}
			want, wantIgnored := tc.from, tc.to
			if tc.withCredentials || tc.anonymous && kind == "anonymous" {
				want, wantIgnored = tc.to, ""
			}
			if err != nil || last != want+"/v1/namespaces/n" || ignored != wantIgnored {
				t.Errorf("%s, from %s to %s: asks %s, ignores %q, %v", kind, tc.from, tc.to, last, ignored, err)
			}
		}
	}
}

// The client sends its headers and its secret only to the servers for which they were configured.
func TestTokenEndpoint(t *testing.T) {
	t.Parallel()
	for tokenURL, want := range map[string]string{
		"":                      "[a.test/v1/oauth/tokens r a.test/x r]",
		"https://a.test/token":  "[a.test/token r a.test/x r]",
		"https://id.test/token": "[id.test/token  a.test/x r]",
		"https://id.test/moved": "[id.test/moved ]",
	} {
		var asked []string
		c, err := client.New(client.Options{
			Addresses: []string{"https://a.test"}, Header: http.Header{"Realm": {"r"}},
			Transport: handlerTransport(func(w http.ResponseWriter, r *http.Request) {
				asked = append(asked, r.URL.Host+r.URL.Path, r.Header.Get("Realm"))
				if r.URL.Path == "/moved" {
					http.Redirect(w, r, "https://other.test/token", http.StatusTemporaryRedirect)
					return
				}
				w.Header().Set("Content-Type", "application/json")
				fmt.Fprint(w, `{"access_token":"t","token_type":"bearer"}`)
			}),
		})
		if err == nil {
			err = c.UseOAuth(t.Context(), "id:secret", tokenURL, "")
		}
		if err != nil {
			t.Fatal(err)
		}
		err = c.Get(t.Context(), "/x", nil, nil)
		if got := fmt.Sprint(asked); got != want {
			t.Errorf("%q: asked %s, want %s; %v", tokenURL, got, want, err)
		}
	}
}

// The client sends the header "X-Iceberg-Access-Delegation: none" only to floeberg, because other catalogs don't know the value "none". This
// value asks floeberg to vend no credentials.
func TestDelegationHeader(t *testing.T) {
	t.Parallel()
	for node, want := range map[string]string{"n1": "none", "": ""} {
		s := serve(t, func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Floeberg-Node", node)
			fmt.Fprint(w, `{}`)
		})
		if _, err := client.Load[struct{}](t.Context(), newClient(t, s.URL), client.KindTable, client.Name{"a", "t"}); err != nil {
			t.Fatal(err)
		}
		if got := s.requests()[1].Header.Get("X-Iceberg-Access-Delegation"); got != want {
			t.Errorf("node %q gets %q, want %q", node, got, want)
		}
	}
}
