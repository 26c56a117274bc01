//go:build upgrades

package upgrade

import (
	"archive/zip"
	"bytes"
	"encoding/json"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"testing"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/test/helpers/await"
	"github.com/floeberg/floeberg/test/helpers/client"
	"github.com/floeberg/floeberg/test/helpers/cluster"
	"github.com/floeberg/floeberg/test/helpers/must"
)

const namespace = "sales"

// writer fills a node that runs a release.
type writer struct {
	t       *testing.T
	cluster *cluster.Cluster
	release cluster.Release
	// requests are the reads that show the stored records. They have only a key and a path.
	requests []record
}

// store lets a release write its test data into file. The node restarts once and is then killed, so that its state has both tables and a log.
func store(t *testing.T, release cluster.Release, file string) {
	t.Helper()
	dir := t.TempDir()
	c := cluster.Start(t, cluster.Options{
		Nodes: 1, Binary: release.MustBinary(t), Dir: dir, Warehouse: root, S3: startBucket(t),
		Args: append(backupArgs(dir), "--warehouse-locations", "s3://lake"),
	})
	c.AwaitVersion(t, release.Version)
	w := &writer{t: t, cluster: c, release: release}
	w.createTables()
	w.restrict()
	var backup struct {
		ID        string
		ClusterID string `json:"cluster_id"`
	}
	check(t, json.Unmarshal(run(t, c, "backup create --output json"), &backup))
	s := stored{ClusterID: backup.ClusterID, BackupID: backup.ID, InBackup: w.records()}
	w.awaitArchive()
	check(t, c.Nodes[0].Term(await.Timeout))
	check(t, c.Nodes[0].Start())
	check(t, c.AwaitReady(t.Context()))
	w.change()
	s.AtEnd = w.records()
	w.awaitArchive()
	check(t, c.Nodes[0].Kill9())

	text, err := json.Marshal(s)
	check(t, err)
	check(t, os.WriteFile(filepath.Join(dir, recordsFile), text, 0o600))
	check(t, os.Remove(filepath.Join(dir, "n1.log")))
	var packed bytes.Buffer
	archive := zip.NewWriter(&packed)
	check(t, archive.AddFS(os.DirFS(dir)))
	check(t, archive.Close())
	check(t, os.WriteFile(file, packed.Bytes(), 0o600))
}

func (w *writer) createTables() {
	t, all := w.t, w.cluster.Client()
	inNamespace := all.NamespacePath(namespace)
	must.Do(t, all, http.StatusOK, client.NamespaceRequest(all, map[string]string{"comment": "Verkäufe"}, namespace))
	must.Do(t, all, http.StatusOK, client.NamespaceRequest(all, nil, namespace, "eu"))
	w.watch(cluster.Key, "/v1/default/namespaces?parent="+namespace, inNamespace, inNamespace+"/tables", inNamespace+"/views/report")
	for _, name := range []string{"kept", "masked", "renamed", "dropped"} {
		must.Do(t, all, http.StatusOK, client.CreateTableRequest(all, namespace, name))
		must.Append(t, all, namespace, name)
		w.watch(cluster.Key, all.TablePath(namespace, name))
	}
	must.Do(t, all, http.StatusOK, client.Request{Method: http.MethodPost, Path: inNamespace + "/views", Body: client.Object{
		"name": "report", "schema": client.Schema(), "properties": client.Object{}, "view-version": client.Object{
			"version-id": 1, "timestamp-ms": 1, "schema-id": 0, "summary": client.Object{}, "default-namespace": []string{namespace},
			"representations": []client.Object{{"type": "sql", "sql": "SELECT * FROM kept", "dialect": "spark"}},
		},
	}})
}

// restrict stores keys and a policy. It adds labels, a grant and a mask, if the release has them.
func (w *writer) restrict() {
	t, all := w.t, w.cluster.Client()
	kept, masked := all.TablePath(namespace, "kept"), all.TablePath(namespace, "masked")
	const policies = "/management/v1/policies?warehouse=default"
	must.Do(t, all, http.StatusOK, client.Request{Method: http.MethodPut, Path: policies, Body: client.Object{
		"text": `permit (principal in Floeberg::Group::"analysts", action in Floeberg::Action::"Read", resource);`,
	}})
	w.watch(cluster.Key, policies)
	_, analyst := w.createKey("ann --group analysts")
	_, granted := w.createKey("gus --group guests")
	id, revoked := w.createKey("rex --group reader")
	run(t, w.cluster, "key revoke --yes "+id)
	for _, key := range []string{analyst, granted, revoked} {
		w.watch(key, kept, masked)
	}
	if w.release.Version >= cluster.SecondRelease.Version {
		must.Do(t, all, http.StatusNoContent, client.Request{
			Method: http.MethodPatch, Path: "/management/v1/labels?namespace=" + namespace + "&table=kept",
			Body: client.Object{"labels": client.Object{"tier": "gold"}, "fields": []client.Object{{"field_id": 2, "labels": client.Object{"pii": "yes"}}}},
		})
	}
	if w.release.Version >= cluster.FourthRelease.Version {
		run(t, w.cluster, "grant read "+namespace+".kept --to key:gus")
	}
	if w.release.Version >= cluster.FifthRelease.Version {
		run(t, w.cluster, "mask create "+namespace+".masked --column data --for group:analysts")
	}
}

// change makes the changes that only the archive and the data directory have.
func (w *writer) change() {
	t, all := w.t, w.cluster.Client()
	must.Append(t, all, namespace, "kept")
	onlyID := client.Object{"type": "struct", "fields": []client.Object{{"id": 1, "name": "id", "type": "long", "required": true}}}
	must.Do(t, all, http.StatusOK, client.CommitRequest(all, namespace, "renamed", nil, []client.Object{
		{"action": "add-schema", "schema": onlyID}, {"action": "set-current-schema", "schema-id": -1},
		{"action": "set-location", "location": root + "/moved"},
	}))
	must.Do(t, all, http.StatusNoContent, client.Request{Method: http.MethodPost, Path: "/v1/default/tables/rename", Body: client.Object{
		"source":      client.Object{"namespace": []string{namespace}, "name": "renamed"},
		"destination": client.Object{"namespace": []string{namespace}, "name": "new_name"},
	}})
	w.watch(cluster.Key, all.TablePath(namespace, "new_name"))
	must.Do(t, all, http.StatusNoContent, client.Request{Method: http.MethodDelete, Path: all.TablePath(namespace, "dropped")})
	if w.release.Version > cluster.EighthRelease.Version {
		w.cloneMasked()
	}
}

// cloneMasked clones the masked table, without its rows. Only the clone's record of its source keeps the analyst from loading it.
func (w *writer) cloneMasked() {
	t, all := w.t, w.cluster.Client()
	run(t, w.cluster, "warehouse create dev --root s3://lake/dev")
	run(t, w.cluster, "namespace create --warehouse dev "+namespace)
	source := management.TableToClone{
		Warehouse: "default", Namespace: []string{namespace}, Name: "masked", UUID: must.Load(t, all, namespace, "masked").Metadata.UUID,
	}
	must.Do(t, all, http.StatusNoContent, client.Request{
		Method: http.MethodPost, Path: "/management/v1/warehouses/dev/namespaces/" + namespace + "/clone",
		Body: management.CloneTable{Name: "masked", Source: source},
	})
	_, analyst := w.createKey("amy --group analysts --group reader")
	for _, key := range []string{cluster.Key, analyst} {
		w.watch(key, "/v1/dev/namespaces/"+namespace+"/tables/masked")
	}
}

func (w *writer) createKey(arguments string) (id, secret string) {
	var key struct{ ID, Key string }
	check(w.t, json.Unmarshal(run(w.t, w.cluster, "key create --output json "+arguments), &key))
	return key.ID, key.Key
}

func (w *writer) watch(key string, paths ...string) {
	for _, path := range paths {
		w.requests = append(w.requests, record{Key: key, Path: path})
	}
}

func (w *writer) records() (all []record) {
	for _, r := range w.requests {
		all = append(all, read(w.t, w.cluster, r.Key, r.Path))
	}
	return all
}

func (w *writer) awaitArchive() {
	all := w.cluster.Client()
	index, err := strconv.ParseFloat(must.Do(w.t, all, http.StatusOK, client.Get(all.NamespacePath(namespace))).Header.Get("Floeberg-Index"), 64)
	check(w.t, err)
	await.True(w.t, "the archive", func() bool {
		metrics, err := w.cluster.Nodes[0].Metrics(w.t.Context())
		return err == nil && metrics["floeberg_log_archive_index"] >= index
	})
}
