# The part of the OpenAPI description that the routes and types of package management don't have. DESIGN.md explains the rest.
openapi: 3.1.0
info:
  title: floeberg
  description: |
    The API of a node besides the Iceberg REST protocol: management, probes and this description. GET /v1/config lists the
    supported operations of the protocol. Reads with the header Floeberg-View-As, such as `id=ann&group=sales`, are answered as
    that principal would be answered, as far as the caller may see the response.
  version: "1"
servers:
  - url: /
security:
  - bearer: []
  - apiKey: []
tags:
  - name: warehouses
    description: Storage locations of tables.
  - name: tables
    description: Operations on tables that are not part of the Iceberg protocol.
  - name: history
    description: Dropped objects, earlier changes, and their undo.
  - name: maintenance
    description: Compaction, merging of manifests, expiry of snapshots and removal of orphan files.
  - name: keys
    description: API keys and their principals.
  - name: login
    description: Tokens for people who signed in at an identity provider.
  - name: tasks
    description: Background work, such as deleting the files of a dropped table.
  - name: policies
    description: Access policies.
  - name: grants
    description: Permissions on warehouses, namespaces, tables and views.
  - name: trino
    description: Permission checks for Trino's Open Policy Agent (OPA) plugin.
  - name: secrets
    description: The keys that encrypt the secrets in the state.
  - name: backups
    description: Copies of the catalog in the backup store.
  - name: cluster
    description: The nodes of the cluster and their membership.
  - name: audit
    description: The audit log.
  - name: node
    description: The state of this node. No authentication is required.
# Each route has an entry. The type operation in openapi.go explains the members.
operations:
  GET /management/v1/warehouses:
    id: listWarehouses
    tag: warehouses
    summary: List the warehouses
    description: Sorted by name, in pages.
    answer: { schema: Warehouses, description: The warehouses. }
  POST /management/v1/warehouses:
    id: createWarehouse
    tag: warehouses
    summary: Create a warehouse
    description: |
      All nodes serve the warehouse as soon as the request is answered. The node first writes, reads and deletes an object in
      each root, with the warehouse's credentials. The request fails if a root overlaps with that of another warehouse, or if
      the warehouse needs the nodes' credentials outside of `--warehouse-locations`.
    body: CreateWarehouse
    answer: { schema: Warehouse, description: The warehouse. }
    errors: { 400: warehouseInvalid, 409: warehouseRefused }
  GET /management/v1/warehouses/{warehouse}:
    id: showWarehouse
    tag: warehouses
    summary: Show a warehouse
    answer: { schema: Warehouse, description: The warehouse. }
  PATCH /management/v1/warehouses/{warehouse}:
    id: updateWarehouse
    tag: warehouses
    summary: Change a warehouse
    description: |
      Missing fields stay unchanged, and the root never changes. The node tests the store as for a new warehouse. The change
      applies to all nodes as soon as the request is answered. Tables outside of the allowed locations can then only be dropped.
    body: UpdateWarehouse
    answer: { schema: Warehouse, description: The changed warehouse. }
    errors: { 400: warehouseInvalid, 409: warehouseRefused }
  DELETE /management/v1/warehouses/{warehouse}:
    id: deleteWarehouse
    tag: warehouses
    summary: Delete an empty warehouse
    description: |
      Also deletes its policies and their history, but no file in the store. The request fails if the warehouse has namespaces,
      if the files of dropped tables are still being deleted, or if the nodes' settings define the warehouse.
    query:
      expected_generation: { description: The warehouse must have this generation. Default any., schema: { type: integer, minimum: 0 } }
    answer: { description: The warehouse was deleted. }
    errors: { 409: warehouseRefused }
  GET /management/v1/warehouses/{warehouse}/connection:
    id: showConnection
    tag: warehouses
    summary: Show what an engine must know about the store of a warehouse
    description: The command `floeberg connect` makes the settings of engines from it.
    answer: { schema: Connection, description: The store and the access to it. }
  GET /management/v1/warehouses/{warehouse}/status:
    id: showWarehouseStatus
    tag: warehouses
    summary: Show the use of a warehouse, and the state of its store
    description: Each node tests the store when it starts, and once a minute while it fails.
    answer: { schema: WarehouseStatus, description: The status. }
  GET /management/v1/warehouses/{warehouse}/namespaces/{namespace}/tables/{table}/verify:
    id: verifyTable
    tag: tables
    summary: Compare a table's metadata with its metadata file
    description: The catalog answers from its own copy of the metadata; other clients may read the file. They should never differ. If they don't, the node searches the manifests for files outside of the table's directories.
    query:
      files: { description: "Also check that the store has the table's files with the right sizes, and record the result for the cluster's status.", allowEmptyValue: true, schema: { type: boolean, default: false } }
    answer: { schema: Verification, description: The result of the comparison. }
    errors: { 413: tooLarge }
  POST /management/v1/warehouses/{warehouse}/namespaces/{namespace}/tables/{table}/rebuild:
    id: rebuildTable
    tag: tables
    summary: Replace the catalog's metadata of a table by that of its metadata file
    description: The response has the previous differences.
    answer: { schema: Verification, description: The comparison before the change. }
    errors: { 413: tooLarge }
  GET /management/v1/warehouses/{warehouse}/namespaces/{namespace}/tables/{table}/folders:
    id: listFolders
    tag: tables
    summary: List the directories in which a table has files
    description: Its location, the other directories for new files, then the earlier and added ones, the newest first.
    answer: { schema: Folders, description: The directories. }
    errors: { 413: tooLarge }
  POST /management/v1/warehouses/{warehouse}/namespaces/{namespace}/tables/{table}/folders:
    id: addFolders
    tag: tables
    summary: Add directories in which a table has files
    description: All or none. Clients get access to them, and the catalog deletes no file there. No metadata file is written. The caller needs the permission to commit to the table.
    body: AddFolders
    answer: { description: The table has the directories. }
  GET /management/v1/warehouses/{warehouse}/namespaces/{namespace}/tables/{table}/origin:
    id: showTableOrigin
    tag: tables
    summary: Show whether an import may replace or remove a table
    answer: { schema: ImportState, description: The state of the table. }
    errors: { 413: tooLarge }
  GET /management/v1/warehouses/{warehouse}/namespaces/{namespace}/views/{view}/origin:
    id: showViewOrigin
    tag: tables
    summary: Show whether an import may replace or remove a view
    answer: { schema: ImportState, description: The state of the view. }
  GET /management/v1/warehouses/{warehouse}/namespaces/{namespace}/register:
    id: previewRegister
    tag: tables
    summary: Show what a register of a table would do
    description: It needs the permissions of a register and fails in the same way, but the namespace need not exist. Nothing is changed.
    query:
      name: { required: true, description: The name of the table. }
      metadata_location: { required: true, description: Its metadata file. }
      overwrite: { description: A table of that name would be replaced., allowEmptyValue: true, schema: { type: boolean } }
      find_later: { description: Look for later commits of this cluster beside the metadata file., allowEmptyValue: true, schema: { type: boolean } }
    answer: { schema: RegisterPreview, description: "The table, its directories, and the files outside of them." }
    errors: { 409: conflict, 413: tooLarge }
  POST /management/v1/warehouses/{warehouse}/namespaces/{namespace}/register:
    id: registerTableWithFolders
    tag: tables
    summary: Import a table of another catalog, and add directories to it
    description: Both happen in one transaction. The catalog deletes none of the table's files until it is adopted.
    body: RegisterTable
    answer: { description: The table was registered. }
  DELETE /management/v1/warehouses/{warehouse}/namespaces/{namespace}/tables/{table}/folders:
    id: releaseFolder
    tag: tables
    summary: Release an earlier or added directory of a table
    description: The files stay, and any other table may take the directory. The caller needs the permission to drop the table.
    query:
      location: { required: true, description: One of the table's earlier or added directories. }
    answer: { description: The directory was released. }
    errors: { 413: tooLarge }
  GET /management/v1/warehouses/{warehouse}/namespaces/{namespace}/tables:
    id: listTables
    tag: tables
    summary: List the tables of a namespace with their sizes, ages and labels
    description: Those that the caller may load, sorted by name. A page has at most 100.
    answer: { schema: OverviewList, description: One page of tables. }
  GET /management/v1/warehouses/{warehouse}/namespaces/{namespace}/views:
    id: listViews
    tag: tables
    summary: List the views of a namespace with their ages and labels
    description: Those that the caller may load, sorted by name. A page has at most 100.
    answer: { schema: OverviewList, description: One page of views. }
  GET /management/v1/warehouses/{warehouse}/namespaces/{namespace}/tables/{table}/properties:
    id: showEffectiveProperties
    tag: tables
    summary: Show the inherited properties of a table
    description: The values that the catalog acts on in maintenance, drops and metadata files, each with its origin.
    answer: { schema: EffectiveProperties, description: The properties. }
  GET /management/v1/warehouses/{warehouse}/namespaces/{namespace}/tables/{table}/rows:
    id: previewRows
    tag: tables
    summary: Preview the first rows of a table
    description: The caller needs permission to read the table's files without a mask or filter. Each preview is audited.
    query:
      limit: { description: The number of rows., allowEmptyValue: true, schema: { type: integer, minimum: 1, maximum: 1000, default: 20 } }
    answer: { schema: TableRows, description: "Rows of the main branch, in no particular order." }
    errors: { 422: noPreview }
  GET /management/v1/warehouses/{warehouse}/namespaces/{namespace}/tables/{table}/reports:
    id: listReports
    tag: tables
    summary: List the clients' reports about scans and commits of a table
    description: The latest reports that this node received, the newest first. Each node keeps its own in memory.
    answer: { schema: Reports, description: The reports. }
  GET /management/v1/warehouses/{warehouse}/dropped:
    id: listDropped
    tag: history
    summary: List the dropped objects that can come back
    description: The objects that the caller may see, sorted by name. The caller's own drops don't need the permission LoadDropped.
    query:
      kind: { description: Default table., allowEmptyValue: true, schema: { enum: [namespace, table, view] } }
      path: { description: Only at and below this name. Its levels are separated by `%1F`. }
    answer: { schema: DroppedList, description: One page. }
  GET /management/v1/warehouses/{warehouse}/reclaimable:
    id: listReclaimable
    tag: history
    summary: List the tables that were dropped without a purge and still have files
    description: Those that the caller may see, in no useful order, also if they can no longer come back. Unregistered tables are never listed.
    query:
      namespace: { description: "Only below this namespace, which may be dropped. Its levels are separated by `%1F`." }
    answer: { schema: ReclaimableList, description: One page. }
  POST /management/v1/warehouses/{warehouse}/undrop:
    id: undrop
    tag: history
    summary: Bring a dropped namespace, table or view back
    description: The response is 422 if files of a table are missing, or its directory has a newer metadata file.
    body: Undrop
    answer: { description: The object was restored. }
  POST /management/v1/warehouses/{warehouse}/purge:
    id: purgeNow
    tag: history
    summary: Drop a table and delete its files without the delay
    description: Without an id, this is the table with the name, which may be dropped. The response is 400 if there are several.
    body: PurgeNow
    answer: { description: "A task deletes the files, or the table is dropped and its purge is on hold." }
  GET /management/v1/warehouses/{warehouse}/undo:
    id: previewUndo
    tag: history
    summary: Show what an undo would do
    query:
      path: { required: true, description: "A table, a view or a namespace. Its levels are separated by `%1F`.", schema: { minLength: 1 } }
      to: { required: true, description: "An age, a time with its zone, or a revision such as r1234." }
      by: { description: Only objects that this principal alone has changed. }
    answer: { schema: UndoPreview, description: The preview. }
    errors: { 410: gone }
  POST /management/v1/warehouses/{warehouse}/undo:
    id: undo
    tag: history
    summary: Roll a table, a view or a whole namespace back to a point in time
    description: It makes one transaction. Repeat it while steps are left.
    body: UndoRequest
    answer: { schema: UndoResult, description: The transaction was made. }
    errors: { 410: gone }
  GET /management/v1/warehouses/{warehouse}/namespaces/{namespace}/tables/{table}/history:
    id: tableHistory
    tag: history
    summary: List the changes of a table
    description: The newest first, of each table that has had the name, until it lost the name.
    answer: { schema: ChangeList, description: One page. }
  GET /management/v1/warehouses/{warehouse}/namespaces/{namespace}/tables/{table}/snapshots:
    id: listSnapshots
    tag: history
    summary: List the newest snapshots of a table
    query:
      limit: { description: "From 1 to 1000. Default 100." }
    answer: { schema: SnapshotList, description: The newest first. }
  GET /management/v1/warehouses/{warehouse}/changes:
    id: listChanges
    tag: history
    summary: List the last changes at and below a name
    description: Those that the caller may see, the newest first. An object's changes before it got such a name are listed too. A page may be short or empty, so continue while there is a token.
    query:
      path: { description: "A table, a view or a namespace. Its levels are separated by `%1F`. Default the whole warehouse." }
    answer: { schema: ChangeList, description: One page. }
  POST /management/v1/warehouses/{warehouse}/namespaces/{namespace}/tables/{table}/maintain:
    id: maintainTable
    tag: maintenance
    summary: Start the maintenance of a table
    description: The response is 409 while the table has another run, and 422 while maintenance is paused.
    body: MaintainTable
    answer: { schema: Task, description: The task of the run. }
  GET /management/v1/warehouses/{warehouse}/namespaces/{namespace}/tables/{table}/maintain/{task}:
    id: showMaintenanceTask
    tag: maintenance
    summary: Show a run of a table
    answer: { schema: Task, description: The task of the run. }
  POST /management/v1/warehouses/{warehouse}/namespaces/{namespace}/tables/{table}/adopt:
    id: adoptTable
    tag: maintenance
    summary: Confirm that no other catalog uses a registered table
    description: Maintenance may change the table from then on. No run is started.
    body: AdoptTable
    answer: { schema: Adoption, description: Whether the table needed that. }
  GET /management/v1/usage:
    id: showUsage
    tag: maintenance
    summary: Show the storage by warehouse, namespace and table
    description: The figures are those of each table's last measurement. They cover only the tables that the caller may read in full.
    query:
      warehouse: { description: Only this warehouse. Default all. }
      namespace: { description: "Only the tables below this namespace, with its levels separated by `%1F`. It needs a warehouse." }
      sort:
        description: Sizes sort the largest first, and age the oldest. Default total.
        allowEmptyValue: true
        schema: { enum: [total, live, held, waiting, unreferenced, age, name] }
    answer: { schema: Usage, description: The figures. }
    errors: { 404: notFound }
  POST /management/v1/warehouses/{warehouse}/measure:
    id: measureUsage
    tag: maintenance
    summary: Start a measurement of the tables' storage
    description: A worker reads the manifests and lists the files of each table. No table is changed.
    body: MeasureUsage
    answer: { schema: Task, description: "The new task, or an unfinished one for the same tables." }
  GET /management/v1/warehouses/{warehouse}/measure/{task}:
    id: showMeasurement
    tag: maintenance
    summary: Show a measurement
    answer: { schema: Task, description: The task of the measurement. }
  GET /management/v1/warehouses/{warehouse}/forecast:
    id: showForecast
    tag: maintenance
    summary: Show what the first runs of maintenance would expire and delete
    description: The figures are those of the last measurement on request, so start one first.
    query:
      maintenance: { description: "The setting to assume: all, off, or a list of parts with commas. Default all." }
    answer: { schema: Forecast, description: The forecast. }
  GET /management/v1/maintenance:
    id: showMaintenance
    tag: maintenance
    summary: Show the backlog, the last runs and the skipped tables
    answer: { schema: Maintenance, description: The status. }
  GET /management/v1/warehouses/{warehouse}/maintenance:
    id: showOwnMaintenance
    tag: maintenance
    summary: Show the status of the tables that the caller may maintain
    query:
      namespace: { description: Only the tables in and below this namespace. Its levels are separated by `%1F`. }
    answer: { schema: Maintenance, description: The status. }
  PATCH /management/v1/maintenance:
    id: setMaintenance
    tag: maintenance
    summary: Pause, resume or tune maintenance
    body: SetMaintenance
    answer: { description: The settings were changed. }
  POST /management/v1/maintenance/work:
    id: exchangeWithWorker
    tag: maintenance
    summary: Exchange a message with floeberg worker
    description: Only that command uses this operation. The content of calls and replies may change with each release.
    body: WorkerMessage
    answer: { schema: WorkerAnswer, description: The response. }
    errors: { 410: gone }
  GET /management/v1/history:
    id: showHistory
    tag: history
    summary: Show the extent and the limits of history
    answer: { schema: History, description: The history. }
  PATCH /management/v1/history:
    id: setHistory
    tag: history
    summary: Change the limits of history, or release the purges that are on hold
    body: SetHistory
    answer: { description: The settings were changed. }
  POST /management/v1/history/forget:
    id: forgetHistory
    tag: history
    summary: Erase the history and the dropped objects
    description: Tables that wait for their purge stay. No file is deleted.
    body: ForgetHistory
    answer: { description: It was erased. }
    errors: { 410: gone }
  GET /management/v1/labels:
    id: getLabels
    tag: tables
    summary: Show the labels of a table or view and of its columns
    query: &labelled
      warehouse: { description: The name of the warehouse. Default the default warehouse. }
      namespace: { required: true, description: The namespace. Its levels are separated by `%1F`., schema: { minLength: 1 } }
      table: { description: The name of a table. Either this or `view` is required. }
      view: { description: The name of a view. }
    answer: { schema: Labels, description: The labels. }
    errors: { 404: notFound }
  PATCH /management/v1/labels:
    id: changeLabels
    tag: tables
    summary: Set and remove labels
    description: |
      Labels that are not named stay. Policies can depend on labels; the change applies on all nodes as soon as the request is
      answered. All nodes must run a release that supports labels.
    query: *labelled
    headers: [expectedUuid]
    body: ChangeLabels
    answer: { description: The labels were changed. }
    errors: { 404: notFound }
  DELETE /management/v1/labels:
    id: removeLabels
    tag: tables
    summary: Remove all labels of a table or view and of its columns
    query: *labelled
    headers: [expectedUuid]
    answer: { description: The labels were removed. }
    errors: { 404: notFound }
  GET /management/v1/warehouses/{warehouse}/restrictions:
    id: listRestrictions
    tag: grants
    summary: List the masks and row filters on, above and below a name
    description: It needs the permission ShowGrants on the name, or on theirs. Those on one name count as one entry of a page.
    query:
      path: { description: The name. Its levels are separated by `%1F`. Default the whole warehouse. }
      kind: { description: Default each kind that can have the name., allowEmptyValue: true, schema: { enum: [namespace, table, view] } }
      type: { description: Default both., allowEmptyValue: true, schema: { enum: [mask, filter] } }
    answer: { schema: RestrictionList, description: One page. }
  POST /management/v1/warehouses/{warehouse}/restrictions:
    id: createRestriction
    tag: grants
    summary: Create a mask or a row filter
    description: The object must exist. The restriction stays with the name, replaces no other one, and never gives access.
    body: ChangeRestriction
    answer: { schema: RestrictionChange, description: The restriction and its coverage. }
  POST /management/v1/warehouses/{warehouse}/restrictions/drop:
    id: dropRestriction
    tag: grants
    summary: Drop a mask or a row filter
    description: It drops the one that the same body would create, or else the only one that has the given fields.
    body: ChangeRestriction
    answer: { schema: RestrictionChange, description: The dropped restriction. }
  GET /management/v1/warehouses/{warehouse}/grants:
    id: listGrants
    tag: grants
    summary: List the grants on, above and below a name
    description: Sorted by holder and name. Without the permission ShowGrants on the name, only the caller's own grants.
    query:
      path: { description: The name. Its levels are separated by `%1F`. Default the whole warehouse. }
      kind: { description: Default each kind that can have the name., allowEmptyValue: true, schema: { enum: [namespace, table, view] } }
      holder: { description: "Only those of this holder: group:NAME, key:NAME or user:NAME. It needs the permission ShowGrants." }
    answer: { schema: GrantList, description: One page. }
    errors: { 409: keyRefused }
  POST /management/v1/warehouses/{warehouse}/grants:
    id: grant
    tag: grants
    summary: Give a grant
    description: The object must exist. The grant applies on all nodes as soon as the request is answered, and stays with the name.
    body: ChangeGrant
    answer: { schema: GrantChange, description: The grant. }
  POST /management/v1/warehouses/{warehouse}/grants/revoke:
    id: revokeGrant
    tag: grants
    summary: Revoke a grant
    description: No node accepts the grant once the request is answered. The response is 404 if the holder does not have it.
    body: ChangeGrant
    answer: { schema: GrantChange, description: The revoked grant. }
  POST /management/v1/grants/revoke-all:
    id: revokeAll
    tag: grants
    summary: Revoke all grants and tokens of a holder
    description: It revokes the grants that the caller manages, in all warehouses. A user's tokens also need the permission ManageKeys.
    body: RevokeAll
    answer: { schema: Revocation, description: The revoked grants. }
  GET /management/v1/warehouses/{warehouse}/grants/users:
    id: listUsers
    tag: grants
    summary: List the verified names of the users who have signed in
    description: The list is empty unless the caller has ManageGrants on the name. A caller with a tenant sees only its users.
    query:
      path: { description: The name. Its levels are separated by `%1F`. Default the whole warehouse. }
    answer: { schema: UserList, description: The users. }
  GET /management/v1/warehouses/{warehouse}/grants/rename:
    id: previewRename
    tag: grants
    summary: Show who would lose or gain access if a table or view were renamed
    query:
      path: { required: true, description: The name of the table or view. Its levels are separated by `%1F`. }
      to: { required: true, description: Its new name. }
      dropped: { description: The object is dropped and comes back under the new name., schema: { type: boolean } }
    answer: { schema: RenamePreview, description: The changes. }
  GET /management/v1/warehouses/{warehouse}/access:
    id: listAccess
    tag: grants
    summary: List the groups, users and keys with permissions on a name
    description: |
      Sorted by kind and name. It counts the grants, keys and policies that the caller may see, and decides as for a request from
      the caller's address. A group or user counts alone, because the cluster knows only the groups of keys. The level on a
      warehouse or namespace is that on a new table in it.
    query:
      path: { description: The name. Its levels are separated by `%1F`. Default the whole warehouse. }
      kind: { description: Default namespace., allowEmptyValue: true, schema: { enum: [namespace, table, view] } }
      name: { description: Only the holders whose name contains this text. }
    answer: { schema: AccessList, description: One page. }
  GET /management/v1/keys:
    id: listKeys
    tag: keys
    summary: List the API keys
    description: |
      Sorted by id, without their secrets. Ended keys stay listed for 30 days. A principal with a tenant sees only the keys of
      that tenant.
    query:
      created_by:
        description: |
          Only the keys that this creator has made, those that were made with them, and so on. It is the id of a key, or the id
          or name of a principal. A creator that is no key and has made none is refused.
    answer: { schema: Keys, description: The keys. }
  POST /management/v1/keys:
    id: createKey
    tag: keys
    summary: Create an API key
    description: Only this response has the secret. A retry with the same Idempotency-Key gets a 409 that names the new key.
    body: CreateKey
    answer: { schema: NewKey, description: The key. }
  PATCH /management/v1/keys/{key}:
    id: updateKey
    tag: keys
    summary: Change the groups of an API key
    description: |
      The change applies on all nodes as soon as the request is answered, also to the key's tokens and to the other valid keys of
      its principal. Without `force` the request fails if it shortens the time for which an admin has a key.
    body: UpdateKey
    answer: { schema: UpdatedKey, description: The changed key. }
    errors: { 409: keyRefused }
  POST /management/v1/keys/{key}/revoke:
    id: revokeKey
    tag: keys
    summary: Revoke an API key
    description: |
      No node accepts the key as soon as the request is answered. A key that has ended stays unchanged. Without `force` the
      request fails if it shortens the time for which an admin has a key.
    query:
      force: { description: Revoke the key even if no admin has a key afterwards., allowEmptyValue: true, schema: { type: boolean } }
    answer: { schema: Key, description: The changed key. }
    errors: { 409: keyRefused }
  POST /management/v1/keys/{key}/rotate:
    id: rotateKey
    tag: keys
    summary: Replace an API key by a new one
    description: |
      The new key has the same principal, name, groups and tenant. The old one stays valid for a while. Only this response has the
      secret.
    body: RotateKey
    answer: { schema: NewKey, description: The new key. }
    errors: { 409: keyRefused }
  GET /management/v1/search:
    id: search
    tag: tables
    summary: Search namespaces, tables and views
    description: |
      Searches names, columns, comments, properties, labels, locations and UUIDs, and returns only what the caller may load.
      Hits by name come first, and hits by location or UUID last. The path of a file finds the table whose location contains
      it. The first search reads the whole catalog. While a very large catalog changes all the time, a result can be some
      seconds old.
    query:
      q:
        description: |
          Up to eight words. A hit has all of them, also as parts of other words. Case, accents and double quotes are ignored.
          A word needs three characters to match a location, and eight if it has only hexadecimal digits, as a UUID has.
        required: true
        schema: { minLength: 1, maxLength: 1024 }
      warehouse: { description: Only in this warehouse. Default all. }
    answer: { schema: SearchResult, description: What was found. }
  GET /management/v1/whoami:
    id: whoami
    tag: keys
    summary: Show the caller and its permissions
    description: Needs no permission and no leader. The node answers from its own state, and records no denials in the audit log.
    query:
      warehouse: { description: "The warehouse to list the permissions on. Without it, the default one." }
      name: { description: "A namespace, table or view to list the permissions on, with its levels separated by `%1F`." }
      warehouses: { description: Also list the warehouses that the caller may connect to., allowEmptyValue: true, schema: { type: boolean } }
    answer: { schema: Caller, description: The caller. }
  GET /management/v1/tasks:
    id: listTasks
    tag: tasks
    summary: List tasks
    description: The oldest first. Ended tasks stay listed for seven days.
    query:
      status: { description: Only tasks with this status., schema: { enum: [waiting, running, done, cancelled] } }
    answer: { schema: Tasks, description: The tasks. }
  GET /management/v1/tasks/{task}:
    id: showTask
    tag: tasks
    summary: Show a task
    answer: { schema: Task, description: The task. }
  POST /management/v1/tasks/{task}/cancel:
    id: cancelTask
    tag: tasks
    summary: Cancel a task
    description: This undoes nothing. A task that has ended stays unchanged.
    answer: { schema: Task, description: The changed task. }
  GET /management/v1/policies:
    id: getPolicies
    tag: policies
    summary: Show a set of policies
    description: Without `warehouse` it is the cluster's set. Version 0 is the initial one.
    query:
      warehouse: &policyWarehouse { description: Use the policies of this warehouse. Default the cluster's., example: default, schema: { minLength: 1 } }
      version: { description: The number of the version. Default the active one., schema: { type: integer, minimum: 0 } }
    answer: { schema: PolicyVersion, description: The version. }
    errors: { 404: notFound }
  PUT /management/v1/policies:
    id: putPolicies
    tag: policies
    summary: Replace the policies
    description: |
      Creates a new version, unless the text is already active. The policies apply on all nodes as soon as the request is
      answered. The request fails if the policies are invalid, if another version than the expected one is active, or, without
      `force`, if the author could not change the policies again.
    query: { warehouse: *policyWarehouse }
    body: PutPolicies
    answer: { schema: PolicyChange, description: The new active version. }
    errors: { 404: notFound, 409: policiesRefused }
  GET /management/v1/policies/sets:
    id: listPolicySets
    tag: policies
    summary: List the sets of policies
    description: The cluster's set first, then those of warehouses, sorted by name. Without their texts.
    answer: { schema: PolicySets, description: "The sets, each with its active version." }
  GET /management/v1/policies/history:
    id: listPolicyVersions
    tag: policies
    summary: List the versions of a set
    description: The newest first, without their texts. The last 1,000 versions are kept, up to 32 MiB of text.
    query: { warehouse: *policyWarehouse }
    answer: { schema: PolicyHistory, description: The versions. }
    errors: { 404: notFound }
  GET /management/v1/policies/diff:
    id: diffPolicies
    tag: policies
    summary: Compare two versions of a set
    query:
      warehouse: *policyWarehouse
      from: { required: true, description: The first version., schema: { type: integer, minimum: 0 } }
      to: { description: The second version. Default the active one., schema: { type: integer, minimum: 0 } }
    answer: { schema: PolicyDiff, description: The differences. }
    errors: { 404: notFound }
  POST /management/v1/policies/validate:
    id: validatePolicies
    tag: policies
    summary: Check policies without changing anything
    description: With `warehouse` the policies are checked as those of that warehouse.
    query: { warehouse: *policyWarehouse }
    body: ValidatePolicies
    answer: { schema: PolicyVerdict, description: The problems that were found. }
    errors: { 404: notFound }
  POST /management/v1/policies/rollback:
    id: rollbackPolicies
    tag: policies
    summary: Restore an earlier version
    description: Creates a new version, under the same conditions as new policies.
    query: { warehouse: *policyWarehouse }
    body: RollbackPolicies
    answer: { schema: PolicyChange, description: The new active version. }
    errors: { 404: notFound, 409: policiesRefused }
  POST /trino/v1/allow:
    id: trinoAllow
    tag: trino
    summary: Decide whether a user of Trino may do something
    description: The responses for Trino are always linearizable. A node without `--trino-access-control` answers 404.
    query: &trinoMapping
      catalogs: { description: "Trino's catalogs as CATALOG=WAREHOUSE, comma-separated.", required: true, example: lake=default }
      other-catalogs: { description: "With `allow`, all users may do everything in Trino's other catalogs." }
      applies: { description: "Restricted tables are denied without `rows,masks`, which promises that Trino asks for both." }
    body: TrinoQuestion
    answer: { schema: TrinoAnswer, description: The response. }
    errors: { 404: notFound }
  POST /trino/v1/batch:
    id: trinoBatch
    tag: trino
    summary: Select the entries of a listing that a user of Trino may see
    query: *trinoMapping
    body: TrinoQuestion
    answer: { schema: TrinoAnswer, description: The response. }
    errors: { 404: notFound }
  POST /trino/v1/rows:
    id: trinoRows
    tag: trino
    summary: Return the row filters of a table for a user of Trino
    query: *trinoMapping
    body: TrinoQuestion
    answer: { schema: TrinoAnswer, description: The response. }
    errors: { 404: notFound }
  POST /trino/v1/masks:
    id: trinoMasks
    tag: trino
    summary: Return the column masks of a table for a user of Trino
    query: *trinoMapping
    body: TrinoQuestion
    answer: { schema: TrinoAnswer, description: The response. }
    errors: { 404: notFound }
  POST /management/v1/policies/explain:
    id: explainPolicies
    tag: policies
    summary: Explain how the active policies decide a request
    description: |
      The principal and the resource need not exist. With `warehouse` the resource must be in that warehouse, and the permission to
      show its policies is required instead of the cluster's. Without `groups` the principal has those of its API key; this
      requires the permission to list keys. A caller with ShowGrants on the resource needs neither, and gets only the policies that apply.
    query: { warehouse: *policyWarehouse }
    body: ExplainPolicies
    answer: { schema: PolicyExplanation, description: The decision and the policies that it is based on. }
    errors: { 404: notFound, 409: keyRefused }
  POST /management/v1/policies/try:
    id: tryPolicies
    tag: policies
    summary: Show which recent decisions other policies would change
    description: |
      Decides the latest requests in the audit log with the active policies, and again with these policies. Nothing is changed.
      The audit log has denials and allowed changes, but no allowed reads. With `warehouse` both the policies and the requests
      are those of that warehouse. The permission to read the audit log is also required.
    query: { warehouse: *policyWarehouse }
    body: TryPolicies
    answer: { schema: PolicyTrial, description: The decisions that would change. }
    errors: { 404: notFound }
  GET /management/v1/backups:
    id: listBackups
    tag: backups
    summary: List the backups
    description: The newest first. Without a backup store, this and the following operations answer 406.
    answer: { schema: Backups, description: "The backups of this cluster, and of those from which it was recovered." }
  POST /management/v1/backups:
    id: createBackup
    tag: backups
    summary: Create a backup
    description: |
      The leader creates the backup. Request its progress with the id of the operation. If another creation is already
      waiting, the response has its id: that backup will contain everything that is acknowledged now.
    answer: { status: 202, schema: BackupOperation, description: The operation was started. }
    errors: { 422: keyReused }
  GET /management/v1/backups/{backup}:
    id: showBackup
    tag: backups
    summary: Show the manifest of a backup
    answer: { schema: Backup, description: The manifest. }
    errors: { 409: damagedBackup }
  POST /management/v1/backups/{backup}/verify:
    id: verifyBackup
    tag: backups
    summary: Verify a backup by restoring it into a temporary state
    description: |
      This node restores the backup into a temporary directory and compares the checksum of the state. Request the progress with
      the id of the operation.
    answer: { status: 202, schema: BackupOperation, description: The operation was started. }
    errors: { 409: damagedBackup, 422: keyReused }
  GET /management/v1/backups/operations:
    id: listBackupOperations
    tag: backups
    summary: List the recent operations on backups
    description: Those that the nodes remember, the latest first. A node remembers the last 64 ended operations until it restarts.
    answer: { schema: BackupOperations, description: The operations of all nodes that answered. }
  GET /management/v1/backups/operations/{operation}:
    id: showBackupOperation
    tag: backups
    summary: Show the progress of an operation on a backup
    description: Any node can answer. A node remembers the last 64 ended operations until it restarts.
    answer: { schema: BackupOperation, description: The progress. }
  GET /management/v1/cluster:
    id: showCluster
    tag: cluster
    summary: Show the state of the cluster
    description: |
      Any node can be called; the leader answers. Without a leader the node returns its own view and the reason why there is
      none.
    answer: { schema: ClusterStatus, description: The cluster. }
  GET /management/v1/secrets:
    id: showSecrets
    tag: secrets
    summary: Show the keys that encrypt secrets, and which nodes can decrypt them
    description: Returns the names of keys, never the keys or the secrets. Works without a leader.
    answer: { schema: SecretStatus, index: true, description: "The data keys of the state, and the secret keys of all nodes." }
  POST /management/v1/secrets/rotate:
    id: rotateSecrets
    tag: secrets
    summary: Encrypt all secrets again with a new data key
    description: |
      The secret key of the called node encrypts the new data key. Data keys that are no longer used are deleted. The leader
      completes an interrupted rotation. Without `force` the request fails if a node does not have that secret key or does not
      answer, or if some secrets can't be decrypted.
    query:
      force: { description: Rotate even if some nodes lack the secret key or some secrets can't be decrypted., allowEmptyValue: true, schema: { type: boolean } }
    answer: { schema: SecretRotation, index: true, description: The result of the rotation. }
    errors: { 409: secretsRefused }
  GET /management/v1/members:
    id: listMembers
    tag: cluster
    summary: List the nodes
    answer: { schema: Members, description: The nodes. }
  GET /management/v1/cluster/verify:
    id: verifyCluster
    tag: cluster
    summary: Compare the states of all nodes at one log index
    description: |
      Writes continue meanwhile. With `deep` each node reads all its data from disk, for at most four minutes. A node with
      damaged data answers and then stops permanently.
    query:
      deep: { description: Make each node read all its data from disk., allowEmptyValue: true, schema: { type: boolean, default: false } }
    answer: { schema: ClusterVerification, description: "The result. `ok` is false if a node differs, is damaged or did not respond." }
  POST /management/v1/cluster/join:
    id: joinCluster
    tag: cluster
    summary: Make this node join a cluster
    description: |
      The called node joins the cluster at these gossip addresses. It must not have any state. A node that is started with
      `--join` does not need this request.
    body: Join
    answer: { schema: MembershipChange, description: The node is a member. }
    errors: { 409: refused }
  POST /management/v1/cluster/leave:
    id: leaveCluster
    tag: cluster
    summary: Remove this node from its cluster permanently
    description: A leader transfers leadership first. The process keeps running, but serves nothing.
    answer: { schema: MembershipChange, description: The node is no longer a member. }
    errors: { 409: refused }
  POST /management/v1/cluster/transfer:
    id: transferLeadership
    tag: cluster
    summary: Transfer leadership to another voter
    description: Without a name, the most up-to-date voter becomes the leader.
    body: Transfer
    optionalBody: true
    answer: { schema: MembershipChange, description: The new leader. }
    errors: { 404: notFound, 409: refused }
  POST /management/v1/cluster/upgrade/finish:
    id: finishUpgrade
    tag: cluster
    summary: Make an upgrade final
    description: |
      While a node runs with `--upgrade manual`, the cluster keeps the older version's formats until this call.
      The response 409 names the members that are too old or don't respond. The call can be repeated.
    answer: { schema: FinishedUpgrade, description: "The upgrade is finished, now or already." }
    errors: { 409: refused }
  GET /management/v1/cluster/time:
    id: showTime
    tag: cluster
    summary: Compare the cluster's time with the clocks of its voters
    answer: { schema: ClusterTime, description: The time and its gaps. }
    errors: { 409: refused }
  POST /management/v1/cluster/time:
    id: setTime
    tag: cluster
    summary: Set the cluster's time to the clocks of most voters
    description: |
      The time goes forward or back. Tables, keys, tasks and schedules with times in the future get the present time. No delay that
      protects data ends by this. The call can be repeated.
    answer: { schema: TimeChange, description: The time matches the clocks. }
    errors: { 409: refused }
  POST /management/v1/cluster/activate:
    id: activateCluster
    tag: cluster
    summary: Let purges and maintenance continue after a restore, recovery or revert
    description: |
      Releases all holds that these have caused, in one transaction. Stop every other cluster that uses the same warehouses first.
      The clusters from which this one was restored or recovered refuse changes once they see the activation in their backup store.
      A restore drill refuses with 403. The call can be repeated.
    answer: { schema: ActivatedCluster, index: true, description: "The holds are released, now or already." }
    errors: { 422: keyReused }
  POST /management/v1/cluster/keep:
    id: keepCluster
    tag: cluster
    summary: Keep this cluster although another one was recovered from it
    description: |
      A cluster that meets such a successor refuses changes with 503 until this call, and ignores that successor afterwards.
      Stop the successor first. The call can be repeated.
    answer: { schema: KeptCluster, description: "The cluster takes changes, now or already." }
  GET /management/v1/cluster/keyring:
    id: listGossipKeys
    tag: cluster
    summary: List the ids of every node's gossip keys
    description: Returns the ids of keys, never the keys. Works without a leader. A node that does not respond is listed with the reason.
    answer: { schema: KeyringState, description: The keys. }
  GET /management/v1/login/codes/{code}:
    id: showLogin
    tag: login
    summary: Show a pending login
    answer: { schema: PendingLogin, description: The login. }
  POST /management/v1/login/codes/{code}/confirm:
    id: confirmLogin
    tag: login
    summary: Confirm a login as the caller
    description: Needs a person's token from the identity provider.
    answer: { description: The terminal can fetch its token. }
  POST /management/v1/login/codes/{code}/deny:
    id: denyLogin
    tag: login
    summary: Deny a login
    answer: { description: The terminal gets no token. }
  POST /management/v1/login/token:
    id: createLoginToken
    tag: login
    summary: Create a login token for the caller
    description: Needs a person's token from the identity provider.
    answer: { schema: LoginToken, description: The token. No other response has its secret. }
  DELETE /management/v1/login/token:
    id: logout
    tag: login
    summary: Revoke the login token of this request
    answer: { description: The token is revoked. }
  GET /management/v1/cluster/join-tokens:
    id: listJoinTokens
    tag: cluster
    summary: List the valid join tokens
    answer: { schema: JoinTokenList, description: The tokens without their secrets. }
  POST /management/v1/cluster/join-tokens:
    id: createJoinToken
    tag: cluster
    summary: Create a token for floeberg join
    description: A token yields all secrets of the cluster. Only members of the group admin without a tenant manage tokens.
    body: CreateJoinToken
    answer: { schema: NewJoinToken, description: The token. No other response has its secret. }
  DELETE /management/v1/cluster/join-tokens/{token}:
    id: revokeJoinToken
    tag: cluster
    summary: Revoke a join token
    answer: { description: The token is revoked. }
  POST /management/v1/cluster/keyring/install:
    id: installGossipKey
    tag: cluster
    summary: Install a gossip key on every node, for decryption
    description: Changes nothing and fails if a node does not respond.
    body: KeyringChange
    answer: { schema: KeyringState, description: The keys of every node after the change. }
    errors: { 409: keyringRefused }
  POST /management/v1/cluster/keyring/use:
    id: useGossipKey
    tag: cluster
    summary: Make every node encrypt gossip with an installed key
    description: The id of the key is enough. Changes nothing and fails if a node does not respond or does not have the key.
    body: KeyringChange
    answer: { schema: KeyringState, description: The keys of every node after the change. }
    errors: { 409: keyringRefused }
  POST /management/v1/cluster/keyring/remove:
    id: removeGossipKey
    tag: cluster
    summary: Delete a gossip key from every node
    description: The id of the key is enough. Changes nothing and fails if a node does not respond or encrypts with the key.
    body: KeyringChange
    answer: { schema: KeyringState, description: The keys of every node after the change. }
    errors: { 409: keyringRefused }
  GET /management/v1/cluster/traffic:
    id: showTraffic
    tag: cluster
    summary: Show the requests, errors and latency of the last hour
    description: |
      Adds up the requests to the Iceberg API of all members. Each node keeps its history in
      memory until it restarts. Works without a leader. A node that does not respond, or runs
      an older release, is listed as missing.
    answer: { schema: Traffic, description: The history. }
  GET /management/v1/cluster/log-level:
    id: showLogLevel
    tag: cluster
    summary: Show the log level of every node
    description: Works without a leader. A node that does not respond is listed with the reason.
    answer: { schema: LogLevelState, description: The levels. }
  POST /management/v1/cluster/log-level:
    id: changeLogLevel
    tag: cluster
    summary: Change the log level of running nodes
    description: The change lasts until a node restarts or reloads its settings.
    body: LogLevelChange
    answer: { schema: LogLevelState, description: The levels of the nodes after the change. }
    errors: { 404: notFound, 409: refused }
  GET /management/v1/support:
    id: gatherSupport
    tag: cluster
    summary: Collect diagnostics of all nodes
    description: |
      Version, settings, status, metrics, the last log lines, profiles, and the names and sizes of files of every node, without
      secrets.
    answer: { schema: SupportBundle, description: The diagnostics. }
  GET /management/v1/audit:
    id: listAudit
    tag: audit
    summary: List audit records
    description: |
      Failed authentications, denials, allowed changes with their outcomes, and issued credentials of all nodes, the newest
      first. Each node keeps its last 16,384 records in memory, up to 16 MiB, and searches its files for older ones. A page has
      100 records by default, and 1000 at most. It may be empty although there is a next page, because nodes search 16 MiB of
      their files for each page. `missing` has the nodes that did not respond. An unknown action, decision, event or node is
      refused, and so are filters that exclude each other.
    query:
      principal: { description: "Only records of this principal, by its name or id. The id of a key from a rotation selects the records of that key, and those of its principal that name no key. A text in the form of an id selects no name." }
      tenant: { description: Only records of this tenant's principals. }
      action: { description: "Only this operation or action, such as CreateKey or ManageKeys." }
      except_action: { description: "Not this action, such as ReadAudit: each read of the audit log adds a record." }
      changes: { description: "Only the outcomes of changes, and the denials of changes.", allowEmptyValue: true, schema: { type: boolean } }
      decision: { description: Only records with this decision., allowEmptyValue: true, schema: { enum: [allow, deny] } }
      event: { description: Only records of this event., allowEmptyValue: true, schema: { enum: [authentication, decision, outcome, credentials, begin, end, lost] } }
      request_id: { description: Only records of this request. }
      node: { description: Only records of this node. }
      warehouse: { description: Only records about this warehouse. }
      resource: { description: "Only records whose resource or object has this name or id, or is below it. Levels are separated by %1F." }
      since: { description: "Only records from this time on, RFC 3339." }
      until: { description: "Only records before this time, RFC 3339." }
    answer: { schema: AuditRecords, description: The records. }
  GET /management/v1/audit/heads:
    id: listAuditHeads
    tag: audit
    summary: List the known ends of the audit logs
    description: |
      The number and hash of the last known record for each node, destination and process. If a node's files end before that
      record, they were truncated.
    answer: { schema: AuditHeads, description: The last known records. }
  GET /management/v1/audit/verify:
    id: verifyAudit
    tag: audit
    summary: Make all nodes verify their audit logs
    description: Every node compares its own files with the hashes in the cluster's state.
    answer: { schema: AuditVerification, description: The results of all nodes. }
  POST /management/v1/cluster/members/{node}/remove:
    id: removeMember
    tag: cluster
    summary: Remove a node from the cluster permanently
    description: The node may be dead or alive. A leader transfers leadership first. Removing a node again is no error.
    answer: { schema: MembershipChange, description: "The change is made, now or earlier." }
    errors: { 409: refused }
  POST /management/v1/cluster/members/{node}/promote:
    id: promoteMember
    tag: cluster
    summary: Give a node a vote
    description: The node must answer and have caught up with the log.
    answer: { schema: MembershipChange, description: "The change is made, now or earlier." }
    errors: { 409: refused }
  POST /management/v1/cluster/members/{node}/demote:
    id: demoteMember
    tag: cluster
    summary: Remove a node's vote
    description: The node keeps the state and serves reads. It gets a vote again only by a promotion.
    answer: { schema: MembershipChange, description: "The change is made, now or earlier." }
    errors: { 409: refused }
  POST /management/v1/restores:
    id: startRestore
    tag: backups
    summary: Restore a backup into this empty cluster
    description: |
      Restores a backup, or with the archived log the state at a later point. The called node does this; request its progress
      with the id of the restore. The cluster must have no namespaces, tables, views or tasks (otherwise 409), and keeps its
      identity and its keys. Another request with the same id returns the same restore, and continues it if it is `interrupted`.
    body: RestoreRequest
    answer: { status: 202, schema: Restore, index: true, description: "The restore was started, now or earlier." }
    errors: { 404: notFound, 422: keyReused }
  GET /management/v1/restores/{restore}:
    id: showRestore
    tag: backups
    summary: Show the progress of a restore
    description: Only the last restore of the cluster is known. Any node can answer.
    answer: { schema: Restore, index: true, description: The progress. }
  GET /debug/pprof/:
    id: listProfiles
    tag: node
    summary: List the profiles of this node
    description: For administrators, as all paths below it.
    answer:
      description: The profiles.
      content:
        application/json:
          schema: { type: object, required: [profiles], properties: { profiles: { type: array, items: { type: string }, examples: [[profile, trace, heap, goroutine]] } } }
  GET /debug/pprof/{profile}:
    id: showProfile
    tag: node
    summary: Record or read a profile of this node
    description: "\"profile\" records CPU usage, and \"trace\" an execution trace. The others show the current state."
    query:
      seconds: { description: "How long to record. Default 30 for profile, 1 for trace.", schema: { type: integer, minimum: 1, maximum: 240 } }
      debug: { description: 1 or 2 returns text instead of the format of `go tool pprof`., schema: { type: integer, minimum: 0 } }
    answer:
      description: The profile.
      content:
        application/octet-stream:
          schema: { type: string, format: binary }
# Paths that need no authentication have no serve.Route.
paths:
  /health:
    get:
      tags: [node]
      operationId: health
      summary: Check that the process runs
      security: []
      responses:
        "200":
          description: The process runs.
          content:
            application/json:
              schema: { $ref: "#/components/schemas/Status" }
  /ready:
    get:
      tags: [node]
      operationId: ready
      summary: Check whether this node should get requests
      description: It should if there is a leader, this node is not far behind it, and it is not stopping.
      security: []
      parameters:
        - name: for
          in: query
          description: With reads, check only that the node can answer stale reads. They need no leader.
          schema: { type: string, enum: [reads] }
      responses:
        "200":
          description: The node should get requests.
          content:
            application/json:
              schema: { $ref: "#/components/schemas/Status" }
        "400": { $ref: "#/components/responses/invalid" }
        "503": { $ref: "#/components/responses/unavailable" }
  /metrics:
    get:
      tags: [node]
      operationId: metrics
      summary: Metrics in the format of Prometheus
      security: []
      responses:
        "200":
          description: The metrics.
          content:
            text/plain:
              schema: { type: string }
        "503": { $ref: "#/components/responses/unavailable" }
  /openapi.json:
    get:
      tags: [node]
      operationId: openapi
      summary: This description
      security: []
      responses:
        "200":
          description: The description.
          content:
            application/json:
              schema: { type: object }
        "503": { $ref: "#/components/responses/unavailable" }
components:
  securitySchemes:
    bearer:
      type: http
      scheme: bearer
      description: An API key or a token. Iceberg's clients use this header.
    apiKey:
      type: apiKey
      in: header
      name: X-API-Key
      description: An API key, for clients behind a proxy that uses the Authorization header itself.
  parameters:
    warehouse:
      name: warehouse
      in: path
      required: true
      description: A warehouse's name.
      example: default
      schema: { type: string, minLength: 1 }
    namespace:
      name: namespace
      in: path
      required: true
      description: A namespace; its levels are separated by %1F.
      example: sales
      schema:
        type: string
        minLength: 1
        maxLength: 128
        pattern: '^[^\u0000-\u001F\u007F\uFFFD]+(\u001F[^\u0000-\u001F\u007F\uFFFD]+)*$'
    table:
      name: table
      in: path
      required: true
      description: A table's name.
      example: orders
      schema: { type: string, minLength: 1, maxLength: 128, pattern: '^[^\u0000-\u001F\u007F\uFFFD]+$' }
    view:
      name: view
      in: path
      required: true
      description: A view's name.
      example: latest
      schema: { type: string, minLength: 1, maxLength: 128, pattern: '^[^\u0000-\u001F\u007F\uFFFD]+$' }
    code:
      name: code
      in: path
      required: true
      description: The code that floeberg login shows.
      example: BCDF-GHJK
      schema: { type: string, minLength: 1 }
    token:
      name: token
      in: path
      required: true
      description: A join token's id.
      example: 3f9a1c07be42
      schema: { type: string, minLength: 1 }
    task:
      name: task
      in: path
      required: true
      description: A task's id, a UUID.
      example: 0198f2e4-9f8e-7c3a-8e7b-5a3d2c1b0a99
      schema: { type: string, minLength: 1 }
    key:
      name: key
      in: path
      required: true
      description: An API key's id or name; never its secret. A name that stands for several keys is refused with their ids.
      example: key-0123456789abcdef
      schema: { type: string, minLength: 1 }
    backup:
      name: backup
      in: path
      required: true
      description: A backup's id, or "newest".
      example: newest
      schema: { type: string, minLength: 1 }
    operation:
      name: operation
      in: path
      required: true
      description: An operation's id.
      example: k3v7q2mzx4ap@n1
      schema: { type: string, minLength: 1 }
    member:
      name: node
      in: path
      required: true
      description: A node's id.
      example: n4
      schema: { type: string, minLength: 1 }
    restore:
      name: restore
      in: path
      required: true
      description: The restore's id.
      schema: { type: string }
    profile:
      name: profile
      in: path
      required: true
      schema: { type: string }
    pageToken:
      name: page_token
      in: query
      description: The `next_page_token` of the previous page. Default the first page.
      allowEmptyValue: true
      schema: { type: string }
    pageSize:
      name: page_size
      in: query
      description: Maximum number of entries in a page.
      schema: { type: integer, minimum: 1, maximum: 2147483647 }
    idempotencyKey:
      name: Idempotency-Key
      in: header
      description: |
        Identifies the change, a UUID. A retry with the same key gets the first response, and the change is made only once. An empty
        key is ignored.
      schema: { type: string, pattern: '^([0-9a-fA-F]{8}(-[0-9a-fA-F]{4}){3}-[0-9a-fA-F]{12})?$' }
      example: 0198f2e4-9f8e-7c3a-8e7b-5a3d2c1b0a99
    expectedUuid:
      name: Floeberg-Expected-Uuid
      in: header
      description: The UUID of the table or view. If it has another one, the response is 404 and nothing is changed.
      schema: { type: string }
    consistency:
      name: Floeberg-Consistency
      in: header
      description: |
        The required consistency of the read. The default is a setting of the node, usually linearizable: the response contains
        everything that was acknowledged before the request.
      schema: { type: string, enum: [linearizable, bounded, stale] }
    requestId:
      name: X-Request-Id
      in: header
      description: |
        Identifies the request in the logs of all nodes. A missing or unsuitable id is replaced by a new one.
      schema: { type: string }
    acceptEncoding:
      name: Accept-Encoding
      in: header
      description: The accepted compressions of the response. gzip and zstd are supported, others are ignored.
      schema: { type: string }
      example: gzip
  headers:
    node:
      description: The node that answered.
      schema: { type: string }
    index:
      description: The log index of the state that the response shows.
      schema: { type: string, pattern: "^[0-9]+$" }
    age:
      description: Of bounded and stale reads only. Seconds since the node's state was last known to be current, or unknown.
      schema: { type: string, pattern: "^([0-9]+[.][0-9]{3}|unknown)$" }
    requestId:
      description: The request's id.
      schema: { type: string }
    retryAfter:
      description: Seconds to wait before a retry. Nothing was changed, so any request may be repeated.
      schema: { type: string, pattern: "^[0-9]+$" }
  responses:
    invalid:
      description: The request is invalid. The message names the problem.
      content: &error
        application/json:
          schema: { $ref: "#/components/schemas/Error" }
    warehouseInvalid:
      description: The request is invalid, or the catalog can't use the store. The message names the problem.
      content: *error
    warehouseRefused:
      description: |
        The name is taken, the warehouse has another generation, or the change would affect another warehouse or existing tables.
      content: *error
    unauthorized:
      description: The credentials are missing or invalid.
      headers:
        WWW-Authenticate:
          schema: { type: string }
      content: *error
    forbidden:
      description: The principal lacks the permission.
      content: *error
    notFound:
      description: The resource does not exist.
      content: *error
    conflict:
      description: Another change was made first, or the change conflicts with the current state.
      content: *error
    gone:
      description: The point in time has left the history, or is not of this cluster.
      content: *error
    damagedBackup:
      description: The backup can't be used. The message has the reason.
      content: *error
    bodySlow:
      description: The body did not arrive in time.
      content: *error
    bodyTooLarge:
      description: The body is too large.
      content: *error
    bodyEncoded:
      description: The compression of the body is not supported.
      content: *error
    policiesRefused:
      description: |
        Nothing was changed, because another version is active than expected, or the author could not change the policies again.
        The message has the reason.
      content: *error
    keyRefused:
      description: |
        Nothing was changed, because nobody could manage keys any more, the key has ended or was rotated before, or several keys
        have the name. The message has the reason.
      content: *error
    secretsRefused:
      description: Nothing was changed. No secret key is set, some nodes lack it, or some secrets can't be decrypted. The message has the reason and the next step.
      content: *error
    keyringRefused:
      description: Nothing was changed, because a node does not respond or does not have the key. The message names the node and the next step.
      content: *error
    refused:
      description: Nothing was changed, because the cluster would lose its quorum or the change is impossible. The message has the reason.
      content: *error
    tooLarge:
      description: The metadata file is too large.
      content: *error
    keyReused:
      description: The Idempotency-Key was used for another request.
      content: *error
    noPreview:
      description: The node can't read the table's first rows. The message has the reason.
      content: *error
    notAcceptable:
      description: Accept-Encoding allows no supported encoding.
      content: *error
    tooOften:
      description: The client has exceeded a rate limit. Nothing was changed, and Retry-After has the seconds to wait.
      content: *error
    failed:
      description: |
        An internal error. With the type CommitStateUnknownException, the outcome of the change is unknown.
      content: *error
    unavailable:
      description: The node can't answer now. Nothing was changed.
      headers:
        Retry-After: { $ref: "#/components/headers/retryAfter" }
      content: *error
  # A schema that also has a Go type is merged into the derived one.
  schemas:
    TrinoQuestion:
      type: object
      required: [input]
      properties:
        input: { type: object, description: "The user and the operation, as Trino's plugin sends them." }
    TrinoAnswer:
      type: object
      required: [result]
      additionalProperties: false
      properties:
        result: { description: "True or false, indexes, filters or masks, by the address." }
    Error:
      type: object
      required: [error]
      additionalProperties: false
      properties:
        error:
          type: object
          required: [message, type, code]
          additionalProperties: false
          properties:
            message: { type: string, description: The cause and how to fix it. }
            type: { type: string, description: Iceberg's clients choose their exception by this name. }
            code: { type: integer, minimum: 400, maximum: 599, description: The HTTP status. }
    Status:
      type: object
      required: [status]
      additionalProperties: false
      properties:
        status: { type: string, enum: [up, ok, ready] }
        warnings:
          type: array
          description: Problems that are no reason to send requests to another node.
          items: { type: string }
    Delegation:
      type: string
      description: The access to files for clients that request none, if the store supports it.
      enum: [vended-credentials, remote-signing, none]
    ClientSettings:
      type: object
      description: |
        Settings that clients get from the catalog. Overrides replace the clients' own ones, and those that the catalog derives
        from the store; an empty override removes such a setting. None may be a secret.
      maxProperties: 64
      additionalProperties: { type: string }
    MaintenancePart: { type: string, enum: [compact, manifests, expire, orphans] }
    WorkerMessage:
      type: object
      properties:
        session: { type: [string, "null"] }
        call: { type: [object, "null"] }
        ended: { type: [string, "null"] }
    WorkerAnswer:
      type: object
      additionalProperties: false
      properties:
        session: { type: string }
        reply: { type: object }
    WarehouseCredentials:
      description: |
        An access key for s3://, the key of a service account for gs://, an account key or a shared access signature for abfss://.
        The secret key encrypts them, and they are never shown.
    SetMaintenance:
      description: default_delay and delete_delay_seconds exclude each other.
      not:
        required: [default_delay, delete_delay_seconds]
        properties:
          default_delay: { const: true }
          delete_delay_seconds: { type: integer }
    PolicyVersion:
      description: A version of a set of policies.
    PolicyRestriction:
      properties:
        effect: { enum: [permit] }
