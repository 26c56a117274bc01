//go:build integration || long_cluster

package importer_test

import (
	"fmt"
	"testing"

	"github.com/floeberg/floeberg/test/helpers/clitest"
	"github.com/floeberg/floeberg/test/helpers/long"
)

// The import reads the tables of a database from the metastore in batches, not in one call.
func TestImportOfManyTables(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	count := long.Size(101, 10_000)
	for n := range count {
		f.table(fmt.Sprint("t", n))
	}
	batches := make(chan struct{}, count)
	f.metastore.Before(func(method string) {
		if method == "get_table_objects_by_name_req" {
			batches <- struct{}{}
		}
	})
	stdout, _ := f.Run(t, clitest.ExitDone, "import", f.metastore.URL, "--fence")
	want := fmt.Sprintf("%d tables and views: %[1]d registered\n%[1]d fenced in the metastore\n", count)
	if stdout != want || len(batches) < (count+99)/100 {
		t.Errorf("%d batches: %s", len(batches), stdout)
	}
}
