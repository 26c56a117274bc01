package state

// Space is the first byte of a key: each kind of entity has a keyspace. The values are stored, so they are never
// renumbered.
type Space byte

// The keyspaces. A new keyspace gets a higher number than all existing ones.
const (
	// SpaceMeta is the machine's own bookkeeping. The checksum does not cover it, and snapshots don't contain it.
	SpaceMeta Space = 0x01
	// SpaceSystem is replicated bookkeeping, such as the revision, the time, the event counter and the command version.
	SpaceSystem Space = 0x02
	// SpaceExpiry has the keys that expire, in the order of their expiry.
	SpaceExpiry Space = 0x03
	// SpaceIdentity has the outcomes of recent transactions.
	SpaceIdentity Space = 0x04
	// SpaceEvent has the most recent events, in order. SpaceTimeline replaces it from command.HistoryVersion on.
	SpaceEvent Space = 0x05
	// SpaceOldValue has the values that were replaced or deleted, by key and by the revision that replaced or deleted
	// them.
	SpaceOldValue Space = 0x06
	// SpaceTimeline has an entry for each revision with events or old values.
	SpaceTimeline Space = 0x07
	// SpaceHorizon has the horizons of warehouses, by warehouse name. A horizon is a warehouse's oldest readable revision. Only a warehouse with
	// a shortened history has a horizon.
	SpaceHorizon Space = 0x08

	// SpaceCluster has the identity of the cluster.
	SpaceCluster Space = 0x10
	// SpaceWarehouse has warehouses by name.
	SpaceWarehouse Space = 0x11
	// SpaceNamespace has namespaces by warehouse, depth and path.
	SpaceNamespace Space = 0x12
	// SpaceTable has tables by warehouse, namespace and name.
	SpaceTable Space = 0x13
	// SpaceView has views by warehouse, namespace and name.
	SpaceView Space = 0x14
	// SpaceHead has the heads of tables' metadata (see HeadKey), by table id.
	SpaceHead Space = 0x15
	// SpacePart has the parts of tables' metadata, by table id, list and ordinal.
	SpacePart Space = 0x16
	// SpaceLocation maps each location of a table or view, and each further directory of a table, to the object that
	// owns it.
	SpaceLocation Space = 0x17
	// SpaceAPIKey has API keys by the hash of their secret.
	SpaceAPIKey Space = 0x18
	// SpaceIdempotency has idempotency records by principal and key.
	SpaceIdempotency Space = 0x19
	// SpaceTask has background tasks by id.
	SpaceTask Space = 0x1A
	// SpacePurge has the locations that are being purged. Each key also names the task that deletes the location's files.
	SpacePurge Space = 0x1B
	// SpaceUpload has the keys that track uploads of table metadata, by upload id. Such a key marks metadata parts that no table owns yet.
	SpaceUpload Space = 0x20
	// SpaceMember has the records of nodes by id. They supplement Raft's configuration.
	SpaceMember Space = 0x21
	// SpaceRestore has the state of the last restore of a backup and, during a restore, the pieces of the snapshot.
	SpaceRestore Space = 0x22
	// SpaceAudit has the confirmed positions of the nodes' audit logs, by node and sink.
	SpaceAudit Space = 0x2A
	// SpacePolicySet has one record per policy set, by scope. The record names the set's active version.
	SpacePolicySet Space = 0x30
	// SpacePolicyVersion has the texts of policy sets by scope and version.
	SpacePolicyVersion Space = 0x31
	// SpaceWarehouses has a single key, which is rewritten whenever any warehouse changes; see WarehousesChangedKey.
	SpaceWarehouses Space = 0x32
	// SpaceKeyID is an index of API keys by their public id. Each entry points to a record in SpaceAPIKey.
	SpaceKeyID Space = 0x38
	// SpaceKeyUse has the times when API keys were last used, by id.
	SpaceKeyUse Space = 0x39
	// SpaceSigningKey has the public keys that verify the nodes' signatures, by id.
	SpaceSigningKey Space = 0x3A
	// SpaceDataKey has the data keys, which encrypt the secrets in the state. The keyspace also records which data key is active.
	SpaceDataKey Space = 0x3C
	// SpaceLabels has the labels of tables and views by warehouse, namespace and name.
	SpaceLabels Space = 0x3D
	// SpaceSharedFolder has the table directories that may be shared, by path and table id. Such a directory overlapped another
	// table's directory at the time when it was assigned.
	SpaceSharedFolder Space = 0x3E
	// SpaceTaskDue has the unfinished tasks by kind, due time and id.
	SpaceTaskDue Space = 0x3F
	// SpaceHistory has the history settings, a WarehouseCreatedKey for each warehouse, and the HistoryCutKey.
	SpaceHistory Space = 0x40
	// SpaceDropped has dropped namespaces, tables and views by warehouse, kind, path and id.
	SpaceDropped Space = 0x41
	// SpaceDroppedDue is an index of SpaceDropped, sorted by the time at which each record expires.
	SpaceDroppedDue Space = 0x42
	// SpaceLastName has the most recent names of tables and views that were renamed or no longer exist, by id.
	SpaceLastName Space = 0x43
	// SpaceWaitingPurge has the locations of dropped tables that still wait for their purge. Only clusters below command version 7 write this
	// keyspace.
	SpaceWaitingPurge Space = 0x44
	// SpaceEnded has the ids of tables and views that no longer exist but still appear in history, by time.
	SpaceEnded Space = 0x45
	// SpaceMaintenance has the maintenance settings. It also has each table's maintenance schedule and last results, by table id.
	SpaceMaintenance Space = 0x46
	// SpaceMaintenanceDue has table ids, sorted by the time of each table's next maintenance run.
	SpaceMaintenanceDue Space = 0x47
	// SpaceTableChanged has the ids of the tables that have changed since their maintenance was last scheduled.
	SpaceTableChanged Space = 0x48
	// SpaceMaintenanceSweep has the warehouses in which settings or inherited properties have changed. The tables of these warehouses must be
	// rechecked for maintenance.
	SpaceMaintenanceSweep Space = 0x49
	// SpaceUnusedFiles has the files that wait for their deletion, by table id.
	SpaceUnusedFiles Space = 0x4A
	// SpaceTimeRepair has one key, which is present while records may have times in the future.
	SpaceTimeRepair Space = 0x50
	// SpaceGrant has grants by warehouse, holder and object name. It also has a count of the grant records in each warehouse.
	SpaceGrant Space = 0x51
	// SpaceAddedFolders has the added directories of tables that have left the catalog, by table UUID. Only clusters below command version 7
	// write this keyspace.
	SpaceAddedFolders Space = 0x52
	// SpaceTableProblem has the damaged tables, and those with unfinished maintenance, by kind and id.
	SpaceTableProblem Space = 0x58
	// SpaceUnownedFiles has the files that belong to no table, by warehouse.
	SpaceUnownedFiles Space = 0x60
	// SpaceJoinToken has the join tokens by id.
	SpaceJoinToken Space = 0x61
	// SpaceRule has column masks and row filters by warehouse and name.
	SpaceRule Space = 0x62
	// SpacePerson has the users of identity providers who have signed in, by id.
	SpacePerson Space = 0x63
	// SpaceLoginCode has the started logins by user code.
	SpaceLoginCode Space = 0x65
	// SpaceLoginToken has the login tokens by their hash.
	SpaceLoginToken Space = 0x66
	// SpaceLoginCutoff has the records that revoke all of a person's tokens. They are keyed by the id of a principal or of a
	// verified name.
	SpaceLoginCutoff Space = 0x67
	// SpaceClaim has the claims, by path and table id. A claim records that a table has files in a directory that the table does not own.
	SpaceClaim Space = 0x68
	// SpaceTombstone has the tables that have left the catalog and still have files, by warehouse and id.
	SpaceTombstone Space = 0x69
	// SpaceClaimSearch has the progress of the search for claims, by warehouse.
	SpaceClaimSearch Space = 0x6A
	// SpaceSettings has the versions of the cluster settings, the newest first.
	SpaceSettings Space = 0x70
)

// AffectsPermissions reports whether the permissions of principals depend on the record under a key.
func AffectsPermissions(key []byte) bool {
	switch Space(key[0]) {
	case SpaceMember, SpaceAPIKey, SpaceKeyID, SpaceSigningKey, SpaceLoginToken, SpaceLoginCutoff, SpacePolicySet, SpacePolicyVersion, SpaceLabels, SpaceGrant, SpaceRule:
		return true
	}
	return false
}
