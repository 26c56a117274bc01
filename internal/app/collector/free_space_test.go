package collector_test

import (
	"errors"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/internal/app/collector"
)

func TestFreeSpace(t *testing.T) {
	t.Parallel()
	const full, fine = "disk-full c, shared by b", "shared by b"
	synctest.Test(t, func(t *testing.T) {
		next := make(chan int64, 1)
		g := newGroup(nil, collector.FreeSpace("c", "/data", func(string) (int64, error) {
			free := <-next
			if free < 0 {
				return 0, errors.New("unreadable")
			}
			return free, nil
		}))
		g.want(t, fine) // the disk hangs
		next <- 0
		synctest.Wait()
		for free, want := range map[int64]string{0: full, 3e6: full, 100e6 - 1: full, 100e6: fine, -1: "check-failed c, shared by b"} {
			next <- free
			g.want(t, want)
		}
	})
}

// A full disk makes the audit log and the Raft log fail. The status must begin with the cause.
func TestFullDiskIsTheFirstProblem(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		g := newGroup(nil, collector.FreeSpace("c", "/data", func(string) (int64, error) { return 3e6, nil }))
		status := &management.ClusterStatus{Members: []management.Member{{ID: "c"}}}
		g.nodes["a"].Complete(t.Context(), status, local.Problems("another critical problem"))
		worst := status.WorstProblem()
		if worst.Severity != management.SeverityCritical || !strings.Contains(worst.Message, "node c has only 3 MB free in /data") {
			t.Errorf("the problems are %+v", status.Problems)
		}
		if status.Members[0].DegradedBy != "disk-full" {
			t.Errorf("the member is %+v", status.Members[0])
		}
	})
}
