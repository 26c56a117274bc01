package listener

import (
	"context"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

func TestStartingNodeServesProbesOnly(t *testing.T) {
	t.Parallel()
	g := newStartHandler("n1")
	ask := func(ctx context.Context, method, path string) *httptest.ResponseRecorder {
		rec := httptest.NewRecorder()
		g.ServeHTTP(rec, httptest.NewRequestWithContext(ctx, method, path, nil))
		return rec
	}
	if rec := ask(t.Context(), http.MethodGet, "/health"); rec.Code != http.StatusOK {
		t.Errorf("health: %d", rec.Code)
	}
	gone, cancel := context.WithCancel(t.Context())
	cancel()
	for path, ctx := range map[string]context.Context{"/ready": t.Context(), "/metrics": t.Context(), "/v1/config": gone} {
		rec := ask(ctx, http.MethodGet, path)
		if rec.Code != http.StatusServiceUnavailable || rec.Header().Get("Retry-After") == "" || !strings.Contains(rec.Body.String(), `"code":503`) {
			t.Errorf("%s: %d %v %s", path, rec.Code, rec.Header(), rec.Body)
		}
		if rec.Header().Get("X-Request-Id") == "" || rec.Header().Get("Floeberg-Node") != "n1" {
			t.Errorf("%s: %v", path, rec.Header())
		}
	}
	if rec := ask(gone, http.MethodHead, "/v1/default/namespaces/a"); rec.Body.Len() != 0 {
		t.Errorf("HEAD has a body: %s", rec.Body)
	}

	responded := make(chan int)
	go func() { responded <- ask(t.Context(), http.MethodGet, "/v1/config").Code }()
	g.serve(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusTeapot) }))
	if code := <-responded; code != http.StatusTeapot {
		t.Errorf("a request that waited got %d", code)
	}
	if rec := ask(t.Context(), http.MethodGet, "/health"); rec.Code != http.StatusTeapot {
		t.Errorf("after the start: %d", rec.Code)
	}
}
