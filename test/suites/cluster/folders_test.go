//go:build engines || long_random

package cluster_test

import (
	"cmp"
	"errors"
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"

	"github.com/floeberg/floeberg/test/helpers/await"
	"github.com/floeberg/floeberg/test/helpers/client"
	"github.com/floeberg/floeberg/test/helpers/cluster"
	"github.com/floeberg/floeberg/test/helpers/long"
	"github.com/floeberg/floeberg/test/helpers/must"
	"github.com/floeberg/floeberg/test/servers/minioserver"
)

var folderSeeds = flag.Int("folder-seeds", 0, "number of random sequences in TestRandomFolders (default 1, and 3 in make long)")

// lake is a namespace on MinIO, together with a record of the files that its tables have written. Each lake has its own
// root, and directory names are relative to that root.
type lake struct {
	t     *testing.T
	c     *client.Client
	store *minioserver.Server
	ns    string
	// files maps each table to the directories in which the table has a file. Each file is named after its table's UUID.
	files map[string]map[string]string
}

func startLake(t *testing.T, o cluster.Options) (*cluster.Cluster, *minioserver.Server) {
	needProcesses(t)
	store := minioserver.Start(t, "lake")
	o.Warehouse, o.Args = "s3://lake/wh", []string{"--s3-sts-endpoint", store.Endpoint}
	o.S3 = &cluster.S3{Endpoint: store.Endpoint, Region: store.Region, AccessKey: store.AccessKey, SecretKey: store.SecretKey}
	return start(t, o), store
}

func newLake(t *testing.T, c *client.Client, store *minioserver.Server) *lake {
	return &lake{t: t, c: c, store: store, ns: must.Namespace(t, c), files: map[string]map[string]string{}}
}

func (l *lake) location(folder string) string { return "s3://lake/wh/" + l.ns + "-files/" + folder }

func (l *lake) s3(id, secret, token string) *minio.Client {
	c, err := minio.New(l.store.Address(), &minio.Options{
		Creds: credentials.NewStaticV4(id, secret, token), Region: l.store.Region, Transport: http.DefaultTransport,
	})
	if err != nil {
		l.t.Fatal(err)
	}
	return c
}

// change sends a change to a table, and reports whether it was accepted. If so, it writes a file into each directory that
// the table's metadata names, using the store's root credentials.
func (l *lake) change(name string, r client.Request) bool {
	l.t.Helper()
	res, err := l.c.Do(patient(l.t), r)
	if err != nil || res.Status != http.StatusOK && res.Status != http.StatusConflict {
		l.t.Fatalf("%s %v: %s, %v", r.Path, r.Body, res, err)
	}
	l.t.Logf("%d %s %v", res.Status, r.Path, r.Body)
	if res.Status != http.StatusOK {
		return false
	}
	m := must.TableOf(l.t, res).Metadata
	if l.files[name] == nil {
		l.files[name] = map[string]string{}
	}
	for _, folder := range []string{m.Location, m.Properties["write.data.path"], m.Properties["write.metadata.path"]} {
		if folder == "" || l.files[name][folder] != "" {
			continue
		}
		key := strings.TrimPrefix(folder, "s3://lake/") + "/" + m.UUID + ".parquet"
		if _, err := l.s3(l.store.AccessKey, l.store.SecretKey, "").PutObject(l.t.Context(), "lake", key, strings.NewReader("rows"), 4, minio.PutObjectOptions{}); err != nil {
			l.t.Fatal(err)
		}
		l.files[name][folder] = key
	}
	return true
}

func (l *lake) create(name, location string, properties client.Object) bool {
	return l.change(name, client.Request{Method: http.MethodPost, Path: l.c.NamespacePath(l.ns) + "/tables", Body: client.Object{
		"name": name, "schema": client.Schema(), "location": l.location(location), "properties": properties,
	}})
}

func (l *lake) commit(name string, update client.Object) bool {
	return l.change(name, client.CommitRequest(l.c, l.ns, name, nil, []client.Object{update}))
}

func (l *lake) move(name, location string) bool {
	return l.commit(name, client.Object{"action": "set-location", "location": l.location(location)})
}

func inFolder(folder, location string) bool { return strings.HasPrefix(location+"/", folder+"/") }

// exclusive reports whether a directory is used only by the named table. No directory of another table may contain that directory or lie
// inside it.
func (l *lake) exclusive(name, folder string) bool {
	for other, files := range l.files {
		for taken := range files {
			if other != name && (inFolder(folder, taken) || inFolder(taken, folder)) {
				return false
			}
		}
	}
	return true
}

// check tests each table's vended credentials and remote signing. Both must give access to the table's own files, except in directories that are
// shared with another table. Neither may give access to a file of another table.
func (l *lake) check() {
	l.t.Helper()
	for reader := range l.files {
		var loaded struct{ Config map[string]string }
		if err := must.Do(l.t, l.c, http.StatusOK, client.Get(l.c.TablePath(l.ns, reader))).Decode(&loaded); err != nil {
			l.t.Fatal(err)
		}
		vended := l.s3(loaded.Config["s3.access-key-id"], loaded.Config["s3.secret-access-key"], loaded.Config["s3.session-token"])
		for owner, files := range l.files {
			for folder, key := range files {
				if owner == reader && !l.exclusive(owner, folder) {
					continue // the iteration for the other table checks that it can't read the file
				}
				_, err := vended.StatObject(l.t.Context(), "lake", key, minio.StatObjectOptions{})
				if err != nil && minio.ToErrorResponse(err).StatusCode != http.StatusForbidden {
					l.t.Fatal(err)
				}
				signature, failed := l.c.Do(patient(l.t), client.Request{Method: http.MethodPost, Path: l.c.TablePath(l.ns, reader) + "/sign", Body: client.Object{
					"region": l.store.Region, "method": "GET", "uri": l.store.Endpoint + "/lake/" + key, "headers": client.Object{},
				}})
				if failed != nil {
					l.t.Fatal(failed)
				}
				if own := owner == reader; own != (err == nil) || own != (signature.Status == http.StatusOK) {
					l.t.Fatalf("table %s and the file %s of table %s: credentials: %v; signature: %s", reader, key, owner, err, signature)
				}
			}
		}
	}
}

// TestRandomFolders changes the directories of tables at random. After each change, it runs lake.check: a table's vended credentials and remote
// signing must give access to its own files in unshared directories, and to no file of another table.
func TestRandomFolders(t *testing.T) {
	t.Parallel()
	s, store := startLake(t, cluster.Options{Nodes: 1})
	// A new cluster tracks the directories of tables only after it has switched to the newest format of Raft commands.
	await.Success(t, "the newest command version", func() error {
		m, err := s.Nodes[0].Metrics(t.Context())
		if err == nil && m["floeberg_command_version"] != m["floeberg_newest_command_version"] {
			err = errors.New("an older one is in use")
		}
		return err
	})
	for seed := range uint64(cmp.Or(*folderSeeds, long.Size(1, 3))) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			l, random := newLake(t, s.Client(), store), rand.New(rand.NewPCG(seed, 0))
			folder := func() string {
				return fmt.Sprint("f", random.IntN(12)) + []string{"", "", "/a", "/b", "/a/a"}[random.IntN(5)]
			}
			property := func() string { return []string{"write.data.path", "write.metadata.path"}[random.IntN(2)] }
			unregistered := map[string]map[string]string{} // by metadata file
			for step := range 40 {
				names, fresh, name := slices.Sorted(maps.Keys(l.files)), fmt.Sprint("t", step), ""
				action := 0
				if len(names) > 1 {
					name, action = names[random.IntN(len(names))], random.IntN(10)
				}
				switch action {
				case 0:
					l.create(fresh, folder(), client.Object{})
				case 1:
					l.create(fresh, folder(), client.Object{property(): l.location(folder())})
				case 2, 3:
					l.move(name, folder())
				case 4, 5:
					l.commit(name, client.SetProperty(property(), l.location(folder())))
				case 6:
					l.commit(name, client.Object{"action": "remove-properties", "removals": []string{property()}})
				case 7:
					must.Do(t, l.c, http.StatusNoContent, client.Request{Method: http.MethodPost, Path: "/v1/default/tables/rename", Body: client.Object{
						"source": client.Object{"namespace": []string{l.ns}, "name": name}, "destination": client.Object{"namespace": []string{l.ns}, "name": fresh},
					}})
					l.files[fresh] = l.files[name]
					delete(l.files, name)
				case 8:
					unregistered[must.Load(t, l.c, l.ns, name).MetadataLocation] = l.files[name]
					must.Do(t, l.c, http.StatusNoContent, client.Request{Method: http.MethodDelete, Path: l.c.TablePath(l.ns, name)})
					delete(l.files, name)
				case 9:
					for i, file := range slices.Sorted(maps.Keys(unregistered)) {
						name := fmt.Sprint(fresh, "_", i)
						if l.change(name, client.Request{Method: http.MethodPost, Path: l.c.NamespacePath(l.ns) + "/register", Body: client.Object{"name": name, "metadata-location": file}}) {
							l.files[name] = unregistered[file]
						}
					}
					clear(unregistered)
				}
				l.check()
			}
		})
	}
}
