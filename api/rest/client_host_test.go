package rest_test

import "testing"

func TestStoreAddressFollowsTheClientsHost(t *testing.T) {
	t.Parallel()
	s, f := newSite(t), newFakeStore()
	f.Settings["s3.endpoint"] = "http://{host}:9000/"
	h := s.node("n1", f.gives(t))
	createNamespace(t, h, "a")
	ask{method: "POST", path: tables, body: createTableBody("t")}.want(t, h, 200)
	for catalog, want := range map[string]string{
		"http://127.0.0.1:8181": "http://127.0.0.1:9000/",
		"http://catalog":        "http://catalog:9000/",
		"http://[::1]:8181":     "http://[::1]:9000/",
	} {
		loaded := decode[withAccess](t, ask{method: "GET", path: catalog + table}.want(t, h, 200))
		if got := loaded.Config["s3.endpoint"]; got != want {
			t.Errorf("a client of %s gets %s, want %s", catalog, got, want)
		}
	}
}

func TestNoSignatureForAHostOfTheClientsChoice(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	signs, l := withLake(t, s)
	l.store.Settings["s3.endpoint"] = "http://{host}:9000/"
	request := ask{method: "POST", path: "http://store" + signing, body: signBody("GET", signFiles+"a")}
	request.wantError(t, s.node("n1", signs), 406, "UnsupportedOperationException")
}
