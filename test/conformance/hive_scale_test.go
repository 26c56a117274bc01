//go:build long_hive

package conformance_test

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/google/uuid"
	"github.com/minio/minio-go/v7"
	"golang.org/x/sync/errgroup"

	"github.com/floeberg/floeberg/cmd/floeberg/importer/hive/thrift"
	"github.com/floeberg/floeberg/test/helpers/manifesttest"
	"github.com/floeberg/floeberg/test/hiveserver"
)

// TestHiveWithManyTables imports 1,000 and 10,000 tables of a real metastore, each with a snapshot. It logs time and memory.
func TestHiveWithManyTables(t *testing.T) {
	s := newHiveSite(t, hiveserver.Options{Jars: hiveJars(t, "3")}, 3)
	peaks := map[int]int{}
	for _, tables := range []int{1000, 10000} {
		database := fmt.Sprintf("d%d", tables)
		s.fill(t, database, tables)
		peaks[tables] = s.measure(t, fmt.Sprintf("%d registered", tables), "--namespace", database)
	}
	s.measure(t, "1000 fenced", "--namespace", "d1000", "--fence")
	// Memory may grow a little with each table, because the report has a line for each table.
	if perTable := (peaks[10000] - peaks[1000]) / 9000; perTable > 4<<10 {
		t.Errorf("each table adds %d bytes to the memory of the command", perTable)
	}
}

// measure runs an import whose output must contain want, and returns its peak memory in bytes.
func (s *hiveSite) measure(t *testing.T, want string, args ...string) (peak int) {
	t.Helper()
	cmd := s.command(t, append([]string{"import", s.metastore.URL}, args...)...)
	var out bytes.Buffer
	cmd.Stdout, cmd.Stderr = &out, &out
	began := time.Now()
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	// Read the peak memory from /proc, because the value that wait4 reports would include the memory of the test itself.
	status := fmt.Sprintf("/proc/%d/status", cmd.Process.Pid)
	done := make(chan error)
	go func() { done <- cmd.Wait() }()
	for ticks := time.Tick(20 * time.Millisecond); ; {
		select {
		case <-ticks:
			text, _ := os.ReadFile(status) // the command may have ended
			if found := highWater.FindSubmatch(text); found != nil {
				kilobytes, _ := strconv.Atoi(string(found[1]))
				peak = kilobytes << 10
			}
		case err := <-done:
			if err != nil || !strings.Contains(out.String(), want) {
				t.Fatalf("import %v: %v\n%.2000s", args, err, &out)
			}
			t.Logf("import %v: %s, at most %d MiB", args, time.Since(began).Round(100*time.Millisecond), peak>>20)
			return peak
		}
	}
}

// fill creates a database and its tables directly in the metastore. Engines would need minutes per thousand tables.
func (s *hiveSite) fill(t *testing.T, database string, tables int) {
	t.Helper()
	conn, err := net.Dial("tcp", strings.TrimPrefix(s.metastore.URL, "thrift://"))
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	reader := bufio.NewReader(conn)
	create := func(method string, object thrift.Struct) {
		_, errWrite := conn.Write(thrift.Message{Kind: thrift.Call, Method: method, Body: thrift.Struct{1: object.Value()}}.Encode())
		if response, err := thrift.Read(reader); errors.Join(errWrite, err) != nil || len(response.Body) > 0 {
			t.Fatalf("%s: %v, %v: %q", method, errWrite, err, response.Encode())
		}
	}
	create("create_database", thrift.Struct{1: thrift.Text(database)})
	bucket := s.bucket(t)
	uploads, ctx := errgroup.WithContext(t.Context())
	uploads.SetLimit(8)
	for n := range tables {
		name := fmt.Sprintf("t%05d", n)
		folder := fmt.Sprintf("%s/%s.db/%s", hiveserver.Warehouse, database, name)
		uploads.Go(func() error { return uploadTable(ctx, bucket, folder) })
		column := thrift.Struct{1: thrift.Text("id"), 2: thrift.Text("bigint")}
		storage := thrift.Struct{1: thrift.List(thrift.TypeStruct, column.Value()), 2: thrift.Text(folder), 7: thrift.Struct{}.Value()}
		create("create_table", thrift.Struct{
			1: thrift.Text(name), 2: thrift.Text(database), 7: storage.Value(), 8: thrift.List(thrift.TypeStruct), 12: thrift.Text("EXTERNAL_TABLE"),
			9: thrift.Map(map[string]string{"EXTERNAL": "TRUE", "table_type": "ICEBERG", "metadata_location": folder + "/metadata/00001-a.metadata.json"}),
		})
	}
	if err := uploads.Wait(); err != nil {
		t.Fatal(err)
	}
}

// uploadTable writes the metadata file, the manifest list and the manifest of a table.
func uploadTable(ctx context.Context, bucket *minio.Client, folder string) error {
	manifest := manifesttest.Manifest(1, []manifesttest.Entry{{Path: folder + "/data/1.parquet"}})
	for name, content := range map[string][]byte{
		"manifest.avro": manifest,
		"list.avro":     manifesttest.List(1, []manifesttest.File{{Path: folder + "/metadata/manifest.avro", Length: int64(len(manifest))}}),
		"00001-a.metadata.json": fmt.Appendf(nil, `{"format-version":2,"table-uuid":%q,"location":%q,"last-sequence-number":1,"last-updated-ms":1700000000000,
			"last-column-id":1,"current-schema-id":0,"schemas":[{"type":"struct","schema-id":0,"fields":[{"id":1,"name":"id","type":"long","required":true}]}],
			"default-spec-id":0,"partition-specs":[{"spec-id":0,"fields":[]}],"last-partition-id":999,"default-sort-order-id":0,"sort-orders":[{"order-id":0,"fields":[]}],
			"current-snapshot-id":1,"refs":{"main":{"type":"branch","snapshot-id":1}},
			"snapshots":[{"snapshot-id":1,"sequence-number":1,"timestamp-ms":1700000000000,"manifest-list":%q,"summary":{"operation":"append"},"schema-id":0}]}`,
			uuid.NewString(), folder, folder+"/metadata/list.avro"),
	} {
		key := strings.TrimPrefix(folder, "s3a://lake/") + "/metadata/" + name
		if _, err := bucket.PutObject(ctx, "lake", key, bytes.NewReader(content), int64(len(content)), minio.PutObjectOptions{}); err != nil {
			return err
		}
	}
	return nil
}
