package app_test

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
	"time"
)

// bucket serves objects as S3 does, but its listings are empty. The access key "limited" can't write below team/.
func bucket(t *testing.T, objects *sync.Map) string {
	t.Helper()
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch object, ok := objects.Load(r.URL.Path); {
		case r.URL.Query().Has("list-type"):
			_, _ = io.WriteString(w, "<ListBucketResult></ListBucketResult>")
		case r.Method == http.MethodPut && strings.Contains(r.Header.Get("Authorization"), "=limited/") && strings.HasPrefix(r.URL.Path, "/lake/team/"):
			http.Error(w, "<Error><Code>AccessDenied</Code></Error>", http.StatusForbidden)
		case r.Method == http.MethodPut:
			body, _ := io.ReadAll(r.Body)
			objects.Store(r.URL.Path, string(body))
		case r.Method == http.MethodDelete:
			objects.Delete(r.URL.Path)
			w.WriteHeader(http.StatusNoContent)
		case ok:
			text, _ := object.(string)
			http.ServeContent(w, r, "", time.Now(), strings.NewReader(text))
		case r.Method == http.MethodHead && strings.Count(strings.Trim(r.URL.Path, "/"), "/") == 0: // the bucket
		default:
			http.Error(w, "<Error><Code>NoSuchKey</Code></Error>", http.StatusNotFound)
		}
	}))
	t.Cleanup(server.Close)
	return server.URL
}

func TestEndpointWithoutTheTablesIsRefused(t *testing.T) {
	t.Parallel()
	var lake, other sync.Map
	first := bucket(t, &lake)
	n := startReady(t, t.TempDir(), withSecretKey(t, flags{
		"warehouse": "s3://lake/wh", "s3-endpoint": first, "s3-region": "eu-test-1", "s3-access-key-id": "key", "s3-secret-access-key": "secret", "s3-path-style": "true",
	}))
	endpoint := func(url string) string { return `{"set":{"s3-endpoint":"` + url + `"}}` }
	n.changeConfig(t, 200, "", endpoint(first))
	n.awaitConfig(t, 1, 1, "")
	n.stop(t)
	delete(n.set, "s3-endpoint")
	n = startReady(t, n.dir, n.set)
	n.must(t, 200, "POST", "/v1/default/namespaces", `{"namespace":["a"]}`)
	n.must(t, 200, "POST", "/v1/default/namespaces/a/tables", table)

	empty := bucket(t, &other)
	if response := n.changeConfig(t, 409, "", endpoint(empty)); !strings.Contains(response, "don't reach the tables of warehouse default") {
		t.Errorf("the refusal is %s", response)
	}
	n.changeConfig(t, 200, "", endpoint(bucket(t, &lake)))
	n.awaitConfig(t, 1, 2, "")
	lake.Clear()
	if response := n.changeConfig(t, 200, "", endpoint(empty)); !strings.Contains(response, "neither do the present ones") {
		t.Errorf("no warning in %s", response)
	}
}
