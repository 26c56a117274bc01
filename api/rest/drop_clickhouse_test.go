package rest_test

import (
	"net/http"
	"testing"
)

func TestOnlyOlderClickHouseDropsTables(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	signs, _ := withLake(t, s)
	h := s.node("n1", signs)
	drop := func(agent string) ask {
		return ask{method: "DELETE", path: "/v1/lake/namespaces/a/tables/t", header: http.Header{"User-Agent": {agent}}}
	}
	drop("ClickHouse/26.12.1.1").want(t, h, 400)
	drop("ClickHouse/27.1.1.1").want(t, h, 400)
	drop("ClickHouse/26.11.1.1").want(t, h, 204)
}
