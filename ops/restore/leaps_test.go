package restore_test

import (
	"io"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/ops/restore"
	"github.com/floeberg/floeberg/test/helpers/clustertest"
)

// If the clocks were ahead for a while, commits from that period have timestamps that are too late. A restore to a time within that period
// would omit commits that really happened earlier, so it is refused.
func TestTimeWithinALeapIsRefused(t *testing.T) {
	t.Parallel()
	clustertest.Run(t, func(t *testing.T) {
		o := newSource(t, nil)
		setTime := func(offset time.Duration) {
			t.Helper()
			<-time.After(time.Second)
			if _, err := o.c.Node(0).Propose(t.Context(), &command.Transaction{SetTime: &command.SetTime{OffsetMs: offset.Milliseconds()}}); err != nil {
				t.Fatal(err)
			}
		}
		first := o.snapshot()
		setTime(2 * time.Hour)
		o.tables(0, 2)
		<-time.After(time.Second)
		q := restore.Request{ID: "op", ClusterID: o.clusterID(), ToTime: time.Now()}
		setTime(0)
		o.log(first.Index, o.snapshot().Index)
		_, err := restore.Write(t.Context(), o.place(), &state.Cluster{Id: "new"}, q, filepath.Join(t.TempDir(), "replay"), io.Discard)
		if checkError(t, "a time within the leap", err, restore.ErrOutOfRange); err == nil || !strings.Contains(err.Error(), "--to-index") {
			t.Errorf("the error is %v", err)
		}
	})
}
