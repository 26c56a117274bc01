package maintenance_test

import (
	"testing"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/internal/maintenance"
	"github.com/floeberg/floeberg/internal/tasks"
	"github.com/floeberg/floeberg/internal/warehouse"
	"github.com/floeberg/floeberg/test/helpers/clonetest"
)

// cloneWithOwnFile clones the table t into a new warehouse dev with the given properties, and writes a data file into the clone's directory.
func (l *lake) cloneWithOwnFile(properties map[string]string) {
	l.t.Helper()
	l.log.Put(l.t, state.WarehouseKey("dev"), &state.Warehouse{
		Name: "dev", Root: l.root + "/dev", PurgeDelayMs: warehouse.NoPurgeDelayMs, Maintenance: "all", Properties: properties,
	})
	l.write(clonetest.Clone(l.t, l.cat, "default", "dev", ident("t")).Location+"/data/own.parquet", nil)
}

func TestCloneIsNeverMaintained(t *testing.T) {
	t.Parallel()
	inLake(t, func(t *testing.T, l *lake) {
		l.withoutDelay()
		l.overwrite("")
		l.cloneWithOwnFile(nil)
		l.pass(6 * day)
		all := l.files()
		for _, req := range []maintenance.Request{{}, {Force: true, Adopt: true}, {Rewrite: true}} {
			req.Identifier = ident("t")
			task, err := l.schedule.Start(t.Context(), ledger.Change{}, "dev", req)
			l.check(err)
			results := l.await("to be done", func(i tasks.Info) bool { return i.ID == task.ID && i.Status == tasks.Done }).Results
			if len(results) == 0 {
				t.Error("the run has no result")
			}
			for _, result := range results {
				l.contains(result.Outcome+": "+result.Message, "skipped: ", "is a clone")
			}
		}
		l.wantFiles(all)
	})
}

func TestPurgeOfACloneEmptiesOnlyItsOwnDirectory(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		properties map[string]string
		purge      bool
	}{
		"purge":                       {nil, true},
		"inherited gc.enabled is off": {map[string]string{"gc.enabled": "false"}, true},
		"purge on drop":               {map[string]string{"floeberg.purge-on-drop": "true"}, false},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			inLake(t, func(t *testing.T, l *lake) {
				l.overwrite("")
				ofSource := l.files()
				l.cloneWithOwnFile(tc.properties)
				l.try(l.cat.DropTable(t.Context(), ledger.Change{}, "dev", ident("t"), tc.purge))
				l.trimAfter(30 * day)
				l.trimAfter(30 * day)
				l.wantFiles(ofSource)
			})
		})
	}
}
