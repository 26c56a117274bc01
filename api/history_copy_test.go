package api_test

import (
	"testing"
	"time"

	"github.com/floeberg/floeberg/api/management"
)

// A backup contains a dropped table that waits for its purge. After the backup was taken, the original cluster undropped the table and
// committed to it. The backup is then restored into another cluster. The restored cluster must not purge that table.
func TestCopyPurgesNoTableThatItsOriginalHasBroughtBack(t *testing.T) {
	t.Parallel()
	l := newSharedLake(t)
	l.create("n.t", "")
	l.loseCommit("n.t")
	l.do(204, "DELETE", tableAt("n.t")+"?purgeRequested=true", nil)
	l.becomeRestored(time.Now().Add(time.Minute))
	l.refused(422, "newer metadata file", "POST", ownPath+"/purge", management.PurgeNow{Path: levels("n.t")})
	l.wantHeldThenCancelled()
}
