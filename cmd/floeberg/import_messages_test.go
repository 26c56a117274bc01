package main

import (
	"strings"
	"testing"

	"github.com/floeberg/floeberg/test/servers/hivetest"
)

// A repetition can't mend a wrong argument, so its error does not ask for one.
func TestImportNamesTheFixOfAWrongArgument(t *testing.T) {
	t.Parallel()
	l := newLake(t)
	list := strings.TrimPrefix(l.list(l.table("orders"))[1], "file://")
	for says, tc := range map[string]struct {
		code int
		args []string
	}{
		"no database sale":   {exitFailed, []string{l.metastore.URL, "--namespace", "sale"}},
		"no table or view":   {exitFailed, []string{l.metastore.URL, "--exclude", "sales.order"}},
		"thrift://127.0.0.1": {exitUsage, []string{"127.0.0.1:9083"}},
		"--list " + list:     {exitUsage, []string{list}},
	} {
		_, stderr := l.run(t, tc.code, append([]string{"import"}, tc.args...)...)
		if !strings.Contains(stderr, says) || strings.Contains(stderr, "repeat the command") {
			t.Errorf("%v: want %q: %s", tc.args, says, stderr)
		}
	}
}

// A later run without --exclude names the table that has the folder.
func TestImportNamesTheTableThatHasTheFolder(t *testing.T) {
	t.Parallel()
	l := newLake(t)
	l.tableIn("orders_old", l.table("orders").folder)
	l.want(importResults{"orders": "registered", "orders_old": "omitted"}, "--exclude", "sales.orders_old")
	want := importResults{"orders": "present", "orders_old": "skipped: with sales.orders, which is here already: leave it out with --exclude sales.orders_old"}
	l.want(want, "--dry-run")
	l.want(want)
}

func TestImportFromAnObjectStoreIntoAFolder(t *testing.T) {
	t.Parallel()
	const warning = "warning: warehouse default is a directory"
	l := newLake(t)
	l.table("orders")
	if _, stderr := l.want(importResults{"orders": "importable"}, "--dry-run"); strings.Contains(stderr, warning) {
		t.Errorf("with tables in folders: %s", stderr)
	}
	l.metastore.PutTable(hivetest.Iceberg("sales", "far", "s3a://lake/hive/sales.db/far/metadata/1.metadata.json"))
	if _, stderr := l.want(importResults{"orders": "importable", "far": "skipped"}, "--dry-run"); !strings.Contains(stderr, warning) {
		t.Errorf("with a table in S3: %s", stderr)
	}
}

func TestImportWarnsOnceOfOmittedRetention(t *testing.T) {
	t.Parallel()
	old, target := serveInProcess(t), serveInProcess(t)
	old.says(t, exitDone, "namespace create a --property history.expire.max-snapshot-age-ms=9000000000")
	old.says(t, exitDone, "namespace create a.b")
	for _, flag := range []string{"--dry-run", "--dry-run=false"} {
		target.says(t, exitFailed, "namespace show a")
		if _, stderr := target.run(t, exitDone, "import", old.url, "--source-token", testKey, flag); strings.Count(stderr, "is not imported") != 1 {
			t.Errorf("%s: %s", flag, stderr)
		}
	}
}
