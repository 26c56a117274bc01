//go:build integration

package cluster_test

import (
	"bytes"
	"fmt"
	"io/fs"
	"net/http"
	"os"
	"path/filepath"
	"testing"

	"github.com/floeberg/floeberg/test/helpers/await"
	"github.com/floeberg/floeberg/test/helpers/client"
	"github.com/floeberg/floeberg/test/helpers/cluster"
	"github.com/floeberg/floeberg/test/helpers/must"
	"github.com/floeberg/floeberg/test/servers/s3server"
)

const warehousesPath = "/management/v1/warehouses"

// TestWarehousesOfRunTime creates a warehouse in an object store through one node, and immediately uses, changes and deletes it through the other
// nodes. In one case, the warehouse uses the nodes' credentials. In the other case, the nodes have no credentials and the warehouse has its own.
func TestWarehousesOfRunTime(t *testing.T) {
	t.Parallel()
	needProcesses(t)
	for name, own := range map[string]bool{"the nodes' rights": false, "credentials of its own": true} {
		t.Run(name, func(t *testing.T) {
			y := newYard(t, own)
			y.begin()
			y.narrow()
			y.end()
			y.comeBack()
			if own {
				y.replaceKey()
				y.keepSecret()
			}
		})
	}
}

// yard is a cluster and the object store for its warehouses.
type yard struct {
	t     *testing.T
	dir   string
	nodes *cluster.Cluster
	store *s3server.Server
	own   bool

	ns, table string
}

func newYard(t *testing.T, own bool) *yard {
	t.Helper()
	y := &yard{t: t, dir: t.TempDir(), store: s3server.Start(t), own: own}
	y.store.CreateBucket(t, "lake")
	o := cluster.Options{Dir: y.dir}
	if own {
		o.Args = []string{"--secret-key", "file://" + secretKey(t)}
	} else {
		o.S3 = &cluster.S3{Endpoint: y.store.Endpoint, Region: y.store.Region, AccessKey: y.store.AccessKey, SecretKey: y.store.SecretKey}
		o.Args = []string{"--warehouse-locations", "s3://lake/made"}
	}
	y.nodes = start(t, o)
	return y
}

// in returns a client that sends its requests to the given node and uses the test's warehouse "w".
func (y *yard) in(node int) *client.Client {
	return y.nodes.At(node).With(func(o *client.Options) { o.Warehouse = "w" })
}

// access adds the store's endpoint and credentials to a request body, but only if the warehouse has its own credentials.
func (y *yard) access(body client.Object) client.Object {
	if y.own {
		body["endpoint"], body["region"], body["path_style"] = y.store.Endpoint, y.store.Region, true
		body["credentials"] = client.Object{"access_key_id": y.store.AccessKey, "secret_access_key": y.store.SecretKey}
	}
	return body
}

func (y *yard) create() client.Request {
	return client.Request{Method: http.MethodPost, Path: warehousesPath, Body: y.access(client.Object{
		"name": "w", "root": "s3://lake/made/w", "allowed_roots": []string{"s3://lake/made/more"},
	})}
}

func change(body client.Object) client.Request {
	return client.Request{Method: http.MethodPatch, Path: warehousesPath + "/w", Body: body}
}

func config() client.Request { return client.Get("/v1/config?warehouse=w") }

// begin creates the warehouse through one node and uses it through the others at once.
func (y *yard) begin() {
	y.t.Helper()
	must.Refuse(y.t, y.nodes.At(0), http.StatusNotFound, "NoSuchWarehouseException", config())
	wrong := y.create()
	wrong.Body.(client.Object)["root"] = "s3://nowhere/made/w"
	if y.own {
		must.Refuse(y.t, y.nodes.At(0), http.StatusBadRequest, "StoreRefusedException", wrong)
	} else {
		must.Refuse(y.t, y.nodes.At(0), http.StatusBadRequest, "IllegalArgumentException", wrong)
	}
	must.Do(y.t, y.nodes.At(0), http.StatusOK, y.create())
	must.Do(y.t, y.nodes.At(1), http.StatusOK, config())
	y.ns = must.Namespace(y.t, y.in(1))
	y.table, _ = must.Table(y.t, y.in(2), y.ns)
	for i := range y.nodes.Nodes {
		must.Append(y.t, y.in(i), y.ns, y.table)
	}
	if got := must.Load(y.t, y.in(0), y.ns, y.table); len(got.Metadata.Snapshots) != len(y.nodes.Nodes) {
		y.t.Errorf("the table has %d snapshots", len(got.Metadata.Snapshots))
	}
	must.Refuse(y.t, y.nodes.At(2), http.StatusConflict, "AlreadyExistsException", y.create())
}

// narrow removes an allowed location through one node, and checks that every node enforces the change.
func (y *yard) narrow() {
	y.t.Helper()
	create := client.CreateTableRequest(y.in(1), y.ns, "elsewhere")
	create.Body.(client.Object)["location"] = "s3://lake/made/more/t"
	must.Do(y.t, y.in(1), http.StatusOK, create)
	for i := range y.nodes.Nodes {
		must.Load(y.t, y.in(i), y.ns, "elsewhere")
	}
	must.Do(y.t, y.nodes.At(2), http.StatusOK, change(client.Object{"allowed_roots": []string{}}))
	for i := range y.nodes.Nodes {
		must.Refuse(y.t, y.in(i), http.StatusForbidden, "ForbiddenException", client.Get(y.in(i).TablePath(y.ns, "elsewhere")))
		must.Refuse(y.t, y.in(i), http.StatusForbidden, "ForbiddenException",
			client.CommitRequest(y.in(i), y.ns, "elsewhere", nil, []client.Object{client.SetProperty("k", "v")}))
		must.Append(y.t, y.in(i), y.ns, y.table)
	}
}

// end empties the warehouse and deletes it. The deletion must be refused while the warehouse has tables, and must also remove the warehouse's
// policies.
func (y *yard) end() {
	y.t.Helper()
	policies := "/management/v1/policies?warehouse=w"
	must.Do(y.t, y.nodes.At(1), http.StatusOK, client.Request{
		Method: http.MethodPut, Path: policies, Body: client.Object{"text": "forbid (principal, action, resource is Floeberg::View);\n"},
	})
	remove := client.Request{Method: http.MethodDelete, Path: warehousesPath + "/w"}
	must.Refuse(y.t, y.nodes.At(0), http.StatusConflict, "WarehouseRefusedException", remove)
	for i, name := range []string{"elsewhere", y.table} {
		must.Do(y.t, y.in(i), http.StatusNoContent, client.Request{Method: http.MethodDelete, Path: y.in(i).TablePath(y.ns, name)})
	}
	must.Do(y.t, y.in(2), http.StatusNoContent, client.Request{Method: http.MethodDelete, Path: y.in(2).NamespacePath(y.ns)})
	must.Do(y.t, y.nodes.At(0), http.StatusNoContent, remove)
	for i := range y.nodes.Nodes {
		must.Refuse(y.t, y.nodes.At(i), http.StatusNotFound, "NoSuchWarehouseException", config())
		must.Refuse(y.t, y.in(i), http.StatusNotFound, "NoSuchWarehouseException", client.NamespaceRequest(y.in(i), nil, "late"))
	}
	must.Do(y.t, y.nodes.At(1), http.StatusOK, y.create())
	for i := range y.nodes.Nodes {
		var p struct {
			Version int
			Text    string
		}
		if err := must.Do(y.t, y.nodes.At(i), http.StatusOK, client.Get(policies)).Decode(&p); err != nil || p.Version != 0 || p.Text != "" {
			y.t.Errorf("node %d: the new warehouse has the old one's policies: %+v, %v", i, p, err)
		}
	}
}

// comeBack restarts all nodes, which load the warehouse from the state.
func (y *yard) comeBack() {
	y.t.Helper()
	y.ns = must.Namespace(y.t, y.in(0))
	y.table, _ = must.Table(y.t, y.in(1), y.ns)
	for _, n := range y.nodes.Nodes {
		if err := n.Term(await.Timeout); err != nil {
			y.t.Fatal(err)
		}
	}
	for _, n := range y.nodes.Nodes {
		if err := n.Start(); err != nil {
			y.t.Fatal(err)
		}
	}
	awaitCluster(y.t, y.nodes)
	for i := range y.nodes.Nodes {
		must.Append(y.t, y.in(i), y.ns, y.table)
	}
	if err := y.nodes.Verify(patient(y.t)); err != nil {
		y.t.Error(err)
	}
}

// replaceKey changes the warehouse's credentials. Valid credentials take effect on every node. If the store refuses the
// new credentials, the old ones remain in use.
func (y *yard) replaceKey() {
	y.t.Helper()
	wrong := client.Object{"credentials": client.Object{"access_key_id": y.store.AccessKey, "secret_access_key": "wrong-secret"}}
	e := must.Refuse(y.t, y.nodes.At(0), http.StatusBadRequest, "StoreRefusedException", change(wrong))
	if bytes.Contains([]byte(e.Message), []byte("wrong-secret")) {
		y.t.Errorf("the error contains the secret: %s", e.Message)
	}
	must.Do(y.t, y.nodes.At(1), http.StatusOK, change(y.access(client.Object{})))
	// The key that encrypts the credentials is rotated too.
	must.Do(y.t, y.nodes.At(2), http.StatusOK, client.Request{Method: http.MethodPost, Path: "/management/v1/secrets/rotate"})
	for i := range y.nodes.Nodes {
		must.Append(y.t, y.in(i), y.ns, y.table)
		for _, path := range []string{warehousesPath, warehousesPath + "/w", "/management/v1/audit", "/management/v1/support"} {
			if body := must.Do(y.t, y.nodes.At(i), http.StatusOK, client.Get(path)).Body; bytes.Contains(body, []byte(y.store.SecretKey)) {
				y.t.Errorf("%s of node %d contains the secret", path, i)
			}
		}
	}
}

// keepSecret checks that no node has written the secret in plain text.
func (y *yard) keepSecret() {
	y.t.Helper()
	for _, n := range y.nodes.Nodes {
		if err := n.Term(await.Timeout); err != nil {
			y.t.Fatal(err)
		}
	}
	files := 0
	err := filepath.WalkDir(y.dir, func(path string, d fs.DirEntry, err error) error {
		if err != nil || !d.Type().IsRegular() {
			return err
		}
		files++
		raw, err := os.ReadFile(path)
		if err == nil && bytes.Contains(raw, []byte(y.store.SecretKey)) {
			err = fmt.Errorf("%s contains the secret", path)
		}
		return err
	})
	if err != nil || files == 0 {
		y.t.Errorf("of %d files: %v", files, err)
	}
}
