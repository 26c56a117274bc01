package main

import (
	"encoding/base64"
	"fmt"
	"net/http"
	"net/http/httptest"
	"testing"
)

func TestStatusNamesAnUnreachableProvider(t *testing.T) {
	t.Parallel()
	provider := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusBadGateway) }))
	t.Cleanup(provider.Close)
	n := serveInProcess(t, "oidc-issuer", provider.URL, "oidc-audience", "floeberg")
	encode := base64.RawURLEncoding.EncodeToString
	token := encode([]byte(`{"alg":"ES256"}`)) + "." + encode(fmt.Appendf(nil, `{"iss":%q}`, provider.URL)) + "." + encode(make([]byte, 64))
	if code, body := request(t, token, http.MethodGet, n.url+"/v1/config", ""); code != http.StatusServiceUnavailable {
		t.Fatal(code, body)
	}
	n.says(t, exitDone, "cluster status", "can't reach the identity provider "+provider.URL, "502")
	if !n.reportsMetric(t, "floeberg_identity_providers_unreachable 1") {
		t.Error("the metric does not count the provider")
	}
}
