package app_test

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/test/helpers/await"
)

// If the object store refuses a node's credentials, the node is still ready. It reports the problem before any client runs into it.
func TestRefusingStore(t *testing.T) {
	t.Parallel()
	store := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		http.Error(w, "<Error><Code>AccessDenied</Code></Error>", http.StatusForbidden)
	}))
	t.Cleanup(store.Close)
	n := startReady(t, t.TempDir(), flags{
		"bootstrap-key": adminKey, "warehouse": "s3://planted-bucket/wh", "s3-endpoint": store.URL, "s3-region": "eu-test-1",
		"s3-access-key-id": "key", "s3-secret-access-key": "secret", "s3-path-style": "true",
	})
	var ready string
	await.True(t, "/ready to report the store", func() bool {
		ready = n.must(t, http.StatusOK, "GET", "/ready", "")
		return strings.Contains(ready, "object store of a warehouse")
	})
	if strings.Contains(ready, "planted") || strings.Contains(ready, store.URL) {
		t.Errorf("/ready has names: %s", ready)
	}
	warnings := strings.Join(read[management.ClusterStatus](t, n, "/management/v1/cluster").Warnings, "\n")
	for _, part := range []string{"node n1", "warehouse default", "planted-bucket", "AccessDenied"} {
		if !strings.Contains(warnings, part) {
			t.Errorf("the warnings %q lack %q", warnings, part)
		}
	}
}
