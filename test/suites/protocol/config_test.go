//go:build integration

package protocol_test

import (
	"net/http"
	"slices"
	"testing"

	"github.com/floeberg/floeberg/test/helpers/client"
	"github.com/floeberg/floeberg/test/helpers/must"
)

// TestConfig checks the response that clients load first.
func TestConfig(t *testing.T) {
	t.Parallel()
	c := shared(t).Client()
	var config struct {
		Defaults, Overrides map[string]string
		Endpoints           []string
	}
	for _, path := range []string{"/v1/config", "/v1/config?warehouse=default"} {
		if err := must.Do(t, c, http.StatusOK, client.Get(path)).Decode(&config); err != nil {
			t.Fatal(err)
		}
		if config.Overrides["prefix"] != "default" || config.Defaults == nil {
			t.Errorf("%s: defaults %v, overrides %v", path, config.Defaults, config.Overrides)
		}
		for _, endpoint := range []string{
			"GET /v1/{prefix}/namespaces", "POST /v1/{prefix}/namespaces",
			"GET /v1/{prefix}/namespaces/{namespace}", "HEAD /v1/{prefix}/namespaces/{namespace}", "DELETE /v1/{prefix}/namespaces/{namespace}",
			"POST /v1/{prefix}/namespaces/{namespace}/properties",
			"GET /v1/{prefix}/namespaces/{namespace}/tables", "POST /v1/{prefix}/namespaces/{namespace}/tables",
			"GET /v1/{prefix}/namespaces/{namespace}/tables/{table}", "HEAD /v1/{prefix}/namespaces/{namespace}/tables/{table}",
			"POST /v1/{prefix}/namespaces/{namespace}/tables/{table}", "DELETE /v1/{prefix}/namespaces/{namespace}/tables/{table}",
		} {
			if !slices.Contains(config.Endpoints, endpoint) {
				t.Errorf("%s does not list %s", path, endpoint)
			}
		}
	}
	must.Refuse(t, c, http.StatusNotFound, "NoSuchWarehouseException", client.Get("/v1/config?warehouse=nowhere"))
}
