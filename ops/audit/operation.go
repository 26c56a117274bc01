package audit

import (
	"slices"
	"strings"
)

// Mode names a variant of an operation, such as a DropTable with purge.
type Mode string

// The modes. In addition, Grant and RevokeGrant use the grant's level as their mode, and operations on restrictions use
// "mask" or "filter".
const (
	// Purge is a DropTable that also deletes the table's files.
	Purge Mode = "purge"
	// Overwrite is a RegisterTable that replaces a table of that name, if there is one.
	Overwrite Mode = "overwrite"
	// Staged is a CreateTable that only prepares the table: a later CommitTable creates it.
	Staged Mode = "staged"
	// DryRun is a CloneTable that only checks.
	DryRun Mode = "dry run"
	// Logins is a RevokeGrant that ends all logins of a user, who is offboarded.
	Logins Mode = "logins"
)

// changeActions lists the actions that indicate a change. Records from older binaries have no Operation, so they are classified with this
// list.
var changeActions = strings.Fields(`
	CreateNamespace UpdateNamespace DropNamespace
	CreateTable RegisterTable CommitTable RenameTable DropTable UnregisterTable RebuildTable
	CreateView RegisterView ReplaceView RenameView DropView
	ManageLabels CreateWarehouse ManageWarehouse ManageKeys ManagePolicies ManageCluster ManageSecrets
	CreateBackup VerifyBackup RestoreBackup CancelTask`)

// Actions returns the valid values of Query.Action, sorted. They are the operations, and the given actions of policies.
func Actions[Action ~string](ofPolicies []Action) []string {
	out := Operations()
	for _, action := range ofPolicies {
		out = append(out, string(action))
	}
	slices.Sort(out)
	return slices.Compact(out)
}

// Operations returns all values of Record.Operation. Each route that changes something uses one of them. Stored records
// contain these names, so a name is never changed or removed.
func Operations() []string {
	return strings.Fields(`
		CreateNamespace UpdateNamespace DropNamespace
		CreateTable CloneTable RegisterTable CommitTable RenameTable DropTable UnregisterTable RebuildTable AddFolders ReleaseFolder
		CreateView RegisterView ReplaceView RenameView DropView
		ChangeLabels RemoveLabels CreateRestriction DropRestriction DropRecordedRename
		Undrop Undo ReleaseHold SetHistory ForgetHistory
		MaintainTable SetMaintenance MeasureUsage
		CreateWarehouse UpdateWarehouse DeleteWarehouse
		CreateKey UpdateKey RotateKey RevokeKey
		ConfirmLogin DenyLogin CreateLoginToken Logout
		PutPolicies RollbackPolicies Grant RevokeGrant
		JoinCluster LeaveCluster RemoveMember PromoteMember DemoteMember TransferLeadership FinishUpgrade SetTime KeepCluster ActivateCluster SetLogLevel
		InstallGossipKey UseGossipKey RemoveGossipKey RotateSecrets CreateJoinToken RevokeJoinToken ChangeConfig RollbackConfig
		CreateBackup VerifyBackup RestoreBackup
		CancelTask`)
}

// ToWord returns the preposition to display between a record's Object and To: "to", "from" or "on".
func (r *Record) ToWord() string {
	if r.Operation == "RevokeGrant" {
		return "from"
	}
	if r.To != nil && r.To.Kind == KindColumn {
		return "on"
	}
	return "to"
}
