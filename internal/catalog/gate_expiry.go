package catalog

import (
	"context"
	"slices"
	"strconv"
	"time"

	"github.com/floeberg/floeberg/internal/base/timetext"
	"github.com/floeberg/floeberg/internal/catalog/metadata"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/inherit"
	"github.com/floeberg/floeberg/internal/ledger"
)

// checkExpiry refuses a client's commit that removes snapshots which the table's settings keep. An engine doesn't see inherited settings,
// and deletes the files of the snapshots right after such a commit.
func (p *plan) checkExpiry(_ context.Context, d *draft) error {
	if d.byMaintenance { // It obeys the same settings, and also those of each branch.
		return nil
	}
	err := p.requireExpired(d.id, d.base, d.table, d.changes)
	if d.record.Source != nil && ledger.KindOf(err) == ledger.KindInvalid { // A clone can't follow the advice to set gc.enabled.
		return ledger.Refuse(ledger.KindInvalid, "Cannot expire snapshots of table %s: it is a clone, so they have the files of its source. "+
			"To free their space, drop the clone, or clone its source again with --replace", d.id)
	}
	return err
}

// requireExpired refuses the changes from base to t if they remove a snapshot that must stay.
func (p *plan) requireExpired(id Identifier, base, t *iceberg.Table, changes iceberg.Changes) error {
	if !slices.ContainsFunc(changes.Delete, func(key iceberg.PartKey) bool { return key.List == iceberg.Snapshots }) {
		return nil
	}
	chain, err := p.chain(id.Namespace, t)
	if err != nil {
		return err
	}
	if gc := chain.Get(inherit.GCEnabled); !gc.IsTrue() {
		return ledger.Refuse(ledger.KindInvalid, "Cannot expire snapshots of table %s: %s has %s=false, so other tables may need their files. "+
			"If none does, set %[3]s=true on the table", id, p.levelOf(gc), gc.Name)
	}
	age := chain.Get(inherit.MaxSnapshotAge)
	isInherited := age.Origin == inherit.FromNamespace || age.Origin == inherit.FromWarehouse
	if !isInherited {
		return nil
	}
	newest, err := t.NewestRemoved(base)
	if err != nil || newest == nil {
		return metadata.Refusal(err)
	}
	keptMs, _ := strconv.ParseInt(age.Value, 10, 64) // An invalid value keeps nothing. Maintenance reports it.
	ageMs := max(int64(p.nowMs())-newest.TimestampMs, 0)
	if ageMs >= keptMs {
		return nil
	}
	return ledger.Refuse(ledger.KindInvalid, "Cannot expire snapshot %d of table %s: it is only %s old, and %s has %s=%s. "+
		"Expire only older snapshots, leave expiry to the catalog's maintenance, or set %[5]s on the table",
		newest.ID, id, timetext.FormatDuration(time.Duration(ageMs/1000)*time.Second), p.levelOf(age), age.Name, age.Value)
}

// levelOf names the table, namespace or warehouse that sets a property, for messages.
func (p *plan) levelOf(s inherit.Setting) string {
	switch s.Origin {
	case inherit.FromNamespace:
		return "namespace " + Namespace(s.Namespace).String()
	case inherit.FromWarehouse:
		return "warehouse " + p.wh.Name
	default:
		return "the table"
	}
}
