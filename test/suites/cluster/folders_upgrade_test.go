//go:build long_upgrades

package cluster_test

import (
	"errors"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/test/helpers/await"
	"github.com/floeberg/floeberg/test/helpers/client"
	"github.com/floeberg/floeberg/test/helpers/cluster"
)

// TestFoldersOfTheSecondRelease upgrades a cluster of the second release, which knows only each table's current location. Some tables share a
// directory, and some have moved. After the upgrade, the catalog must know each table's earlier directories too, and must warn about the
// shared directory. No table's credentials may give access to another table's files.
func TestFoldersOfTheSecondRelease(t *testing.T) {
	t.Parallel()
	needProcesses(t)
	s, store := startLake(t, cluster.Options{Binary: cluster.SecondRelease.MustBinary(t)})
	l := newLake(t, s.Client(), store)
	shared := client.Object{"write.data.path": l.location("shared")}
	done := l.create("salaries", "salaries", shared) && l.create("clicks", "clicks", shared) &&
		l.create("moved", "first", client.Object{"write.data.path": l.location("data1")}) && l.move("moved", "second") &&
		l.commit("moved", client.SetProperty("write.data.path", l.location("data2"))) &&
		l.commit("clicks", client.SetProperty("write.data.path", l.location("clicks-data")))
	if !done {
		t.Fatal("a change was refused")
	}
	s.UpgradeAll(t)
	awaitWritable(t, s)
	awaitFolders(t, l.c, l.ns, "moved", 4)
	awaitFolders(t, l.c, l.ns, "clicks", 3)
	addr := s.Nodes[len(s.Nodes)-1].URL
	warns := func() bool {
		_, status, _ := floeberg(t, addr, "cluster", "status")
		return strings.Contains(status, l.ns+".salaries") && strings.Contains(status, l.ns+".clicks")
	}
	await.Success(t, "a warning", func() error {
		if !warns() {
			return errors.New("the status does not name both tables")
		}
		return nil
	})
	for i := range s.Nodes {
		l.c = s.At(i)
		l.check()
	}
	if l.create("on_top", "first", client.Object{}) {
		t.Error("a table was created on top of another one's files")
	}

	// Give the table a directory with an asterisk in its name. MinIO treats an asterisk as a wildcard, so no credential can cover this
	// directory. The table's other directories are not affected.
	if !l.commit("moved", client.SetProperty("write.data.path", l.location("st*r"))) ||
		!l.commit("moved", client.SetProperty("write.data.path", l.location("data2"))) {
		t.Fatal("a change was refused")
	}
	delete(l.files["moved"], l.location("st*r"))

	if _, out, _ := floeberg(t, addr, "table", "folders", l.ns+".clicks"); !strings.Contains(out, "none: shared") {
		t.Errorf("the folders of clicks:\n%s", out)
	}
	code, out, stderr := floeberg(t, addr, "table", "folders", l.ns+".clicks", "--release", l.location("shared"), "--yes")
	if code != 0 || strings.Contains(out, "shared") || warns() {
		t.Errorf("after the release: exit code %d\n%s%s", code, out, stderr)
	}
	delete(l.files["clicks"], l.location("shared"))
	l.check()
	if err := s.Verify(patient(t)); err != nil {
		t.Error(err)
	}
}
