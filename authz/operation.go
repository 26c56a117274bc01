package authz

import (
	"errors"
	"fmt"
	"slices"

	"github.com/floeberg/floeberg/authz/restriction"
)

// Operation is a change that several entry points offer, or that needs several permissions.
type Operation string

// The operations.
const (
	OpCreate   Operation = "create"
	OpRegister Operation = "register"
	OpUpdate   Operation = "update"
	// OpChangeInherited is part of an update of a namespace. A retention or purge on drop deletes the files of all tables below it,
	// also of hidden ones, so it needs the same permission as OpPurge.
	OpChangeInherited Operation = "change inherited properties of"
	// OpChangeRetention is part of a commit or a creation. Its preview has the table's partitions and counts.
	OpChangeRetention Operation = "change the row retention of"
	// OpRemoveSchemas is part of a commit. Old schemas keep a renamed column masked.
	OpRemoveSchemas Operation = "remove schemas of"
	OpRename        Operation = "rename"
	// OpDrop also covers overwriting a table and releasing one of its directories. After each, another table can claim the files.
	OpDrop       Operation = "drop"
	OpUnregister Operation = "unregister"
	// OpPurge skips the purge delay, which protects from principals that may only drop.
	OpPurge Operation = "purge"
	// OpRestore gives a name to an object of the history, by an undrop or an undo.
	OpRestore Operation = "restore"
	// OpRevert gives an object its earlier metadata or properties, by an undo.
	OpRevert Operation = "revert"
	// OpOperate is any other work on a table that names its files or commits to it, but reads no rows: verify, export, set properties.
	OpOperate Operation = "operate"
	// opRestoreAs is OpRestore with another name than the object's last one.
	opRestoreAs Operation = "restore and rename"
)

// rule says on which resource a permission is needed, and when.
type rule uint8

const (
	onObject rule = iota
	// onParent is the parent of the new name.
	onParent
	// onParentUnlessOwner accepts the owner of the new name instead, unless a policy forbids the action.
	onParentUnlessOwner
	// onName is any object that already has the new name, because a conflict would reveal that object.
	onName
	// unrestricted refuses a principal that has a row filter or a mask on the object, unless it may drop them all (Binding). These
	// apply by name, so the same files could have none under another name.
	unrestricted
	// ifNewOwner is like onObject, but applies only if a move to another namespace would make the principal the owner
	// through its grants. The principal could then purge the object. A rename within a namespace is exempt, because dbt
	// replaces tables in this way.
	ifNewOwner
)

type needs []struct {
	action Action
	rule   rule
}

var (
	entryName  = needs{{ActionLoadTable, onName}, {ActionLoadView, onName}}
	leaveTable = needs{{ActionRenameTable, onObject}, {ActionLoadTable, onObject}, {ActionLoadTable, unrestricted}}
	leaveView  = needs{{ActionRenameView, onObject}, {ActionLoadView, onObject}, {ActionLoadView, unrestricted}}
	keepOwners = needs{{ActionManageGrants, ifNewOwner}}

	createTable = slices.Concat(needs{{ActionCreateTable, onParent}}, entryName)
	createView  = slices.Concat(needs{{ActionCreateView, onParent}}, entryName)

	restoreNamespace = needs{{ActionCreateNamespace, onParentUnlessOwner}, {ActionLoadNamespace, onName}}
	restoreTable     = slices.Concat(needs{{ActionCreateTable, onParentUnlessOwner}}, entryName)
	restoreView      = slices.Concat(needs{{ActionCreateView, onParentUnlessOwner}}, entryName)
)

// permissions is the table of permissions, for all entry points. They are checked in this order.
var permissions = map[Kind]map[Operation]needs{
	KindWarehouse: {
		OpCreate: {{ActionCreateWarehouse, onParent}, {ActionShowWarehouse, onName}},
	},
	KindNamespace: {
		OpCreate:          {{ActionCreateNamespace, onParent}, {ActionLoadNamespace, onName}},
		OpUpdate:          {{ActionUpdateNamespace, onObject}},
		OpChangeInherited: {{ActionLoadDropped, onObject}},
		OpDrop:            {{ActionDropNamespace, onObject}},
		OpRevert:          {{ActionUpdateNamespace, onObject}},
		OpRestore:         restoreNamespace,
		opRestoreAs:       slices.Concat(restoreNamespace, keepOwners),
	},
	KindTable: {
		OpCreate:          createTable,
		OpRegister:        slices.Concat(needs{{ActionRegisterTable, onParent}}, entryName),
		OpUpdate:          {{ActionCommitTable, onObject}},
		OpChangeRetention: {{ActionMaintainTable, onObject}, {ActionLoadTable, unrestricted}},
		OpRemoveSchemas:   {{ActionLoadTable, unrestricted}},
		OpRename:          slices.Concat(leaveTable, createTable, keepOwners),
		OpDrop:            {{ActionDropTable, onObject}, {ActionLoadTable, unrestricted}},
		OpUnregister:      {{ActionUnregisterTable, onObject}, {ActionLoadTable, unrestricted}},
		OpPurge:           {{ActionDropTable, onObject}, {ActionLoadDropped, onObject}, {ActionLoadTable, unrestricted}},
		OpOperate:         {{ActionLoadTable, unrestricted}},
		OpRevert:          {{ActionCommitTable, onObject}, {ActionLoadTable, unrestricted}},
		OpRestore:         slices.Concat(restoreTable, needs{{ActionLoadTable, unrestricted}}),
		opRestoreAs:       slices.Concat(restoreTable, leaveTable, keepOwners),
	},
	KindView: {
		OpCreate:    createView,
		OpRegister:  slices.Concat(needs{{ActionRegisterView, onParent}}, entryName),
		OpUpdate:    {{ActionReplaceView, onObject}, {ActionLoadView, unrestricted}},
		OpRename:    slices.Concat(leaveView, createView, keepOwners),
		OpDrop:      {{ActionDropView, onObject}, {ActionLoadView, unrestricted}},
		OpRevert:    {{ActionReplaceView, onObject}, {ActionLoadView, unrestricted}},
		OpRestore:   slices.Concat(restoreView, needs{{ActionLoadView, unrestricted}}),
		opRestoreAs: slices.Concat(restoreView, leaveView, keepOwners),
	},
}

// Checker makes the decisions of one entry point about one principal.
type Checker interface {
	// Decide returns a decision without recording it.
	Decide(action Action, on Resource) (Decision, error)
	// Require returns an error unless the action is allowed. If hide is false, the error must not say "not found".
	Require(action Action, on Resource, hide bool) (Decision, error)
	// RequireUnrestricted returns an error if the principal has a row filter or a mask on a table or view. An entry point
	// whose operations return no rows counts only those that are Binding.
	RequireUnrestricted(table Resource) error
}

// Binding returns the restrictions of a table or view that the principal may not drop. The others don't keep it from operating the
// object. A restriction of a policy always binds, and so does a rule on a name above those that the principal owns.
func Binding(c Checker, object Resource, set restriction.Set) (binding restriction.Set, _ error) {
	for _, r := range set {
		var drops Decision
		if r.IsRule {
			on := RuledOn(r.Scope)
			if on.Kind == KindTable {
				on.Kind = object.Kind
			}
			if on.Is(object) {
				on = object // A dropped object brings its labels.
			}
			var err error
			if drops, err = c.Decide(ActionManageGrants, on); err != nil {
				return set, err
			}
		}
		if !drops.Allowed {
			binding = append(binding, r)
		}
	}
	return binding, nil
}

// Change is an operation on an object.
type Change struct {
	Operation Operation
	// From and To are the object's names before and after the change.
	From, To Resource
}

// On returns the operation on an object that has only one name.
func (op Operation) On(object Resource) Change { return Change{op, object, object} }

// Move returns the operation on an object that gets another name.
func (op Operation) Move(from, to Resource) Change { return Change{op, from, to} }

// Check returns the checker's error for the first permission that is missing. It denies an operation that is not in the table.
func (ch Change) Check(c Checker) error {
	op, hide := ch.Operation, ch.Operation != OpRestore // the principal has seen the object in the history
	if op == OpRestore && !ch.From.Is(ch.To) {
		op = opRestoreAs
	}
	all := permissions[ch.From.Kind][op]
	if len(all) == 0 {
		return fmt.Errorf("%w: nobody may %s %s", ErrDenied, op, ch.From)
	}
	granted := false
	for _, need := range all {
		var decision Decision
		var err error
		switch need.rule {
		case onObject:
			decision, err = c.Require(need.action, ch.From, hide)
		case onParent:
			decision, err = c.Require(need.action, ch.To.Parent(), hide)
		case onParentUnlessOwner:
			decision, err = ch.requireParentOrOwner(c, need.action)
		case onName:
			decision, err = c.Require(need.action, ch.holder(need.action), false)
		case unrestricted:
			err = c.RequireUnrestricted(ch.From)
		case ifNewOwner:
			err = ch.requireIfNewOwner(c, need.action, granted)
		}
		if err != nil {
			return err
		}
		granted = granted || (decision.Granted && need.action.Class() == ClassWrite)
	}
	return nil
}

// holder returns the new name as a table or as a view, to match the load action. Tables and views share their names.
func (ch Change) holder(load Action) Resource {
	for _, kind := range []Kind{KindTable, KindView} {
		if load == kind.LoadAction() {
			ch.To.Kind = kind
		}
	}
	return ch.To
}

func (ch Change) requireParentOrOwner(c Checker, create Action) (Decision, error) {
	if creates, err := c.Decide(create, ch.To.Parent()); err == nil && creates.LacksPermit() {
		if owns, err := c.Decide(ActionManageGrants, ch.To); err == nil && owns.Allowed {
			return c.Require(ActionManageGrants, ch.To, false)
		}
	}
	return c.Require(create, ch.To.Parent(), false)
}

func (ch Change) requireIfNewOwner(c Checker, own Action, granted bool) error {
	if slices.Equal(ch.From.Namespace, ch.To.Namespace) {
		return nil
	}
	owns, err := c.Decide(own, ch.To)
	if byGrants := owns.Granted || granted; err != nil || !owns.Allowed || !byGrants {
		return err
	}
	if _, err = c.Require(own, ch.From, false); errors.Is(err, ErrDenied) {
		return fmt.Errorf("%w: its new name would make you its owner; ask an owner to do this, or for the grant own on its namespace", err)
	}
	return err
}
