//go:build release

package release

import (
	"fmt"
	"net/http"
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/internal/storage"
	"github.com/floeberg/floeberg/internal/storage/provider"
	"github.com/floeberg/floeberg/test/helpers/client"
	"github.com/floeberg/floeberg/test/helpers/cluster"
	"github.com/floeberg/floeberg/test/helpers/manifesttest"
	"github.com/floeberg/floeberg/test/servers/s3server"
)

// merged is what a worker reports for a table that createScatteredTable has created.
const merged = "job=manifests outcome=done"

// TestRunbookWorkers runs maintenance on a table under systemd. First a worker that the node starts does the work, and then a worker with its own
// systemd unit.
func TestRunbookWorkers(t *testing.T) {
	for _, warehouse := range []string{"bucket", "folder"} {
		t.Run(warehouse, func(t *testing.T) {
			o := newOperator(t, built(t, *dist, ".deb"))
			o.startMachine(0)
			m := o.machines[0]
			o.paste("dpkg --install floeberg_*.deb")
			o.pasteOn(0, "dpkg --install floeberg_*.deb")
			o.paste(`floeberg cert ca --out ca
floeberg cert node --ca ca --id node1 --host 10.0.0.1 --out node1
scp ca/ca.crt node1/* root@10.0.0.1:/etc/floeberg/
export SSL_CERT_FILE=$PWD/ca/ca.crt FLOEBERG_ADDR=https://10.0.0.1:8181 FLOEBERG_KEY=` + cluster.Key)

			node := "FLOEBERG_HTTP_LISTEN=10.0.0.1:8181\nFLOEBERG_TLS_CERT=/etc/floeberg/node.crt\nFLOEBERG_TLS_KEY=/etc/floeberg/node.key\n" +
				"FLOEBERG_BOOTSTRAP_KEY=" + cluster.Key + "\n"
			worker := "FLOEBERG_ADDR=https://10.0.0.1:8181\nSSL_CERT_FILE=/etc/floeberg-ca.crt\nFLOEBERG_KEY=" + cluster.Key + "\n"
			put := func(location string, content []byte) error {
				return os.WriteFile(m.Path(strings.TrimPrefix(location, "file://")), content, 0o644)
			}
			if warehouse == "bucket" {
				host := o.network.Host(len(o.machines) + 1)
				store := startStore(t, host)
				node += "FLOEBERG_WAREHOUSE=s3://lake/warehouse\n" + strings.Join(nodeVariables(store, host.Address()), "\n") + "\n"
				worker += strings.Join(workerVariables(store), "\n") + "\n"
				put = putInto(t, store)
			} else { // follow the instructions in the unit file's comment
				o.pasteOn(0, `mkdir /etc/systemd/system/floeberg-worker.service.d
sed -n 's/^#   //p' /usr/lib/systemd/system/floeberg-worker.service >/etc/systemd/system/floeberg-worker.service.d/override.conf
systemctl daemon-reload`)
			}
			maintain := func(table string) {
				t.Helper()
				o.await("the node", func() error { return says(o.try("floeberg cluster ready")) })
				createScatteredTable(t, o.client(cluster.Key, 0), table, put)
				checkMerged(t, o.paste("timeout 60 floeberg table maintain --only manifests "+table+".t"))
			}

			m.Write(environment, node)
			o.pasteOn(0, "chown floeberg /etc/floeberg/*.key\nsystemctl start floeberg")
			maintain("own")

			m.Write(environment, node+"FLOEBERG_WORKER_MEMORY_MB=0\n")
			m.Write("/etc/floeberg/worker-environment", worker)
			o.pasteOn(0, "install -m 0644 /etc/floeberg/ca.crt /etc/floeberg-ca.crt\nsystemctl restart floeberg\nsystemctl enable --now floeberg-worker")
			maintain("remote")
			o.await("the worker's log", func() error { return says(o.try(o.ssh(0, "journalctl --unit floeberg-worker | grep '"+merged+"'"))) })

			o.pasteOn(0, `before=$(systemctl show --value --property MainPID floeberg-worker)
dpkg --install floeberg_*.deb
systemctl is-active floeberg-worker
[ "$(systemctl show --value --property MainPID floeberg-worker)" != "$before" ]
dpkg --remove floeberg
[ "$(systemctl is-active floeberg-worker)" = inactive ]
[ ! -L /etc/systemd/system/multi-user.target.wants/floeberg-worker.service ]`)
		})
	}
}

// nodeVariables returns the environment variables that a node needs to use a store that startStore has started.
func nodeVariables(s *s3server.Server, host string) []string {
	return []string{
		"FLOEBERG_S3_ENDPOINT=http://" + host + ":9000", "FLOEBERG_S3_REGION=" + s.Region, "FLOEBERG_S3_PATH_STYLE=true",
		"FLOEBERG_S3_ACCESS_KEY_ID=" + s.AccessKey, "FLOEBERG_S3_SECRET_ACCESS_KEY=" + s.SecretKey,
	}
}

// workerVariables returns the credentials of a worker for a store.
func workerVariables(s *s3server.Server) []string {
	return []string{"AWS_ACCESS_KEY_ID=" + s.AccessKey, "AWS_SECRET_ACCESS_KEY=" + s.SecretKey, "AWS_EC2_METADATA_DISABLED=true"}
}

// putInto returns a function that writes a file into the bucket "lake".
func putInto(t *testing.T, s *s3server.Server) func(location string, content []byte) error {
	t.Helper()
	store, err := provider.Open("s3://lake", storage.Config{S3: storage.S3Config{
		Endpoint: s.Endpoint, Region: s.Region, AccessKeyID: s.AccessKey, SecretAccessKey: s.SecretKey, PathStyle: true,
	}})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = store.Close() })
	return func(location string, content []byte) error { return store.Put(t.Context(), location, content) }
}

// createScatteredTable creates a namespace with the table "t", which has five small manifests. A worker must read and
// write files to merge them.
func createScatteredTable(t *testing.T, c *client.Client, namespace string, put func(location string, content []byte) error) {
	t.Helper()
	succeeded := func(res *client.Response, err error) *client.Response {
		t.Helper()
		if err != nil || res.Status != http.StatusOK {
			t.Fatal(res, err)
		}
		return res
	}
	succeeded(c.CreateNamespace(t.Context(), nil, namespace))
	table, err := succeeded(c.CreateTable(t.Context(), namespace, "t")).Table()
	if err != nil {
		t.Fatal(err)
	}
	write := func(name string, content []byte) manifesttest.File {
		location := table.Metadata.Location + "/metadata/" + name
		if err := put(location, content); err != nil {
			t.Fatal(err)
		}
		return manifesttest.File{Path: location, Length: int64(len(content))}
	}
	var manifests []manifesttest.File
	for i := range 5 {
		entry := manifesttest.Entry{Path: fmt.Sprintf("%s/data/%d.parquet", table.Metadata.Location, i)}
		manifests = append(manifests, write(fmt.Sprint(i, ".avro"), manifesttest.Manifest(1, []manifesttest.Entry{entry})))
	}
	write("snap-1.avro", manifesttest.List(1, manifests))
	requirements, updates := table.Append("main", 1)
	succeeded(c.Commit(t.Context(), namespace, "t", requirements, updates))
}

// checkMerged checks the output of "floeberg table maintain" for a table that createScatteredTable has created.
func checkMerged(t *testing.T, printed string) {
	t.Helper()
	if !regexp.MustCompile(`manifests +done +5 files, .* 1 file, `).MatchString(printed) {
		t.Fatalf("the manifests were not merged:\n%s", printed)
	}
}
