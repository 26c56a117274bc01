//go:build integration

package cluster_test

import (
	"bufio"
	"bytes"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/test/helpers/client"
	"github.com/floeberg/floeberg/test/helpers/cluster"
	"github.com/floeberg/floeberg/test/helpers/must"
)

// TestResponseArrivesWhole checks that a node sends a response in a single write, so that killing the node can't cut the response short. The
// test's responses fit into one packet on loopback, so the first read must return the whole response.
func TestResponseArrivesWhole(t *testing.T) {
	t.Parallel()
	nodes := start(t, cluster.Options{Nodes: 1})
	c := nodes.Client()
	must.Do(t, c, http.StatusOK, client.NamespaceRequest(c, nil, "sales"))
	must.Do(t, c, http.StatusOK, client.CreateTableRequest(c, "sales", "orders"))
	for i := range 24 {
		padding := []client.Object{client.SetProperty(fmt.Sprint("p", i), strings.Repeat("x", 400))}
		must.Do(t, c, http.StatusOK, client.CommitRequest(c, "sales", "orders", nil, padding))
		for range 10 {
			first := firstRead(t, strings.TrimPrefix(nodes.Nodes[0].URL, "http://"), c.TablePath("sales", "orders"))
			res, err := http.ReadResponse(bufio.NewReader(bytes.NewReader(first)), nil)
			if err != nil {
				t.Fatal(err)
			}
			body, err := io.ReadAll(res.Body)
			res.Body.Close()
			if err != nil || res.StatusCode != http.StatusOK {
				t.Fatalf("%s: the first read has %d of %d bytes: %v", res.Status, len(body), res.ContentLength, err)
			}
		}
	}
}

func firstRead(t *testing.T, address, path string) []byte {
	t.Helper()
	conn, err := (&net.Dialer{}).DialContext(t.Context(), "tcp", address)
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	if _, err := fmt.Fprintf(conn, "GET %s HTTP/1.1\r\nHost: %s\r\nAuthorization: Bearer %s\r\n\r\n", path, address, cluster.Key); err != nil {
		t.Fatal(err)
	}
	buffer := make([]byte, 64<<10)
	n, err := conn.Read(buffer)
	if err != nil {
		t.Fatal(err)
	}
	return buffer[:n]
}
