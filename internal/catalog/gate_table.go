package catalog

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/base/budget"
	"github.com/floeberg/floeberg/internal/base/usertext"
	"github.com/floeberg/floeberg/internal/catalog/folders"
	"github.com/floeberg/floeberg/internal/catalog/metadata"
	"github.com/floeberg/floeberg/internal/deletion"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/inherit"
	"github.com/floeberg/floeberg/internal/ledger"
)

// This file has the functions of tableRules, except those of row retention.

// checkFormatVersion refuses a new or upgraded table whose format version the warehouse does not allow.
func (p *plan) checkFormatVersion(_ context.Context, d *draft) error {
	version, allowed := d.table.FormatVersion(), int(p.wh.MaxFormatVersion)
	if allowed == 0 || version <= allowed {
		return nil
	}
	isNoUpgrade := d.base != nil && version <= d.base.FormatVersion()
	isRepair := d.base == nil && d.replacesItself() // The version of an unreadable table is unknown.
	if isNoUpgrade || isRepair {
		return nil
	}
	return ledger.Refuse(ledger.KindInvalid, "Invalid format version %d: warehouse %s allows tables up to version %d; "+
		"an administrator can raise that with floeberg warehouse update --max-format-version", version, p.wh.Name, allowed)
}

// checkClone keeps gc.enabled=false on a clone, and refuses to overwrite a clone. An engine with its own keys for the store would otherwise
// delete the source's files.
func (p *plan) checkClone(_ context.Context, d *draft) error {
	if d.replaced != nil && d.replaced.record.Source != nil {
		return ledger.Refuse(ledger.KindInvalid, "Table %s is a clone, and a register can't overwrite it. Drop it first", d.id)
	}
	return requireNoGC(d.id, d.record, d.table)
}

// requireNoGC refuses a version of a clone that lacks gc.enabled=false.
func requireNoGC(id Identifier, rec *state.Table, t *iceberg.Table) error {
	if value, _ := t.Property(inherit.GCEnabled); rec.Source == nil || strings.EqualFold(value, "false") {
		return nil
	}
	return ledger.Refuse(ledger.KindInvalid, "Table %s is a clone, and must keep %s=false, or an engine could delete the files of its source. "+
		"For an ordinary table, drop the clone and create the table anew", id, inherit.GCEnabled)
}

// checkEncrypted refuses a new snapshot without a key-id in a table that asks for encryption. A client that can't encrypt ignores the
// property, so the table would only seem to be encrypted.
func (p *plan) checkEncrypted(_ context.Context, d *draft) error {
	if !d.table.RequiresEncryption() {
		return nil
	}
	snapshot, err := d.table.UnencryptedSince(d.base)
	if err != nil || snapshot == nil {
		return metadata.Refusal(err)
	}
	return ledger.Refuse(ledger.KindUnencrypted, "Cannot add snapshot %d: the table has the property %s, but the client did not encrypt the snapshot. "+
		"Its unencrypted files may remain in the store. %s",
		snapshot.ID, iceberg.PropEncryptionKey, p.encryptionAdvice(d))
}

// encryptionAdvice returns the next step after checkEncrypted has refused a draft.
func (p *plan) encryptionAdvice(d *draft) string {
	const advice = "Use a client that encrypts tables over REST"
	switch {
	case d.base == nil || !d.base.RequiresEncryption():
		return advice + ", or don't set the property"
	case d.base.HasEncryptionKeys():
		return advice
	}
	return fmt.Sprintf("%s. Or, to write unencrypted files, run: floeberg table update --warehouse %s --property %s- %s",
		advice, usertext.ShellWord(p.wh.Name), iceberg.PropEncryptionKey, lastArgument(d.id))
}

// lastArgument returns a table's name as the last argument of a command line.
func lastArgument(id Identifier) string {
	dotted := usertext.Dotted(id.Path())
	if strings.HasPrefix(dotted, "-") { // It would be taken for a flag.
		return "-- " + usertext.ShellWord(dotted)
	}
	return usertext.ShellWord(dotted)
}

// checkNoFork refuses a commit to an imported table whose source still accepts commits, unless it changes only properties. A new schema or a
// rollback would fork the table as an append does, and an engine's expiry would delete the source's files.
func (p *plan) checkNoFork(_ context.Context, d *draft) error {
	if !d.record.Unfenced {
		return nil
	}
	changesMore := func(u iceberg.Update) bool {
		return u.Action() != "set-properties" && u.Action() != "remove-properties"
	}
	isCombinedAppend := d.updates == nil
	if !isCombinedAppend && !slices.ContainsFunc(d.updates, changesMore) {
		return nil
	}
	forks, err := wouldFork(p.View, d.record)
	if err != nil || !forks {
		return err
	}
	return ledger.Refuse(ledger.KindInvalid, "Table %s can't be written yet: it was imported, and its old catalog still accepts commits. "+
		"Move it from a Hive metastore with floeberg import --fence. Otherwise stop the old catalog's writers, repeat the import, "+
		"and run: floeberg table maintain --adopt --warehouse %s %s", d.id.Path(), usertext.ShellWord(p.wh.Name), lastArgument(d.id))
}

// wouldFork reports whether an imported table is neither fenced nor adopted, so that its source would lack a commit here.
func wouldFork(v *state.View, rec *state.Table) (bool, error) {
	if !rec.Unfenced {
		return false, nil
	}
	return deletion.NeedsAdoption(v, rec, true)
}

// WouldFork reports whether t is an import that takes no commit yet. It doesn't ask the leader, because the caller has just read t with the
// consistency that it needs.
func (c *Catalog) WouldFork(ctx context.Context, t *Table) (bool, error) {
	if !t.unfenced {
		return false, nil
	}
	err := c.ledger.WaitApplied(ctx, t.Index)
	if err != nil {
		return false, err
	}
	v, _, err := c.view(ctx, local, t.Warehouse)
	if err != nil {
		return false, err
	}
	defer v.Close()
	return wouldFork(v, &state.Table{Id: t.ID, Unfenced: true})
}

// checkInheritedProperties refuses invalid values of the inheritable properties that a draft sets.
func (p *plan) checkInheritedProperties(_ context.Context, d *draft) error {
	return d.properties.Check(p.View, inherit.SetIn(d.base, d.table))
}

// checkMetadataFolder refuses a draft if its metadata path lies in the location of another table or view. A table can already have such a
// path, because older releases allowed it at registration.
func (p *plan) checkMetadataFolder(_ context.Context, d *draft) error {
	path, _ := d.table.Property(metadata.PropPath)
	if path == "" {
		return nil
	}
	folder, err := p.wh.Confine(path)
	if err == nil && !folders.Contains(d.record.Location, folder) {
		err = p.folders.RequireUnclaimed(folder+"/file", d.record.Id, func(*state.LocationOwner) bool { return true })
	}
	if err != nil {
		return folders.InField(metadata.PropPath, err)
	}
	return nil
}

// checkGrowth refuses a draft that makes a table's metadata too large to change again within the memory limit of a request. Otherwise
// a series of small commits could make the table unchangeable. The memory estimate ignores snapshots, so an append to an existing
// branch is not refused for its snapshot. Old schemas count with their full cost only if the commit changes the schema.
func (p *plan) checkGrowth(ctx context.Context, d *draft) error {
	cost, memory := d.table.ChangeCost(d.updates), budget.Of(ctx)
	if fits := memory.Check(cost) == nil; fits {
		return nil
	}
	if d.base != nil && cost <= d.base.ChangeCost(d.updates) {
		return nil
	}
	return ledger.Refuse(ledger.KindTooLarge, "The table would have too many schemas, properties or references: a change of it would need %d MB, "+
		"and --memory-mb leaves %d MB for one request; raise that setting, or first remove old schemas (the update remove-schemas), properties or references",
		(cost+1<<20-1)>>20, memory.Limit()>>20)
}

// checkUsable refuses new columns with which a mask or filter would lock the caller out.
func (p *plan) checkUsable(_ context.Context, d *draft) error {
	if !d.changesSchemas() {
		return nil
	}
	return p.labelsAndMasks.requireUsable(d.id, TableObject, d.table)
}

// checkMasksStay refuses a draft that lifts a mask or filter by removing old schemas.
func (p *plan) checkMasksStay(_ context.Context, d *draft) error {
	before := p.schemasBefore(d)
	if before == nil {
		return nil
	}
	return p.labelsAndMasks.checkRulesStay(d.id, before, d.table)
}

// moveColumnLabels copies the labels of renamed columns to their new names.
func (p *plan) moveColumnLabels(_ context.Context, d *draft) error {
	before := p.schemasBefore(d)
	if before == nil {
		return nil
	}
	return p.labelsAndMasks.followColumns(d.id, before, d.table)
}

// schemasBefore returns the schemas that a draft changes. It returns nil if the draft changes none, or is of a new table.
func (p *plan) schemasBefore(d *draft) hasSchemaHistory {
	switch {
	case !d.changesSchemas():
		return nil
	case d.replacesItself(): // If these schemas are unreadable, a rule that needs them refuses.
		return storedSchemaHistory{d.replaced.asObject(d.id), p.View}
	case d.base == nil, d.replaced != nil: // Field ids are comparable only within the same table.
		return nil
	}
	return d.base
}

// protectTableName ensures that the labels and masks of a dbt model cover a table that has one of the model's temporary names.
func (p *plan) protectTableName(_ context.Context, d *draft) error {
	return p.labelsAndMasks.protectTemporaryName(d.id)
}
