package ui_test

import (
	"net/http"
	"net/url"
	"strings"
	"testing"
)

const onMinIO = `{"store":"s3","credentials":"temporary-credentials","delegation":"vended-credentials","needs_key":true,
"settings":{"s3.endpoint":"https://store.test:9000/","s3.region":"north","s3.path-style-access":"true"}}`

func connection(warehouse string) string {
	return "GET /management/v1/warehouses/" + warehouse + "/connection"
}

func TestConnectPageFitsTheStore(t *testing.T) {
	t.Parallel()
	a := newAPI()
	page := visit{path: "https://example.com/ui/connect", key: key}
	w := page.of(t, a, withKeys)
	wantText(t, w, http.StatusOK, "iceberg-aws-bundle", "-trust.jks", "authority=public", "IcebergSinkConnector")
	if n := strings.Count(w.Body.String(), "\ns3.endpoint=https://store.test:9000\ns3.region=north\n"); n != 2 {
		t.Errorf("%d catalogs of Trino name the store, want the plain and the shared one", n)
	}

	page.path += "?authority=public"
	a.responses[connection("default")] = strings.Replace(onMinIO, "temporary-credentials", "none", 1)
	w = page.of(t, a, withKeys)
	wantText(t, w, http.StatusOK, "Delegation=remote-signing", "floeberg connect trino --own-credentials")
	if strings.Contains(w.Body.String(), "-trust.jks") {
		t.Error("a public authority needs a trust store")
	}
}

func TestNewWarehouseVendsCredentials(t *testing.T) {
	t.Parallel()
	const own = `"credentials":{"access_key_id":"AK","secret_access_key":"s"},`
	for _, c := range []struct{ endpoint, role, sent string }{
		{"https://store.test", "", `"endpoint":"https://store.test",` + own + `"sts_endpoint":"https://store.test"`},
		{"", "arn:lake", own + `"sts_role":"arn:lake"`},
	} {
		a := newAPI()
		a.responses["POST /management/v1/warehouses"] = `{}`
		form := url.Values{"name": {"team"}, "root": {"s3://x"}, "access_key_id": {"AK"}, "secret_access_key": {"s"}, "sts": {"yes"}}
		wantText(t, post(t, a, "/ui/warehouses/new", form), http.StatusOK, "need an STS role")
		form.Set("endpoint", c.endpoint)
		form.Set("sts_role", c.role)
		wantSeeOther(t, post(t, a, "/ui/warehouses/new", form), "/ui/warehouses/settings?name=team")
		wantSent(t, a, "POST", `{"name":"team","root":"s3://x",`+c.sent+`}`)
	}
}
