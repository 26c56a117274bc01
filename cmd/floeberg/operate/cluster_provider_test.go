package operate_test

import (
	"encoding/base64"
	"fmt"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/floeberg/floeberg/test/helpers/clitest"
)

func TestStatusNamesAnUnreachableProvider(t *testing.T) {
	t.Parallel()
	provider := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusBadGateway) }))
	t.Cleanup(provider.Close)
	n := clitest.StartNode(t, "oidc-issuer", provider.URL, "oidc-audience", "floeberg")
	encode := base64.RawURLEncoding.EncodeToString
	token := encode([]byte(`{"alg":"ES256"}`)) + "." + encode(fmt.Appendf(nil, `{"iss":%q}`, provider.URL)) + "." + encode(make([]byte, 64))
	if code, body := clitest.Request(t, token, http.MethodGet, n.URL+"/v1/config", ""); code != http.StatusServiceUnavailable {
		t.Fatal(code, body)
	}
	n.Expect(t, clitest.ExitDone, "cluster status", "can't reach the identity provider "+provider.URL, "502")
	if !n.HasMetric(t, "floeberg_identity_providers_unreachable 1") {
		t.Error("the metric does not count the provider")
	}
}
