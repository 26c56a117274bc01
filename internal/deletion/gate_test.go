package deletion_test

import (
	"testing"

	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/deletion"
	"github.com/floeberg/floeberg/test/helpers/fsmtest"
)

// After a revert, deletions must be on hold, even at a command version at which a revert skips no revisions. Package maintenance tests the
// other holds with real deletions.
func TestRevertHoldsDeletionsBeforeRevisionsCanBeSkipped(t *testing.T) {
	t.Parallel()
	log := fsmtest.NewLogAt(t, command.SkipVersion-1)
	log.Put(t, state.MaintenanceSettingsKey(), &state.MaintenanceSettings{Paused: true, Revert: &state.Revert{}})
	v, err := log.State()
	if err != nil {
		t.Fatal(err)
	}
	defer v.Close()
	for _, maintenance := range []bool{false, true} {
		if hold, err := deletion.Check(v, deletion.Request{Warehouse: "w", Maintenance: maintenance}); hold == nil || hold.Code != deletion.Restored {
			t.Errorf("maintenance %t: got the hold %v, %v", maintenance, hold, err)
		}
	}
}
