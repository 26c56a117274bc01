package audit

import "strings"

// Operations returns the verbs of changes. Each route that changes something has one of them. Stored records
// contain the names, so a name is never changed or removed.
func Operations() []string {
	return strings.Fields(`
		CreateNamespace UpdateNamespace DropNamespace
		CreateTable RegisterTable CommitTable RenameTable DropTable UnregisterTable RebuildTable ReleaseFolder
		CreateView RegisterView ReplaceView RenameView DropView
		ChangeLabels RemoveLabels
		CreateWarehouse UpdateWarehouse DeleteWarehouse
		CreateKey RotateKey RevokeKey
		PutPolicies RollbackPolicies
		JoinCluster LeaveCluster RemoveMember PromoteMember DemoteMember TransferLeadership FinishUpgrade SetLogLevel
		InstallGossipKey UseGossipKey RemoveGossipKey RotateSecrets
		CreateBackup VerifyBackup RestoreBackup
		CancelTask`)
}
