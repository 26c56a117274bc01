//go:build integration

package budgets_test

import (
	"fmt"
	"net/http"
	"testing"

	"github.com/floeberg/floeberg/test/helpers/client"
	"github.com/floeberg/floeberg/test/helpers/must"
)

// operation is a kind of request whose cost is measured. Its request function builds the request for the i-th object.
type operation struct {
	name    string
	request func(i int) client.Request
}

// operations returns the measured operations. Each operation uses the objects that earlier operations have left.
func operations(t *testing.T, c *client.Client) []operation {
	name := func(i int) string { return fmt.Sprint("orders", i) }
	renamed := func(i int) string { return fmt.Sprint("renamed", i) }
	identifier := func(name string) client.Object { return client.Object{"namespace": []string{namespace}, "name": name} }
	create := func(i int) client.Request { return client.CreateTableRequest(c, namespace, name(i)) }
	remove := func(path string) client.Request { return client.Request{Method: http.MethodDelete, Path: path} }
	return []operation{
		{"table-create", create},
		{"append", func(i int) client.Request {
			requirements, updates := must.Load(t, c, namespace, name(i)).Append("main", int64(i+1))
			return client.CommitRequest(c, namespace, name(i), requirements, updates)
		}},
		{"commit-properties", func(i int) client.Request {
			return client.CommitRequest(c, namespace, name(i), nil, []client.Object{client.SetProperty("a", "1")})
		}},
		{"table-load", func(i int) client.Request { return client.Get(c.TablePath(namespace, name(i))) }},
		{"table-exists", func(i int) client.Request {
			return client.Request{Method: http.MethodHead, Path: c.TablePath(namespace, name(i))}
		}},
		{"table-list", func(int) client.Request { return client.Get(c.NamespacePath(namespace) + "/tables") }},
		{"table-rename", func(i int) client.Request {
			return post("/v1/default/tables/rename", client.Object{"source": identifier(name(i)), "destination": identifier(renamed(i))})
		}},
		{"transaction", func(i int) client.Request {
			must.Do(t, c, http.StatusOK, create(i))
			var changes []client.Object
			for _, table := range []string{name(i), renamed(i)} {
				changes = append(changes, client.Object{
					"identifier": identifier(table), "requirements": []client.Object{}, "updates": []client.Object{client.SetProperty("b", "2")},
				})
			}
			return post("/v1/default/transactions/commit", client.Object{"table-changes": changes})
		}},
		{"table-drop", func(i int) client.Request { return remove(c.TablePath(namespace, name(i))) }},
		{"table-drop-purge", func(i int) client.Request { return remove(c.TablePath(namespace, renamed(i)) + "?purgeRequested=true") }},
		{"namespace-create", func(i int) client.Request { return client.NamespaceRequest(c, nil, namespace, name(i)) }},
		{"namespace-list", func(int) client.Request { return client.Get(c.NamespacePath() + "?parent=" + namespace) }},
		{"namespace-drop", func(i int) client.Request { return remove(c.NamespacePath(namespace, name(i))) }},
	}
}

func post(path string, body client.Object) client.Request {
	return client.Request{Method: http.MethodPost, Path: path, Body: body}
}
