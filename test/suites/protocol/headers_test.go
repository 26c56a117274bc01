//go:build integration

package protocol_test

import (
	"net/http"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/test/helpers/client"
	"github.com/floeberg/floeberg/test/helpers/must"
)

// This file tests bugs that other catalogs had with headers and caches.

// TestTagsAreEqualOnAllNodes loads a table from one node, and checks that all nodes return and accept the same ETag.
func TestTagsAreEqualOnAllNodes(t *testing.T) {
	t.Parallel()
	s := shared(t)
	c := s.Client()
	ns := must.Namespace(t, c)
	name, _ := must.Table(t, c, ns)
	must.Append(t, c, ns, name)
	path := c.TablePath(ns, name)
	tag := must.Do(t, s.At(0), http.StatusOK, client.Get(path)).Header.Get("ETag")
	if len(tag) < 3 || tag[0] != '"' || tag[len(tag)-1] != '"' {
		t.Fatalf("the tag is %s, want it quoted", tag)
	}
	asked := func(path, tag string) client.Request {
		r := client.Get(path)
		r.Header = http.Header{"If-None-Match": {tag}}
		return r
	}
	for i := range s.Nodes {
		if got := must.Do(t, s.At(i), http.StatusOK, client.Get(path)).Header.Get("ETag"); got != tag {
			t.Errorf("node %d has tag %s, node 0 %s", i, got, tag)
		}
		if res := must.Do(t, s.At(i), http.StatusNotModified, asked(path, tag)); len(res.Body) != 0 {
			t.Errorf("a 304 with a body: %s", res)
		}
	}
	refs := must.Do(t, c, http.StatusOK, client.Get(path+"?snapshots=refs")).Header.Get("ETag")
	if refs == tag {
		t.Error("snapshots=refs and snapshots=all share a tag")
	}
	must.Do(t, c, http.StatusOK, asked(path+"?snapshots=refs", tag))

	committed := must.Do(t, s.At(1), http.StatusOK, client.CommitRequest(c, ns, name, nil, []client.Object{client.SetProperty("a", "1")}))
	for i := range s.Nodes {
		must.Do(t, s.At(i), http.StatusOK, asked(path, tag))
		must.Do(t, s.At(i), http.StatusNotModified, asked(path, committed.Header.Get("ETag")))
	}
	// A new table with the same name must not match the old table's ETag.
	must.Do(t, c, http.StatusNoContent, client.Request{Method: http.MethodDelete, Path: path})
	must.Do(t, c, http.StatusNotFound, asked(path, committed.Header.Get("ETag")))
	must.Do(t, c, http.StatusOK, client.CreateTableRequest(c, ns, name))
	must.Do(t, c, http.StatusOK, asked(path, committed.Header.Get("ETag")))
	must.Do(t, c, http.StatusOK, asked(path, tag))
}

// TestHeadersOfResponses checks the headers of every response.
func TestHeadersOfResponses(t *testing.T) {
	t.Parallel()
	s := shared(t)
	c := s.Client()
	ns := must.Namespace(t, c)
	name, _ := must.Table(t, c, ns)
	res := must.Do(t, c, http.StatusOK, client.Get(c.TablePath(ns, name)))
	control := res.Header.Get("Cache-Control")
	if !strings.Contains(control, "private") || !strings.Contains(control, "no-cache") {
		t.Errorf("Cache-Control is %q", control)
	}
	vary := strings.ToLower(strings.Join(res.Header.Values("Vary"), ","))
	for _, header := range []string{"authorization", "x-iceberg-access-delegation"} {
		if !strings.Contains(vary, header) {
			t.Errorf("Vary is %q, without %s", vary, header)
		}
	}
	for i, n := range s.Nodes {
		res := must.Do(t, s.At(i), http.StatusOK, client.Get(c.TablePath(ns, name)))
		if got := res.Header.Get("Floeberg-Node"); got != n.ID {
			t.Errorf("Floeberg-Node is %q, want %s", got, n.ID)
		}
		if res.Header.Get("Floeberg-Index") == "" || res.Header.Get("X-Request-Id") == "" {
			t.Errorf("want Floeberg-Index and X-Request-Id, got %v", res.Header)
		}
	}
	named := client.Get(c.TablePath(ns, "absent"))
	named.Header = http.Header{"X-Request-Id": {"a-name-of-mine"}}
	if got := must.Do(t, c, http.StatusNotFound, named).Header.Get("X-Request-Id"); got != "a-name-of-mine" {
		t.Errorf("X-Request-Id came back as %q", got)
	}
	// The headers of a response without a body must show that there is none, or clients wait for a body.
	for _, r := range []client.Request{
		{Method: http.MethodHead, Path: c.NamespacePath(ns)},
		{Method: http.MethodHead, Path: c.TablePath(ns, name)},
		{Method: http.MethodDelete, Path: c.TablePath(ns, name)},
	} {
		if res := must.Do(t, c, http.StatusNoContent, r); len(res.Body) != 0 {
			t.Errorf("%s with a body: %s", r.Method, res)
		}
	}
}

// TestAccessDelegationHeader loads a table several times, and sends lists and unknown values in the header X-Iceberg-Access-Delegation. Each
// load must succeed, and must not return an empty entry for storage credentials.
func TestAccessDelegationHeader(t *testing.T) {
	t.Parallel()
	c := shared(t).Client()
	ns := must.Namespace(t, c)
	name, _ := must.Table(t, c, ns)
	for _, value := range []string{"vended-credentials", "vended-credentials,remote-signing", " , ,x", "vénded", "\xff\x80"} {
		r := client.Get(c.TablePath(ns, name))
		r.Header = http.Header{"X-Iceberg-Access-Delegation": {value}}
		res := must.Do(t, c, http.StatusOK, r)
		var body map[string]any
		if err := res.Decode(&body); err != nil {
			t.Fatal(err)
		}
		if _, has := body["storage-credentials"]; has {
			t.Errorf("%q: an empty entry for credentials overrides the client's own", value)
		}
	}
}
