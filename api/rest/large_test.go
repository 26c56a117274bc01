//go:build !race

package rest_test

import (
	"fmt"
	"strings"
	"testing"
)

func TestLargeBodies(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	h := s.node("n1")
	createNamespace(t, h, "a")
	ask{method: "POST", path: tables, body: createTableBody("t")}.want(t, h, 200)

	// A commit of 32 MB is within the default limit for request bodies.
	var body strings.Builder
	body.WriteString(`{"requirements":[],"updates":[`)
	update := `{"action":"set-properties","updates":{"k":"` + strings.Repeat("v", 1000) + `"}},`
	for body.Len() < 32_000_000 {
		body.WriteString(update)
	}
	body.WriteString(strings.TrimSuffix(update, ",") + `]}`)
	ask{method: "POST", path: table, body: body.String()}.want(t, h, 200)

	small := s.node("n2", func(o *nodeOptions) { o.MaxBodyBytes = 1000 })
	fits := `{"namespace":["b"]` + strings.Repeat(" ", 1000-19) + `}`
	ask{method: "POST", path: "/v1/default/namespaces", body: fits}.want(t, small, 200)
	ask{method: "POST", path: "/v1/default/namespaces", body: fits + " "}.wantError(t, small, 413, "ContentTooLargeException")

	// On a real connection, the client can read the 413 response to an oversized body. This works for a body with a Content-Length and for a
	// chunked body.
	address := listen(t, small)
	conn := dial(t, address, head("/v1/default/namespaces", "Content-Length: 4000")+strings.Repeat(" ", 4000))
	if status, _ := responseOf(t, conn); status != 413 {
		t.Errorf("announced: %d", status)
	}
	conn = dial(t, address, head("/v1/default/namespaces", "Transfer-Encoding: chunked")+fmt.Sprintf("%x\r\n%s\r\n0\r\n\r\n", 2000, strings.Repeat(" ", 2000)))
	if status, _ := responseOf(t, conn); status != 413 {
		t.Errorf("chunked: %d", status)
	}
	conn = dial(t, address, head("/v1/default/namespaces", "Content-Length: 99999999999"))
	if status, _ := responseOf(t, conn); status != 413 {
		t.Errorf("endless: %d", status)
	}
}
