package authz

// Action is an operation on a resource. Stored policies contain the names of actions, so these names must never change.
type Action string

// The actions.
const (
	ActionGetConfig       Action = "GetConfig"
	ActionListWarehouses  Action = "ListWarehouses"
	ActionShowWarehouse   Action = "ShowWarehouse"
	ActionListNamespaces  Action = "ListNamespaces"
	ActionLoadNamespace   Action = "LoadNamespace"
	ActionListTables      Action = "ListTables"
	ActionLoadTable       Action = "LoadTable"
	ActionCreateNamespace Action = "CreateNamespace"
	ActionUpdateNamespace Action = "UpdateNamespace"
	ActionDropNamespace   Action = "DropNamespace"
	ActionCreateTable     Action = "CreateTable"
	ActionCommitTable     Action = "CommitTable"
	ActionDropTable       Action = "DropTable"
	ActionRegisterTable   Action = "RegisterTable"
	ActionUnregisterTable Action = "UnregisterTable"
	ActionRenameTable     Action = "RenameTable"
	ActionReportMetrics   Action = "ReportMetrics"
	ActionListReports     Action = "ListReports"
	ActionVerifyTable     Action = "VerifyTable"
	ActionRebuildTable    Action = "RebuildTable"
	ActionMaintainTable   Action = "MaintainTable"
	ActionRunWorker       Action = "RunWorker"
	ActionManageLabels    Action = "ManageLabels"
	ActionLoadDropped     Action = "LoadDropped"
	ActionListViews       Action = "ListViews"
	ActionLoadView        Action = "LoadView"
	ActionCreateView      Action = "CreateView"
	ActionReplaceView     Action = "ReplaceView"
	ActionDropView        Action = "DropView"
	ActionRegisterView    Action = "RegisterView"
	ActionRenameView      Action = "RenameView"
	ActionListTasks       Action = "ListTasks"
	ActionCancelTask      Action = "CancelTask"
	ActionListBackups     Action = "ListBackups"
	ActionCreateBackup    Action = "CreateBackup"
	ActionVerifyBackup    Action = "VerifyBackup"
	ActionRestoreBackup   Action = "RestoreBackup"
	ActionListKeys        Action = "ListKeys"
	ActionManageKeys      Action = "ManageKeys"
	ActionShowCluster     Action = "ShowCluster"
	ActionManageCluster   Action = "ManageCluster"
	ActionCreateWarehouse Action = "CreateWarehouse"
	ActionManageWarehouse Action = "ManageWarehouse"
	ActionShowPolicies    Action = "ShowPolicies"
	ActionManagePolicies  Action = "ManagePolicies"
	ActionShowSecrets     Action = "ShowSecrets"
	ActionManageSecrets   Action = "ManageSecrets"
	ActionDecideForUsers  Action = "DecideForUsers"
	ActionImpersonateUser Action = "ImpersonateUser"
	ActionActAsEngine     Action = "ActAsEngine"
	ActionReadAudit       Action = "ReadAudit"
	ActionShowGrants      Action = "ShowGrants"
	ActionManageGrants    Action = "ManageGrants"
)

// Class groups actions by what they affect, so that a rule can cover all actions of a class,
// including new ones.
type Class uint8

// The classes.
const (
	// ClassNone is the class of unknown actions.
	ClassNone Class = iota
	// ClassRead reads the catalog.
	ClassRead
	// ClassWrite changes namespaces, tables and views.
	ClassWrite
	// ClassManage manages the cluster, warehouses and keys.
	ClassManage
	// ClassAudit reads the audit log.
	ClassAudit
	// ClassGrant lists and changes grants. It is separate from ClassManage, because a principal that may change grants can give
	// itself all other permissions.
	ClassGrant
)

// Class returns the action's class, or ClassNone if the action is unknown.
func (a Action) Class() Class {
	switch a {
	case ActionGetConfig, ActionListWarehouses, ActionShowWarehouse, ActionListNamespaces, ActionLoadNamespace,
		ActionListTables, ActionLoadTable,
		ActionReportMetrics, ActionVerifyTable, ActionListViews, ActionLoadView:
		return ClassRead
	case ActionCreateNamespace, ActionUpdateNamespace, ActionDropNamespace,
		ActionCreateTable, ActionCommitTable, ActionDropTable, ActionRegisterTable, ActionUnregisterTable,
		ActionRenameTable, ActionCreateView, ActionReplaceView, ActionDropView, ActionRegisterView,
		ActionRenameView:
		return ClassWrite
	case ActionListKeys, ActionManageKeys, ActionShowCluster, ActionManageCluster, ActionCreateWarehouse, ActionManageWarehouse, ActionRebuildTable, ActionListReports, ActionManageLabels, ActionLoadDropped,
		ActionDecideForUsers, ActionImpersonateUser, ActionActAsEngine,
		ActionMaintainTable, ActionRunWorker, ActionListTasks, ActionCancelTask, ActionListBackups, ActionCreateBackup, ActionVerifyBackup, ActionRestoreBackup,
		ActionShowPolicies, ActionManagePolicies, ActionShowSecrets, ActionManageSecrets:
		return ClassManage
	case ActionReadAudit:
		return ClassAudit
	case ActionShowGrants, ActionManageGrants:
		return ClassGrant
	}
	return ClassNone
}
