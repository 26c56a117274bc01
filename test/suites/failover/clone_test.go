//go:build upgrades

package failover

import (
	"net/http"
	"testing"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/test/helpers/client"
	"github.com/floeberg/floeberg/test/helpers/cluster"
	check "github.com/floeberg/floeberg/test/helpers/must"
)

// prepareClone creates a table, and the warehouse dev at root, without maintenance. It returns the request that clones the table.
func prepareClone(t testing.TB, c *cluster.Cluster, root string) client.Request {
	t.Helper()
	all := c.Client()
	ns := check.Namespace(t, all)
	name, _ := check.Table(t, all, ns)
	source := check.Append(t, all, ns, name).Metadata
	for _, r := range []client.Request{
		{Method: http.MethodPost, Path: "/management/v1/warehouses", Body: client.Object{"name": "dev", "root": root, "maintenance": "off"}},
		{Method: http.MethodPost, Path: "/v1/dev/namespaces", Body: client.Object{"namespace": []string{ns}}},
	} {
		check.Do(t, all, http.StatusOK, r)
	}
	return client.Request{Method: http.MethodPost, Path: "/management/v1/warehouses/dev/namespaces/" + ns + "/clone", Body: management.CloneTable{
		Name:   name,
		Source: management.TableToClone{Warehouse: "default", Namespace: []string{ns}, Name: name, UUID: source.UUID, SnapshotID: source.CurrentSnapshotID},
	}}
}
