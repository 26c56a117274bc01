package audit

import "strings"

// Mode distinguishes a change from the plain form of its operation.
type Mode string

// The modes. A Grant or RevokeGrant has its level as the mode. A restriction has mask or filter.
const (
	// Purge is a DropTable that also deletes the table's files.
	Purge Mode = "purge"
	// Overwrite is a RegisterTable that replaces a table of that name, if there is one.
	Overwrite Mode = "overwrite"
	// Staged is a CreateTable that only prepares the table: a later CommitTable creates it.
	Staged Mode = "staged"
)

// changeActions are the actions of the changes in records of older binaries, which have no operation.
var changeActions = strings.Fields(`
	CreateNamespace UpdateNamespace DropNamespace
	CreateTable RegisterTable CommitTable RenameTable DropTable UnregisterTable RebuildTable
	CreateView RegisterView ReplaceView RenameView DropView
	ManageLabels CreateWarehouse ManageWarehouse ManageKeys ManagePolicies ManageCluster ManageSecrets
	CreateBackup VerifyBackup RestoreBackup CancelTask`)

// Operations returns the verbs of changes. Each route that changes something has one of them. Stored records
// contain the names, so a name is never changed or removed.
func Operations() []string {
	return strings.Fields(`
		CreateNamespace UpdateNamespace DropNamespace
		CreateTable RegisterTable CommitTable RenameTable DropTable UnregisterTable RebuildTable AddFolders ReleaseFolder
		CreateView RegisterView ReplaceView RenameView DropView
		ChangeLabels RemoveLabels CreateRestriction DropRestriction
		Undrop Undo SetHistory ForgetHistory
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

// ToWord returns the word that stands between the object of a record and its field To.
func (r *Record) ToWord() string {
	if r.Operation == "RevokeGrant" {
		return "from"
	}
	if r.To != nil && r.To.Kind == KindColumn {
		return "on"
	}
	return "to"
}
