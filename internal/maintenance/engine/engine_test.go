package engine_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/internal/maintenance/engine"
)

// TestHandOver in test/conformance runs the real engines.

func TestParse(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		"sc://spark": "Spark", " sc://[::1]:1/;catalog=a;use_ssl=true;user_id=u ": "Spark", "trino+https://u@trino/lake/": "Trino",
		"": "expected", "spark:15002": "expected", "https://trino": "expected", "sc://spark/;colour=red": "expected", "trino+http://t/a/b": "expected",
		"sc://spark/;token=hunter2": "no secret", "trino+https://u:hunter2@trino": "no secret", "trino+https://trino?password=hunter2": "expected",
	} {
		got := ""
		if e, err := engine.Parse(text); err != nil {
			got = err.Error()
		} else {
			got = e.Name()
		}
		if !strings.Contains(got, want) || strings.Contains(got, "hunter2") {
			t.Errorf("%q: %s, want %s", text, got, want)
		}
	}
}

func compact(ctx context.Context, t *testing.T, handler http.HandlerFunc) error {
	t.Helper()
	server := httptest.NewServer(handler)
	defer server.Close()
	e, err := engine.Parse("trino+" + server.URL)
	if err != nil {
		t.Fatal(err)
	}
	e.Secret = "hunter2"
	return e.Compact(ctx, engine.Table{Namespace: []string{"a", "b"}, Name: `t"`})
}

func TestSecretNeedsTLS(t *testing.T) {
	t.Parallel()
	err := compact(t.Context(), t, func(w http.ResponseWriter, r *http.Request) {
		statement, _ := io.ReadAll(r.Body)
		if r.Header.Get("Authorization") != "" || string(statement) != `ALTER TABLE "floeberg"."a.b"."t""" EXECUTE optimize` {
			t.Errorf("got %v and %s", r.Header, statement)
		}
		w.WriteHeader(http.StatusUnauthorized)
	})
	if err == nil || !strings.Contains(err.Error(), "401") {
		t.Errorf("got %v", err)
	}
}

func TestEngineGetsNoNameThatItMisreads(t *testing.T) {
	t.Parallel()
	server := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { t.Error("the engine was called") }))
	defer server.Close()
	for _, c := range []struct{ scheme, namespace, name, reason string }{
		{"sc", "a", "${env:HOME}", "one of its settings"},
		{"trino+http", "a", "Orders", `"a.Orders" as "a.orders"`},
		{"trino+http", "a/Été", "orders", `as "a.été.orders"`},
		{"trino+http", "a.b", "orders", "a dot"},
		{"trino+http", "a", "orders$files", "reserves"},
	} {
		e, err := engine.Parse(c.scheme + "://" + server.Listener.Addr().String())
		if err == nil {
			err = e.Compact(t.Context(), engine.Table{Namespace: strings.Split(c.namespace, "/"), Name: c.name})
		}
		if !errors.Is(err, engine.ErrUnsupported) || !strings.Contains(err.Error(), c.reason) {
			t.Errorf("%+v: %v", c, err)
		}
	}
}

func TestCancellationReachesTrino(t *testing.T) {
	t.Parallel()
	ctx, cancel := context.WithCancel(t.Context())
	deleted := make(chan string, 1)
	err := compact(ctx, t, func(w http.ResponseWriter, r *http.Request) {
		switch r.Method {
		case http.MethodPost:
			fmt.Fprint(w, `{"id":"q","nextUri":"http://behind-a-proxy.invalid/v1/statement/q/1"}`)
		case http.MethodGet:
			cancel()
			<-r.Context().Done()
		case http.MethodDelete:
			deleted <- r.URL.Path
		}
	})
	if path := <-deleted; err == nil || path != "/v1/statement/q/1" {
		t.Errorf("got %v, and %s was deleted", err, path)
	}
}
