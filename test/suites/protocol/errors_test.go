//go:build integration

package protocol_test

import (
	"net/http"
	"regexp"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/test/helpers/client"
	"github.com/floeberg/floeberg/test/helpers/must"
)

// TestEveryErrorIsAnIcebergError sends invalid requests on every kind of path.
func TestEveryErrorIsAnIcebergError(t *testing.T) {
	t.Parallel()
	c := shared(t).Client()
	ns := must.Namespace(t, c)
	name, _ := must.Table(t, c, ns)
	tables := c.NamespacePath(ns) + "/tables"
	post := func(path string, body any) client.Request {
		return client.Request{Method: http.MethodPost, Path: path, Body: body}
	}
	for _, test := range []struct {
		what   string
		r      client.Request
		status int
	}{
		{"a path of nobody", client.Get("/nothing"), 404},
		{"a path below /v1", client.Get("/v1/default/nothing"), 404},
		{"a method that is not served", client.Request{Method: http.MethodPut, Path: c.TablePath(ns, name), Body: "{}"}, 405},
		{"a warehouse that is not there", client.Get("/v1/config?warehouse=nowhere"), 404},
		{"a prefix that is not there", client.Get("/v1/nowhere/namespaces"), 404},
		{"half a body", post(tables, `{"name": "x", "sch`), 400},
		{"an empty body", post(tables, ""), 400},
		{"a body of another kind", post(tables, `[1, 2]`), 400},
		{"a number for a name", post(tables, `{"name": 7, "schema": {"type": "struct", "fields": []}}`), 400},
		{"no schema", post(tables, `{"name": "x"}`), 400},
		{"a schema of a list", post(tables, `{"name": "x", "schema": []}`), 400},
		{"a type that is none", post(tables, `{"name": "x", "schema": {"type": "struct", "fields": [{"id": 1, "name": "a", "required": true, "type": "colour"}]}}`), 400},
		{"no namespace", post(c.NamespacePath(), `{"namespace": []}`), 400},
		{"an empty level", post(c.NamespacePath(), `{"namespace": ["a", ""]}`), 400},
		{"properties of numbers", post(c.NamespacePath(), `{"namespace": ["a"], "properties": {"a": 1}}`), 400},
		{"updates of numbers", post(c.TablePath(ns, name), `{"requirements": [], "updates": [1]}`), 400},
		{"a page of words", client.Get(c.NamespacePath() + "?pageToken=&pageSize=many"), 400},
		{"a page of nothing", client.Get(c.NamespacePath() + "?pageToken=&pageSize=0"), 400},
		{"a page token of nobody", client.Get(c.NamespacePath() + "?pageToken=%00junk"), 400},
		{"snapshots that are none", client.Get(c.TablePath(ns, name) + "?snapshots=some"), 400},
		{"purge, perhaps", client.Request{Method: http.MethodDelete, Path: c.TablePath(ns, name) + "?purgeRequested=perhaps"}, 400},
		{"a parent that is not there", client.Get(c.NamespacePath() + "?parent=nowhere"), 404},
		{"a consistency that is none", client.Request{Method: http.MethodGet, Path: c.TablePath(ns, name), Header: http.Header{"Floeberg-Consistency": {"tomorrow"}}}, 400},
	} {
		t.Run(test.what, func(t *testing.T) {
			res := must.Send(t, c, test.r)
			e := res.Error()
			if res.Status != test.status || e.Code != test.status || e.Type == "" || e.Message == "" {
				t.Errorf("want %d in an Iceberg error body, got %s", test.status, res)
			}
			if kind := res.Header.Get("Content-Type"); !strings.HasPrefix(kind, "application/json") {
				t.Errorf("Content-Type is %q", kind)
			}
		})
	}
}

// TestQueriesThatCannotBeRead checks that invalid query parameters get an Iceberg error, like
// invalid bodies.
func TestQueriesThatCannotBeRead(t *testing.T) {
	t.Parallel()
	c := shared(t).Client()
	ns := must.Namespace(t, c)
	name, _ := must.Table(t, c, ns)
	for _, path := range []string{
		c.NamespacePath() + "?parent=%zz",
		c.NamespacePath() + "?pageToken=%",
		c.NamespacePath() + "?pageToken=&pageSize=1;2",
		c.NamespacePath(ns) + "/tables?pageToken=%ff%fe",
		c.NamespacePath(ns) + "/tables?pageToken=&pageSize=-1",
		c.NamespacePath(ns) + "/tables?pageToken=&pageSize=1e3",
		c.NamespacePath() + "?parent=a%00b",
		c.TablePath(ns, name) + "?snapshots=",
		"/v1/config?warehouse=%zz",
	} {
		res, err := c.Do(t.Context(), client.Get(path))
		if err != nil {
			t.Errorf("%s: %v", path, err)
			continue
		}
		if e := res.Error(); res.Status < 400 || res.Status > 499 || e.Code != res.Status || e.Type == "" || e.Message == "" {
			t.Errorf("%s: want a 4xx with an Iceberg error body, got %s", path, res)
		}
	}
}

// TestNothingIsNotImplemented calls endpoints for unsupported operations. The catalog must respond with 406, because clients interpret 501 as
// a broken server.
func TestNothingIsNotImplemented(t *testing.T) {
	t.Parallel()
	c := shared(t).Client()
	ns := must.Namespace(t, c)
	name, _ := must.Table(t, c, ns)
	of := c.TablePath(ns, name)
	for _, r := range []client.Request{
		client.Get(of + "/credentials"),
		{Method: http.MethodPost, Path: of + "/sign", Body: `{"region": "x", "method": "GET", "uri": "https://b.s3.amazonaws.com/k", "headers": {}}`},
		client.Get(c.NamespacePath(ns) + "/functions"),
		client.Get(c.NamespacePath(ns) + "/functions/f"),
	} {
		must.Refuse(t, c, http.StatusNotAcceptable, "UnsupportedOperationException", r)
	}
}

// TestMessagesThatClientsRead checks the error messages that Iceberg's compatibility kit
// compares.
func TestMessagesThatClientsRead(t *testing.T) {
	t.Parallel()
	c := shared(t).Client()
	ns := must.Namespace(t, c)
	name, created := must.Table(t, c, ns)
	absent := client.NewName("absent")
	uuid := "11111111-2222-3333-4444-555555555555"
	for _, test := range []struct {
		request client.Request
		status  int
		kind    string
		message string
	}{
		{client.NamespaceRequest(c, nil, ns), 409, "AlreadyExistsException", "Namespace already exists"},
		{client.Get(c.NamespacePath(absent)), 404, "NoSuchNamespaceException", "Namespace does not exist: " + absent},
		{client.Request{Method: http.MethodDelete, Path: c.NamespacePath(ns)}, 409, "NamespaceNotEmptyException", "is not empty"},
		{client.CreateTableRequest(c, ns, name), 409, "AlreadyExistsException", "Table already exists: " + ns + "." + name},
		{client.CreateTableRequest(c, absent, name), 404, "NoSuchNamespaceException", "Namespace does not exist: " + absent},
		{client.Get(c.TablePath(ns, absent)), 404, "NoSuchTableException", "Table does not exist: " + ns + "." + absent},
		{client.CommitRequest(c, ns, name, []client.Object{{"type": "assert-table-uuid", "uuid": uuid}}, nil), 409, "CommitFailedException",
			"Requirement failed: UUID does not match: expected " + created.Metadata.UUID + " != " + uuid},
		{client.CommitRequest(c, ns, name, []client.Object{{"type": "assert-create"}}, nil), 409, "CommitFailedException", "Requirement failed: table already exists"},
		{client.CommitRequest(c, ns, name, []client.Object{{"type": "assert-last-assigned-field-id", "last-assigned-field-id": 9}}, nil), 409, "CommitFailedException",
			"Requirement failed: last assigned field id changed: expected id 9 != 2"},
		{client.CommitRequest(c, ns, name, []client.Object{{"type": "assert-current-schema-id", "current-schema-id": 9}}, nil), 409, "CommitFailedException",
			"Requirement failed: current schema changed: expected id 9 != 0"},
		{client.Request{Method: http.MethodPost, Path: c.NamespacePath(ns) + "/properties", Body: client.Object{
			"removals": []string{"a"}, "updates": client.Object{"a": "1"},
		}}, 422, "UnprocessableEntityException", ""},
	} {
		got := must.Refuse(t, c, test.status, test.kind, test.request)
		if !regexp.MustCompile(regexp.QuoteMeta(test.message)).MatchString(got.Message) {
			t.Errorf("%s %s: message %q, want %q in it", test.request.Method, test.request.Path, got.Message, test.message)
		}
	}
}
