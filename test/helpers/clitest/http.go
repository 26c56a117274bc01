package clitest

import (
	"context"
	"html"
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/floeberg/floeberg/test/helpers/await"
)

// Request sends an HTTP request on a new connection, and authenticates with the given API key. If there is no complete response, Request
// returns the status 0 and the error's text.
func Request(t *testing.T, key, method, url, body string) (code int, response string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 20*time.Second)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, method, url, strings.NewReader(body))
	if err != nil {
		t.Fatal(err)
	}
	req.Header.Set("Authorization", "Bearer "+key)
	res, err := (&http.Client{Transport: &http.Transport{DisableKeepAlives: true}}).Do(req)
	if err != nil {
		return 0, err.Error()
	}
	defer res.Body.Close()
	raw, err := io.ReadAll(res.Body)
	if err != nil {
		return 0, err.Error()
	}
	return res.StatusCode, string(raw)
}

// Post sends a POST request, and stops the test unless the status is 200.
func (n *Node) Post(t *testing.T, path, body string) {
	t.Helper()
	if code, response := Request(t, n.Key, http.MethodPost, n.URL+path, body); code != http.StatusOK {
		t.Fatalf("%s: %d %s", path, code, response)
	}
}

// HasMetric reports whether the node's metrics contain a line.
func (n *Node) HasMetric(t *testing.T, line string) bool {
	t.Helper()
	_, metrics := Request(t, AdminKey, http.MethodGet, n.URL+"/metrics", "")
	return strings.Contains(metrics, "\n"+line+"\n")
}

// ConsolePage returns a page of the console as the admin sees it, and checks that the page contains all texts. If form is not nil, ConsolePage posts
// the form to the page.
func (n *Node) ConsolePage(t *testing.T, path string, form url.Values, texts ...string) string {
	t.Helper()
	method := http.MethodGet
	if form != nil {
		method = http.MethodPost
	}
	req, err := http.NewRequestWithContext(t.Context(), method, n.URL+path, strings.NewReader(form.Encode()))
	if err != nil {
		t.Fatal(err)
	}
	req.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	req.AddCookie(&http.Cookie{Name: "floeberg_key", Value: n.Key})
	res, err := http.DefaultClient.Do(req)
	if err != nil {
		t.Fatal(err)
	}
	defer res.Body.Close()
	raw, err := io.ReadAll(res.Body)
	if err != nil {
		t.Fatal(err)
	}
	page := html.UnescapeString(string(raw))
	for _, text := range texts {
		if !strings.Contains(page, text) {
			t.Fatalf("%s: no %q in\n%s", path, text, page)
		}
	}
	return page
}

// ReverseProxy returns a handler that forwards requests to the node.
func (n *Node) ReverseProxy(t *testing.T) http.Handler {
	t.Helper()
	to, err := url.Parse(n.URL)
	if err != nil {
		t.Fatal(err)
	}
	return httputil.NewSingleHostReverseProxy(to)
}

// StartProxy starts a proxy in front of the node, and returns its URL. The proxy calls hook for each request, and forwards the request unless hook
// has already responded to it.
func (n *Node) StartProxy(t *testing.T, hook func(w http.ResponseWriter, r *http.Request) (responded bool)) string {
	t.Helper()
	proxy := n.ReverseProxy(t)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !hook(w, r) {
			proxy.ServeHTTP(w, r)
		}
	}))
	t.Cleanup(server.Close)
	return server.URL
}

// AwaitReady waits until the node is ready.
func (n *Node) AwaitReady(t *testing.T) {
	t.Helper()
	await.True(t, "readiness", func() bool {
		code, _ := Request(t, AdminKey, "GET", n.URL+"/ready", "")
		return code == http.StatusOK
	})
}

// ExpectStatus sends a request as the admin, and stops the test unless the response has the status.
func (n *Node) ExpectStatus(t *testing.T, status int, method, path, body string) {
	t.Helper()
	if code, response := Request(t, AdminKey, method, n.URL+path, body); code != status {
		t.Fatalf("%s %s: %d %s", method, path, code, response)
	}
}
