package client_test

import (
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"testing"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/api/management"
)

func TestRequestsOfOperations(t *testing.T) {
	t.Parallel()
	sent := make(chan string, 1)
	node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path != "/v1/config" {
			body, _ := io.ReadAll(r.Body)
			sent <- r.Method + " " + r.RequestURI + string(body)
			if hasKey := r.Header.Get("Idempotency-Key") != ""; hasKey == (r.Method == http.MethodGet) {
				t.Errorf("%s has an Idempotency-Key: %t", r.Method, hasKey)
			}
		}
		_, _ = io.WriteString(w, `{"overrides":{"prefix":"own"}}`)
	}))
	defer node.Close()
	c, err := client.New(client.Options{Addresses: []string{node.URL}})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	ctx, name := t.Context(), []string{"a", "b/c", "t+1"}
	// result returns the request that a call has sent, or its error.
	result := func(_ any, err error) string {
		if err != nil {
			return err.Error()
		}
		return <-sent
	}
	const warehouses = "/management/v1/warehouses"
	for _, tc := range [][2]string{
		{result(client.Call(ctx, c, management.OpShowWarehouse)), "GET " + warehouses + "/own"},
		{result(client.Call(ctx, c, management.OpListTables.In("w").Of(name))), "GET " + warehouses + "/w/namespaces/a%1Fb%2Fc%1Ft%2B1/tables"},
		{result(client.Call(ctx, c, management.OpShowMaintenanceTask.Of(name).At("{x}"))), "GET " + warehouses + "/own/namespaces/a%1Fb%2Fc/tables/t%2B1/maintain/%7Bx%7D"},
		{result(client.Call(ctx, c, management.OpRevokeKey.At("k").With(url.Values{"force": {"true"}}))), "POST /management/v1/keys/k/revoke?force=true"},
		{result(client.Send(ctx, c, management.OpForgetHistory, management.ForgetHistory{Before: "r1"})), `POST /management/v1/history/forget{"before":"r1"}`},
		{result(client.Call(ctx, c, management.OpShowProfile.At("heap"))), "GET /debug/pprof/heap"},

		{result(client.Call(ctx, c, management.OpDeleteWarehouse.In(""))), "deleteWarehouse: the warehouse is missing"},
		{result(client.Call(ctx, c, management.OpVerifyTable.Of(name[:1]))), "verifyTable: the namespace is missing"},
		{result(client.Call(ctx, c, management.OpRevokeKey)), "revokeKey: the key is missing"},
		{result(client.Call(ctx, c, management.OpListKeys.With(url.Values{"name": {"x"}}))), `listKeys has no query parameter "name"`},
		{result(client.Send(ctx, c, management.OpPutPolicies.In("w"), management.PutPolicies{})), "putPolicies: the path /management/v1/policies has no parameter for an argument of In, Of or At"},
	} {
		if got, want := tc[0], tc[1]; got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
	for _, err := range client.List(ctx, c, management.OpShowCluster) {
		if err == nil {
			t.Error("an operation without pages was listed")
		}
	}
}
