package restore_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/ops/restore"
	"github.com/floeberg/floeberg/test/helpers/clustertest"
)

func TestRestoreNamesTheSettingsThatWentBack(t *testing.T) {
	t.Parallel()
	clustertest.Run(t, func(t *testing.T) {
		o := newSource(t, nil)
		change := func(version uint64, names ...string) uint64 {
			record := &state.SettingsVersion{Version: version, Id: fmt.Sprint(version), Changed: names}
			return write(t, o.c.Node(0), putRecord(t, state.SettingsKey(version), record)).Index
		}
		first := o.snapshot()
		change(1, "s3-region")
		change(2, "oidc-issuer")
		write(t, o.c.Node(0), command.DeleteKey(state.SettingsKey(1)))
		second := o.snapshot()
		change(3, "token-lifetime", "oidc-groups-map")
		o.log(second.Index+1, change(4, "oidc-groups-map"))

		for want, q := range map[string]restore.Request{
			"changes of oidc-groups-map, oidc-issuer, token-lifetime, possibly others": {Snapshot: first.ID},
			"changes of oidc-groups-map, token-lifetime":                               {},
			"set them again": {ToEnd: true},
		} {
			c := single(t)
			r := o.restorer(c, 0, o.place())
			q.ID, q.ClusterID = "op", o.clusterID()
			if _, err := r.Start(t.Context(), q); err != nil {
				t.Fatal(err)
			}
			if steps := strings.Join(awaitEnd(t, c, r, "op").LeftToDo, "\n"); !strings.Contains(steps, want+"\n") {
				t.Errorf("%+v: the steps lack %q:\n%s", q, want, steps)
			}
		}
	})
}
