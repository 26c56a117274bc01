package tables_test

import (
	"os"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/test/helpers/admintest"
	"github.com/floeberg/floeberg/test/helpers/apitest"
	"github.com/floeberg/floeberg/test/helpers/client"
)

func TestPreviewNeedsNoNamespaceAndChangesNothing(t *testing.T) {
	t.Parallel()
	m := newFixture(t)
	table := m.foreignAt("new.db/orders").commit("append", "new.db/orders/data/a", "new.db/hive/day=1/h=0/a", "new.db/hive/day=2/h=0/a")
	file, before := table.save(), m.Log.Index()
	got := m.preview("writer", "new%1Fdeep", file)
	m.wantOutside(got.OutsideFiles, "new.db/hive 2")
	if !strings.Contains(string(got.Metadata), table.uuid) || len(got.Folders) != 1 || got.Folders[0].Location != m.at("new.db/orders") || got.Warning+got.Unreadable != "" {
		t.Errorf("got %+v", got)
	}
	if m.Log.Index() != before {
		t.Error("the preview has made a change")
	}
}

func TestPreviewRespondsLikeARegister(t *testing.T) {
	t.Parallel()
	m := newFixture(t)
	m.Grant(200, "", "own key:ann hr")
	free := m.foreignAt("elsewhere/orders").commit("append", "elsewhere/orders/a").save()
	taken := m.foreignAt("sales/orders").commit("append", "sales/orders/a").save()
	m.registerOrders(204, taken)
	for _, tc := range []struct {
		as, namespace, name, file string
		overwrite                 bool
		status                    int
	}{
		{"reader", "hr", "x", free, false, 403},
		{"ann", "sales", "x", free, false, 404},
		{"ann", "hr", "x", free, false, 403},
		{"ann", "hr", "x", taken, false, 403},
		{"ann", "hr", "t", taken, true, 403},
		{"", "hr", "x", taken, false, 409},
		{"", "hr", "t", taken, true, 409},
		{"", "sales", "t", free, false, 409},
		{"", "sales", "a:b", free, false, 400},
		{"", "sales", "x", m.Root + "/other/t.json", false, 403},
		{"", "sales", "x", m.at("gone.json"), false, 404},
		{"", "sales", "x", m.put("junk.json", []byte("{")), false, 400},
		{"", "sales", "orders", taken, true, 200},
		{"", "sales", "orders", free, true, 200},
	} {
		preview := previewOf(tc.as, tc.namespace, tc.name, tc.file, tc.overwrite).Want(t, m.Node, tc.status)
		body := client.Object{"name": tc.name, "metadata-location": tc.file, "overwrite": tc.overwrite}
		register := admintest.JSONRequest(t, tc.as, "POST", admintest.NamespaceAt(tc.namespace)+"/register", body).Want(t, m.Node, tc.status)
		if tc.status != 200 && preview.Body.String() != register.Body.String() {
			t.Errorf("the preview says %s, and the register %s", preview.Body, register.Body)
		}
	}
}

func TestPreviewNamesFewFolders(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		files, want []string
	}{
		"inside":       {[]string{"a.db/orders/data/x"}, nil},
		"two siblings": {[]string{"old/x/1", "old/y/1", "old/y/sub/1"}, []string{"old/x 1", "old/y 2"}},
		"many days":    {append(numbered("old/t/2026/%d/f", 30), "old/u/f"), []string{"old/t/2026 30", "old/u 1"}},
		"one for each": {numbered("old/t/data/%d/f", 12_000), []string{"old/t/data 12000"}},
		"odd values":   {[]string{"old/t/k=a#b/f", "old/t/k=c?/f"}, []string{"old/t 2"}},
		"database":     {[]string{"b.db/f"}, []string{"b.db 1 Hive database"}},
		"namespace":    {[]string{"sales/f", "sales/mine/f"}, []string{"sales 1 tables of a namespace", "sales/mine 1"}},
		"elsewhere":    {[]string{"hdfs://nn/t/day=1/f", "s3a://lake/t/day=1/f"}, []string{"hdfs://nn/t 1 scheme", "s3://lake/t 1 not below the warehouse"}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			m := newFixture(t)
			m.wantOutside(m.preview("", "sales", m.foreignAt("a.db/orders").commit("append", tc.files...).save()).OutsideFiles, tc.want...)
		})
	}
}

func TestPreviewJoinsNoFoldersAroundOtherTables(t *testing.T) {
	t.Parallel()
	m := newFixture(t)
	m.Want(200, "", "POST", admintest.NamespaceAt("hr")+"/tables", client.Object{"name": "x", "schema": client.Schema(), "location": m.at("mixed/x")})
	for i, parent := range []string{"mixed", "sales", "b.db", "own"} {
		files := numbered(parent+"/t%d/f", 12)
		got := m.preview("", "sales", m.foreignAt(numbered("own/orders%d", 4)[i]).commit("append", files...).save())
		if len(got.OutsideFolders) != len(files) {
			t.Errorf("in %s: %+v", parent, got.OutsideFolders)
		}
	}
	// The preview does not read a manifest that lies in another table's directory.
	table := m.foreignAt("own/orders")
	table.manifests = "mixed/x/metadata"
	m.wantOutside(m.preview("", "sales", table.commit("append", "secret/f").save()).OutsideFiles, "mixed/x/metadata 1 another table")
}

func TestPreviewSearchesAllSnapshotsWithFewReads(t *testing.T) {
	t.Parallel()
	m := newFixture(t)
	table := m.foreignAt("a.db/orders").commit("append", "early/1").commit("append", "early/1", "early/2").commit("delete", "early/2")
	table.manifests = "moved"
	file := table.commit("overwrite", "late/1").save()
	var reads atomic.Int64
	m.Node = slowNode(m.Site, "n2", 16, func() { reads.Add(1) })
	m.wantOutside(m.preview("", "sales", file).OutsideFiles, "early 2", "late 1", "moved 1")
	if n := reads.Load(); n != 1+3*2 { // The second snapshot has all files of the first.
		t.Errorf("%d reads", n)
	}
	if err := os.Remove(strings.TrimPrefix(m.at("moved/4-m0.avro"), "file://")); err != nil {
		t.Fatal(err)
	}
	if got := m.preview("", "sales", file); !strings.Contains(got.Unreadable, "4-m0.avro is missing") {
		t.Errorf("got %+v", got.OutsideFiles)
	}
}

func TestVerifyNamesOutsideFoldersUntilTheyAreAdded(t *testing.T) {
	t.Parallel()
	m := newFixture(t)
	file := m.foreignAt("sales/orders").commit("append", "hive/orders/day=1/a", "hive/orders/day=2/a").save()
	m.registerOrders(204, file)
	verify := apitest.Ask{Method: "GET", As: "reader", Path: managed("sales", "/tables/orders/verify")}
	got := apitest.Decode[management.Verification](t, verify.Want(t, m.Node, 200))
	if m.wantOutside(got.OutsideFiles, "hive/orders 2"); got.Matches {
		t.Error("the table matches")
	}
	load := apitest.Ask{Method: "GET", Path: admintest.TableAt("sales.orders")}
	tag := load.Want(t, m.Node, 200).Header().Get("ETag")
	for range 2 {
		m.Want(204, "writer", "POST", managed("sales", "/tables/orders/folders"),
			management.AddFolders{Locations: []string{got.OutsideFolders[0].Location + "/"}})
	}
	m.wantAdded("orders", "hive/orders")
	if got = apitest.Decode[management.Verification](t, verify.Want(t, m.Node, 200)); !got.Matches || got.MetadataLocation != file {
		t.Errorf("got %+v", got)
	}
	if load.Want(t, m.Node, 200).Header().Get("ETag") == tag {
		t.Error("clients would keep credentials that lack the folder")
	}
}
