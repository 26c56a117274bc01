package hive_test

import (
	"bytes"
	"context"
	"errors"
	"maps"
	"sync/atomic"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/floeberg/floeberg/cmd/floeberg/importer/hive"
	"github.com/floeberg/floeberg/cmd/floeberg/importer/hive/thrift"
	"github.com/floeberg/floeberg/test/servers/hivetest"
)

const (
	here  = "https://catalog.example.com"
	alter = "alter_table_with_environment_context"
)

// withOrders returns a metastore with the table sales.orders, and a client of it.
func withOrders(t *testing.T, s hivetest.Settings) (*hivetest.Metastore, *hive.Client) {
	t.Helper()
	m := hivetest.Start(t)
	m.Set(s)
	commit(m, 1)
	return m, connect(t, m.URL, "", 0)
}

func commit(m *hivetest.Metastore, n int) { m.PutTable(hivetest.Iceberg("sales", "orders", file(n))) }

// at calls f before the nth call of a method.
func at(m *hivetest.Metastore, method string, nth int32, f func()) {
	var calls atomic.Int32
	m.Before(func(called string) {
		if called == method && calls.Add(1) == nth {
			f()
		}
	})
}

// wantFence fences sales.orders, and checks that the fence has the given metadata file and that no lock is left.
func wantFence(t *testing.T, m *hivetest.Metastore, c *hive.Client, pointer string) {
	t.Helper()
	table, err := c.Fence(t.Context(), "sales", "orders", here)
	if err != nil || !table.Fenced || table.MetadataLocation != pointer {
		t.Fatalf("got %+v, %v, want a fence at %s", table, err, pointer)
	}
	stored, _ := m.Table("sales", "orders")
	const notice = "moved to floeberg at " + here
	if p := stored.Parameters; p["metadata_location"] != notice || p["table_type"] != notice || p["storage_handler"] != "" || stored.Location != "" {
		t.Errorf("the metastore has %+v", stored)
	}
	if m.Entry("sales", "orders")[7].Struct()[2].Type != 0 {
		t.Error("the entry has a location; an empty one breaks Spark's listings")
	}
	if locks := m.Locks(); len(locks) > 0 {
		t.Errorf("locks are left: %v", locks)
	}
}

func TestFenceAndUnfence(t *testing.T) {
	t.Parallel()
	for name, change := range map[string]func(*hivetest.Table){
		"of Spark":         func(*hivetest.Table) {},
		"without a format": func(t *hivetest.Table) { delete(t.Parameters, "table_type") },
		"without a folder": func(t *hivetest.Table) { t.Location = "" },
		"a view":           func(t *hivetest.Table) { t.Type, t.Parameters["table_type"] = "VIRTUAL_VIEW", "ICEBERG-VIEW" },
		"of Hive": func(t *hivetest.Table) {
			t.Type = "MANAGED_TABLE"
			maps.Copy(t.Parameters, map[string]string{"external.table.purge": "TRUE", "storage_handler": "HiveIcebergStorageHandler", "empty": ""})
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			m, c := withOrders(t, hivetest.Settings{})
			table := hivetest.Iceberg("sales", "orders", file(1))
			change(&table)
			m.PutTable(table)
			encoded := func() []byte { return thrift.Message{Body: m.Entry("sales", "orders")}.Encode() }
			original := encoded()
			want, err := c.Table(t.Context(), "sales", "orders")
			if err != nil {
				t.Fatal(err)
			}
			want.Fenced, want.MovedTo = true, here
			for range 2 {
				wantFence(t, m, c, file(1))
				if got, err := c.Table(t.Context(), "sales", "orders"); !cmp.Equal(want, got) {
					t.Errorf("%v\n%s", err, cmp.Diff(want, got))
				}
			}
			for range 2 {
				if got, err := c.Unfence(t.Context(), "sales", "orders"); err != nil || got.Fenced || !bytes.Equal(encoded(), original) {
					t.Errorf("got %+v, %v, and the entry\n%q, want\n%q", got, err, encoded(), original)
				}
			}
		})
	}
}

func TestFenceRefusals(t *testing.T) {
	t.Parallel()
	m, c := withOrders(t, hivetest.Settings{Failing: []string{alter}})
	m.PutTable(hivetest.Table{Database: "sales", Name: "plain"})
	m.PutTable(hivetest.Iceberg("sales", "foreign", ""))
	for name, want := range map[string]string{
		"plain": "another format", "foreign": "no metadata file", "missing": "has no table sales.missing", "orders": "refused " + alter,
	} {
		_, err := c.Fence(t.Context(), "sales", name, here)
		wantError(t, err, want)
		if !IsRefusal(err) || len(m.Locks()) > 0 {
			t.Errorf("%s: %v, with the locks %v", name, err, m.Locks())
		}
	}
}

func TestFenceWaitsForACommit(t *testing.T) {
	t.Parallel()
	m, c := withOrders(t, hivetest.Settings{})
	writer := m.Lock(hivetest.Lock{Database: "sales", Table: "orders"})
	at(m, "check_lock", 3, func() {
		commit(m, 2)
		m.Unlock(writer)
	})
	wantFence(t, m, c, file(2))
}

func TestFenceAfterALostLock(t *testing.T) {
	t.Parallel()
	m, c := withOrders(t, hivetest.Settings{})
	at(m, "check_lock", 1, func() {
		m.Unlock(m.Locks()[0].ID)
		commit(m, 2)
	})
	wantFence(t, m, c, file(2))
}

func TestFenceBesideWritersWithoutLocks(t *testing.T) {
	t.Parallel()
	for name, s := range map[string]hivetest.Settings{
		"with locks":         {Compares: true},
		"without the tables": {Compares: true, Failing: []string{"lock", "show_locks"}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			m, c := withOrders(t, s)
			at(m, alter, 1, func() { commit(m, 2) })
			wantFence(t, m, c, file(2))

			var commits atomic.Int32
			commit(m, 0)
			m.Before(func(string) { commit(m, int(commits.Add(1))) })
			_, err := c.Fence(t.Context(), "sales", "orders", here)
			wantError(t, err, "stop its writers")
		})
	}
}

// TestOverwrittenFence checks that Fence sets the fence again if a writer has overwritten it. The test simulates a writer that has lost its
// lock, and still commits on top of the entry that it read earlier.
func TestOverwrittenFence(t *testing.T) {
	t.Parallel()
	m, c := withOrders(t, hivetest.Settings{})
	at(m, "get_table_req", 2, func() { commit(m, 2) })
	wantFence(t, m, c, file(2))
}

func TestPointerSetByHand(t *testing.T) {
	t.Parallel()
	m, c := withOrders(t, hivetest.Settings{})
	wantFence(t, m, c, file(1))
	table, _ := m.Table("sales", "orders")
	table.Parameters["metadata_location"], table.Parameters["table_type"] = file(2), "ICEBERG"
	m.PutTable(table)
	if got, err := c.Table(t.Context(), "sales", "orders"); err != nil || got.Fenced || got.MetadataLocation != file(2) {
		t.Errorf("got %+v, %v", got, err)
	}
	wantFence(t, m, c, file(2))
}

func TestNoFenceWithoutTheLock(t *testing.T) {
	t.Parallel()
	m, c := withOrders(t, hivetest.Settings{Failing: []string{"lock"}})
	_, err := c.Fence(t.Context(), "sales", "orders", here)
	wantError(t, err, "refused lock")

	m.Set(hivetest.Settings{})
	m.Lock(hivetest.Lock{Database: "sales", Table: "orders", User: "etl", Agent: "Iceberg-1"})
	for err = nil; !IsRefusal(err); { // on a busy machine, a call may take too long instead
		if _, err = connect(t, m.URL, "", 300*time.Millisecond).Fence(t.Context(), "sales", "orders", here); err == nil {
			break
		}
	}
	wantError(t, err, "still locked by etl on worker1")
	if table, _ := m.Table("sales", "orders"); table.Parameters["metadata_location"] != file(1) || m.Locks()[0].User != "etl" {
		t.Errorf("the metastore has %+v, with the locks %v", table, m.Locks())
	}
}

func TestInterruptedFence(t *testing.T) {
	t.Parallel()
	for _, method := range []string{"lock", "get_table_req", "check_lock", alter} {
		m, c := withOrders(t, hivetest.Settings{})
		ctx, cancel := context.WithCancel(t.Context())
		at(m, method, 1, cancel)
		if _, err := c.Fence(ctx, "sales", "orders", here); !errors.Is(err, context.Canceled) || len(m.Locks()) > 0 {
			t.Errorf("at %s: %v, with the locks %v", method, err, m.Locks())
		}
		wantFence(t, m, c, file(1))
	}
}

func TestFenceWithoutAResponse(t *testing.T) {
	t.Parallel()
	m, c := withOrders(t, hivetest.Settings{NoResponse: []string{alter}})
	_, err := c.Fence(t.Context(), "sales", "orders", here)
	wantError(t, err, "may be fenced or not")
	locks := m.Locks()
	if len(locks) != 1 || IsRefusal(err) {
		t.Fatalf("got %v, with the locks %v", err, locks)
	}
	m.Unlock(locks[0].ID)
	locks[0].Renewed = locks[0].Renewed.Add(-time.Minute)
	m.Lock(locks[0])
	m.Set(hivetest.Settings{})
	wantFence(t, m, c, file(1))
}

func TestFenceGivesUpOnlyAComparisonThatCanNeverWork(t *testing.T) {
	t.Parallel()
	const statement = `JDODataStoreException: Error executing SQL query "update "TABLE_PARAMS" set "PARAM_VALUE"=?".` + "\nRoot cause: "
	m, c := withOrders(t, hivetest.Settings{ComparisonError: statement + "could not serialize access"})
	if _, err := c.Fence(t.Context(), "sales", "orders", "here"); err == nil {
		t.Error("a passing error of the database has switched the comparison off")
	}
	m.Set(hivetest.Settings{ComparisonError: statement + "Comparisons between 'CLOB (UCS_BASIC)' and 'CLOB (UCS_BASIC)' are not supported."})
	wantFence(t, m, c, file(1))
}
