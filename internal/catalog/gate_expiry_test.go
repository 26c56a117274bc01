package catalog

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/inherit"
	"github.com/floeberg/floeberg/internal/ledger"
)

// addingSnapshot returns the update that adds a snapshot of the given age.
func (g *gateSite) addingSnapshot(id int, age time.Duration) string {
	list := g.write(g.t, fmt.Sprintf("t/%d.avro", id), nil)
	return fmt.Sprintf(`{"action":"add-snapshot","snapshot":{"snapshot-id":%d,"sequence-number":%[1]d,"timestamp-ms":%d,"manifest-list":%q}}`,
		id, time.Now().Add(-age).UnixMilli(), list)
}

func expiring(ids string) string { return `{"action":"remove-snapshots","snapshot-ids":[` + ids + `]}` }

func TestClientsExpireOnlyWhatTheSettingsAllow(t *testing.T) {
	t.Parallel()
	const oneDay = "86400000"
	noGC, keepsADay := map[string]string{inherit.GCEnabled: "false"}, map[string]string{inherit.MaxSnapshotAge: oneDay}
	// Snapshot 1 is two days old, and snapshot 2 one hour.
	for name, test := range map[string]struct {
		warehouse, namespace map[string]string
		own, ids, refusal    string
	}{
		"no setting":                 {ids: "1,2"},
		"own gc":                     {own: setting(inherit.GCEnabled, "false"), ids: "1", refusal: "the table has gc.enabled=false"},
		"gc of the warehouse":        {warehouse: noGC, ids: "1", refusal: "warehouse default has gc.enabled=false"},
		"gc of the namespace":        {namespace: noGC, ids: "1", refusal: "namespace ns has gc.enabled=false"},
		"own gc wins":                {warehouse: noGC, own: setting(inherit.GCEnabled, "true"), ids: "1,2"},
		"unknown snapshot":           {warehouse: noGC, ids: "77"},
		"old enough":                 {warehouse: keepsADay, ids: "1"},
		"age of the warehouse":       {warehouse: keepsADay, ids: "1,2", refusal: "warehouse default has history.expire.max-snapshot-age-ms=" + oneDay},
		"age of the namespace":       {namespace: keepsADay, ids: "2", refusal: "Cannot expire snapshot 2 of table ns.t"},
		"the namespace's age wins":   {warehouse: keepsADay, namespace: map[string]string{inherit.MaxSnapshotAge: "1000"}, ids: "1,2"},
		"the engine sees an own age": {warehouse: keepsADay, own: setting(inherit.MaxSnapshotAge, oneDay), ids: "1,2"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			g := newGateSite(t, "t")
			g.put(state.WarehouseKey("default"), &state.Warehouse{Name: "default", Root: g.root, Properties: test.warehouse})
			_, err := g.c.UpdateNamespaceProperties(g.ctx(), g.change(), "", g.id.Namespace, nil, test.namespace)
			g.must(err)
			g.must(g.createTable(test.own, g.addingSnapshot(1, 48*time.Hour), g.addingSnapshot(2, time.Hour)))
			err = g.commitTable(expiring(test.ids))
			if test.refusal == "" {
				g.must(err)
				return
			}
			wantKind(t, err, ledger.KindInvalid)
			if !strings.Contains(err.Error(), test.refusal) {
				t.Errorf("got %v, want a refusal with %q", err, test.refusal)
			}
			_, err = g.c.CommitTransaction(g.ctx(), g.change(), "", []CommitTable{commit(t, g.id, `[]`, g.list(expiring(test.ids)))})
			wantKind(t, err, ledger.KindInvalid)
		})
	}
}

func TestRefusedExpiryFailsNoOtherAppendOfItsBatch(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	c := s.node()
	mustNamespace(t, c, "ns")
	a := s.appendable(c, 2, "t")
	if _, err := c.CommitTable(t.Context(), ledger.Change{}, "", setProperty(t, a.id, inherit.GCEnabled, "false")); err != nil {
		t.Fatal(err)
	}
	a.append(c, a.seen(c), 1)
	a.append(c, a.seen(c), 2)
	seen := a.seen(c)
	send := func(req CommitTable) chan error {
		outcome := make(chan error, 1)
		go func() {
			_, err := c.CommitTable(t.Context(), ledger.Change{}, "", req)
			outcome <- err
		}()
		return outcome
	}
	proposed, resume := make(chan struct{}), make(chan struct{})
	s.log.ahead(func(*command.Transaction) {
		close(proposed)
		<-resume
	})
	first := send(a.onto(seen, 3))
	<-proposed
	expiry, plain := send(rewritten(t, a.onto(seen, 4), `"updates":[`, `"updates":[`+expiring("1")+",")), send(a.onto(seen, 5))
	awaitWaiting(t, c, 2)
	close(resume)
	if <-expiry == nil {
		t.Error("an append has removed a snapshot")
	}
	for _, outcome := range []chan error{first, plain} {
		if err := <-outcome; err != nil {
			t.Error(err)
		}
	}
	a.check(c, 1, 2, 3, 5)
}
