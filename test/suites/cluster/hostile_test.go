//go:build integration

package cluster_test

import (
	"bufio"
	"bytes"
	"compress/gzip"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/floeberg/floeberg/test/helpers/await"
	"github.com/floeberg/floeberg/test/helpers/client"
	"github.com/floeberg/floeberg/test/helpers/cluster"
	"github.com/floeberg/floeberg/test/helpers/must"
)

// raw is the text to send over a connection, and the expected responses.
type raw struct {
	what, text string
	// statuses are the expected status codes, in order. An empty list means that the connection ends without a response.
	statuses []int
	// plain is true if the server rejects the request before it parses the path. Such a response has no Iceberg error body.
	plain bool
	// If cut is true, the client closes its sending side of the connection after it has sent the text.
	cut bool
}

// raws returns requests that anybody can send; most are invalid.
func raws(t *testing.T, c *client.Client, ns string) []raw {
	t.Helper()
	path := c.NamespacePath()
	auth := "Host: h\r\nAuthorization: Bearer " + cluster.Key + "\r\n"
	post := func(headers, body string) string {
		return "POST " + path + " HTTP/1.1\r\n" + auth + headers + "\r\n" + body
	}
	sized := func(encoding, body string) string {
		return post(fmt.Sprintf("Content-Encoding: %s\r\nContent-Length: %d\r\n", encoding, len(body)), body)
	}
	read := func(path string) string { return "GET " + path + " HTTP/1.1\r\n" + auth + "\r\n" }
	bomb := gzipped(t, `{"namespace":["`, 80<<20)
	return []raw{
		{what: "no HTTP", text: "\x16\x03\x01\x02\x00\x01\x00\r\n\r\n", statuses: []int{400}, plain: true},
		{what: "no host", text: "GET / HTTP/1.1\r\n\r\n", statuses: []int{400}, plain: true},
		{what: "a broken escape", text: "GET /%zz HTTP/1.1\r\nHost: h\r\n\r\n", statuses: []int{400}, plain: true},
		{what: "two lengths", text: post("Content-Length: 1\r\nContent-Length: 2\r\n", "{}"), statuses: []int{400}, plain: true},
		{what: "a length of words", text: post("Content-Length: many\r\n", "{}"), statuses: []int{400}, plain: true},
		{what: "a header with a zero", text: post("X-A: a\x00b\r\n", ""), statuses: []int{400}, plain: true},
		{what: "a header of 100 KB", text: "GET /health HTTP/1.1\r\nHost: h\r\nX-A: " + strings.Repeat("a", 100<<10) + "\r\n\r\n", statuses: []int{431}, plain: true},
		{what: "headers of 200 KB", text: "GET / HTTP/1.1\r\nHost: h\r\n" + strings.Repeat("X-A: "+strings.Repeat("a", 1000)+"\r\n", 200) + "\r\n", statuses: []int{431}, plain: true},
		{what: "a head that is cut", text: "GET / HTTP/1.1\r\nHost", cut: true},
		{what: "HTTP/2 that is none", text: "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + strings.Repeat("junk", 100)},
		{what: "no key", text: "GET " + path + " HTTP/1.1\r\nHost: h\r\n\r\n", statuses: []int{401}},
		{what: "a path of nobody", text: read("/none"), statuses: []int{404}},
		{what: "a method of nobody", text: "BREW " + path + " HTTP/1.1\r\n" + auth + "\r\n", statuses: []int{405}},
		{what: "a body that is cut", text: post("Content-Length: 100\r\n", `{"name`), statuses: []int{400}, cut: true},
		{what: "chunks that are none", text: post("Transfer-Encoding: chunked\r\n", "zz\r\n{}\r\n0\r\n\r\n"), statuses: []int{400}},
		{what: "a chunk that is cut", text: post("Transfer-Encoding: chunked\r\n", "10\r\n{}"), statuses: []int{400}, cut: true},
		{what: "junk for JSON", text: sized("identity", "\xff\xfe{"), statuses: []int{400}},
		{what: "nesting", text: sized("identity", strings.Repeat("[", 100_000)), statuses: []int{400}},
		{what: "no gzip", text: sized("gzip", "{}"), statuses: []int{400}},
		{what: "half a gzip", text: sized("gzip", bomb[:1000]), statuses: []int{400}},
		{what: "a bomb", text: sized("gzip", bomb), statuses: []int{413}},
		{what: "another encoding", text: sized("br", "{}"), statuses: []int{415}},
		{what: "several at once", text: read(path+"/"+ns) + read("/none") + read("/v1/config") + read(path+"/none"), statuses: []int{200, 404, 200, 404}},
		{what: "several, the second with a body", text: read(path+"/"+ns) + sized("identity", "{") + read("/v1/config"), statuses: []int{200, 400, 200}},
	}
}

// gzipped compresses text, followed by the given number of padding bytes.
func gzipped(t *testing.T, text string, more int) string {
	t.Helper()
	var out bytes.Buffer
	w := gzip.NewWriter(&out)
	_, err := io.Copy(w, io.MultiReader(strings.NewReader(text), strings.NewReader(strings.Repeat("a", more))))
	if err := errors.Join(err, w.Close()); err != nil {
		t.Fatal(err)
	}
	return out.String()
}

// send sends the text and returns an error if the responses are not the expected ones.
func (r raw) send(address string) error {
	conn, err := net.DialTimeout("tcp", address, await.Timeout)
	if err != nil {
		return err
	}
	defer conn.Close()
	if err := conn.SetDeadline(time.Now().Add(await.Timeout)); err != nil {
		return err
	}
	// Ignore the error: if the server closes the connection early, its response has the reason.
	_, _ = io.WriteString(conn, r.text)
	if r.cut {
		if err := conn.(*net.TCPConn).CloseWrite(); err != nil {
			return err
		}
	}
	in := bufio.NewReader(conn)
	for _, want := range r.statuses {
		res, err := http.ReadResponse(in, nil)
		if err != nil {
			return fmt.Errorf("no answer, want %d: %w", want, err)
		}
		body, err := io.ReadAll(res.Body)
		if err != nil {
			return fmt.Errorf("%d with an incomplete body: %w", res.StatusCode, err)
		}
		if res.StatusCode != want {
			return fmt.Errorf("want %d, got %d %s", want, res.StatusCode, body)
		}
		var e struct{ Error client.Error }
		if want >= 400 && !r.plain && (json.Unmarshal(body, &e) != nil || e.Error.Code != want || e.Error.Type == "" || e.Error.Message == "") {
			return fmt.Errorf("%d without an error body: %s", want, body)
		}
	}
	if len(r.statuses) == 0 {
		if rest, err := io.ReadAll(in); err != nil && len(rest) == 0 {
			return fmt.Errorf("the connection stays open: %w", err)
		}
	}
	return nil
}

// TestHostileRequests sends many invalid requests at once. Each must get its expected response, valid requests must work
// meanwhile, and the node must free all resources afterwards.
func TestHostileRequests(t *testing.T) {
	t.Parallel()
	c := start(t, cluster.Options{Nodes: 1})
	at, node := c.At(0), c.Nodes[0]
	ns := must.Namespace(t, at)
	name, _ := must.Table(t, at, ns)
	must.Load(t, at, ns, name)
	address := strings.TrimPrefix(node.URL, "http://")
	before := scrape(t, node)
	requests := raws(t, at, ns)

	stopValid := repeat(t, func() {
		res, err := at.Do(t.Context(), client.Get(at.TablePath(ns, name)))
		if err := status(res, err, http.StatusOK); err != nil {
			t.Errorf("a valid request meanwhile: %v", err)
		}
	})
	// Incomplete headers time out. Incomplete bodies must hold no resources after their clients
	// disconnect.
	var slow sync.WaitGroup
	for range 100 {
		slow.Go(func() {
			if err := (raw{text: "GET / HTTP/1.1\r\nHost: h\r\nX-A: "}).send(address); err != nil {
				t.Errorf("an incomplete header: %v", err)
			}
		})
	}
	var bodies []net.Conn
	for range 100 {
		conn, err := net.Dial("tcp", address)
		if err != nil {
			t.Fatal(err)
		}
		bodies = append(bodies, conn)
		if _, err := io.WriteString(conn, "POST "+at.NamespacePath()+" HTTP/1.1\r\nHost: h\r\nAuthorization: Bearer "+cluster.Key+"\r\nContent-Length: 1000\r\n\r\n{"); err != nil {
			t.Fatal(err)
		}
	}
	for range 5 {
		var round sync.WaitGroup
		for _, r := range requests {
			round.Go(func() {
				if err := r.send(address); err != nil {
					t.Errorf("%s: %v", r.what, err)
				}
			})
		}
		round.Wait()
	}
	large := raw{text: "POST " + at.TablePath(ns, name) + " HTTP/1.1\r\nHost: h\r\nAuthorization: Bearer " + cluster.Key +
		fmt.Sprintf("\r\nContent-Length: %d\r\n\r\n", 70<<20) + strings.Repeat(" ", 70<<20), statuses: []int{413}}
	if err := large.send(address); err != nil {
		t.Errorf("70 MiB: %v", err)
	}
	slow.Wait()
	for _, conn := range bodies {
		_ = conn.Close()
	}
	stopValid()
	awaitFreed(t, node, before)
}

// awaitFreed waits until a node uses about as many goroutines and as much memory as before. Idle
// connections of clients take a goroutine each and don't count.
func awaitFreed(t *testing.T, n *cluster.Node, before cluster.Metrics) {
	t.Helper()
	const (
		goroutines, memory, connections = "go_goroutines", "go_memstats_alloc_bytes", "floeberg_active_connections"
		moreGoroutines, moreMemory      = 25, 96 << 20
	)
	await.Success(t, "the node to free its resources", func() error {
		m := scrape(t, n)
		if m[goroutines]-m[connections] > before[goroutines]-before[connections]+moreGoroutines || m[memory] > before[memory]+moreMemory {
			return fmt.Errorf("%v goroutines, %v bytes, %v connections; before: %v, %v, %v",
				m[goroutines], m[memory], m[connections], before[goroutines], before[memory], before[connections])
		}
		return nil
	})
}
