package warehouses_test

import (
	"crypto/rand"
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/test/helpers/await"
	"github.com/floeberg/floeberg/test/helpers/clitest"
)

func undoWindow(t *testing.T, n *clitest.Node, warehouse string) string {
	t.Helper()
	var wh management.Warehouse
	n.RunJSON(t, &wh, "warehouse", "show", warehouse)
	return wh.UndoWindow
}

// undropDays drops a new table, and returns for how many days the table can be undropped.
func undropDays(t *testing.T, n *clitest.Node, namespace, table, flags string) int {
	t.Helper()
	n.CreateTable(t, namespace, table)
	n.Expect(t, clitest.ExitDone, "table drop "+namespace+"."+table+" --yes "+flags)
	var list []management.Dropped
	n.RunJSON(t, &list, "table", "list", namespace, "--dropped")
	d := management.NewestDropped(list, []string{namespace, table})
	if d == nil {
		return 0
	}
	return int(d.Until.Sub(d.DroppedAt) / (24 * time.Hour))
}

func TestUndoWindowFollowsTheSettings(t *testing.T) {
	t.Parallel()
	n := clitest.StartNode(t, "warehouse-purge-delay", "0s")
	n.RunAll(t, "namespace create a", "namespace create scratch --property floeberg.purge-on-drop=true")
	const sooner = ", or less if a table's snapshots expire sooner"
	for i, c := range []struct {
		change, want string
		// days are the limits of a drop, of a drop with purge on drop, and of a purge.
		days [3]int
	}{
		{"history show", "drop 7d (history --max-age); purge none (--purge-delay); commit 7d (history --max-age)", [3]int{7, 7, 0}},
		{"warehouse update default --purge-delay 9d", "drop 7d (history --max-age), or 9d (--purge-delay) with purge on drop; " +
			"purge 9d (--purge-delay); commit 7d (history --max-age)", [3]int{7, 9, 9}},
		{"history update --max-age 30d", "drop 30d (history --max-age); purge 9d (--purge-delay); commit 30d (history --max-age)", [3]int{30, 30, 9}},
		{"maintenance update --delete-delay 10d", "drop 30d (history --max-age), or 10d (maintenance --delete-delay) with purge on drop; " +
			"purge 9d (--purge-delay); commit 30d (history --max-age)" + sooner, [3]int{30, 10, 9}},
		{"warehouse update default --maintenance expire", "commit 15d (history.expire.max-snapshot-age-ms + maintenance --delete-delay)" + sooner, [3]int{30, 10, 9}},
		{"warehouse update default --property history.expire.max-snapshot-age-ms=2592000000", "commit 30d (history --max-age)" + sooner, [3]int{30, 10, 9}},
	} {
		n.RunAll(t, c.change)
		if got := undoWindow(t, n, "default"); !strings.HasSuffix(got, c.want) {
			t.Errorf("after %s:\n got %s\nwant %s", c.change, got, c.want)
		}
		table := fmt.Sprint("t", i)
		days := [3]int{undropDays(t, n, "a", table, ""), undropDays(t, n, "scratch", table, ""), undropDays(t, n, "a", table+"_purged", "--purge")}
		if days != c.days {
			t.Errorf("after %s, the drops are kept for %v days, want %v", c.change, days, c.days)
		}
	}
	line := undoWindow(t, n, "default")
	n.Expect(t, clitest.ExitDone, "warehouse show default", "undo window", line)
	n.ConsolePage(t, "/ui/warehouses/settings?name=default", nil, "Undo window", "purge 9d (purge delay); commit 30d")

	got := undoWindow(t, n.WithNewKey(t, "analyst", "reader"), "default")
	if !strings.HasPrefix(got, "purge 9d") || strings.Contains(got, "30d") {
		t.Errorf("a reader sees %q", got)
	}
}

func TestUndoWindowNamesTheSizeLimit(t *testing.T) {
	t.Parallel()
	place := t.TempDir()
	n := clitest.StartNode(t, "warehouse-locations", "file://"+place)
	n.RunAll(t, "warehouse create quiet --root "+place+"/quiet", "history update --max-mb 1", "namespace create a")
	n.CreateTable(t, "a", "dropped")
	n.CreateTable(t, "a", "busy")
	before := n.NewestPointInTime(t)
	n.RunAll(t, "table drop a.dropped --yes")
	for range 15 {
		var large strings.Builder
		for large.Len() < 200_000 {
			large.WriteString(rand.Text())
		}
		n.Post(t, "/v1/default/namespaces/a/tables/busy", `{"requirements":[],"updates":[{"action":"set-properties","updates":{"k":"`+large.String()+`"}}]}`)
	}
	cut := regexp.MustCompile(`^drop 7d .* commit \w+ \(history --max-mb\)$`)
	await.True(t, "the size limit in the undo window", func() bool { return cut.MatchString(undoWindow(t, n, "default")) })
	n.Expect(t, clitest.ExitFailed, "undo a --yes --to "+before, "before the oldest one")
	n.Expect(t, clitest.ExitDone, "table undrop a.dropped")
	if got := undoWindow(t, n, "quiet"); !strings.HasSuffix(got, "commit 7d (history --max-age)") {
		t.Errorf("the quiet warehouse has the window %q", got)
	}
}
