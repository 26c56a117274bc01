package storeproxy_test

import (
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/floeberg/floeberg/test/servers/storeproxy"
)

func TestRecordReturnsOnlyTheRequestsOfItsJob(t *testing.T) {
	t.Parallel()
	server := httptest.NewServer(&store{})
	defer server.Close()
	p := storeproxy.Start(t, server.URL)
	get := func(path string) {
		response, err := server.Client().Get(p.Endpoint + path)
		if err != nil {
			t.Fatal(err)
		}
		response.Body.Close()
	}
	get("/before")
	got := p.Record(func() { get("/during") })
	if len(got) != 1 || got[0].Method != http.MethodGet || got[0].URL.Path != "/during" {
		t.Errorf("got %v", got)
	}
}

func TestRequestsInARowAndAtOnce(t *testing.T) {
	t.Parallel()
	var requests storeproxy.Requests
	for _, seconds := range [][2]int64{{0, 20}, {7, 9}, {1, 4}, {2, 6}, {3, 8}, {5, 6}} {
		requests = append(requests, storeproxy.Request{Began: time.Unix(seconds[0], 0), Ended: time.Unix(seconds[1], 0)})
	}
	if inARow, atOnce := len(requests.InARow()), requests.AtOnce(); inARow != 3 || atOnce != 4 {
		t.Errorf("got %d in a row and %d at once, want 3 and 4", inARow, atOnce)
	}
}
