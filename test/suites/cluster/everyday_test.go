//go:build engines

package cluster_test

import (
	"fmt"
	"io"
	"net/http"
	"regexp"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/test/helpers/client"
	"github.com/floeberg/floeberg/test/helpers/cluster"
	"github.com/floeberg/floeberg/test/helpers/manual"
	"github.com/floeberg/floeberg/test/helpers/must"
	"github.com/floeberg/floeberg/test/servers/haproxy"
)

// TestEverydayWork follows docs/tables.md. Its requests go through an HAProxy that has the configuration lines from docs/security.md.
func TestEverydayWork(t *testing.T) {
	t.Parallel()
	nodes := start(t, cluster.Options{Nodes: 1, Args: []string{"--http-trusted-proxies", "127.0.0.1"}})
	c := nodes.Client()
	_, lines, _ := strings.Cut(manual.Page(t, "security.md"), "```haproxy\n")
	lines, _, _ = strings.Cut(lines, "```")
	node := strings.TrimPrefix(nodes.Nodes[0].URL, "http://")
	address := haproxy.Start(t, [3]string{node, node, node}, lines).URL + "/lake"
	page := manual.Page(t, "tables.md")
	must.Do(t, c, http.StatusOK, client.NamespaceRequest(c, nil, "sales"))
	must.Do(t, c, http.StatusOK, client.CreateTableRequest(c, "sales", "orders"))

	t.Run("commands", func(t *testing.T) {
		// The helper "follow" expects the first code block to set the address and the key. The page describes this step only in prose, so prepend
		// such a block.
		blocks := append([]manual.Block{{Text: "export FLOEBERG_KEY=…"}}, manual.Blocks(t, "tables.md", "")...)
		for i, printed := range follow(t, address, blocks) {
			if blocks[i].Prints != "" { // the page leaves out output with ids and times
				wantOutput(t, blocks[i], printed)
			}
		}
		must.Do(t, c, http.StatusNotFound, client.Get(c.NamespacePath("archive")))
	})

	t.Run("names", func(t *testing.T) {
		rule := regexp.MustCompile("up to (\\d+) bytes of UTF-8.*?`(.*?)`.* up to (\\d+) levels").FindStringSubmatch(page)
		if rule == nil {
			t.Fatal("the page has no rule for the names of tables")
		}
		create := func(status int, name string) string {
			return must.Do(t, c, status, client.CreateTableRequest(c, "sales", name)).String()
		}
		for r := byte('!'); r <= '~'; r++ {
			status := http.StatusOK
			if strings.IndexByte(rule[2], r) >= 0 {
				status = http.StatusBadRequest
			}
			create(status, fmt.Sprintf("a%cb", r))
		}
		if got := create(http.StatusBadRequest, strings.Repeat("x", 300)); !strings.Contains(got, "at most "+rule[1]+" ") {
			t.Errorf("the page allows %s bytes: %s", rule[1], got)
		}
		deep := client.NamespaceRequest(c, nil, strings.Split(strings.Repeat("x", 100), "")...)
		if got := must.Do(t, c, http.StatusBadRequest, deep).String(); !strings.Contains(got, "at most "+rule[3]+" ") {
			t.Errorf("the page allows %s levels: %s", rule[3], got)
		}
	})

	t.Run("names of warehouses", func(t *testing.T) {
		rule := regexp.MustCompile(`a warehouse \| up to (\d+) ASCII letters, digits and .(.*?)., with a letter or digit first`).FindStringSubmatch(page)
		if rule == nil {
			t.Fatal("the page has no rule for the names of warehouses")
		}
		for name, want := range map[string]string{"a*b": "digits and " + rule[2] + " only", "_a": "digit first", strings.Repeat("x", 300): "1 to " + rule[1] + " "} {
			create := client.Request{Method: http.MethodPost, Path: "/management/v1/warehouses", Body: map[string]string{"name": name, "root": "s3://lake/w"}}
			if got := must.Do(t, c, http.StatusBadRequest, create).String(); !strings.Contains(got, want) {
				t.Errorf("the page says %q: %s", want, got)
			}
		}
	})

	t.Run("console", func(t *testing.T) {
		req, err := http.NewRequestWithContext(t.Context(), http.MethodGet, address+"/ui/", http.NoBody)
		if err != nil {
			t.Fatal(err)
		}
		req.Header.Set("X-Forwarded-Prefix", "/forged")
		res, err := http.DefaultClient.Do(req)
		if err != nil {
			t.Fatal(err)
		}
		defer res.Body.Close()
		body, err := io.ReadAll(res.Body)
		if err != nil {
			t.Fatal(err)
		}
		if text := string(body); !strings.Contains(text, `action="/lake/ui/sign-in`) || regexp.MustCompile(`(href|src)="/ui/`).MatchString(text) {
			t.Errorf("the sign-in page does not stay below /lake: %s %s", res.Status, text)
		}
	})
}
