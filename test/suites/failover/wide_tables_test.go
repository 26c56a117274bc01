//go:build upgrades

package failover

import (
	"bytes"
	"fmt"
	"net/http"
	"testing"
	"time"

	"github.com/floeberg/floeberg/test/helpers/client"
	check "github.com/floeberg/floeberg/test/helpers/must"
)

// wideSchema returns a schema of many columns.
func wideSchema(columns int) client.Object {
	fields := make([]client.Object, columns)
	for i := range fields {
		fields[i] = client.Object{"id": i + 1, "name": fmt.Sprintf("column_%05d", i), "required": false, "type": "string"}
	}
	return client.Object{"type": "struct", "schema-id": 0, "fields": fields}
}

// The size of the table "wide".
const columns, schemas = 300, 20

// createWide creates the table "wide" and the view "v".
func createWide(t *testing.T, all *client.Client, ns string) {
	t.Helper()
	check.Do(t, all, http.StatusOK, client.Request{
		Method: http.MethodPost, Path: all.NamespacePath(ns) + "/tables", Body: client.Object{"name": "wide", "schema": wideSchema(columns)},
	})
	var updates []client.Object
	for i := 1; i < schemas; i++ {
		updates = append(updates, client.Object{"action": "add-schema", "schema": wideSchema(columns + i)})
	}
	check.Do(t, all, http.StatusOK, client.CommitRequest(all, ns, "wide", nil, updates))
	check.Do(t, all, http.StatusOK, client.Request{Method: http.MethodPost, Path: all.NamespacePath(ns) + "/views", Body: client.Object{
		"name": "v", "schema": wideSchema(columns), "properties": client.Object{}, "view-version": client.Object{
			"version-id": 1, "timestamp-ms": time.Now().UnixMilli(), "schema-id": 0, "summary": client.Object{}, "default-namespace": []string{ns},
			"representations": []client.Object{{"type": "sql", "sql": "select 1", "dialect": "spark"}},
		},
	}})
}

// verifyWide checks that the table "wide" matches its metadata file.
func verifyWide(t *testing.T, all *client.Client, ns string) {
	t.Helper()
	verified := check.Do(t, all, http.StatusOK, client.Get("/management/v1/warehouses/default/namespaces/"+ns+"/tables/wide/verify"))
	if !bytes.Contains(verified.Body, []byte(`"matches":true`)) {
		t.Errorf("the table differs from its metadata file: %s", verified)
	}
}
