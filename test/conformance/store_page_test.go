//go:build long_stores

package conformance_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/floeberg/floeberg/internal/config"
	"github.com/floeberg/floeberg/test/helpers/await"
	"github.com/floeberg/floeberg/test/helpers/cluster"
	"github.com/floeberg/floeberg/test/helpers/manual"
	"github.com/floeberg/floeberg/test/servers/minioserver"
	"github.com/floeberg/floeberg/test/servers/seaweedfs"
)

const storePage = "second-site.md"

// twoStores simulates a user who follows docs/second-site.md or docs/move-tables.md. The cluster has the warehouses default and team in MinIO,
// and SeaweedFS is empty.
type twoStores struct {
	*reader
	nodes *cluster.Cluster
	old   *minioserver.Server
	next  *seaweedfs.Server
}

func newTwoStores(t *testing.T) *twoStores {
	t.Helper()
	old, next := minioserver.Start(t, "lake", "lake-backups"), seaweedfs.Start(t, "lake", "lake-backups")
	nodes, err := cluster.Prepare(cluster.Options{
		Warehouse: "s3://lake/warehouse", Args: []string{"--backup-store", "s3://lake-backups/floeberg", "--secret-key", secretKey(t)},
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = nodes.Close() })
	installed := config.ClusterSettings{Values: map[string]string{
		"s3-endpoint": old.Endpoint, "s3-sts-endpoint": old.Endpoint, "s3-region": old.Region, "s3-access-key-id": old.AccessKey, "s3-secret-access-key": old.SecretKey,
	}}
	for _, n := range nodes.Nodes {
		if err := installed.Save(config.ClusterDirectory(n.Dir)); err != nil {
			t.Fatal(err)
		}
		if err := n.Start(); err != nil {
			t.Fatal(err)
		}
	}
	if err := nodes.AwaitReady(t.Context()); err != nil {
		t.Fatal(err)
	}
	s := &twoStores{newReader(t, nodes), nodes, old, next}
	s.env = append(s.env, "RCLONE_CONFIG=rclone.conf", "AWS_CA_BUNDLE=")
	s.paste(0, `ln -s "$1" rclone`, tool(t, "rclone.sh"))
	const remote = `printf '[%s]\ntype=s3\nprovider=%s\nendpoint=%s\naccess_key_id=%s\nsecret_access_key=%s\nno_check_bucket=true\n' "$@" >> rclone.conf
		printf '{"access_key_id":"%s","secret_access_key":"%s"}' "$4" "$5" > "$1-key.json"`
	s.paste(0, remote, "old", "Minio", old.Endpoint, old.AccessKey, old.SecretKey)
	s.paste(0, remote, "new", "SeaweedFS", next.Endpoint, next.AccessKey, next.SecretKey)
	s.paste(0, `floeberg warehouse create team --root s3://lake/team --endpoint "$1" --sts-endpoint "$1" --region us-east-1 --credentials old-key.json
		floeberg connect pyiceberg > lake.py
		floeberg connect pyiceberg --warehouse team > team.py`, old.Endpoint)
	s.python(`append("orders", 1); append("orders", 2); append("idle", 1); append("theirs", 7, team.catalog)`)
	return s
}

// python runs Python statements that can call two helpers. The helper append adds a row to a table in the namespace sales, and the helper want
// checks a table's rows.
func (s *twoStores) python(statements string) {
	s.t.Helper()
	s.paste(0, `python -c "$1"`, `
import lake, team, pyarrow
def append(name, row, catalog=lake.catalog):
    rows = pyarrow.table({"id": [row]})
    catalog.create_namespace_if_not_exists("sales")
    catalog.create_table_if_not_exists("sales." + name, rows.schema).append(rows)
def want(name, rows, catalog=lake.catalog):
    got = sorted(catalog.load_table("sales." + name).scan().to_arrow()["id"].to_pylist())
    assert got == rows, (name, got, rows)
`+statements)
}

func (s *twoStores) blocks(page, heading string, want int) []manual.Block {
	s.t.Helper()
	blocks := manual.Blocks(s.t, page, heading)
	if len(blocks) != want {
		s.t.Fatalf("%q has %d blocks, but the test follows %d", heading, len(blocks), want)
	}
	for i := range blocks {
		blocks[i].Text = strings.ReplaceAll(blocks[i].Text, "https://new.example.com", s.next.Endpoint)
	}
	return blocks
}

func (s *twoStores) follow(blocks ...manual.Block) {
	s.t.Helper()
	for _, b := range blocks {
		if printed := s.paste(0, b.Text); b.Missing(printed) != "" {
			s.t.Fatalf("%sdoes not print %q:\n%s", b.Text, b.Missing(printed), printed)
		}
	}
}

func (s *twoStores) switchCatalog() {
	s.t.Helper()
	blocks := s.blocks(storePage, "## Switch the catalog", 2)
	blocks[0].Text = strings.Replace(blocks[0].Text, "NEW-ID", s.next.AccessKey, 1)
	s.paste(0, `echo "$1" > new-secret.txt`, s.next.SecretKey)
	s.follow(blocks...)
}

// awaitReport waits until a metric has the given value. If the value is not 0, the output of "cluster status" must contain text.
// Otherwise the output must not contain it.
func (s *twoStores) awaitReport(metric string, value int, text string) {
	s.t.Helper()
	begun := time.Now()
	await.Success(s.t, fmt.Sprint(metric, " ", value), func() error {
		_, metrics, err := s.nodes.Nodes[0].Get(s.t.Context(), "/metrics")
		if !strings.Contains(metrics, fmt.Sprintf("\n%s %d\n", metric, value)) {
			return errors.Join(errors.New("it has another value"), err)
		}
		if status := s.paste(0, "floeberg cluster status 2>&1"); strings.Contains(status, text) != (value != 0) {
			return errors.New(status)
		}
		return nil
	})
	s.t.Logf("%s was %d after %s", metric, value, time.Since(begun))
}

func TestMoveToAnotherStore(t *testing.T) {
	t.Parallel()
	s := newTwoStores(t)
	steps := s.blocks("move-tables.md", "## Move to another store", 5)
	s.follow(steps[0])
	s.python(`append("orders", 3)`)
	s.follow(steps[1])
	s.switchCatalog()

	for damage, says := range map[string]string{"rclone deletefile": "is missing", "echo cut | rclone rcat": "has 4 bytes instead of"} {
		s.paste(0, damage+` "new:lake/$(rclone lsf -R --files-only old:lake | grep 'orders.*parquet$' | tail -1)"`)
		if printed := s.paste(1, steps[2].Text); !strings.Contains(printed, ".parquet "+says) {
			t.Fatalf("an incomplete copy gives:\n%s", printed)
		}
		s.awaitReport("floeberg_damaged_tables", 1, "sales.orders in warehouse default is damaged")
		s.follow(steps[1], steps[2])
		s.awaitReport("floeberg_damaged_tables", 0, "damaged")
	}

	s.old.Stop()
	s.follow(steps[3])
	s.python(`append("orders", 4); want("orders", [1, 2, 3, 4]); want("idle", [1]); want("theirs", [7], team.catalog)`)
	s.follow(steps[4])
}

func TestFallBackToACopyOfTheBucket(t *testing.T) {
	t.Parallel()
	s := newTwoStores(t)
	s.python(`append("compacted", 1); append("compacted", 2); append("compacted", 3); append("compacted", 4); append("compacted", 5)`)
	s.follow(s.blocks(storePage, "## Copy the bucket every night", 1)...)
	s.python(`append("orders", 3); append("orders", 4); append("young", 1); append("theirs", 8, team.catalog)`)
	if printed := s.paste(0, `floeberg table update sales.idle --property owner=me
		floeberg table update sales.compacted --property history.expire.max-snapshot-age-ms=0 --property history.expire.min-snapshots-to-keep=1
		floeberg table maintain sales.compacted`); !strings.Contains(printed, "expired 5 snapshots") {
		t.Fatalf("the snapshots of the copy have not expired:\n%s", printed)
	}
	s.old.Stop()
	s.awaitReport("floeberg_warehouse_stores_failing", 2, "can't use the store of warehouse default")

	steps := s.blocks(storePage, "## Fall back to last night's copy", 4)
	s.follow(steps[0])
	s.switchCatalog()
	s.awaitReport("floeberg_warehouse_stores_failing", 0, "can't use the store")
	s.follow(steps[1])
	s.awaitReport("floeberg_damaged_tables", 5, "sales.orders in warehouse default is damaged")
	s.follow(steps[2:]...)
	s.awaitReport("floeberg_damaged_tables", 0, "damaged")
	s.python(`want("orders", [1, 2]); want("idle", [1]); want("young", []); want("compacted", [1, 2, 3, 4, 5]); want("theirs", [7], team.catalog)
append("orders", 5); want("orders", [1, 2, 5])`)
}
