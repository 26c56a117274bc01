package warehouses_test

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/cmd/floeberg/cli"
	"github.com/floeberg/floeberg/test/helpers/clitest"
)

func bytesBelow(t *testing.T, folder string) (size int64) {
	t.Helper()
	err := filepath.WalkDir(folder, func(_ string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		info, err := d.Info()
		if err == nil {
			size += info.Size()
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return size
}

func TestUsageCommand(t *testing.T) {
	t.Parallel()
	n := clitest.StartNode(t)
	list := n.CreateAgedTable(t)
	n.Expect(t, clitest.ExitDone, "namespace create a.b")
	n.CreateTable(t, "a%1Fb", "small")
	n.Expect(t, clitest.ExitDone, "usage", "never", "No figure for 2 of 2 tables", "floeberg usage --refresh")
	n.Expect(t, clitest.ExitUsage, "usage --sort size", "unreferenced")
	n.Expect(t, clitest.ExitFailed, "usage nothing", "does not exist")
	n.Expect(t, clitest.ExitDone, "usage a.b --refresh", "a.b.small", "just now")
	n.Expect(t, clitest.ExitDone, "usage a", "1 of 2 tables never")

	var u management.Usage
	n.RunJSON(t, &u, "usage", "--refresh")
	whole := bytesBelow(t, filepath.Join(n.Root, "a"))
	if u.Total.TotalBytes != whole || u.Warehouses[0].TotalBytes != whole || u.Namespaces[0].TotalBytes != whole ||
		u.Tables[0].TotalBytes != bytesBelow(t, filepath.Join(n.Root, "a", "t")) || u.Tables[1].HeldBytes != 0 {
		t.Errorf("of %d bytes, the usage is %+v", whole, u)
	}
	stdout, stderr := n.Run(t, clitest.ExitDone, "usage", "--sort", "name", "--limit", "1")
	if !strings.Contains(stdout, "a.b.small") || strings.Contains(stdout, "a.t") || !strings.Contains(stderr, "1 of 2 tables") {
		t.Errorf("the first table by name:\n%s%s", stdout, stderr)
	}
	n.Expect(t, clitest.ExitDone, "task list", "measure", "a.b.*")
	if err := os.Remove(list); err != nil {
		t.Fatal(err)
	}
	n.Expect(t, clitest.ExitDone, "usage --refresh", "The last measurement of a.t has failed", "snap-1.avro is missing")
}

func TestDryRunOfAWarehouse(t *testing.T) {
	t.Parallel()
	n := clitest.StartNode(t)
	info, err := os.Stat(n.CreateAgedTable(t))
	if err != nil {
		t.Fatal(err)
	}
	n.Expect(t, clitest.ExitUsage, "warehouse update default --read-only --dry-run", "--maintenance")
	n.Expect(t, clitest.ExitFailed, "warehouse update default --maintenance vacuum --dry-run", "expected all, off or a list")
	n.Expect(t, clitest.ExitDone, "warehouse update default --maintenance all --dry-run", "nothing was changed",
		"1 snapshot", cli.SizeText(info.Size()), "deletes from", "a.t")
	var wh management.Warehouse
	n.RunJSON(t, &wh, "warehouse", "show", "default")
	if wh.Maintenance != "off" {
		t.Errorf("after a dry run, maintenance is %s", wh.Maintenance)
	}
	n.Expect(t, clitest.ExitDone, "warehouse update default --maintenance all",
		"maintenance expires 1 snapshot; it deletes "+cli.SizeText(info.Size())+", not before")
	n.Expect(t, clitest.ExitDone, "table maintain a.t --only expire", "expired 1 snapshot")
}

func TestUsageCountsEachFileOfTheWarehouseOnce(t *testing.T) {
	t.Parallel()
	n := clitest.StartNode(t)
	n.Expect(t, clitest.ExitDone, "namespace create a")
	createAt := func(directory string) {
		n.Post(t, "/v1/default/namespaces/a/tables", `{"name":"t","location":"file://`+n.Root+directory+`","schema":`+clitest.OrdersSchema+`}`)
	}
	for _, directory := range []string{"/a/t", "/a/t", "/a/b/t"} {
		createAt(directory)
		n.Expect(t, clitest.ExitDone, "table drop a.t --yes")
	}
	for i, name := range []string{"a/loose", "a/b/gone/data/1", "c/gone/data/1", "a/t2/data/1", "a/t2/metadata/1"} {
		file := filepath.Join(n.Root, name)
		if err := errors.Join(os.MkdirAll(filepath.Dir(file), 0o700), os.WriteFile(file, make([]byte, i+1), 0o600)); err != nil {
			t.Fatal(err)
		}
	}
	check := func(total int64, prefixes string, args ...string) {
		t.Helper()
		var u management.Usage
		n.RunJSON(t, &u, args...)
		var got []string
		for _, prefix := range u.Warehouses[0].Unowned.Prefixes {
			got = append(got, strings.TrimPrefix(prefix.Location, "file://"+n.Root))
		}
		if u.Total.TotalBytes != total || u.Warehouses[0].UnreferencedBytes != total || strings.Join(got, " ") != prefixes {
			t.Errorf("got %+v and %v, want %d bytes and %s", u.Total, got, total, prefixes)
		}
	}
	whole := bytesBelow(t, n.Root)
	check(whole, "/a/t2/ /c/gone/ /a/b/gone/ /a/loose", "usage", "--refresh")
	n.Expect(t, clitest.ExitDone, "usage", "a.t (dropped)", "/c/gone/", "15 B outside")
	createAt("/a/t2")
	check(whole-9, "/c/gone/ /a/b/gone/ /a/loose", "usage")
}
