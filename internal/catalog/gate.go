package catalog

import "context"

// This file is the gate: each new version of a table or view passes it. A rule applies on every route, unless its line names an
// exception and the reason. DESIGN.md says how to add a rule.

// route is a way in which a table or view gets a new version. Routes can be combined into a set.
type route uint8

const (
	byCreate route = 1 << iota // also a staged create, and its commit
	byCommit                   // also appends, transactions, maintenance, and the replacement of a view
	byRegister
	byUndo
)

// versionRule is a rule for drafts of the type D. It may add to the plan, but must change nothing else, because previews run it too.
// It may run twice for one draft.
type versionRule[D any] struct {
	check  func(*plan, context.Context, D) error
	except route
}

var tableRules = []versionRule[*draft]{
	{check: (*plan).checkFormatVersion},
	{check: (*plan).checkClone},
	// A register and an undo bring back properties that were stored before, here or in another catalog.
	{check: (*plan).checkKnownProperties, except: byRegister | byUndo},
	// A register and an undo bring back snapshots whose files exist already. The empty snapshot of an undo has no rows.
	{check: (*plan).checkEncrypted, except: byRegister | byUndo},
	// A register brings the source's own snapshots, and an undo returns to them.
	{check: (*plan).checkNoFork, except: byRegister | byUndo},
	// An undo has checked the permission for each of its steps.
	{check: (*plan).checkRetentionChange, except: byUndo},
	// Values that were stored before, here or in another catalog, never make a request fail. An invalid rule removes no rows.
	{check: (*plan).checkRetentionValues, except: byRegister | byUndo},
	// After a register, maintenance removes no rows until an owner confirms the rule.
	{check: (*plan).checkRetentionColumn, except: byRegister},
	// Values that were stored before, here or in another catalog, never make a request fail.
	{check: (*plan).checkInheritedProperties, except: byRegister | byUndo},
	// A new table and a stored deadline get a blocker instead, so that a job that rebuilds its table does not fail.
	{check: (*plan).checkDeadlineOrphans, except: byCreate | byRegister | byUndo},
	// An undo has checked the permission for each of its steps.
	{check: (*plan).checkDeadlineExtension, except: byUndo},
	// A register and an undo delete no file, and no engine deletes files after them.
	{check: (*plan).checkExpiry, except: byRegister | byUndo},
	// A register has just claimed all directories of the table, which refuses the same paths.
	{check: (*plan).checkMetadataFolder, except: byRegister},
	// A register has checked the memory when it read the file. An undo returns to a size that the table has had.
	{check: (*plan).checkGrowth, except: byRegister | byUndo},
	// An undo needs the permission to read the earlier version without a mask or filter.
	{check: (*plan).checkUsable, except: byUndo},
	{check: (*plan).checkMasksStay},
	{check: (*plan).moveColumnLabels},
	// A commit gives the table no name. If an undo does, plan.settle protects the name.
	{check: (*plan).protectTableName, except: byCommit | byUndo},
}

var viewRules = []versionRule[*viewDraft]{
	{check: (*plan).checkViewOwner},
	// A register and an undo bring back a location that the view had before. Trino's users can ask for neither.
	{check: (*plan).checkEngineViewLocation, except: byRegister | byUndo},
	// A register and an undo bring back properties that were stored before, here or in another catalog.
	{check: (*plan).checkKnownViewProperties, except: byRegister | byUndo},
	// A register has checked the memory when it read the file. An undo returns to a size that the view has had.
	{check: (*plan).checkViewGrowth, except: byRegister | byUndo},
	// An undo needs the permission to read the earlier version without a mask or filter.
	{check: (*plan).checkViewUsable, except: byUndo},
	{check: (*plan).checkViewMasksStay},
	{check: (*plan).moveViewColumnLabels},
	// A replacement gives the view no name. If an undo does, plan.settle protects the name.
	{check: (*plan).protectViewName, except: byCommit | byUndo},
}

// checkedDraft is a draft that has passed all rules. Only plan.check makes one, and only a checkedDraft can be stored.
type checkedDraft struct{ *draft }

// checkedView is like checkedDraft, for a view. Only plan.checkView makes one.
type checkedView struct{ *viewDraft }

// check refuses a table's draft that must not be stored.
func (p *plan) check(ctx context.Context, d *draft) (checkedDraft, error) {
	properties, err := p.chain(d.id.Namespace, d.table)
	if err != nil {
		return checkedDraft{}, err
	}
	d.properties = properties
	if err := applyRules(ctx, p, tableRules, d.route, d); err != nil {
		return checkedDraft{}, err
	}
	return checkedDraft{d}, nil
}

// checkView refuses a view's draft that must not be stored.
func (p *plan) checkView(ctx context.Context, d *viewDraft) (checkedView, error) {
	if err := applyRules(ctx, p, viewRules, d.route, d); err != nil {
		return checkedView{}, err
	}
	return checkedView{d}, nil
}

func applyRules[D any](ctx context.Context, p *plan, rules []versionRule[D], by route, d D) error {
	for _, rule := range rules {
		if rule.except&by != 0 {
			continue
		}
		if err := rule.check(p, ctx, d); err != nil {
			return err
		}
	}
	return nil
}
