package hive_test

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/floeberg/floeberg/cmd/floeberg/importer/hive"
	"github.com/floeberg/floeberg/test/helpers/port"
	"github.com/floeberg/floeberg/test/servers/hivetest"
)

func connect(t *testing.T, url, catalog string, timeout time.Duration) *hive.Client {
	t.Helper()
	c, err := hive.New(url, catalog, timeout)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Close)
	return c
}

func wantError(t *testing.T, err error, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if err == nil || !strings.Contains(err.Error(), part) {
			t.Errorf("got the error %v, want %q in it", err, part)
		}
	}
}

func IsRefusal(err error) bool {
	var refusal *hive.Refusal
	return errors.As(err, &refusal)
}

func file(n int) string {
	return fmt.Sprintf("s3a://lake/sales.db/orders/metadata/%05d.metadata.json", n)
}

func TestURLs(t *testing.T) {
	t.Parallel()
	for _, url := range []string{"thrift://a", "thrift://a:1/", "THRIFT://[::1]:9083", "thrift://a:1,b:2", "thrift://a:1, thrift://b"} {
		connect(t, url, "", 0)
	}
	for _, url := range []string{"a:9083", "thrift://", "thrift://a,", "thrift://a:0", "thrift://a:70000", "thrift://a:x", "thrift://a/sales", "thrift://u@a", "thrift://a,http://b"} {
		_, err := hive.New(url, "", 0)
		wantError(t, err, "thrift://HOST:PORT")
	}
}

func TestKinds(t *testing.T) {
	t.Parallel()
	m := hivetest.Start(t)
	c := connect(t, m.URL, "", 0)
	type parameters = map[string]string
	for _, test := range []struct {
		table hivetest.Table
		want  hive.Kind
	}{
		{hivetest.Table{Parameters: parameters{"table_type": "ICEBERG", "metadata_location": file(1)}}, hive.IcebergTable},
		{hivetest.Table{Type: "MANAGED_TABLE", Parameters: parameters{"table_type": "iceberg", "metadata_location": file(1)}}, hive.IcebergTable},
		{hivetest.Table{Parameters: parameters{"metadata_location": file(1)}}, hive.IcebergTable},
		{hivetest.Table{Parameters: parameters{"table_type": "ICEBERG"}}, hive.IcebergTable},
		{hivetest.Table{Parameters: parameters{"table_type": "DELTA", "metadata_location": file(1)}}, hive.OtherTable},
		{hivetest.Table{}, hive.OtherTable},
		{hivetest.Table{Type: "VIRTUAL_VIEW", ViewText: "SELECT 1", Parameters: parameters{"table_type": "ICEBERG-VIEW", "metadata_location": file(1)}}, hive.IcebergView},
		{hivetest.Table{Type: "VIRTUAL_VIEW", ViewText: "SELECT 1"}, hive.HiveView},
		{hivetest.Table{Type: "MATERIALIZED_VIEW", Parameters: parameters{"table_type": "ICEBERG", "metadata_location": file(1)}}, hive.HiveView},
		{hivetest.Table{Type: "VIRTUAL_VIEW", ViewText: "/* Presto View: e30= */"}, hive.TrinoView},
		{hivetest.Table{Type: "VIRTUAL_VIEW", ViewText: "/* Presto Materialized View: e30= */", Parameters: parameters{"metadata_location": file(1)}}, hive.TrinoMaterializedView},
	} {
		test.table.Database, test.table.Name = "sales", "t"
		m.PutTable(test.table)
		if got, err := c.Table(t.Context(), "sales", "t"); err != nil || got.Kind != test.want {
			t.Errorf("%+v: got %+v, %v, want %s", test.table, got, err, test.want)
		}
	}
}

// TestListing lists from eight goroutines, with the methods of each version.
func TestListing(t *testing.T) {
	t.Parallel()
	for version, unknown := range map[string][]string{
		"2.1":   {"get_table_req", "get_table_objects_by_name_req", "get_catalog"},
		"4.0.1": {"get_table", "get_table_objects_by_name"},
	} {
		t.Run(version, func(t *testing.T) {
			t.Parallel()
			m := hivetest.Start(t)
			m.Set(hivetest.Settings{Unknown: unknown})
			m.PutDatabase(hivetest.Database{Name: "sales", Comment: "Sales", Location: "s3a://lake/sales.db", Properties: map[string]string{"a": "b"}})
			var want []string
			for n := range 250 {
				m.PutTable(hivetest.Iceberg("sales", fmt.Sprintf("t%03d", n), file(n)))
				want = append(want, file(n))
			}
			c := connect(t, m.URL, "hive", 0)
			database, err := c.Database(t.Context(), "sales")
			if diff := cmp.Diff(&hive.Database{Name: "sales", Comment: "Sales", Location: "s3a://lake/sales.db", Properties: map[string]string{"a": "b"}}, database); diff != "" {
				t.Fatal(err, diff)
			}
			names, err := c.TableNames(t.Context(), "sales")
			if err != nil {
				t.Fatal(err)
			}
			m.DropTable("sales", "t100")
			want = slices.Delete(want, 100, 101)
			var calls atomic.Int32
			m.Before(func(method string) {
				if method == "get_table_objects_by_name_req" {
					calls.Add(1)
				}
			})
			var readers sync.WaitGroup
			for range 8 {
				readers.Go(func() {
					var got []string
					for table, err := range c.Tables(t.Context(), "sales", names) {
						if err != nil {
							t.Error(err)
							return
						}
						got = append(got, table.MetadataLocation)
					}
					if diff := cmp.Diff(want, got); diff != "" {
						t.Error(diff)
					}
				})
			}
			readers.Wait()
			if calls.Load() != 8*3 {
				t.Errorf("%d calls, want 3 for each listing", calls.Load())
			}
			if _, err := c.Table(t.Context(), "sales", "t100"); !errors.Is(err, hive.ErrNotFound) || !IsRefusal(err) {
				t.Errorf("a dropped table: %v", err)
			}
			if _, err := c.Database(t.Context(), "other"); !errors.Is(err, hive.ErrNotFound) {
				t.Errorf("an unknown database: %v", err)
			}
		})
	}
}

func TestCatalogs(t *testing.T) {
	t.Parallel()
	m := hivetest.Start(t)
	m.PutTable(hivetest.Iceberg("sales", "orders", file(1)))
	m.PutTable(hivetest.Iceberg("other", "orders", file(1)))
	m.PutTable(hivetest.Iceberg("@spark#sales", "orders", file(2)))
	c := connect(t, m.URL, "Spark", 0)
	if names, err := c.Databases(t.Context()); !slices.Equal(names, []string{"sales"}) {
		t.Errorf("got %v, %v", names, err)
	}
	if table, err := c.Fence(t.Context(), "sales", "orders", here); err != nil || table.MetadataLocation != file(2) {
		t.Errorf("got %+v, %v", table, err)
	}
	if table, _ := m.Table("sales", "orders"); table.Parameters["metadata_location"] != file(1) {
		t.Errorf("the default catalog has %+v", table)
	}
	_, err := connect(t, m.URL, "sprak", 0).Databases(t.Context())
	wantError(t, err, `no catalog "sprak"`)
	m.Set(hivetest.Settings{Unknown: []string{"get_catalog"}})
	_, err = c.Databases(t.Context())
	wantError(t, err, "came with Hive 3")
}

func TestSeveralAddresses(t *testing.T) {
	t.Parallel()
	down, first, second := port.Address(t), hivetest.Start(t), hivetest.Start(t)
	first.PutDatabase(hivetest.Database{Name: "first"})
	second.PutDatabase(hivetest.Database{Name: "second"})
	c := connect(t, "thrift://"+down+","+first.URL+","+second.URL, "", 0)
	for n, m := range []*hivetest.Metastore{first, second} {
		name := []string{"first", "second"}[n]
		if names, err := c.Databases(t.Context()); !slices.Equal(names, []string{name}) {
			t.Fatalf("got %v, %v, want %s", names, err, name)
		}
		m.Stop()
	}
	_, err := c.Databases(t.Context())
	wantError(t, err, "can't connect", down, strings.TrimPrefix(first.URL, "thrift://"), strings.TrimPrefix(second.URL, "thrift://"))
	if IsRefusal(err) {
		t.Error("the error lets the import go on")
	}
}
