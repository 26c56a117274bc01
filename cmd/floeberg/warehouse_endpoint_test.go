package main

import (
	"net/http"
	"strings"
	"testing"
)

func TestClientEndpointOfTheFirstWarehouse(t *testing.T) {
	t.Parallel()
	n := serveInProcess(t, "warehouse-client-endpoint", "http://{host}:9000")
	for _, path := range []string{"/v1/config", "/management/v1/warehouses/default/connection"} {
		_, body := request(t, testKey, http.MethodGet, n.url+path, "")
		if !strings.Contains(body, `"s3.endpoint":"http://127.0.0.1:9000/"`) {
			t.Errorf("%s returns %s", path, body)
		}
	}
}
