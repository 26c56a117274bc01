openapi: 3.1.0
info:
  title: floeberg
  description: |
    The API of a node besides the Iceberg REST protocol: management, probes and this description. GET /v1/config lists the
    supported operations of the protocol. Reads with the header Floeberg-View-As, such as `id=ann&group=sales`, are answered as
    that principal would be answered, as far as the caller may see the answer.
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
  - name: tasks
    description: Background work, such as deleting the files of a dropped table.
  - name: policies
    description: Access policies.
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
paths:
  /management/v1/warehouses:
    get:
      tags: [warehouses]
      operationId: listWarehouses
      summary: List the warehouses
      description: Sorted by name, in pages.
      parameters:
        - $ref: "#/components/parameters/pageToken"
        - $ref: "#/components/parameters/pageSize"
        - $ref: "#/components/parameters/consistency"
        - $ref: "#/components/parameters/requestId"
        - $ref: "#/components/parameters/acceptEncoding"
      responses:
        "200":
          description: The warehouses.
          headers: &readHeaders
            Floeberg-Node: { $ref: "#/components/headers/node" }
            Floeberg-Index: { $ref: "#/components/headers/index" }
            Floeberg-Age: { $ref: "#/components/headers/age" }
            X-Request-Id: { $ref: "#/components/headers/requestId" }
          content:
            application/json:
              schema: { $ref: "#/components/schemas/Warehouses" }
        "400": { $ref: "#/components/responses/invalid" }
        "401": { $ref: "#/components/responses/unauthorized" }
        "403": { $ref: "#/components/responses/forbidden" }
        "406": { $ref: "#/components/responses/notAcceptable" }
        "500": { $ref: "#/components/responses/failed" }
        "503": { $ref: "#/components/responses/unavailable" }
    post:
      tags: [warehouses]
      operationId: createWarehouse
      summary: Create a warehouse
      description: |
        All nodes serve the warehouse as soon as the request is answered. The node first writes, reads and deletes an object in
        each root, with the warehouse's credentials. The request fails if a root overlaps with that of another warehouse, or if
        the warehouse needs the nodes' credentials outside of `--warehouse-locations`.
      parameters:
        - $ref: "#/components/parameters/idempotencyKey"
        - $ref: "#/components/parameters/requestId"
        - $ref: "#/components/parameters/acceptEncoding"
      requestBody:
        required: true
        content:
          application/json:
            schema: { $ref: "#/components/schemas/CreateWarehouse" }
      responses:
        "200":
          description: The warehouse.
          headers: *readHeaders
          content:
            application/json:
              schema: { $ref: "#/components/schemas/Warehouse" }
        "400": { $ref: "#/components/responses/warehouseInvalid" }
        "401": { $ref: "#/components/responses/unauthorized" }
        "403": { $ref: "#/components/responses/forbidden" }
        "406": { $ref: "#/components/responses/notAcceptable" }
        "408": { $ref: "#/components/responses/bodySlow" }
        "409": { $ref: "#/components/responses/warehouseRefused" }
        "413": { $ref: "#/components/responses/bodyTooLarge" }
        "415": { $ref: "#/components/responses/bodyEncoded" }
        "422": { $ref: "#/components/responses/keyReused" }
        "500": { $ref: "#/components/responses/failed" }
        "503": { $ref: "#/components/responses/unavailable" }
  /management/v1/warehouses/{warehouse}:
    parameters:
      - $ref: "#/components/parameters/warehouse"
    get:
      tags: [warehouses]
      operationId: showWarehouse
      summary: Show a warehouse
      parameters:
        - $ref: "#/components/parameters/consistency"
        - $ref: "#/components/parameters/requestId"
        - $ref: "#/components/parameters/acceptEncoding"
      responses:
        "200":
          description: The warehouse.
          headers: *readHeaders
          content:
            application/json:
              schema: { $ref: "#/components/schemas/Warehouse" }
        "400": { $ref: "#/components/responses/invalid" }
        "401": { $ref: "#/components/responses/unauthorized" }
        "403": { $ref: "#/components/responses/forbidden" }
        "404": { $ref: "#/components/responses/notFound" }
        "406": { $ref: "#/components/responses/notAcceptable" }
        "500": { $ref: "#/components/responses/failed" }
        "503": { $ref: "#/components/responses/unavailable" }
    patch:
      tags: [warehouses]
      operationId: updateWarehouse
      summary: Change a warehouse
      description: |
        Missing fields stay unchanged, and the root never changes. The node tests the store as for a new warehouse. The change
        applies to all nodes as soon as the request is answered. Tables outside of the allowed locations can then only be dropped.
      parameters:
        - $ref: "#/components/parameters/idempotencyKey"
        - $ref: "#/components/parameters/requestId"
        - $ref: "#/components/parameters/acceptEncoding"
      requestBody:
        required: true
        content:
          application/json:
            schema: { $ref: "#/components/schemas/UpdateWarehouse" }
      responses:
        "200":
          description: The changed warehouse.
          headers: *readHeaders
          content:
            application/json:
              schema: { $ref: "#/components/schemas/Warehouse" }
        "400": { $ref: "#/components/responses/warehouseInvalid" }
        "401": { $ref: "#/components/responses/unauthorized" }
        "403": { $ref: "#/components/responses/forbidden" }
        "404": { $ref: "#/components/responses/notFound" }
        "406": { $ref: "#/components/responses/notAcceptable" }
        "408": { $ref: "#/components/responses/bodySlow" }
        "409": { $ref: "#/components/responses/warehouseRefused" }
        "413": { $ref: "#/components/responses/bodyTooLarge" }
        "415": { $ref: "#/components/responses/bodyEncoded" }
        "422": { $ref: "#/components/responses/keyReused" }
        "500": { $ref: "#/components/responses/failed" }
        "503": { $ref: "#/components/responses/unavailable" }
    delete:
      tags: [warehouses]
      operationId: deleteWarehouse
      summary: Delete an empty warehouse
      description: |
        Also deletes its policies and their history, but no file in the store. The request fails if the warehouse has namespaces,
        if the files of dropped tables are still being deleted, or if the nodes' settings define the warehouse.
      parameters:
        - name: expected_generation
          in: query
          description: The warehouse must have this generation. Default any.
          schema: { type: integer, minimum: 0 }
        - $ref: "#/components/parameters/idempotencyKey"
        - $ref: "#/components/parameters/requestId"
        - $ref: "#/components/parameters/acceptEncoding"
      responses:
        "204":
          description: The warehouse was deleted.
          headers: *readHeaders
        "400": { $ref: "#/components/responses/invalid" }
        "401": { $ref: "#/components/responses/unauthorized" }
        "403": { $ref: "#/components/responses/forbidden" }
        "404": { $ref: "#/components/responses/notFound" }
        "406": { $ref: "#/components/responses/notAcceptable" }
        "409": { $ref: "#/components/responses/warehouseRefused" }
        "422": { $ref: "#/components/responses/keyReused" }
        "500": { $ref: "#/components/responses/failed" }
        "503": { $ref: "#/components/responses/unavailable" }
  /management/v1/warehouses/{warehouse}/status:
    parameters:
      - $ref: "#/components/parameters/warehouse"
    get:
      tags: [warehouses]
      operationId: showWarehouseStatus
      summary: Show the use of a warehouse, and the state of its store
      description: Each node tests the store when it starts, and once a minute while it fails.
      parameters:
        - $ref: "#/components/parameters/consistency"
        - $ref: "#/components/parameters/requestId"
        - $ref: "#/components/parameters/acceptEncoding"
      responses:
        "200":
          description: The status.
          headers: *readHeaders
          content:
            application/json:
              schema: { $ref: "#/components/schemas/WarehouseStatus" }
        "400": { $ref: "#/components/responses/invalid" }
        "401": { $ref: "#/components/responses/unauthorized" }
        "403": { $ref: "#/components/responses/forbidden" }
        "404": { $ref: "#/components/responses/notFound" }
        "406": { $ref: "#/components/responses/notAcceptable" }
        "500": { $ref: "#/components/responses/failed" }
        "503": { $ref: "#/components/responses/unavailable" }
  /management/v1/warehouses/{warehouse}/namespaces/{namespace}/tables/{table}/verify:
    parameters:
      - $ref: "#/components/parameters/warehouse"
      - $ref: "#/components/parameters/namespace"
      - $ref: "#/components/parameters/table"
    get:
      tags: [tables]
      operationId: verifyTable
      summary: Compare a table's metadata with its metadata file
      description: The catalog answers from its own copy of the metadata; other programs may read the file. They should never differ.
      parameters:
        - $ref: "#/components/parameters/consistency"
        - $ref: "#/components/parameters/requestId"
        - $ref: "#/components/parameters/acceptEncoding"
      responses:
        "200":
          description: The result of the comparison.
          headers: *readHeaders
          content:
            application/json:
              schema: { $ref: "#/components/schemas/Verification" }
        "400": { $ref: "#/components/responses/invalid" }
        "401": { $ref: "#/components/responses/unauthorized" }
        "403": { $ref: "#/components/responses/forbidden" }
        "404": { $ref: "#/components/responses/notFound" }
        "406": { $ref: "#/components/responses/notAcceptable" }
        "413": { $ref: "#/components/responses/tooLarge" }
        "500": { $ref: "#/components/responses/failed" }
        "503": { $ref: "#/components/responses/unavailable" }
  /management/v1/warehouses/{warehouse}/namespaces/{namespace}/tables/{table}/rebuild:
    parameters:
      - $ref: "#/components/parameters/warehouse"
      - $ref: "#/components/parameters/namespace"
      - $ref: "#/components/parameters/table"
    post:
      tags: [tables]
      operationId: rebuildTable
      summary: Replace the catalog's metadata of a table by that of its metadata file
      description: The answer has the previous differences.
      parameters:
        - $ref: "#/components/parameters/idempotencyKey"
        - $ref: "#/components/parameters/requestId"
        - $ref: "#/components/parameters/acceptEncoding"
      responses:
        "200":
          description: The comparison before the change.
          headers: *readHeaders
          content:
            application/json:
              schema: { $ref: "#/components/schemas/Verification" }
        "400": { $ref: "#/components/responses/invalid" }
        "401": { $ref: "#/components/responses/unauthorized" }
        "403": { $ref: "#/components/responses/forbidden" }
        "404": { $ref: "#/components/responses/notFound" }
        "406": { $ref: "#/components/responses/notAcceptable" }
        "409": { $ref: "#/components/responses/conflict" }
        "413": { $ref: "#/components/responses/tooLarge" }
        "422": { $ref: "#/components/responses/keyReused" }
        "500": { $ref: "#/components/responses/failed" }
        "503": { $ref: "#/components/responses/unavailable" }
  /management/v1/warehouses/{warehouse}/namespaces/{namespace}/tables/{table}/folders:
    parameters:
      - $ref: "#/components/parameters/warehouse"
      - $ref: "#/components/parameters/namespace"
      - $ref: "#/components/parameters/table"
    get:
      tags: [tables]
      operationId: listFolders
      summary: List the folders in which a table has files
      description: Its location, the other folders for new files, then the earlier ones, the newest first.
      parameters:
        - $ref: "#/components/parameters/consistency"
        - $ref: "#/components/parameters/requestId"
        - $ref: "#/components/parameters/acceptEncoding"
      responses:
        "200":
          description: The folders.
          headers: *readHeaders
          content:
            application/json:
              schema: { $ref: "#/components/schemas/Folders" }
        "400": { $ref: "#/components/responses/invalid" }
        "401": { $ref: "#/components/responses/unauthorized" }
        "403": { $ref: "#/components/responses/forbidden" }
        "404": { $ref: "#/components/responses/notFound" }
        "406": { $ref: "#/components/responses/notAcceptable" }
        "413": { $ref: "#/components/responses/tooLarge" }
        "500": { $ref: "#/components/responses/failed" }
        "503": { $ref: "#/components/responses/unavailable" }
    delete:
      tags: [tables]
      operationId: releaseFolder
      summary: Take an earlier folder from a table
      description: The files stay, and any other table may take the folder. The caller needs the right to drop the table.
      parameters:
        - { name: location, in: query, required: true, description: One of the table's earlier folders., schema: { type: string } }
        - $ref: "#/components/parameters/idempotencyKey"
        - $ref: "#/components/parameters/requestId"
        - $ref: "#/components/parameters/acceptEncoding"
      responses:
        "204":
          description: The folder was released.
          headers: *readHeaders
        "400": { $ref: "#/components/responses/invalid" }
        "401": { $ref: "#/components/responses/unauthorized" }
        "403": { $ref: "#/components/responses/forbidden" }
        "404": { $ref: "#/components/responses/notFound" }
        "406": { $ref: "#/components/responses/notAcceptable" }
        "409": { $ref: "#/components/responses/conflict" }
        "413": { $ref: "#/components/responses/tooLarge" }
        "422": { $ref: "#/components/responses/keyReused" }
        "500": { $ref: "#/components/responses/failed" }
        "503": { $ref: "#/components/responses/unavailable" }
  /management/v1/warehouses/{warehouse}/namespaces/{namespace}/tables:
    parameters:
      - $ref: "#/components/parameters/warehouse"
      - $ref: "#/components/parameters/namespace"
    get:
      tags: [tables]
      operationId: listTables
      summary: List the tables of a namespace with their sizes, ages and labels
      description: Those that the caller may load, sorted by name. A page has at most 100.
      parameters:
        - $ref: "#/components/parameters/pageToken"
        - $ref: "#/components/parameters/pageSize"
        - $ref: "#/components/parameters/consistency"
        - $ref: "#/components/parameters/requestId"
        - $ref: "#/components/parameters/acceptEncoding"
      responses:
        "200":
          description: One page of tables.
          headers: *readHeaders
          content:
            application/json:
              schema: { $ref: "#/components/schemas/OverviewList" }
        "400": { $ref: "#/components/responses/invalid" }
        "401": { $ref: "#/components/responses/unauthorized" }
        "403": { $ref: "#/components/responses/forbidden" }
        "404": { $ref: "#/components/responses/notFound" }
        "406": { $ref: "#/components/responses/notAcceptable" }
        "500": { $ref: "#/components/responses/failed" }
        "503": { $ref: "#/components/responses/unavailable" }
  /management/v1/warehouses/{warehouse}/namespaces/{namespace}/views:
    parameters:
      - $ref: "#/components/parameters/warehouse"
      - $ref: "#/components/parameters/namespace"
    get:
      tags: [tables]
      operationId: listViews
      summary: List the views of a namespace with their ages and labels
      description: Those that the caller may load, sorted by name. A page has at most 100.
      parameters:
        - $ref: "#/components/parameters/pageToken"
        - $ref: "#/components/parameters/pageSize"
        - $ref: "#/components/parameters/consistency"
        - $ref: "#/components/parameters/requestId"
        - $ref: "#/components/parameters/acceptEncoding"
      responses:
        "200":
          description: One page of views.
          headers: *readHeaders
          content:
            application/json:
              schema: { $ref: "#/components/schemas/OverviewList" }
        "400": { $ref: "#/components/responses/invalid" }
        "401": { $ref: "#/components/responses/unauthorized" }
        "403": { $ref: "#/components/responses/forbidden" }
        "404": { $ref: "#/components/responses/notFound" }
        "406": { $ref: "#/components/responses/notAcceptable" }
        "500": { $ref: "#/components/responses/failed" }
        "503": { $ref: "#/components/responses/unavailable" }
  /management/v1/warehouses/{warehouse}/namespaces/{namespace}/tables/{table}/reports:
    parameters:
      - $ref: "#/components/parameters/warehouse"
      - $ref: "#/components/parameters/namespace"
      - $ref: "#/components/parameters/table"
    get:
      tags: [tables]
      operationId: listReports
      summary: List the clients' reports about scans and commits of a table
      description: The latest reports that this node received, the newest first. Each node keeps its own in memory.
      parameters:
        - $ref: "#/components/parameters/consistency"
        - $ref: "#/components/parameters/requestId"
        - $ref: "#/components/parameters/acceptEncoding"
      responses:
        "200":
          description: The reports.
          headers: *readHeaders
          content:
            application/json:
              schema: { $ref: "#/components/schemas/Reports" }
        "400": { $ref: "#/components/responses/invalid" }
        "401": { $ref: "#/components/responses/unauthorized" }
        "403": { $ref: "#/components/responses/forbidden" }
        "404": { $ref: "#/components/responses/notFound" }
        "406": { $ref: "#/components/responses/notAcceptable" }
        "500": { $ref: "#/components/responses/failed" }
        "503": { $ref: "#/components/responses/unavailable" }
  /management/v1/warehouses/{warehouse}/dropped:
    parameters:
      - $ref: "#/components/parameters/warehouse"
    get:
      tags: [history]
      operationId: listDropped
      summary: List the dropped objects that can come back
      description: Those that the caller may see, sorted by name.
      parameters:
        - { name: kind, in: query, description: Default table., schema: { type: string, enum: [namespace, table, view] } }
        - { name: path, in: query, description: "Only at and below this name. Its levels are separated by `%1F`.", schema: { type: string } }
        - $ref: "#/components/parameters/pageToken"
        - $ref: "#/components/parameters/pageSize"
        - $ref: "#/components/parameters/consistency"
        - $ref: "#/components/parameters/requestId"
        - $ref: "#/components/parameters/acceptEncoding"
      responses:
        "200":
          description: One page.
          headers: *readHeaders
          content:
            application/json:
              schema: { $ref: "#/components/schemas/DroppedList" }
        "400": { $ref: "#/components/responses/invalid" }
        "401": { $ref: "#/components/responses/unauthorized" }
        "403": { $ref: "#/components/responses/forbidden" }
        "404": { $ref: "#/components/responses/notFound" }
        "406": { $ref: "#/components/responses/notAcceptable" }
        "500": { $ref: "#/components/responses/failed" }
        "503": { $ref: "#/components/responses/unavailable" }
  /management/v1/warehouses/{warehouse}/undrop:
    parameters:
      - $ref: "#/components/parameters/warehouse"
    post:
      tags: [history]
      operationId: undrop
      summary: Bring a dropped namespace, table or view back
      description: The answer is 422 if files of a table are missing, or its folder has a newer metadata file.
      parameters:
        - $ref: "#/components/parameters/idempotencyKey"
        - $ref: "#/components/parameters/requestId"
        - $ref: "#/components/parameters/acceptEncoding"
      requestBody:
        required: true
        content:
          application/json:
            schema: { $ref: "#/components/schemas/Undrop" }
      responses:
        "204":
          description: It is back.
          headers: *readHeaders
        "400": { $ref: "#/components/responses/invalid" }
        "401": { $ref: "#/components/responses/unauthorized" }
        "403": { $ref: "#/components/responses/forbidden" }
        "404": { $ref: "#/components/responses/notFound" }
        "406": { $ref: "#/components/responses/notAcceptable" }
        "408": { $ref: "#/components/responses/bodySlow" }
        "409": { $ref: "#/components/responses/conflict" }
        "413": { $ref: "#/components/responses/bodyTooLarge" }
        "415": { $ref: "#/components/responses/bodyEncoded" }
        "422": { $ref: "#/components/responses/keyReused" }
        "500": { $ref: "#/components/responses/failed" }
        "503": { $ref: "#/components/responses/unavailable" }
  /management/v1/warehouses/{warehouse}/purge:
    parameters:
      - $ref: "#/components/parameters/warehouse"
    post:
      tags: [history]
      operationId: purgeNow
      summary: Drop a table and delete its files without the delay
      description: Without an id, this is the table with the name, which may be dropped. The answer is 400 if there are several.
      parameters:
        - $ref: "#/components/parameters/idempotencyKey"
        - $ref: "#/components/parameters/requestId"
        - $ref: "#/components/parameters/acceptEncoding"
      requestBody:
        required: true
        content:
          application/json:
            schema: { $ref: "#/components/schemas/PurgeNow" }
      responses:
        "204":
          description: A task deletes the files.
          headers: *readHeaders
        "400": { $ref: "#/components/responses/invalid" }
        "401": { $ref: "#/components/responses/unauthorized" }
        "403": { $ref: "#/components/responses/forbidden" }
        "404": { $ref: "#/components/responses/notFound" }
        "406": { $ref: "#/components/responses/notAcceptable" }
        "408": { $ref: "#/components/responses/bodySlow" }
        "409": { $ref: "#/components/responses/conflict" }
        "413": { $ref: "#/components/responses/bodyTooLarge" }
        "415": { $ref: "#/components/responses/bodyEncoded" }
        "422": { $ref: "#/components/responses/keyReused" }
        "500": { $ref: "#/components/responses/failed" }
        "503": { $ref: "#/components/responses/unavailable" }
  /management/v1/warehouses/{warehouse}/undo:
    parameters:
      - $ref: "#/components/parameters/warehouse"
    get:
      tags: [history]
      operationId: previewUndo
      summary: Show what an undo would do
      parameters:
        - { name: path, in: query, required: true, description: "A table, a view or a namespace. Its levels are separated by `%1F`.", schema: { type: string, minLength: 1 } }
        - { name: to, in: query, required: true, description: "An age, a time with its zone, or a revision such as r1234.", schema: { type: string } }
        - { name: by, in: query, description: Only objects that this principal alone has changed., schema: { type: string } }
        - $ref: "#/components/parameters/consistency"
        - $ref: "#/components/parameters/requestId"
        - $ref: "#/components/parameters/acceptEncoding"
      responses:
        "200":
          description: The preview.
          headers: *readHeaders
          content:
            application/json:
              schema: { $ref: "#/components/schemas/UndoPreview" }
        "400": { $ref: "#/components/responses/invalid" }
        "401": { $ref: "#/components/responses/unauthorized" }
        "403": { $ref: "#/components/responses/forbidden" }
        "404": { $ref: "#/components/responses/notFound" }
        "406": { $ref: "#/components/responses/notAcceptable" }
        "410": { $ref: "#/components/responses/gone" }
        "500": { $ref: "#/components/responses/failed" }
        "503": { $ref: "#/components/responses/unavailable" }
    post:
      tags: [history]
      operationId: undo
      summary: Bring a table, a view, or a namespace with all below it back to a moment
      description: It makes one transaction. Repeat it while steps are left.
      parameters:
        - $ref: "#/components/parameters/idempotencyKey"
        - $ref: "#/components/parameters/requestId"
        - $ref: "#/components/parameters/acceptEncoding"
      requestBody:
        required: true
        content:
          application/json:
            schema: { $ref: "#/components/schemas/UndoRequest" }
      responses:
        "200":
          description: The transaction was made.
          headers: *readHeaders
          content:
            application/json:
              schema: { $ref: "#/components/schemas/UndoResult" }
        "400": { $ref: "#/components/responses/invalid" }
        "401": { $ref: "#/components/responses/unauthorized" }
        "403": { $ref: "#/components/responses/forbidden" }
        "404": { $ref: "#/components/responses/notFound" }
        "406": { $ref: "#/components/responses/notAcceptable" }
        "408": { $ref: "#/components/responses/bodySlow" }
        "409": { $ref: "#/components/responses/conflict" }
        "410": { $ref: "#/components/responses/gone" }
        "413": { $ref: "#/components/responses/bodyTooLarge" }
        "415": { $ref: "#/components/responses/bodyEncoded" }
        "422": { $ref: "#/components/responses/keyReused" }
        "500": { $ref: "#/components/responses/failed" }
        "503": { $ref: "#/components/responses/unavailable" }
  /management/v1/warehouses/{warehouse}/namespaces/{namespace}/tables/{table}/history:
    parameters:
      - $ref: "#/components/parameters/warehouse"
      - $ref: "#/components/parameters/namespace"
      - $ref: "#/components/parameters/table"
    get:
      tags: [history]
      operationId: tableHistory
      summary: List the changes of a table
      description: The newest first. If no table has the name, this is the newest dropped one.
      parameters:
        - $ref: "#/components/parameters/pageToken"
        - $ref: "#/components/parameters/pageSize"
        - $ref: "#/components/parameters/consistency"
        - $ref: "#/components/parameters/requestId"
        - $ref: "#/components/parameters/acceptEncoding"
      responses:
        "200":
          description: One page.
          headers: *readHeaders
          content:
            application/json:
              schema: { $ref: "#/components/schemas/ChangeList" }
        "400": { $ref: "#/components/responses/invalid" }
        "401": { $ref: "#/components/responses/unauthorized" }
        "403": { $ref: "#/components/responses/forbidden" }
        "404": { $ref: "#/components/responses/notFound" }
        "406": { $ref: "#/components/responses/notAcceptable" }
        "500": { $ref: "#/components/responses/failed" }
        "503": { $ref: "#/components/responses/unavailable" }
  /management/v1/warehouses/{warehouse}/namespaces/{namespace}/tables/{table}/maintain:
    parameters:
      - $ref: "#/components/parameters/warehouse"
      - $ref: "#/components/parameters/namespace"
      - $ref: "#/components/parameters/table"
    post:
      tags: [maintenance]
      operationId: maintainTable
      summary: Start the maintenance of a table
      description: The answer is 409 while the table has another run, and 422 while maintenance is paused.
      parameters:
        - $ref: "#/components/parameters/idempotencyKey"
        - $ref: "#/components/parameters/requestId"
        - $ref: "#/components/parameters/acceptEncoding"
      requestBody:
        required: true
        content:
          application/json:
            schema: { $ref: "#/components/schemas/MaintainTable" }
      responses:
        "200":
          description: The task of the run.
          headers: *readHeaders
          content:
            application/json:
              schema: { $ref: "#/components/schemas/Task" }
        "400": { $ref: "#/components/responses/invalid" }
        "401": { $ref: "#/components/responses/unauthorized" }
        "403": { $ref: "#/components/responses/forbidden" }
        "404": { $ref: "#/components/responses/notFound" }
        "406": { $ref: "#/components/responses/notAcceptable" }
        "408": { $ref: "#/components/responses/bodySlow" }
        "409": { $ref: "#/components/responses/conflict" }
        "413": { $ref: "#/components/responses/bodyTooLarge" }
        "415": { $ref: "#/components/responses/bodyEncoded" }
        "422": { $ref: "#/components/responses/keyReused" }
        "500": { $ref: "#/components/responses/failed" }
        "503": { $ref: "#/components/responses/unavailable" }
  /management/v1/warehouses/{warehouse}/namespaces/{namespace}/tables/{table}/maintain/{task}:
    parameters:
      - $ref: "#/components/parameters/warehouse"
      - $ref: "#/components/parameters/namespace"
      - $ref: "#/components/parameters/table"
      - $ref: "#/components/parameters/task"
    get:
      tags: [maintenance]
      operationId: showMaintenanceTask
      summary: Show a run of a table
      parameters:
        - $ref: "#/components/parameters/consistency"
        - $ref: "#/components/parameters/requestId"
        - $ref: "#/components/parameters/acceptEncoding"
      responses:
        "200":
          description: The task of the run.
          headers: *readHeaders
          content:
            application/json:
              schema: { $ref: "#/components/schemas/Task" }
        "400": { $ref: "#/components/responses/invalid" }
        "401": { $ref: "#/components/responses/unauthorized" }
        "403": { $ref: "#/components/responses/forbidden" }
        "404": { $ref: "#/components/responses/notFound" }
        "406": { $ref: "#/components/responses/notAcceptable" }
        "500": { $ref: "#/components/responses/failed" }
        "503": { $ref: "#/components/responses/unavailable" }
  /management/v1/maintenance:
    get:
      tags: [maintenance]
      operationId: showMaintenance
      summary: Show the backlog, the last runs and the skipped tables
      parameters:
        - $ref: "#/components/parameters/consistency"
        - $ref: "#/components/parameters/requestId"
        - $ref: "#/components/parameters/acceptEncoding"
      responses:
        "200":
          description: The status.
          headers: *readHeaders
          content:
            application/json:
              schema: { $ref: "#/components/schemas/Maintenance" }
        "400": { $ref: "#/components/responses/invalid" }
        "401": { $ref: "#/components/responses/unauthorized" }
        "403": { $ref: "#/components/responses/forbidden" }
        "406": { $ref: "#/components/responses/notAcceptable" }
        "500": { $ref: "#/components/responses/failed" }
        "503": { $ref: "#/components/responses/unavailable" }
    patch:
      tags: [maintenance]
      operationId: setMaintenance
      summary: Pause, resume or tune maintenance
      parameters:
        - $ref: "#/components/parameters/idempotencyKey"
        - $ref: "#/components/parameters/requestId"
        - $ref: "#/components/parameters/acceptEncoding"
      requestBody:
        required: true
        content:
          application/json:
            schema: { $ref: "#/components/schemas/SetMaintenance" }
      responses:
        "204":
          description: The settings were changed.
          headers: *readHeaders
        "400": { $ref: "#/components/responses/invalid" }
        "401": { $ref: "#/components/responses/unauthorized" }
        "403": { $ref: "#/components/responses/forbidden" }
        "406": { $ref: "#/components/responses/notAcceptable" }
        "408": { $ref: "#/components/responses/bodySlow" }
        "409": { $ref: "#/components/responses/conflict" }
        "413": { $ref: "#/components/responses/bodyTooLarge" }
        "415": { $ref: "#/components/responses/bodyEncoded" }
        "422": { $ref: "#/components/responses/keyReused" }
        "500": { $ref: "#/components/responses/failed" }
        "503": { $ref: "#/components/responses/unavailable" }
  /management/v1/maintenance/work:
    post:
      tags: [maintenance]
      operationId: exchangeWithWorker
      summary: Exchange a message with floeberg worker
      description: Only that command uses this operation. The content of calls and replies may change with each release.
      parameters:
        - $ref: "#/components/parameters/consistency"
        - $ref: "#/components/parameters/requestId"
        - $ref: "#/components/parameters/acceptEncoding"
      requestBody:
        required: true
        content:
          application/json:
            schema: { $ref: "#/components/schemas/WorkerMessage" }
      responses:
        "200":
          description: The answer.
          headers: *readHeaders
          content:
            application/json:
              schema: { $ref: "#/components/schemas/WorkerAnswer" }
        "400": { $ref: "#/components/responses/invalid" }
        "401": { $ref: "#/components/responses/unauthorized" }
        "403": { $ref: "#/components/responses/forbidden" }
        "406": { $ref: "#/components/responses/notAcceptable" }
        "408": { $ref: "#/components/responses/bodySlow" }
        "410": { $ref: "#/components/responses/gone" }
        "413": { $ref: "#/components/responses/bodyTooLarge" }
        "415": { $ref: "#/components/responses/bodyEncoded" }
        "500": { $ref: "#/components/responses/failed" }
        "503": { $ref: "#/components/responses/unavailable" }
  /management/v1/history:
    get:
      tags: [history]
      operationId: showHistory
      summary: Show the extent and the limits of history
      parameters:
        - $ref: "#/components/parameters/consistency"
        - $ref: "#/components/parameters/requestId"
        - $ref: "#/components/parameters/acceptEncoding"
      responses:
        "200":
          description: The history.
          headers: *readHeaders
          content:
            application/json:
              schema: { $ref: "#/components/schemas/History" }
        "400": { $ref: "#/components/responses/invalid" }
        "401": { $ref: "#/components/responses/unauthorized" }
        "403": { $ref: "#/components/responses/forbidden" }
        "406": { $ref: "#/components/responses/notAcceptable" }
        "500": { $ref: "#/components/responses/failed" }
        "503": { $ref: "#/components/responses/unavailable" }
    patch:
      tags: [history]
      operationId: setHistory
      summary: Change the limits of history, or release the purges that are on hold
      parameters:
        - $ref: "#/components/parameters/idempotencyKey"
        - $ref: "#/components/parameters/requestId"
        - $ref: "#/components/parameters/acceptEncoding"
      requestBody:
        required: true
        content:
          application/json:
            schema: { $ref: "#/components/schemas/SetHistory" }
      responses:
        "204":
          description: The settings were changed.
          headers: *readHeaders
        "400": { $ref: "#/components/responses/invalid" }
        "401": { $ref: "#/components/responses/unauthorized" }
        "403": { $ref: "#/components/responses/forbidden" }
        "406": { $ref: "#/components/responses/notAcceptable" }
        "408": { $ref: "#/components/responses/bodySlow" }
        "409": { $ref: "#/components/responses/conflict" }
        "413": { $ref: "#/components/responses/bodyTooLarge" }
        "415": { $ref: "#/components/responses/bodyEncoded" }
        "422": { $ref: "#/components/responses/keyReused" }
        "500": { $ref: "#/components/responses/failed" }
        "503": { $ref: "#/components/responses/unavailable" }
  /management/v1/history/forget:
    post:
      tags: [history]
      operationId: forgetHistory
      summary: Erase the history and the dropped objects
      description: Tables that wait for their purge stay. No file is deleted.
      parameters:
        - $ref: "#/components/parameters/idempotencyKey"
        - $ref: "#/components/parameters/requestId"
        - $ref: "#/components/parameters/acceptEncoding"
      requestBody:
        required: true
        content:
          application/json:
            schema: { $ref: "#/components/schemas/ForgetHistory" }
      responses:
        "204":
          description: It was erased.
          headers: *readHeaders
        "400": { $ref: "#/components/responses/invalid" }
        "401": { $ref: "#/components/responses/unauthorized" }
        "403": { $ref: "#/components/responses/forbidden" }
        "406": { $ref: "#/components/responses/notAcceptable" }
        "408": { $ref: "#/components/responses/bodySlow" }
        "409": { $ref: "#/components/responses/conflict" }
        "410": { $ref: "#/components/responses/gone" }
        "413": { $ref: "#/components/responses/bodyTooLarge" }
        "415": { $ref: "#/components/responses/bodyEncoded" }
        "422": { $ref: "#/components/responses/keyReused" }
        "500": { $ref: "#/components/responses/failed" }
        "503": { $ref: "#/components/responses/unavailable" }
  /management/v1/labels:
    parameters:
      - name: warehouse
        in: query
        description: The name of the warehouse. Default the default warehouse.
        schema: { type: string }
      - name: namespace
        in: query
        required: true
        description: The namespace. Its levels are separated by `%1F`.
        schema: { type: string, minLength: 1 }
      - name: table
        in: query
        description: The name of a table. Either this or `view` is required.
        schema: { type: string }
      - name: view
        in: query
        description: The name of a view.
        schema: { type: string }
    get:
      tags: [tables]
      operationId: getLabels
      summary: Show the labels of a table or view and of its columns
      parameters:
        - $ref: "#/components/parameters/consistency"
        - $ref: "#/components/parameters/requestId"
        - $ref: "#/components/parameters/acceptEncoding"
      responses:
        "200":
          description: The labels.
          headers: *readHeaders
          content:
            application/json:
              schema: { $ref: "#/components/schemas/Labels" }
        "400": { $ref: "#/components/responses/invalid" }
        "401": { $ref: "#/components/responses/unauthorized" }
        "403": { $ref: "#/components/responses/forbidden" }
        "404": { $ref: "#/components/responses/notFound" }
        "406": { $ref: "#/components/responses/notAcceptable" }
        "500": { $ref: "#/components/responses/failed" }
        "503": { $ref: "#/components/responses/unavailable" }
    patch:
      tags: [tables]
      operationId: changeLabels
      summary: Set and remove labels
      description: |
        Labels that are not named stay. Policies can depend on labels; the change applies on all nodes as soon as the request is
        answered. All nodes must run a release that supports labels.
      parameters:
        - $ref: "#/components/parameters/expectedUuid"
        - $ref: "#/components/parameters/idempotencyKey"
        - $ref: "#/components/parameters/requestId"
        - $ref: "#/components/parameters/acceptEncoding"
      requestBody:
        required: true
        content:
          application/json:
            schema: { $ref: "#/components/schemas/ChangeLabels" }
      responses:
        "204":
          description: The labels were changed.
          headers: *readHeaders
        "400": { $ref: "#/components/responses/invalid" }
        "401": { $ref: "#/components/responses/unauthorized" }
        "403": { $ref: "#/components/responses/forbidden" }
        "404": { $ref: "#/components/responses/notFound" }
        "406": { $ref: "#/components/responses/notAcceptable" }
        "408": { $ref: "#/components/responses/bodySlow" }
        "409": { $ref: "#/components/responses/conflict" }
        "413": { $ref: "#/components/responses/bodyTooLarge" }
        "415": { $ref: "#/components/responses/bodyEncoded" }
        "422": { $ref: "#/components/responses/keyReused" }
        "500": { $ref: "#/components/responses/failed" }
        "503": { $ref: "#/components/responses/unavailable" }
    delete:
      tags: [tables]
      operationId: removeLabels
      summary: Remove all labels of a table or view and of its columns
      parameters:
        - $ref: "#/components/parameters/expectedUuid"
        - $ref: "#/components/parameters/idempotencyKey"
        - $ref: "#/components/parameters/requestId"
        - $ref: "#/components/parameters/acceptEncoding"
      responses:
        "204":
          description: The labels were removed.
          headers: *readHeaders
        "400": { $ref: "#/components/responses/invalid" }
        "401": { $ref: "#/components/responses/unauthorized" }
        "403": { $ref: "#/components/responses/forbidden" }
        "404": { $ref: "#/components/responses/notFound" }
        "406": { $ref: "#/components/responses/notAcceptable" }
        "409": { $ref: "#/components/responses/conflict" }
        "422": { $ref: "#/components/responses/keyReused" }
        "500": { $ref: "#/components/responses/failed" }
        "503": { $ref: "#/components/responses/unavailable" }
  /management/v1/keys:
    get:
      tags: [keys]
      operationId: listKeys
      summary: List the API keys
      description: |
        Sorted by id, without their secrets. Ended keys stay listed for 30 days. A principal with a tenant sees only the keys of
        that tenant.
      parameters:
        - name: created_by
          in: query
          description: |
            Only the keys that this creator has made, those that were made with them, and so on. It is the id of a key, or the id
            or name of a principal. A creator that is no key and has made none is refused.
          schema: { type: string }
        - $ref: "#/components/parameters/pageToken"
        - $ref: "#/components/parameters/pageSize"
        - $ref: "#/components/parameters/consistency"
        - $ref: "#/components/parameters/requestId"
        - $ref: "#/components/parameters/acceptEncoding"
      responses:
        "200":
          description: The keys.
          headers: *readHeaders
          content:
            application/json:
              schema: { $ref: "#/components/schemas/Keys" }
        "400": { $ref: "#/components/responses/invalid" }
        "401": { $ref: "#/components/responses/unauthorized" }
        "403": { $ref: "#/components/responses/forbidden" }
        "406": { $ref: "#/components/responses/notAcceptable" }
        "500": { $ref: "#/components/responses/failed" }
        "503": { $ref: "#/components/responses/unavailable" }
    post:
      tags: [keys]
      operationId: createKey
      summary: Create an API key
      description: |
        Only this answer has the secret. A retry with the same Idempotency-Key gets a 409 that names the new key.
      parameters:
        - $ref: "#/components/parameters/idempotencyKey"
        - $ref: "#/components/parameters/requestId"
        - $ref: "#/components/parameters/acceptEncoding"
      requestBody:
        required: true
        content:
          application/json:
            schema: { $ref: "#/components/schemas/CreateKey" }
      responses:
        "200":
          description: The key.
          headers: *readHeaders
          content:
            application/json:
              schema: { $ref: "#/components/schemas/NewKey" }
        "400": { $ref: "#/components/responses/invalid" }
        "401": { $ref: "#/components/responses/unauthorized" }
        "403": { $ref: "#/components/responses/forbidden" }
        "406": { $ref: "#/components/responses/notAcceptable" }
        "408": { $ref: "#/components/responses/bodySlow" }
        "409": { $ref: "#/components/responses/conflict" }
        "413": { $ref: "#/components/responses/bodyTooLarge" }
        "415": { $ref: "#/components/responses/bodyEncoded" }
        "422": { $ref: "#/components/responses/keyReused" }
        "500": { $ref: "#/components/responses/failed" }
        "503": { $ref: "#/components/responses/unavailable" }
  /management/v1/keys/{key}/revoke:
    parameters:
      - $ref: "#/components/parameters/key"
    post:
      tags: [keys]
      operationId: revokeKey
      summary: Revoke an API key
      description: |
        No node accepts the key as soon as the request is answered. A key that has ended stays unchanged. Without `force` the
        request fails if it shortens the time for which an admin has a key.
      parameters:
        - name: force
          in: query
          description: Revoke the key even if no admin has a key afterwards.
          allowEmptyValue: true
          schema: { type: boolean }
        - $ref: "#/components/parameters/idempotencyKey"
        - $ref: "#/components/parameters/requestId"
        - $ref: "#/components/parameters/acceptEncoding"
      responses:
        "200":
          description: The changed key.
          headers: *readHeaders
          content:
            application/json:
              schema: { $ref: "#/components/schemas/Key" }
        "400": { $ref: "#/components/responses/invalid" }
        "401": { $ref: "#/components/responses/unauthorized" }
        "403": { $ref: "#/components/responses/forbidden" }
        "404": { $ref: "#/components/responses/notFound" }
        "406": { $ref: "#/components/responses/notAcceptable" }
        "409": { $ref: "#/components/responses/keyRefused" }
        "422": { $ref: "#/components/responses/keyReused" }
        "500": { $ref: "#/components/responses/failed" }
        "503": { $ref: "#/components/responses/unavailable" }
  /management/v1/keys/{key}/rotate:
    parameters:
      - $ref: "#/components/parameters/key"
    post:
      tags: [keys]
      operationId: rotateKey
      summary: Replace an API key by a new one
      description: |
        The new key has the same principal, name, groups and tenant. The old one stays valid for a while. Only this answer has the
        secret.
      parameters:
        - $ref: "#/components/parameters/idempotencyKey"
        - $ref: "#/components/parameters/requestId"
        - $ref: "#/components/parameters/acceptEncoding"
      requestBody:
        required: true
        content:
          application/json:
            schema: { $ref: "#/components/schemas/RotateKey" }
      responses:
        "200":
          description: The new key.
          headers: *readHeaders
          content:
            application/json:
              schema: { $ref: "#/components/schemas/NewKey" }
        "400": { $ref: "#/components/responses/invalid" }
        "401": { $ref: "#/components/responses/unauthorized" }
        "403": { $ref: "#/components/responses/forbidden" }
        "404": { $ref: "#/components/responses/notFound" }
        "406": { $ref: "#/components/responses/notAcceptable" }
        "408": { $ref: "#/components/responses/bodySlow" }
        "409": { $ref: "#/components/responses/keyRefused" }
        "413": { $ref: "#/components/responses/bodyTooLarge" }
        "415": { $ref: "#/components/responses/bodyEncoded" }
        "422": { $ref: "#/components/responses/keyReused" }
        "500": { $ref: "#/components/responses/failed" }
        "503": { $ref: "#/components/responses/unavailable" }
  /management/v1/search:
    get:
      tags: [tables]
      operationId: search
      summary: Search namespaces, tables and views
      description: |
        Searches names, columns, comments, properties, labels, locations and UUIDs, and returns only what the caller may load.
        Hits by name come first, and hits by location or UUID last. The path of a file finds the table whose location contains
        it. The first search reads the whole catalog. While a very large catalog changes all the time, a result can be some
        seconds old.
      parameters:
        - name: q
          in: query
          required: true
          description: |
            Up to eight words. A hit has all of them, also as parts of other words. Case, accents and double quotes are ignored.
            A word needs three characters to match a location, and eight if it has only hexadecimal digits, as a UUID has.
          schema: { type: string, minLength: 1, maxLength: 1024 }
        - name: warehouse
          in: query
          description: Only in this warehouse. Default all.
          schema: { type: string }
        - $ref: "#/components/parameters/pageToken"
        - $ref: "#/components/parameters/pageSize"
        - $ref: "#/components/parameters/consistency"
        - $ref: "#/components/parameters/requestId"
        - $ref: "#/components/parameters/acceptEncoding"
      responses:
        "200":
          description: What was found.
          headers: *readHeaders
          content:
            application/json:
              schema: { $ref: "#/components/schemas/SearchResult" }
        "400": { $ref: "#/components/responses/invalid" }
        "401": { $ref: "#/components/responses/unauthorized" }
        "403": { $ref: "#/components/responses/forbidden" }
        "406": { $ref: "#/components/responses/notAcceptable" }
        "500": { $ref: "#/components/responses/failed" }
        "503": { $ref: "#/components/responses/unavailable" }
  /management/v1/whoami:
    get:
      tags: [keys]
      operationId: whoami
      summary: Show the caller and its rights
      description: Needs no right and no leader. The node answers from its own state, and records no denials in the audit log.
      parameters:
        - name: warehouse
          in: query
          description: The warehouse to list the rights on. Without it, the default one.
          schema: { type: string }
        - name: name
          in: query
          description: A namespace, table or view to list the rights on, with its levels separated by `%1F`.
          schema: { type: string }
        - $ref: "#/components/parameters/requestId"
        - $ref: "#/components/parameters/acceptEncoding"
      responses:
        "200":
          description: The caller.
          content:
            application/json:
              schema: { $ref: "#/components/schemas/Caller" }
        "400": { $ref: "#/components/responses/invalid" }
        "401": { $ref: "#/components/responses/unauthorized" }
        "403": { $ref: "#/components/responses/forbidden" }
        "406": { $ref: "#/components/responses/notAcceptable" }
        "500": { $ref: "#/components/responses/failed" }
        "503": { $ref: "#/components/responses/unavailable" }
  /management/v1/tasks:
    get:
      tags: [tasks]
      operationId: listTasks
      summary: List tasks
      description: The oldest first. Ended tasks stay listed for seven days.
      parameters:
        - name: status
          in: query
          description: Only tasks with this status.
          schema: { type: string, enum: [waiting, running, done, cancelled] }
        - $ref: "#/components/parameters/pageToken"
        - $ref: "#/components/parameters/pageSize"
        - $ref: "#/components/parameters/consistency"
        - $ref: "#/components/parameters/requestId"
        - $ref: "#/components/parameters/acceptEncoding"
      responses:
        "200":
          description: The tasks.
          headers: *readHeaders
          content:
            application/json:
              schema: { $ref: "#/components/schemas/Tasks" }
        "400": { $ref: "#/components/responses/invalid" }
        "401": { $ref: "#/components/responses/unauthorized" }
        "403": { $ref: "#/components/responses/forbidden" }
        "406": { $ref: "#/components/responses/notAcceptable" }
        "500": { $ref: "#/components/responses/failed" }
        "503": { $ref: "#/components/responses/unavailable" }
  /management/v1/tasks/{task}:
    parameters:
      - $ref: "#/components/parameters/task"
    get:
      tags: [tasks]
      operationId: showTask
      summary: Show a task
      parameters:
        - $ref: "#/components/parameters/consistency"
        - $ref: "#/components/parameters/requestId"
        - $ref: "#/components/parameters/acceptEncoding"
      responses:
        "200":
          description: The task.
          headers: *readHeaders
          content:
            application/json:
              schema: { $ref: "#/components/schemas/Task" }
        "400": { $ref: "#/components/responses/invalid" }
        "401": { $ref: "#/components/responses/unauthorized" }
        "403": { $ref: "#/components/responses/forbidden" }
        "404": { $ref: "#/components/responses/notFound" }
        "406": { $ref: "#/components/responses/notAcceptable" }
        "500": { $ref: "#/components/responses/failed" }
        "503": { $ref: "#/components/responses/unavailable" }
  /management/v1/tasks/{task}/cancel:
    parameters:
      - $ref: "#/components/parameters/task"
    post:
      tags: [tasks]
      operationId: cancelTask
      summary: Cancel a task
      description: This undoes nothing. A task that has ended stays unchanged.
      parameters:
        - $ref: "#/components/parameters/idempotencyKey"
        - $ref: "#/components/parameters/requestId"
        - $ref: "#/components/parameters/acceptEncoding"
      responses:
        "200":
          description: The changed task.
          headers: *readHeaders
          content:
            application/json:
              schema: { $ref: "#/components/schemas/Task" }
        "400": { $ref: "#/components/responses/invalid" }
        "401": { $ref: "#/components/responses/unauthorized" }
        "403": { $ref: "#/components/responses/forbidden" }
        "404": { $ref: "#/components/responses/notFound" }
        "406": { $ref: "#/components/responses/notAcceptable" }
        "409": { $ref: "#/components/responses/conflict" }
        "422": { $ref: "#/components/responses/keyReused" }
        "500": { $ref: "#/components/responses/failed" }
        "503": { $ref: "#/components/responses/unavailable" }
  /management/v1/policies:
    get:
      tags: [policies]
      operationId: getPolicies
      summary: Show a set of policies
      description: |
        Without `warehouse` it is the cluster's set. Version 0 is the initial one.
      parameters:
        - $ref: "#/components/parameters/policyWarehouse"
        - name: version
          in: query
          description: The number of the version. Default the active one.
          schema: { type: integer, minimum: 0 }
        - $ref: "#/components/parameters/consistency"
        - $ref: "#/components/parameters/requestId"
        - $ref: "#/components/parameters/acceptEncoding"
      responses:
        "200":
          description: The version.
          headers: *readHeaders
          content:
            application/json:
              schema: { $ref: "#/components/schemas/PolicyVersion" }
        "400": { $ref: "#/components/responses/invalid" }
        "401": { $ref: "#/components/responses/unauthorized" }
        "403": { $ref: "#/components/responses/forbidden" }
        "404": { $ref: "#/components/responses/notFound" }
        "406": { $ref: "#/components/responses/notAcceptable" }
        "500": { $ref: "#/components/responses/failed" }
        "503": { $ref: "#/components/responses/unavailable" }
    put:
      tags: [policies]
      operationId: putPolicies
      summary: Replace the policies
      description: |
        Creates a new version, unless the text is already active. The policies apply on all nodes as soon as the request is
        answered. The request fails if the policies are invalid, if another version than the expected one is active, or, without
        `force`, if the author could not change the policies again.
      parameters:
        - $ref: "#/components/parameters/policyWarehouse"
        - $ref: "#/components/parameters/idempotencyKey"
        - $ref: "#/components/parameters/requestId"
        - $ref: "#/components/parameters/acceptEncoding"
      requestBody:
        required: true
        content:
          application/json:
            schema: { $ref: "#/components/schemas/PutPolicies" }
      responses:
        "200":
          description: The new active version.
          headers: *readHeaders
          content:
            application/json:
              schema: { $ref: "#/components/schemas/PolicyChange" }
        "400": { $ref: "#/components/responses/invalid" }
        "401": { $ref: "#/components/responses/unauthorized" }
        "403": { $ref: "#/components/responses/forbidden" }
        "404": { $ref: "#/components/responses/notFound" }
        "406": { $ref: "#/components/responses/notAcceptable" }
        "408": { $ref: "#/components/responses/bodySlow" }
        "409": { $ref: "#/components/responses/policiesRefused" }
        "413": { $ref: "#/components/responses/bodyTooLarge" }
        "415": { $ref: "#/components/responses/bodyEncoded" }
        "422": { $ref: "#/components/responses/keyReused" }
        "500": { $ref: "#/components/responses/failed" }
        "503": { $ref: "#/components/responses/unavailable" }
  /management/v1/policies/sets:
    get:
      tags: [policies]
      operationId: listPolicySets
      summary: List the sets of policies
      description: |
        The cluster's set first, then those of warehouses, sorted by name. Without their texts.
      parameters:
        - $ref: "#/components/parameters/pageToken"
        - $ref: "#/components/parameters/pageSize"
        - $ref: "#/components/parameters/consistency"
        - $ref: "#/components/parameters/requestId"
        - $ref: "#/components/parameters/acceptEncoding"
      responses:
        "200":
          description: The sets, each with its active version.
          headers: *readHeaders
          content:
            application/json:
              schema: { $ref: "#/components/schemas/PolicySets" }
        "400": { $ref: "#/components/responses/invalid" }
        "401": { $ref: "#/components/responses/unauthorized" }
        "403": { $ref: "#/components/responses/forbidden" }
        "406": { $ref: "#/components/responses/notAcceptable" }
        "500": { $ref: "#/components/responses/failed" }
        "503": { $ref: "#/components/responses/unavailable" }
  /management/v1/policies/history:
    get:
      tags: [policies]
      operationId: listPolicyVersions
      summary: List the versions of a set
      description: |
        The newest first, without their texts. The last 1,000 versions are kept, up to 32 MiB of text.
      parameters:
        - $ref: "#/components/parameters/policyWarehouse"
        - $ref: "#/components/parameters/pageToken"
        - $ref: "#/components/parameters/pageSize"
        - $ref: "#/components/parameters/consistency"
        - $ref: "#/components/parameters/requestId"
        - $ref: "#/components/parameters/acceptEncoding"
      responses:
        "200":
          description: The versions.
          headers: *readHeaders
          content:
            application/json:
              schema: { $ref: "#/components/schemas/PolicyHistory" }
        "400": { $ref: "#/components/responses/invalid" }
        "401": { $ref: "#/components/responses/unauthorized" }
        "403": { $ref: "#/components/responses/forbidden" }
        "404": { $ref: "#/components/responses/notFound" }
        "406": { $ref: "#/components/responses/notAcceptable" }
        "500": { $ref: "#/components/responses/failed" }
        "503": { $ref: "#/components/responses/unavailable" }
  /management/v1/policies/diff:
    get:
      tags: [policies]
      operationId: diffPolicies
      summary: Compare two versions of a set
      parameters:
        - $ref: "#/components/parameters/policyWarehouse"
        - name: from
          in: query
          required: true
          description: The first version.
          schema: { type: integer, minimum: 0 }
        - name: to
          in: query
          description: The second version. Default the active one.
          schema: { type: integer, minimum: 0 }
        - $ref: "#/components/parameters/consistency"
        - $ref: "#/components/parameters/requestId"
        - $ref: "#/components/parameters/acceptEncoding"
      responses:
        "200":
          description: The differences.
          headers: *readHeaders
          content:
            application/json:
              schema: { $ref: "#/components/schemas/PolicyDiff" }
        "400": { $ref: "#/components/responses/invalid" }
        "401": { $ref: "#/components/responses/unauthorized" }
        "403": { $ref: "#/components/responses/forbidden" }
        "404": { $ref: "#/components/responses/notFound" }
        "406": { $ref: "#/components/responses/notAcceptable" }
        "500": { $ref: "#/components/responses/failed" }
        "503": { $ref: "#/components/responses/unavailable" }
  /management/v1/policies/validate:
    post:
      tags: [policies]
      operationId: validatePolicies
      summary: Check policies without changing anything
      description: |
        With `warehouse` the policies are checked as those of that warehouse.
      parameters:
        - $ref: "#/components/parameters/policyWarehouse"
        - $ref: "#/components/parameters/consistency"
        - $ref: "#/components/parameters/requestId"
        - $ref: "#/components/parameters/acceptEncoding"
      requestBody:
        required: true
        content:
          application/json:
            schema: { $ref: "#/components/schemas/ValidatePolicies" }
      responses:
        "200":
          description: The problems that were found.
          headers: *readHeaders
          content:
            application/json:
              schema: { $ref: "#/components/schemas/PolicyVerdict" }
        "400": { $ref: "#/components/responses/invalid" }
        "401": { $ref: "#/components/responses/unauthorized" }
        "403": { $ref: "#/components/responses/forbidden" }
        "404": { $ref: "#/components/responses/notFound" }
        "406": { $ref: "#/components/responses/notAcceptable" }
        "408": { $ref: "#/components/responses/bodySlow" }
        "413": { $ref: "#/components/responses/bodyTooLarge" }
        "415": { $ref: "#/components/responses/bodyEncoded" }
        "500": { $ref: "#/components/responses/failed" }
        "503": { $ref: "#/components/responses/unavailable" }
  /management/v1/policies/rollback:
    post:
      tags: [policies]
      operationId: rollbackPolicies
      summary: Restore an earlier version
      description: |
        Creates a new version, under the same conditions as new policies.
      parameters:
        - $ref: "#/components/parameters/policyWarehouse"
        - $ref: "#/components/parameters/idempotencyKey"
        - $ref: "#/components/parameters/requestId"
        - $ref: "#/components/parameters/acceptEncoding"
      requestBody:
        required: true
        content:
          application/json:
            schema: { $ref: "#/components/schemas/RollbackPolicies" }
      responses:
        "200":
          description: The new active version.
          headers: *readHeaders
          content:
            application/json:
              schema: { $ref: "#/components/schemas/PolicyChange" }
        "400": { $ref: "#/components/responses/invalid" }
        "401": { $ref: "#/components/responses/unauthorized" }
        "403": { $ref: "#/components/responses/forbidden" }
        "404": { $ref: "#/components/responses/notFound" }
        "406": { $ref: "#/components/responses/notAcceptable" }
        "408": { $ref: "#/components/responses/bodySlow" }
        "409": { $ref: "#/components/responses/policiesRefused" }
        "413": { $ref: "#/components/responses/bodyTooLarge" }
        "415": { $ref: "#/components/responses/bodyEncoded" }
        "422": { $ref: "#/components/responses/keyReused" }
        "500": { $ref: "#/components/responses/failed" }
        "503": { $ref: "#/components/responses/unavailable" }
  /management/v1/policies/explain:
    post:
      tags: [policies]
      operationId: explainPolicies
      summary: Explain how the active policies decide a request
      description: |
        The principal and the resource need not exist. With `warehouse` the resource must be in that warehouse, and the right to
        show its policies is required instead of the cluster's. Without `groups` the principal has those of its API key; this
        requires the right to list keys.
      parameters:
        - $ref: "#/components/parameters/policyWarehouse"
        - $ref: "#/components/parameters/consistency"
        - $ref: "#/components/parameters/requestId"
        - $ref: "#/components/parameters/acceptEncoding"
      requestBody:
        required: true
        content:
          application/json:
            schema: { $ref: "#/components/schemas/ExplainPolicies" }
      responses:
        "200":
          description: The decision and the policies that it is based on.
          headers: *readHeaders
          content:
            application/json:
              schema: { $ref: "#/components/schemas/PolicyExplanation" }
        "400": { $ref: "#/components/responses/invalid" }
        "401": { $ref: "#/components/responses/unauthorized" }
        "403": { $ref: "#/components/responses/forbidden" }
        "404": { $ref: "#/components/responses/notFound" }
        "406": { $ref: "#/components/responses/notAcceptable" }
        "408": { $ref: "#/components/responses/bodySlow" }
        "413": { $ref: "#/components/responses/bodyTooLarge" }
        "415": { $ref: "#/components/responses/bodyEncoded" }
        "500": { $ref: "#/components/responses/failed" }
        "503": { $ref: "#/components/responses/unavailable" }
  /management/v1/policies/try:
    post:
      tags: [policies]
      operationId: tryPolicies
      summary: Show which recent decisions other policies would change
      description: |
        Decides the latest requests in the audit log with the active policies, and again with these policies. Nothing is changed.
        The audit log has denials and allowed changes, but no allowed reads. With `warehouse` both the policies and the requests
        are those of that warehouse. The right to read the audit log is also required.
      parameters:
        - $ref: "#/components/parameters/policyWarehouse"
        - $ref: "#/components/parameters/consistency"
        - $ref: "#/components/parameters/requestId"
        - $ref: "#/components/parameters/acceptEncoding"
      requestBody:
        required: true
        content:
          application/json:
            schema: { $ref: "#/components/schemas/TryPolicies" }
      responses:
        "200":
          description: The decisions that would change.
          headers: *readHeaders
          content:
            application/json:
              schema: { $ref: "#/components/schemas/PolicyTrial" }
        "400": { $ref: "#/components/responses/invalid" }
        "401": { $ref: "#/components/responses/unauthorized" }
        "403": { $ref: "#/components/responses/forbidden" }
        "404": { $ref: "#/components/responses/notFound" }
        "406": { $ref: "#/components/responses/notAcceptable" }
        "408": { $ref: "#/components/responses/bodySlow" }
        "413": { $ref: "#/components/responses/bodyTooLarge" }
        "415": { $ref: "#/components/responses/bodyEncoded" }
        "500": { $ref: "#/components/responses/failed" }
        "503": { $ref: "#/components/responses/unavailable" }
  /management/v1/backups:
    get:
      tags: [backups]
      operationId: listBackups
      summary: List the backups
      description: The newest first. Without a backup store, this and the following operations answer 406.
      parameters:
        - $ref: "#/components/parameters/pageToken"
        - $ref: "#/components/parameters/pageSize"
        - $ref: "#/components/parameters/requestId"
        - $ref: "#/components/parameters/acceptEncoding"
      responses:
        "200":
          description: The backups of this cluster, and of those from which it was recovered.
          headers: *readHeaders
          content:
            application/json:
              schema: { $ref: "#/components/schemas/Backups" }
        "400": { $ref: "#/components/responses/invalid" }
        "401": { $ref: "#/components/responses/unauthorized" }
        "403": { $ref: "#/components/responses/forbidden" }
        "406": { $ref: "#/components/responses/notAcceptable" }
        "500": { $ref: "#/components/responses/failed" }
        "503": { $ref: "#/components/responses/unavailable" }
    post:
      tags: [backups]
      operationId: createBackup
      summary: Create a backup
      description: |
        The leader creates the backup. Request its progress with the id of the operation. If another creation is already
        waiting, the answer has its id: that backup will contain everything that is acknowledged now.
      parameters:
        - $ref: "#/components/parameters/idempotencyKey"
        - $ref: "#/components/parameters/requestId"
        - $ref: "#/components/parameters/acceptEncoding"
      responses:
        "202":
          description: The operation was started.
          headers: *readHeaders
          content:
            application/json:
              schema: { $ref: "#/components/schemas/BackupOperation" }
        "400": { $ref: "#/components/responses/invalid" }
        "401": { $ref: "#/components/responses/unauthorized" }
        "403": { $ref: "#/components/responses/forbidden" }
        "406": { $ref: "#/components/responses/notAcceptable" }
        "409": { $ref: "#/components/responses/conflict" }
        "422": { $ref: "#/components/responses/keyReused" }
        "500": { $ref: "#/components/responses/failed" }
        "503": { $ref: "#/components/responses/unavailable" }
  /management/v1/backups/{backup}:
    parameters:
      - $ref: "#/components/parameters/backup"
    get:
      tags: [backups]
      operationId: showBackup
      summary: Show the manifest of a backup
      parameters:
        - $ref: "#/components/parameters/requestId"
        - $ref: "#/components/parameters/acceptEncoding"
      responses:
        "200":
          description: The manifest.
          headers: *readHeaders
          content:
            application/json:
              schema: { $ref: "#/components/schemas/Backup" }
        "400": { $ref: "#/components/responses/invalid" }
        "401": { $ref: "#/components/responses/unauthorized" }
        "403": { $ref: "#/components/responses/forbidden" }
        "404": { $ref: "#/components/responses/notFound" }
        "406": { $ref: "#/components/responses/notAcceptable" }
        "409": { $ref: "#/components/responses/damagedBackup" }
        "500": { $ref: "#/components/responses/failed" }
        "503": { $ref: "#/components/responses/unavailable" }
  /management/v1/backups/{backup}/verify:
    parameters:
      - $ref: "#/components/parameters/backup"
    post:
      tags: [backups]
      operationId: verifyBackup
      summary: Verify a backup by restoring it into a temporary state
      description: |
        This node restores the backup into a temporary folder and compares the checksum of the state. Request the progress with
        the id of the operation.
      parameters:
        - $ref: "#/components/parameters/idempotencyKey"
        - $ref: "#/components/parameters/requestId"
        - $ref: "#/components/parameters/acceptEncoding"
      responses:
        "202":
          description: The operation was started.
          headers: *readHeaders
          content:
            application/json:
              schema: { $ref: "#/components/schemas/BackupOperation" }
        "400": { $ref: "#/components/responses/invalid" }
        "401": { $ref: "#/components/responses/unauthorized" }
        "403": { $ref: "#/components/responses/forbidden" }
        "404": { $ref: "#/components/responses/notFound" }
        "406": { $ref: "#/components/responses/notAcceptable" }
        "409": { $ref: "#/components/responses/damagedBackup" }
        "422": { $ref: "#/components/responses/keyReused" }
        "500": { $ref: "#/components/responses/failed" }
        "503": { $ref: "#/components/responses/unavailable" }
  /management/v1/backups/operations:
    get:
      tags: [backups]
      operationId: listBackupOperations
      summary: List the recent operations on backups
      description: Those that the nodes remember, the latest first. A node remembers the last 64 ended operations until it restarts.
      parameters:
        - $ref: "#/components/parameters/requestId"
        - $ref: "#/components/parameters/acceptEncoding"
      responses:
        "200":
          description: The operations of all nodes that answered.
          headers: *readHeaders
          content:
            application/json:
              schema: { $ref: "#/components/schemas/BackupOperations" }
        "400": { $ref: "#/components/responses/invalid" }
        "401": { $ref: "#/components/responses/unauthorized" }
        "403": { $ref: "#/components/responses/forbidden" }
        "406": { $ref: "#/components/responses/notAcceptable" }
        "500": { $ref: "#/components/responses/failed" }
        "503": { $ref: "#/components/responses/unavailable" }
  /management/v1/backups/operations/{operation}:
    parameters:
      - $ref: "#/components/parameters/operation"
    get:
      tags: [backups]
      operationId: showBackupOperation
      summary: Show the progress of an operation on a backup
      description: Any node can answer. A node remembers the last 64 ended operations until it restarts.
      parameters:
        - $ref: "#/components/parameters/requestId"
        - $ref: "#/components/parameters/acceptEncoding"
      responses:
        "200":
          description: The progress.
          headers: *readHeaders
          content:
            application/json:
              schema: { $ref: "#/components/schemas/BackupOperation" }
        "400": { $ref: "#/components/responses/invalid" }
        "401": { $ref: "#/components/responses/unauthorized" }
        "403": { $ref: "#/components/responses/forbidden" }
        "404": { $ref: "#/components/responses/notFound" }
        "406": { $ref: "#/components/responses/notAcceptable" }
        "500": { $ref: "#/components/responses/failed" }
        "503": { $ref: "#/components/responses/unavailable" }
  /management/v1/cluster:
    get:
      tags: [cluster]
      operationId: showCluster
      summary: Show the state of the cluster
      description: |
        Any node can be called; the leader answers. Without a leader the node returns its own view and the reason why there is
        none.
      parameters:
        - $ref: "#/components/parameters/requestId"
        - $ref: "#/components/parameters/acceptEncoding"
      responses:
        "200":
          description: The cluster.
          headers: &nodeHeaders
            Floeberg-Node: { $ref: "#/components/headers/node" }
            X-Request-Id: { $ref: "#/components/headers/requestId" }
          content:
            application/json:
              schema: { $ref: "#/components/schemas/ClusterStatus" }
        "400": { $ref: "#/components/responses/invalid" }
        "401": { $ref: "#/components/responses/unauthorized" }
        "403": { $ref: "#/components/responses/forbidden" }
        "406": { $ref: "#/components/responses/notAcceptable" }
        "500": { $ref: "#/components/responses/failed" }
        "503": { $ref: "#/components/responses/unavailable" }
  /management/v1/secrets:
    get:
      tags: [secrets]
      operationId: showSecrets
      summary: Show the keys that encrypt secrets, and which nodes can decrypt them
      description: |
        Returns the names of keys, never the keys or the secrets. Works without a leader.
      parameters:
        - $ref: "#/components/parameters/requestId"
        - $ref: "#/components/parameters/acceptEncoding"
      responses:
        "200":
          description: The data keys of the state, and the secret keys of all nodes.
          headers: *readHeaders
          content:
            application/json:
              schema: { $ref: "#/components/schemas/SecretStatus" }
        "400": { $ref: "#/components/responses/invalid" }
        "401": { $ref: "#/components/responses/unauthorized" }
        "403": { $ref: "#/components/responses/forbidden" }
        "406": { $ref: "#/components/responses/notAcceptable" }
        "500": { $ref: "#/components/responses/failed" }
        "503": { $ref: "#/components/responses/unavailable" }
  /management/v1/secrets/rotate:
    post:
      tags: [secrets]
      operationId: rotateSecrets
      summary: Encrypt all secrets again with a new data key
      description: |
        The secret key of the called node encrypts the new data key. Data keys that are no longer used are deleted. The leader
        completes an interrupted rotation. Without `force` the request fails if a node does not have that secret key or does not
        answer, or if some secrets can't be decrypted.
      parameters:
        - name: force
          in: query
          description: Rotate even if some nodes lack the secret key or some secrets can't be decrypted.
          allowEmptyValue: true
          schema: { type: boolean }
        - $ref: "#/components/parameters/idempotencyKey"
        - $ref: "#/components/parameters/requestId"
        - $ref: "#/components/parameters/acceptEncoding"
      responses:
        "200":
          description: The result of the rotation.
          headers: *readHeaders
          content:
            application/json:
              schema: { $ref: "#/components/schemas/SecretRotation" }
        "400": { $ref: "#/components/responses/invalid" }
        "401": { $ref: "#/components/responses/unauthorized" }
        "403": { $ref: "#/components/responses/forbidden" }
        "406": { $ref: "#/components/responses/notAcceptable" }
        "409": { $ref: "#/components/responses/secretsRefused" }
        "500": { $ref: "#/components/responses/failed" }
        "503": { $ref: "#/components/responses/unavailable" }
  /management/v1/members:
    get:
      tags: [cluster]
      operationId: listMembers
      summary: List the nodes
      parameters:
        - $ref: "#/components/parameters/requestId"
        - $ref: "#/components/parameters/acceptEncoding"
      responses:
        "200":
          description: The nodes.
          headers: *nodeHeaders
          content:
            application/json:
              schema: { $ref: "#/components/schemas/Members" }
        "400": { $ref: "#/components/responses/invalid" }
        "401": { $ref: "#/components/responses/unauthorized" }
        "403": { $ref: "#/components/responses/forbidden" }
        "406": { $ref: "#/components/responses/notAcceptable" }
        "500": { $ref: "#/components/responses/failed" }
        "503": { $ref: "#/components/responses/unavailable" }
  /management/v1/cluster/verify:
    get:
      tags: [cluster]
      operationId: verifyCluster
      summary: Compare the states of all nodes at one log index
      description: |
        Writes continue meanwhile. With `deep` each node reads all its data from disk, for at most four minutes. A node with
        damaged data answers and then stops permanently.
      parameters:
        - name: deep
          in: query
          description: Make each node read all its data from disk.
          schema: { type: boolean, default: false }
        - $ref: "#/components/parameters/requestId"
        - $ref: "#/components/parameters/acceptEncoding"
      responses:
        "200":
          description: The result. `ok` is false if a node differs, is damaged or did not answer.
          headers: *nodeHeaders
          content:
            application/json:
              schema: { $ref: "#/components/schemas/ClusterVerification" }
        "400": { $ref: "#/components/responses/invalid" }
        "401": { $ref: "#/components/responses/unauthorized" }
        "403": { $ref: "#/components/responses/forbidden" }
        "406": { $ref: "#/components/responses/notAcceptable" }
        "500": { $ref: "#/components/responses/failed" }
        "503": { $ref: "#/components/responses/unavailable" }
  /management/v1/cluster/join:
    post:
      tags: [cluster]
      operationId: joinCluster
      summary: Make this node join a cluster
      description: |
        The called node joins the cluster at these gossip addresses. It must not have any state. A node that is started with
        `--join` does not need this request.
      parameters:
        - $ref: "#/components/parameters/idempotencyKey"
        - $ref: "#/components/parameters/requestId"
        - $ref: "#/components/parameters/acceptEncoding"
      requestBody:
        required: true
        content:
          application/json:
            schema: { $ref: "#/components/schemas/Join" }
      responses:
        "200":
          description: The node is a member.
          headers: *nodeHeaders
          content:
            application/json:
              schema: { $ref: "#/components/schemas/MembershipChange" }
        "400": { $ref: "#/components/responses/invalid" }
        "401": { $ref: "#/components/responses/unauthorized" }
        "403": { $ref: "#/components/responses/forbidden" }
        "406": { $ref: "#/components/responses/notAcceptable" }
        "408": { $ref: "#/components/responses/bodySlow" }
        "409": { $ref: "#/components/responses/refused" }
        "413": { $ref: "#/components/responses/bodyTooLarge" }
        "415": { $ref: "#/components/responses/bodyEncoded" }
        "500": { $ref: "#/components/responses/failed" }
        "503": { $ref: "#/components/responses/unavailable" }
  /management/v1/cluster/leave:
    post:
      tags: [cluster]
      operationId: leaveCluster
      summary: Remove this node from its cluster permanently
      description: |
        A leader transfers leadership first. The process keeps running, but serves nothing.
      parameters:
        - $ref: "#/components/parameters/idempotencyKey"
        - $ref: "#/components/parameters/requestId"
        - $ref: "#/components/parameters/acceptEncoding"
      responses:
        "200":
          description: The node is no longer a member.
          headers: *nodeHeaders
          content:
            application/json:
              schema: { $ref: "#/components/schemas/MembershipChange" }
        "400": { $ref: "#/components/responses/invalid" }
        "401": { $ref: "#/components/responses/unauthorized" }
        "403": { $ref: "#/components/responses/forbidden" }
        "406": { $ref: "#/components/responses/notAcceptable" }
        "409": { $ref: "#/components/responses/refused" }
        "500": { $ref: "#/components/responses/failed" }
        "503": { $ref: "#/components/responses/unavailable" }
  /management/v1/cluster/transfer:
    post:
      tags: [cluster]
      operationId: transferLeadership
      summary: Transfer leadership to another voter
      description: |
        Without a name, the most up-to-date voter becomes the leader.
      parameters:
        - $ref: "#/components/parameters/idempotencyKey"
        - $ref: "#/components/parameters/requestId"
        - $ref: "#/components/parameters/acceptEncoding"
      requestBody:
        required: false
        content:
          application/json:
            schema: { $ref: "#/components/schemas/Transfer" }
      responses:
        "200":
          description: The new leader.
          headers: *nodeHeaders
          content:
            application/json:
              schema: { $ref: "#/components/schemas/MembershipChange" }
        "400": { $ref: "#/components/responses/invalid" }
        "401": { $ref: "#/components/responses/unauthorized" }
        "403": { $ref: "#/components/responses/forbidden" }
        "404": { $ref: "#/components/responses/notFound" }
        "406": { $ref: "#/components/responses/notAcceptable" }
        "408": { $ref: "#/components/responses/bodySlow" }
        "409": { $ref: "#/components/responses/refused" }
        "413": { $ref: "#/components/responses/bodyTooLarge" }
        "415": { $ref: "#/components/responses/bodyEncoded" }
        "500": { $ref: "#/components/responses/failed" }
        "503": { $ref: "#/components/responses/unavailable" }
  /management/v1/cluster/upgrade/finish:
    post:
      tags: [cluster]
      operationId: finishUpgrade
      summary: Make an upgrade final
      description: |
        While a node runs with `--upgrade manual`, the cluster keeps the older program's formats until this call.
        The answer 409 names the members that are too old or don't answer. The call can be repeated.
      parameters:
        - $ref: "#/components/parameters/idempotencyKey"
        - $ref: "#/components/parameters/requestId"
        - $ref: "#/components/parameters/acceptEncoding"
      responses:
        "200":
          description: The upgrade is finished, now or already.
          headers: *nodeHeaders
          content:
            application/json:
              schema: { $ref: "#/components/schemas/FinishedUpgrade" }
        "400": { $ref: "#/components/responses/invalid" }
        "401": { $ref: "#/components/responses/unauthorized" }
        "403": { $ref: "#/components/responses/forbidden" }
        "406": { $ref: "#/components/responses/notAcceptable" }
        "409": { $ref: "#/components/responses/refused" }
        "500": { $ref: "#/components/responses/failed" }
        "503": { $ref: "#/components/responses/unavailable" }
  /management/v1/cluster/keyring:
    get:
      tags: [cluster]
      operationId: listGossipKeys
      summary: List the ids of every node's gossip keys
      description: |
        Returns the ids of keys, never the keys. Works without a leader. A node that does not answer is listed with the reason.
      parameters:
        - $ref: "#/components/parameters/requestId"
        - $ref: "#/components/parameters/acceptEncoding"
      responses:
        "200":
          description: The keys.
          headers: *nodeHeaders
          content:
            application/json:
              schema: { $ref: "#/components/schemas/KeyringState" }
        "400": { $ref: "#/components/responses/invalid" }
        "401": { $ref: "#/components/responses/unauthorized" }
        "403": { $ref: "#/components/responses/forbidden" }
        "406": { $ref: "#/components/responses/notAcceptable" }
        "500": { $ref: "#/components/responses/failed" }
        "503": { $ref: "#/components/responses/unavailable" }
  /management/v1/cluster/keyring/install:
    post:
      tags: [cluster]
      operationId: installGossipKey
      summary: Install a gossip key on every node, for decryption
      description: |
        Changes nothing and fails if a node does not answer.
      parameters:
        - $ref: "#/components/parameters/idempotencyKey"
        - $ref: "#/components/parameters/requestId"
        - $ref: "#/components/parameters/acceptEncoding"
      requestBody:
        required: true
        content:
          application/json:
            schema: { $ref: "#/components/schemas/KeyringChange" }
      responses:
        "200":
          description: The keys of every node after the change.
          headers: *nodeHeaders
          content:
            application/json:
              schema: { $ref: "#/components/schemas/KeyringState" }
        "400": { $ref: "#/components/responses/invalid" }
        "401": { $ref: "#/components/responses/unauthorized" }
        "403": { $ref: "#/components/responses/forbidden" }
        "406": { $ref: "#/components/responses/notAcceptable" }
        "408": { $ref: "#/components/responses/bodySlow" }
        "409": { $ref: "#/components/responses/keyringRefused" }
        "413": { $ref: "#/components/responses/bodyTooLarge" }
        "415": { $ref: "#/components/responses/bodyEncoded" }
        "500": { $ref: "#/components/responses/failed" }
        "503": { $ref: "#/components/responses/unavailable" }
  /management/v1/cluster/keyring/use:
    post:
      tags: [cluster]
      operationId: useGossipKey
      summary: Make every node encrypt gossip with an installed key
      description: |
        The id of the key is enough. Changes nothing and fails if a node does not answer or does not have the key.
      parameters:
        - $ref: "#/components/parameters/idempotencyKey"
        - $ref: "#/components/parameters/requestId"
        - $ref: "#/components/parameters/acceptEncoding"
      requestBody:
        required: true
        content:
          application/json:
            schema: { $ref: "#/components/schemas/KeyringChange" }
      responses:
        "200":
          description: The keys of every node after the change.
          headers: *nodeHeaders
          content:
            application/json:
              schema: { $ref: "#/components/schemas/KeyringState" }
        "400": { $ref: "#/components/responses/invalid" }
        "401": { $ref: "#/components/responses/unauthorized" }
        "403": { $ref: "#/components/responses/forbidden" }
        "406": { $ref: "#/components/responses/notAcceptable" }
        "408": { $ref: "#/components/responses/bodySlow" }
        "409": { $ref: "#/components/responses/keyringRefused" }
        "413": { $ref: "#/components/responses/bodyTooLarge" }
        "415": { $ref: "#/components/responses/bodyEncoded" }
        "500": { $ref: "#/components/responses/failed" }
        "503": { $ref: "#/components/responses/unavailable" }
  /management/v1/cluster/keyring/remove:
    post:
      tags: [cluster]
      operationId: removeGossipKey
      summary: Delete a gossip key from every node
      description: |
        The id of the key is enough. Changes nothing and fails if a node does not answer or encrypts with the key.
      parameters:
        - $ref: "#/components/parameters/idempotencyKey"
        - $ref: "#/components/parameters/requestId"
        - $ref: "#/components/parameters/acceptEncoding"
      requestBody:
        required: true
        content:
          application/json:
            schema: { $ref: "#/components/schemas/KeyringChange" }
      responses:
        "200":
          description: The keys of every node after the change.
          headers: *nodeHeaders
          content:
            application/json:
              schema: { $ref: "#/components/schemas/KeyringState" }
        "400": { $ref: "#/components/responses/invalid" }
        "401": { $ref: "#/components/responses/unauthorized" }
        "403": { $ref: "#/components/responses/forbidden" }
        "406": { $ref: "#/components/responses/notAcceptable" }
        "408": { $ref: "#/components/responses/bodySlow" }
        "409": { $ref: "#/components/responses/keyringRefused" }
        "413": { $ref: "#/components/responses/bodyTooLarge" }
        "415": { $ref: "#/components/responses/bodyEncoded" }
        "500": { $ref: "#/components/responses/failed" }
        "503": { $ref: "#/components/responses/unavailable" }
  /management/v1/cluster/traffic:
    get:
      tags: [cluster]
      operationId: showTraffic
      summary: Show the requests, errors and latency of the last hour
      description: |
        Adds up the requests to the Iceberg API of all members. Each node keeps its history in
        memory until it restarts. Works without a leader. A node that does not answer, or runs
        an older release, is listed as missing.
      parameters:
        - $ref: "#/components/parameters/requestId"
        - $ref: "#/components/parameters/acceptEncoding"
      responses:
        "200":
          description: The history.
          headers: *nodeHeaders
          content:
            application/json:
              schema: { $ref: "#/components/schemas/Traffic" }
        "400": { $ref: "#/components/responses/invalid" }
        "401": { $ref: "#/components/responses/unauthorized" }
        "403": { $ref: "#/components/responses/forbidden" }
        "406": { $ref: "#/components/responses/notAcceptable" }
        "500": { $ref: "#/components/responses/failed" }
        "503": { $ref: "#/components/responses/unavailable" }
  /management/v1/cluster/log-level:
    get:
      tags: [cluster]
      operationId: showLogLevel
      summary: Show the log level of every node
      description: |
        Works without a leader. A node that does not answer is listed with the reason.
      parameters:
        - $ref: "#/components/parameters/requestId"
        - $ref: "#/components/parameters/acceptEncoding"
      responses:
        "200":
          description: The levels.
          headers: *nodeHeaders
          content:
            application/json:
              schema: { $ref: "#/components/schemas/LogLevelState" }
        "400": { $ref: "#/components/responses/invalid" }
        "401": { $ref: "#/components/responses/unauthorized" }
        "403": { $ref: "#/components/responses/forbidden" }
        "406": { $ref: "#/components/responses/notAcceptable" }
        "500": { $ref: "#/components/responses/failed" }
        "503": { $ref: "#/components/responses/unavailable" }
    post:
      tags: [cluster]
      operationId: changeLogLevel
      summary: Change the log level of running nodes
      description: |
        The change lasts until a node restarts or reloads its settings.
      parameters:
        - $ref: "#/components/parameters/idempotencyKey"
        - $ref: "#/components/parameters/requestId"
        - $ref: "#/components/parameters/acceptEncoding"
      requestBody:
        required: true
        content:
          application/json:
            schema: { $ref: "#/components/schemas/LogLevelChange" }
      responses:
        "200":
          description: The levels of the nodes after the change.
          headers: *nodeHeaders
          content:
            application/json:
              schema: { $ref: "#/components/schemas/LogLevelState" }
        "400": { $ref: "#/components/responses/invalid" }
        "401": { $ref: "#/components/responses/unauthorized" }
        "403": { $ref: "#/components/responses/forbidden" }
        "404": { $ref: "#/components/responses/notFound" }
        "406": { $ref: "#/components/responses/notAcceptable" }
        "409": { $ref: "#/components/responses/refused" }
        "408": { $ref: "#/components/responses/bodySlow" }
        "413": { $ref: "#/components/responses/bodyTooLarge" }
        "415": { $ref: "#/components/responses/bodyEncoded" }
        "500": { $ref: "#/components/responses/failed" }
        "503": { $ref: "#/components/responses/unavailable" }
  /management/v1/support:
    get:
      tags: [cluster]
      operationId: gatherSupport
      summary: Collect diagnostics of all nodes
      description: |
        Version, settings, status, metrics, the last log lines, profiles, and the names and sizes of files of every node, without
        secrets.
      parameters:
        - $ref: "#/components/parameters/requestId"
        - $ref: "#/components/parameters/acceptEncoding"
      responses:
        "200":
          description: The diagnostics.
          headers: *nodeHeaders
          content:
            application/json:
              schema: { $ref: "#/components/schemas/SupportBundle" }
        "400": { $ref: "#/components/responses/invalid" }
        "401": { $ref: "#/components/responses/unauthorized" }
        "403": { $ref: "#/components/responses/forbidden" }
        "406": { $ref: "#/components/responses/notAcceptable" }
        "500": { $ref: "#/components/responses/failed" }
        "503": { $ref: "#/components/responses/unavailable" }
  /management/v1/audit:
    get:
      tags: [audit]
      operationId: listAudit
      summary: List audit records
      description: |
        Failed authentications, denials, allowed changes with their outcomes, and issued credentials of all nodes, the newest
        first. Each node keeps its last 16,384 records in memory, up to 16 MiB, and searches its files for older ones. A page has
        100 records by default, and 1000 at most. It may be empty although there is a next page, because nodes search 16 MiB of
        their files for each page. `missing` has the nodes that did not answer. An unknown action, decision, event or node is
        refused, and so are filters that exclude each other.
      parameters:
        - name: principal
          in: query
          description: "Only records of this principal, by its name or id. The id of a key from a rotation selects the records of that key, and those of its principal that name no key. A text in the form of an id selects no name."
          schema: { type: string }
        - name: tenant
          in: query
          description: Only records of this tenant's principals.
          schema: { type: string }
        - name: action
          in: query
          description: "Only this operation or action, such as CreateKey or ManageKeys."
          schema: { type: string }
        - name: except_action
          in: query
          description: "Not this action, such as ReadAudit: each read of the audit log adds a record."
          schema: { type: string }
        - name: changes
          in: query
          description: Only the outcomes of changes, and the denials of changes.
          schema: { type: boolean }
        - name: decision
          in: query
          description: Only records with this decision.
          schema: { type: string, enum: [allow, deny] }
        - name: event
          in: query
          description: Only records of this event.
          schema: { type: string, enum: [authentication, decision, outcome, credentials, begin, end, lost] }
        - name: request_id
          in: query
          description: Only records of this request.
          schema: { type: string }
        - name: node
          in: query
          description: Only records of this node.
          schema: { type: string }
        - name: warehouse
          in: query
          description: Only records about this warehouse.
          schema: { type: string }
        - name: resource
          in: query
          description: Only records whose resource or object has this name or id, or is below it. Levels are separated by %1F.
          schema: { type: string }
        - name: since
          in: query
          description: Only records from this time on, RFC 3339.
          schema: { type: string }
        - name: until
          in: query
          description: Only records before this time, RFC 3339.
          schema: { type: string }
        - $ref: "#/components/parameters/pageToken"
        - $ref: "#/components/parameters/pageSize"
        - $ref: "#/components/parameters/requestId"
        - $ref: "#/components/parameters/acceptEncoding"
      responses:
        "200":
          description: The records.
          headers: *nodeHeaders
          content:
            application/json:
              schema: { $ref: "#/components/schemas/AuditRecords" }
        "400": { $ref: "#/components/responses/invalid" }
        "401": { $ref: "#/components/responses/unauthorized" }
        "403": { $ref: "#/components/responses/forbidden" }
        "406": { $ref: "#/components/responses/notAcceptable" }
        "500": { $ref: "#/components/responses/failed" }
        "503": { $ref: "#/components/responses/unavailable" }
  /management/v1/audit/heads:
    get:
      tags: [audit]
      operationId: listAuditHeads
      summary: List the known ends of the audit logs
      description: |
        The number and hash of the last known record for each node, destination and process. If a node's files end before that
        record, they were truncated.
      parameters:
        - $ref: "#/components/parameters/requestId"
        - $ref: "#/components/parameters/acceptEncoding"
      responses:
        "200":
          description: The last known records.
          headers: *nodeHeaders
          content:
            application/json:
              schema: { $ref: "#/components/schemas/AuditHeads" }
        "400": { $ref: "#/components/responses/invalid" }
        "401": { $ref: "#/components/responses/unauthorized" }
        "403": { $ref: "#/components/responses/forbidden" }
        "406": { $ref: "#/components/responses/notAcceptable" }
        "500": { $ref: "#/components/responses/failed" }
        "503": { $ref: "#/components/responses/unavailable" }
  /management/v1/audit/verify:
    get:
      tags: [audit]
      operationId: verifyAudit
      summary: Make all nodes verify their audit logs
      description: |
        Every node compares its own files with the hashes in the cluster's state.
      parameters:
        - $ref: "#/components/parameters/requestId"
        - $ref: "#/components/parameters/acceptEncoding"
      responses:
        "200":
          description: The results of all nodes.
          headers: *nodeHeaders
          content:
            application/json:
              schema: { $ref: "#/components/schemas/AuditVerification" }
        "400": { $ref: "#/components/responses/invalid" }
        "401": { $ref: "#/components/responses/unauthorized" }
        "403": { $ref: "#/components/responses/forbidden" }
        "406": { $ref: "#/components/responses/notAcceptable" }
        "500": { $ref: "#/components/responses/failed" }
        "503": { $ref: "#/components/responses/unavailable" }
  /management/v1/cluster/members/{node}/remove:
    parameters:
      - $ref: "#/components/parameters/member"
    post:
      tags: [cluster]
      operationId: removeMember
      summary: Remove a node from the cluster permanently
      description: |
        The node may be dead or alive. A leader transfers leadership first. Removing a node again is no error.
      parameters:
        - $ref: "#/components/parameters/idempotencyKey"
        - $ref: "#/components/parameters/requestId"
        - $ref: "#/components/parameters/acceptEncoding"
      responses:
        "200":
          description: The change is made, now or earlier.
          headers: *nodeHeaders
          content:
            application/json:
              schema: { $ref: "#/components/schemas/MembershipChange" }
        "400": { $ref: "#/components/responses/invalid" }
        "401": { $ref: "#/components/responses/unauthorized" }
        "403": { $ref: "#/components/responses/forbidden" }
        "404": { $ref: "#/components/responses/notFound" }
        "406": { $ref: "#/components/responses/notAcceptable" }
        "409": { $ref: "#/components/responses/refused" }
        "500": { $ref: "#/components/responses/failed" }
        "503": { $ref: "#/components/responses/unavailable" }
  /management/v1/cluster/members/{node}/promote:
    parameters:
      - $ref: "#/components/parameters/member"
    post:
      tags: [cluster]
      operationId: promoteMember
      summary: Give a node a vote
      description: |
        The node must answer and have caught up with the log.
      parameters:
        - $ref: "#/components/parameters/idempotencyKey"
        - $ref: "#/components/parameters/requestId"
        - $ref: "#/components/parameters/acceptEncoding"
      responses:
        "200":
          description: The change is made, now or earlier.
          headers: *nodeHeaders
          content:
            application/json:
              schema: { $ref: "#/components/schemas/MembershipChange" }
        "400": { $ref: "#/components/responses/invalid" }
        "401": { $ref: "#/components/responses/unauthorized" }
        "403": { $ref: "#/components/responses/forbidden" }
        "404": { $ref: "#/components/responses/notFound" }
        "406": { $ref: "#/components/responses/notAcceptable" }
        "409": { $ref: "#/components/responses/refused" }
        "500": { $ref: "#/components/responses/failed" }
        "503": { $ref: "#/components/responses/unavailable" }
  /management/v1/cluster/members/{node}/demote:
    parameters:
      - $ref: "#/components/parameters/member"
    post:
      tags: [cluster]
      operationId: demoteMember
      summary: Remove a node's vote
      description: |
        The node keeps the state and serves reads. It gets a vote again only by a promotion.
      parameters:
        - $ref: "#/components/parameters/idempotencyKey"
        - $ref: "#/components/parameters/requestId"
        - $ref: "#/components/parameters/acceptEncoding"
      responses:
        "200":
          description: The change is made, now or earlier.
          headers: *nodeHeaders
          content:
            application/json:
              schema: { $ref: "#/components/schemas/MembershipChange" }
        "400": { $ref: "#/components/responses/invalid" }
        "401": { $ref: "#/components/responses/unauthorized" }
        "403": { $ref: "#/components/responses/forbidden" }
        "404": { $ref: "#/components/responses/notFound" }
        "406": { $ref: "#/components/responses/notAcceptable" }
        "409": { $ref: "#/components/responses/refused" }
        "500": { $ref: "#/components/responses/failed" }
        "503": { $ref: "#/components/responses/unavailable" }
  /management/v1/restores:
    post:
      tags: [backups]
      operationId: startRestore
      summary: Restore a backup into this empty cluster
      description: |
        Restores a backup, or with the archived log the state at a later point. The called node does this; request its progress
        with the id of the restore. The cluster must have no namespaces, tables, views or tasks (otherwise 409), and keeps its
        identity and its keys. Another request with the same id returns the same restore, and continues it if it is `interrupted`.
      parameters:
        - $ref: "#/components/parameters/idempotencyKey"
        - $ref: "#/components/parameters/requestId"
        - $ref: "#/components/parameters/acceptEncoding"
      requestBody:
        required: true
        content:
          application/json:
            schema: { $ref: "#/components/schemas/RestoreRequest" }
      responses:
        "202":
          description: The restore was started, now or earlier.
          headers: *readHeaders
          content:
            application/json:
              schema: { $ref: "#/components/schemas/Restore" }
        "400": { $ref: "#/components/responses/invalid" }
        "401": { $ref: "#/components/responses/unauthorized" }
        "403": { $ref: "#/components/responses/forbidden" }
        "404": { $ref: "#/components/responses/notFound" }
        "406": { $ref: "#/components/responses/notAcceptable" }
        "409": { $ref: "#/components/responses/conflict" }
        "408": { $ref: "#/components/responses/bodySlow" }
        "413": { $ref: "#/components/responses/bodyTooLarge" }
        "415": { $ref: "#/components/responses/bodyEncoded" }
        "422": { $ref: "#/components/responses/keyReused" }
        "500": { $ref: "#/components/responses/failed" }
        "503": { $ref: "#/components/responses/unavailable" }
  /management/v1/restores/{restore}:
    parameters:
      - name: restore
        in: path
        required: true
        schema: { type: string }
        description: The restore's id.
    get:
      tags: [backups]
      operationId: showRestore
      summary: Show the progress of a restore
      description: Only the last restore of the cluster is known. Any node can answer.
      parameters:
        - $ref: "#/components/parameters/requestId"
        - $ref: "#/components/parameters/acceptEncoding"
      responses:
        "200":
          description: The progress.
          headers: *readHeaders
          content:
            application/json:
              schema: { $ref: "#/components/schemas/Restore" }
        "400": { $ref: "#/components/responses/invalid" }
        "401": { $ref: "#/components/responses/unauthorized" }
        "403": { $ref: "#/components/responses/forbidden" }
        "404": { $ref: "#/components/responses/notFound" }
        "406": { $ref: "#/components/responses/notAcceptable" }
        "500": { $ref: "#/components/responses/failed" }
        "503": { $ref: "#/components/responses/unavailable" }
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
  /debug/pprof/:
    get:
      tags: [node]
      operationId: listProfiles
      summary: List the profiles of this node
      description: |
        For administrators, as all paths below it.
      parameters:
        - $ref: "#/components/parameters/requestId"
        - $ref: "#/components/parameters/acceptEncoding"
      responses:
        "200":
          description: The profiles.
          headers: *nodeHeaders
          content:
            application/json:
              schema:
                type: object
                required: [profiles]
                properties:
                  profiles: { type: array, items: { type: string }, examples: [[profile, trace, heap, goroutine]] }
        "400": { $ref: "#/components/responses/invalid" }
        "401": { $ref: "#/components/responses/unauthorized" }
        "403": { $ref: "#/components/responses/forbidden" }
        "406": { $ref: "#/components/responses/notAcceptable" }
        "500": { $ref: "#/components/responses/failed" }
        "503": { $ref: "#/components/responses/unavailable" }
  /debug/pprof/{profile}:
    get:
      tags: [node]
      operationId: showProfile
      summary: Record or read a profile of this node
      description: |
        "profile" records the use of processors, and "trace" an execution trace. The others show the state at the moment.
      parameters:
        - { name: profile, in: path, required: true, schema: { type: string } }
        - { name: seconds, in: query, description: "How long to record. Default 30 for profile, 1 for trace.", schema: { type: integer, minimum: 1, maximum: 240 } }
        - { name: debug, in: query, description: "1 or 2 returns text instead of the format of `go tool pprof`.", schema: { type: integer, minimum: 0 } }
        - $ref: "#/components/parameters/requestId"
        - $ref: "#/components/parameters/acceptEncoding"
      responses:
        "200":
          description: The profile.
          headers: *nodeHeaders
          content:
            application/octet-stream:
              schema: { type: string, format: binary }
        "400": { $ref: "#/components/responses/invalid" }
        "401": { $ref: "#/components/responses/unauthorized" }
        "403": { $ref: "#/components/responses/forbidden" }
        "404": { $ref: "#/components/responses/notFound" }
        "406": { $ref: "#/components/responses/notAcceptable" }
        "500": { $ref: "#/components/responses/failed" }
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
      description: An API key's id; never its secret.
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
    policyWarehouse:
      name: warehouse
      in: query
      description: Use the policies of this warehouse. Default the cluster's.
      example: default
      schema: { type: string, minLength: 1 }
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
        Identifies the change, a UUID. A retry with the same key gets the first answer, and the change is made only once. An empty
        key is ignored.
      schema: { type: string, pattern: '^([0-9a-fA-F]{8}(-[0-9a-fA-F]{4}){3}-[0-9a-fA-F]{12})?$' }
      example: 0198f2e4-9f8e-7c3a-8e7b-5a3d2c1b0a99
    expectedUuid:
      name: Floeberg-Expected-Uuid
      in: header
      description: The UUID of the table or view. If it has another one, the answer is 404 and nothing is changed.
      schema: { type: string }
    consistency:
      name: Floeberg-Consistency
      in: header
      description: |
        The required consistency of the read. The default is a setting of the node, usually linearizable: the answer contains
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
      description: The accepted compressions of the answer. gzip and zstd are supported, others are ignored.
      schema: { type: string }
      example: gzip
  headers:
    node:
      description: The node that answered.
      schema: { type: string }
    index:
      description: The log index of the state that the answer shows.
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
      description: The principal has no right to this.
      content: *error
    notFound:
      description: The resource does not exist.
      content: *error
    conflict:
      description: Another change was made first, or the change conflicts with the current state.
      content: *error
    gone:
      description: The moment has left the history, or is not of this cluster.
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
        Nothing was changed, because nobody could manage keys any more, or the key has ended or was rotated before. The message
        has the reason.
      content: *error
    secretsRefused:
      description: Nothing was changed. No secret key is set, some nodes lack it, or some secrets can't be decrypted. The message has the reason and the next step.
      content: *error
    keyringRefused:
      description: Nothing was changed, because a node does not answer or does not have the key. The message names the node and the next step.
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
    notAcceptable:
      description: Accept-Encoding allows no supported encoding.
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
  schemas:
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
    DroppedList:
      type: object
      required: [dropped]
      additionalProperties: false
      properties:
        dropped: { type: array, items: { $ref: "#/components/schemas/Dropped" } }
        next_page_token: { type: string }
    Dropped:
      type: object
      required: [kind, path, id, uuid, location, labels, dropped_at, by, until, purge]
      additionalProperties: false
      properties:
        kind: { type: string, enum: [namespace, table, view] }
        path: { type: array, items: { type: string } }
        id: { type: string, description: "Tells it from others of its name." }
        uuid: { type: [string, "null"], description: "The one in its metadata. Null for a namespace." }
        location: { type: string }
        labels: { type: object, additionalProperties: { type: string } }
        dropped_at: { type: string, format: date-time }
        by: { $ref: "#/components/schemas/Author" }
        until: { type: string, format: date-time, description: "It can come back until then." }
        purge: { type: string, enum: [none, waiting, held], description: "Whether its files are deleted then." }
    Author:
      type: object
      required: [id, name]
      additionalProperties: false
      properties:
        id: { type: string }
        name: { type: string }
    Undrop:
      type: object
      required: [kind, path]
      properties:
        kind: { type: string, enum: [namespace, table, view] }
        path: { type: array, items: { type: string }, minItems: 1 }
        id: { type: string, description: "Its id or UUID. Default the newest one." }
        as: { type: array, items: { type: string }, description: "Its new name." }
        force: { type: boolean, description: "Skips the checks of a table's files." }
    PurgeNow:
      type: object
      required: [path]
      properties:
        path: { type: array, items: { type: string }, minItems: 2 }
        id: { type: string, description: "The id or UUID of a dropped table." }
    UndoRequest:
      type: object
      required: [path, to, unchanged_since]
      properties:
        path: { type: array, items: { type: string }, minItems: 1 }
        to: { type: string, description: "An age, a time with its zone, or a revision such as r1234." }
        by: { type: string }
        unchanged_since: { type: integer, minimum: 1, description: "The revision of the preview. The undo fails if one of its objects has changed since." }
        partial: { type: boolean, description: "Leaves out the steps that have a problem." }
    UndoPreview:
      type: object
      required: [to, revision, steps, changes, more_changes]
      additionalProperties: false
      properties:
        to: { type: integer, minimum: 0, description: "The revision of the moment." }
        revision: { type: integer, minimum: 0, description: "The revision that the preview shows." }
        steps: { type: array, items: { $ref: "#/components/schemas/UndoStep" } }
        changes: { type: array, items: { $ref: "#/components/schemas/Change" }, description: "Those of the objects since the moment, the oldest first." }
        more_changes: { type: boolean, description: "Later changes are left out." }
    UndoStep:
      type: object
      required: [kind, then, today, actions, problem, skipped, warnings]
      additionalProperties: false
      properties:
        kind: { type: string, enum: [namespace, table, view] }
        then: { type: [array, "null"], items: { type: string }, description: "Its name at the moment." }
        today: { type: [array, "null"], items: { type: string }, description: "Its name now." }
        actions: { type: array, items: { type: string, enum: [drop, undrop, rename, revert] } }
        problem: { type: [string, "null"], description: "Why the step is impossible." }
        skipped: { type: [string, "null"], description: "Why the step is left out." }
        warnings: { type: array, items: { type: string }, description: "Consequences that users may not expect." }
    UndoResult:
      type: object
      required: [revision, done, left]
      additionalProperties: false
      properties:
        revision: { type: integer, minimum: 0, description: "That of the transaction. 0 if none was made." }
        done: { type: integer, minimum: 0 }
        left: { type: integer, minimum: 0, description: "Steps that need the same request again." }
    ChangeList:
      type: object
      required: [changes]
      additionalProperties: false
      properties:
        changes: { type: array, items: { $ref: "#/components/schemas/Change" } }
        next_page_token: { type: string }
    Change:
      type: object
      required: [revision, time, by, kind, path, operation, summary]
      additionalProperties: false
      properties:
        revision: { type: integer, minimum: 0 }
        time: { type: string, format: date-time }
        by: { $ref: "#/components/schemas/Author" }
        kind: { type: string, enum: [namespace, table, view] }
        path: { type: array, items: { type: string } }
        operation: { type: string, description: "Such as create, commit, rename, label, drop, undrop or undo." }
        summary: { type: string, description: "For people." }
    History:
      type: object
      required: [oldest_revision, oldest_at, newest_revision, bytes, max_bytes, max_age_seconds, purges_on_hold]
      additionalProperties: false
      properties:
        oldest_revision: { type: integer, minimum: 0 }
        oldest_at: { type: string, format: date-time }
        newest_revision: { type: integer, minimum: 0 }
        bytes: { type: integer, minimum: 0 }
        max_bytes: { type: integer, minimum: 0 }
        max_age_seconds: { type: integer, minimum: 0 }
        purges_on_hold: { type: boolean, description: "True after a restore or a recovery, until they are released." }
    SetHistory:
      type: object
      properties:
        max_age_seconds: { type: [integer, "null"], minimum: 1 }
        max_bytes: { type: [integer, "null"], minimum: 1048576 }
        release_purges: { type: boolean }
    ForgetHistory:
      type: object
      properties:
        before: { type: [string, "null"], description: "A moment. Default all." }
    ClusterStatus:
      type: object
      required: [cluster_id, leader, term, commit_index, failure_tolerance, snapshot_age_seconds, warnings, members, leaders, history]
      additionalProperties: false
      properties:
        cluster_id: { type: [string, "null"], description: Null until the first election. }
        leader: { type: [string, "null"], description: The leader's id. Null if there is none. }
        term: { type: integer, minimum: 0 }
        commit_index: { type: integer, minimum: 0 }
        failure_tolerance: { type: integer, minimum: 0, description: Number of voters that can still fail before writes stop. }
        snapshot_age_seconds: { type: [number, "null"], description: Age of the newest backup. Null if none is known. }
        warnings:
          type: array
          description: Problems that an operator should fix, one line each.
          items: { type: string }
        members:
          type: array
          items: { $ref: "#/components/schemas/Member" }
        history:
          description: As the answering node knows it. Null until all members keep history.
          oneOf: [{ $ref: "#/components/schemas/History" }, { type: "null" }]
        leaders:
          type: array
          description: The last leaders that the answering node has known since its start, the latest first.
          items:
            type: object
            required: [leader, term, since]
            additionalProperties: false
            properties:
              leader: { type: [string, "null"], description: Null if the node knew none. }
              term: { type: integer, minimum: 0 }
              since: { type: string, format: date-time }
    Members:
      type: object
      required: [members]
      additionalProperties: false
      properties:
        members:
          type: array
          items: { $ref: "#/components/schemas/Member" }
    Member:
      type: object
      required: [id, role, health, http, cluster, gossip, version, applied_index, lag, last_contact_ms, disk_free_bytes]
      additionalProperties: false
      properties:
        id: { type: string }
        role: { type: string, enum: [leader, voter, nonvoter] }
        health:
          type: string
          enum: [healthy, unhealthy, unreachable]
          description: An unhealthy node answers, but is behind or has no contact to the leader. The warnings have the reason.
        http: { type: string, description: Address for clients. }
        cluster: { type: string, description: Address for other nodes. }
        gossip: { type: string }
        version: { type: string, description: Version of the program. }
        applied_index: { type: [integer, "null"], description: Null if the node does not answer. }
        lag: { type: [integer, "null"], description: Number of committed log entries that the node has not applied. }
        last_contact_ms: { type: [integer, "null"], description: Time since the last contact with the leader. Null if there was none. }
        disk_free_bytes: { type: [integer, "null"], description: Space that is left for the node's data. Null if unknown. }
    ClusterVerification:
      type: object
      required: [ok, index, checksum, deep, nodes]
      additionalProperties: false
      properties:
        ok: { type: boolean, description: Every node answered and all have the same state. }
        index: { type: integer, minimum: 0, description: The log index at which the states were compared. }
        checksum: { type: [string, "null"], description: "The checksum of most nodes, in hexadecimal. Null if no two agree." }
        deep: { type: boolean, description: The nodes also read their disks. }
        nodes:
          type: array
          items:
            type: object
            required: [id, index, checksum, result, reason]
            additionalProperties: false
            properties:
              id: { type: string }
              index: { type: [integer, "null"], description: Null if the node did not answer. }
              checksum: { type: [string, "null"], description: Checksum of the state at that index. }
              result:
                type: string
                enum: [ok, different, damaged, unreachable]
                description: A damaged node has other data on disk than it wrote.
              reason: { type: [string, "null"], description: The reason for a result other than ok. }
    AuditRecords:
      type: object
      required: [records, missing]
      additionalProperties: false
      properties:
        records:
          type: array
          items: { $ref: "#/components/schemas/AuditRecord" }
        missing:
          type: array
          description: Nodes that did not answer. Their records are missing.
          items:
            type: object
            required: [node, reason]
            additionalProperties: false
            properties:
              node: { type: string }
              reason: { type: string }
        default_warehouse: { type: string, description: "The name of the default warehouse, if a record of the page is about it." }
        warnings: { type: array, items: { type: string }, description: "On the first page: former nodes, which are not searched, and possible mistakes in the filter if the page has no records." }
        next_page_token: { type: string, description: Token of the next page. Missing on the last page. }
    AuditResource:
      type: object
      required: [kind]
      additionalProperties: false
      properties:
        kind: { type: string, description: "Cluster, Warehouse, Namespace, Table, View or PolicySet; for an object also Key, Node, GossipKey, DataKey, Backup or Task." }
        warehouse: { type: string }
        namespace: { type: array, items: { type: string } }
        name: { type: string }
        id: { type: string, description: "The id of a key. For a backup, the id of the operation or restore." }
    AuditRecord:
      type: object
      required: [time, node, event]
      additionalProperties: false
      properties:
        time: { type: string, format: date-time, description: Unique among the records of a node. }
        node: { type: string }
        event: { type: string, enum: [authentication, decision, outcome, credentials, begin, end, lost] }
        request_id: { type: string, description: The id of the request. }
        principal: { type: string, description: The id. }
        principal_name: { type: string }
        principal_type: { type: string, enum: [user, service] }
        tenant: { type: string }
        groups: { type: array, items: { type: string } }
        key_id: { type: string, description: "The API key that was used, itself or through a token. Records of older versions have none." }
        source: { type: string, description: The client's address. }
        operation: { type: string, description: "The verb of a change, such as CreateKey. Records of older versions have none." }
        mode: { type: string, enum: [purge, overwrite, staged], description: "The form of a DropTable, RegisterTable or CreateTable, unless it is the plain one." }
        object: { $ref: "#/components/schemas/AuditResource", description: The object of a change. A transaction has an outcome for each table. }
        to: { $ref: "#/components/schemas/AuditResource", description: "The object after a rename, or the key that replaces a rotated one." }
        action: { type: string, description: The action that the policies decide. }
        resource: { $ref: "#/components/schemas/AuditResource", description: The resource of the action. }
        decision: { type: string, enum: [allow, deny] }
        reason: { type: string, description: "The cause of a failure, or the kind of credentials." }
        policies: { type: array, items: { type: string }, description: The policies that determined the decision. }
        policy_version: { type: string, description: The versions of the policy sets. }
        restrictions: { type: array, items: { type: string }, description: The policies that restrict which rows and columns are read. }
        context: { type: object, description: Other circumstances that policies can depend on. }
        status: { type: integer, description: The HTTP status of the answer. }
        error: { type: string, description: The type of the error. }
        index: { type: integer, description: The log index of a change. }
        count: { type: integer, description: "Number of events that the record stands for, if more than one." }
    AuditHeads:
      type: object
      required: [heads]
      additionalProperties: false
      properties:
        heads:
          type: array
          items:
            type: object
            required: [node, sink, kept, runs]
            additionalProperties: false
            properties:
              node: { type: string }
              sink: { type: string, enum: [file, stdout, syslog] }
              kept: { type: integer, description: The oldest record that the settings do not allow to delete. 0 if unknown. }
              began: { type: string, format: date-time, description: "When the log began in an empty data folder, if that is known." }
              runs:
                type: array
                description: The processes that wrote the log.
                items:
                  type: object
                  required: [run, first, seq, hash, time]
                  additionalProperties: false
                  properties:
                    run: { type: string }
                    first: { type: integer, description: The number of its first record. }
                    seq: { type: integer, description: The number of the last known record. }
                    hash: { type: string, description: "SHA-256 of that record's line." }
                    time: { type: string, format: date-time }
                    emptied: { type: boolean, description: "The data folder was emptied after these records, and a new log began." }
    AuditVerification:
      type: object
      required: [ok, nodes]
      additionalProperties: false
      properties:
        ok: { type: boolean, description: All nodes verified their logs and found no problem. }
        nodes:
          type: array
          items:
            type: object
            required: [node, verification]
            additionalProperties: false
            properties:
              node: { type: string }
              verification:
                type: [object, "null"]
                description: The result. Null if the node could not verify its log.
                required: [ok, files, records, nodes, findings, more_findings, notes]
                additionalProperties: false
                properties:
                  ok: { type: boolean }
                  files: { type: array, items: { type: string } }
                  records: { type: integer }
                  nodes:
                    type: array
                    items:
                      type: object
                      required: [node, first, last, proven_to]
                      additionalProperties: false
                      properties:
                        node: { type: string }
                        first: { type: integer }
                        last: { type: integer }
                        proven_to: { type: integer, description: The last record that matches the cluster's own copy of its hash. }
                  findings:
                    type: array
                    description: Records that were removed, altered or moved.
                    items:
                      type: object
                      required: [problem]
                      additionalProperties: false
                      properties:
                        file: { type: string }
                        line: { type: integer }
                        node: { type: string }
                        seq: { type: integer }
                        problem: { type: string }
                  more_findings: { type: integer, description: Number of further findings. }
                  notes: { type: array, items: { type: string }, description: "Parts of the log that could not be verified, with the reasons." }
              reason: { type: string, description: Why the node could not verify its log. }
    SupportBundle:
      type: object
      required: [gathered_at, nodes]
      additionalProperties: false
      properties:
        gathered_at: { type: string, format: date-time }
        nodes:
          type: array
          items:
            type: object
            required: [node, files, missing]
            additionalProperties: false
            properties:
              node: { type: string, description: The id. }
              files:
                type: array
                items:
                  type: object
                  required: [name, data]
                  additionalProperties: false
                  properties:
                    name: { type: string }
                    data: { type: string, contentEncoding: base64 }
              missing:
                type: array
                description: Files that could not be collected, with the reasons.
                items:
                  type: object
                  required: [name, reason]
                  additionalProperties: false
                  properties:
                    name: { type: string, description: The name of the file. Empty if all data of the node is missing. }
                    reason: { type: string }
    KeyringChange:
      type: object
      required: [key]
      properties:
        key: { type: string, minLength: 1, description: "A key, base64 of 16, 24 or 32 bytes. Its id is enough to use or remove it." }
    SecretStatus:
      type: object
      required: [data_keys, nodes]
      additionalProperties: false
      properties:
        data_keys:
          type: array
          description: The keys that encrypt secrets. There are several during a rotation.
          items:
            type: object
            required: [id, cluster_key, created_at, seals, secrets]
            additionalProperties: false
            properties:
              id: { type: string }
              cluster_key: { type: string, description: The name of the secret key that encrypts it., example: "local:0123456789abcdef" }
              created_at: { type: string, format: date-time }
              seals: { type: boolean, description: True if it encrypts new secrets. }
              secrets: { type: integer, description: Number of secrets that it encrypts. }
        nodes:
          type: array
          items:
            type: object
            required: [node, cluster_key, previous, open, closed, problem]
            additionalProperties: false
            properties:
              node: { type: string, description: The id. }
              cluster_key: { type: [string, "null"], description: The name of the node's secret key. Null if it has none or does not answer. }
              previous: { type: array, items: { type: string }, description: Earlier secret keys that can still decrypt. }
              open: { type: integer, description: Number of data keys that the node can decrypt. }
              closed: { type: integer, description: Number of data keys that it can't decrypt. }
              problem: { type: [string, "null"], description: Why the node can't decrypt secrets or does not answer. }
    SecretRotation:
      type: object
      required: [data_key, cluster_key, secrets, left, forgotten]
      additionalProperties: false
      properties:
        data_key: { type: string, description: The id of the new data key. }
        cluster_key: { type: string, description: The name of the secret key that encrypts it. }
        secrets: { type: integer, description: Number of secrets that it encrypts. }
        left: { type: integer, description: Number of secrets that could not be decrypted and stay unchanged. }
        forgotten: { type: array, items: { type: string }, description: The ids of the deleted data keys. }
    KeyringState:
      type: object
      required: [nodes]
      additionalProperties: false
      properties:
        nodes:
          type: array
          items:
            type: object
            required: [node, primary, keys, error]
            additionalProperties: false
            properties:
              node: { type: string, description: The id. }
              primary: { type: [string, "null"], description: The id of the key that encrypts. }
              keys: { type: array, items: { type: string }, description: The ids of all keys that can decrypt. }
              error: { type: [string, "null"], description: Why the node failed or does not answer. }
    LogLevelChange:
      type: object
      required: [level]
      properties:
        level: { type: string, enum: [debug, info, warn, error] }
        nodes: { type: [array, "null"], items: { type: string }, description: The ids of the nodes to change. None means all. }
    Traffic:
      type: object
      required: [step_seconds, intervals, missing]
      additionalProperties: false
      properties:
        step_seconds: { type: integer, description: The length of an interval. }
        intervals:
          type: array
          description: The oldest is first, and the last is still running. Intervals that no node has are left out.
          items:
            type: object
            required: [start, nodes, requests, client_errors, server_errors, p50_seconds, p99_seconds]
            additionalProperties: false
            properties:
              start: { type: string, format: date-time }
              nodes: { type: integer, minimum: 1, description: The number of nodes whose requests are counted. }
              requests: { type: integer, minimum: 0 }
              client_errors: { type: integer, minimum: 0, description: Answers with a status from 400 to 499. }
              server_errors: { type: integer, minimum: 0, description: Answers with a status from 500. }
              p50_seconds: { type: [number, "null"], description: An estimate of the median latency. Null without requests. }
              p99_seconds: { type: [number, "null"], description: An estimate of the 99th percentile. Null without requests. }
        missing:
          type: array
          description: Nodes that did not answer.
          items:
            type: object
            required: [node, reason]
            additionalProperties: false
            properties:
              node: { type: string }
              reason: { type: string }
    LogLevelState:
      type: object
      required: [nodes]
      additionalProperties: false
      properties:
        nodes:
          type: array
          items:
            type: object
            required: [node, level, error]
            additionalProperties: false
            properties:
              node: { type: string, description: The id. }
              level: { type: [string, "null"], description: debug, info, warn or error. Null if the node does not answer. }
              error: { type: [string, "null"], description: Why the node failed or does not answer. }
    FinishedUpgrade:
      type: object
      required: [command_version]
      additionalProperties: false
      properties:
        command_version: { type: integer, minimum: 1, description: The command version in use. }
    MembershipChange:
      type: object
      required: [id, result]
      additionalProperties: false
      properties:
        id: { type: string, description: The id of the changed node. }
        result: { type: string, enum: [joined, left, removed, promoted, demoted, leads] }
    Join:
      type: object
      required: [addresses]
      properties:
        addresses:
          type: array
          minItems: 1
          description: Gossip addresses of nodes of the cluster.
          items: { type: string, examples: ["10.0.0.1:8183"] }
    Transfer:
      type: object
      properties:
        to: { type: string, description: The id of the new leader. Default any voter. }
    WarehouseStatus:
      type: object
      required: [namespaces, tables, views, problems]
      additionalProperties: false
      properties:
        namespaces: { type: integer, description: "Their number, at any depth." }
        tables: { type: integer }
        views: { type: integer }
        problems:
          type: object
          description: The reason for each node that can't use the store.
          additionalProperties: { type: string }
    Warehouse:
      type: object
      required: [name, root, allowed_roots, generation, from_settings, endpoint, region, path_style, host_style, sts_endpoint, sts_role, sts_external_id, delegation, share_credentials, client_defaults, client_overrides, server_planning, read_only, max_format_version, purge_delay_seconds, maintenance, maintenance_engine, own_credentials, credentials, created_at, changed_at]
      additionalProperties: false
      properties:
        name: { type: string }
        root: { type: string, description: Default storage location of tables. }
        allowed_roots:
          type: array
          description: Further storage prefixes where tables may be placed.
          items: { type: string }
        generation: { type: integer, description: Changes with each change of the warehouse. }
        from_settings: { type: boolean, description: The nodes' settings define the warehouse and the access to its store. }
        endpoint: { type: [string, "null"], description: "URL of the store. Null is the cloud provider's, or without own credentials the one in the nodes' settings." }
        region: { type: [string, "null"] }
        path_style: { type: boolean, description: The bucket is in the path. }
        host_style: { type: boolean, description: "The bucket is in the host name. If both are false, the endpoint or the nodes' settings decide." }
        sts_endpoint: { type: [string, "null"], description: URL of the Security Token Service that makes temporary credentials for clients. }
        sts_role: { type: [string, "null"], description: ARN of the role whose temporary credentials clients get. }
        sts_external_id: { type: [string, "null"] }
        delegation: { $ref: "#/components/schemas/Delegation" }
        client_access:
          type: string
          description: What this node gives to a client that requests no particular access to files. Lists leave it out.
          enum: [temporary-credentials, store-credentials, signed-requests, none]
        client_access_note: { type: string, description: "The cause of that access and how to change it, for people." }
        share_credentials: { type: boolean, description: Clients may get the store's own credentials if it can't make temporary ones. }
        client_defaults: { $ref: "#/components/schemas/ClientSettings" }
        client_overrides: { $ref: "#/components/schemas/ClientSettings" }
        server_planning: { type: boolean, description: Clients are told to let the nodes plan their scans. }
        read_only: { type: boolean, description: "Changes of namespaces, tables and views are refused." }
        max_format_version: { type: integer, description: The highest format version that tables may get. 0 is any. }
        purge_delay_seconds: { type: integer, description: How long a drop with purge can be undone. }
        maintenance: { type: string, description: "The scheduled maintenance of its tables: all, off, or a list of parts with commas." }
        maintenance_engine: { type: [string, "null"], description: The URL of the Spark or Trino that compacts what a worker can't. }
        own_credentials: { type: boolean, description: "The warehouse has credentials of its own, which are never shown. Otherwise nodes use theirs." }
        credentials:
          type: [string, "null"]
          description: The public part of the credentials, such as an access key's id. Null if there are none or the caller may not manage the warehouse.
        created_at: { type: [string, "null"], format: date-time }
        changed_at: { type: [string, "null"], format: date-time }
    WarehouseCredentials:
      type: object
      description: |
        An access key for s3://, the key of a service account for gs://, an account key or a shared access signature for abfss://.
        The secret key encrypts them, and they are never shown.
      properties:
        access_key_id: { type: string }
        secret_access_key: { type: string }
        service_account_key: { type: object, description: The content of the key file. }
        account_key: { type: string }
        sas_token: { type: string }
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
    CreateWarehouse:
      type: object
      required: [name, root]
      properties:
        name: { type: string, pattern: "^[A-Za-z0-9][A-Za-z0-9._-]*$", maxLength: 128 }
        root: { type: string, minLength: 1, description: "An absolute path, file://, s3://, gs:// or abfss://" }
        allowed_roots:
          type: array
          maxItems: 32
          items: { type: string }
        endpoint: { type: string, description: URL of the store. Requires credentials. }
        region: { type: string }
        path_style: { type: [boolean, "null"], description: "True puts the bucket into the path, false into the host name." }
        sts_endpoint: { type: string, description: Requires credentials. }
        sts_role: { type: string, description: Requires credentials. }
        sts_external_id: { type: string, description: Requires credentials. }
        delegation: { $ref: "#/components/schemas/Delegation" }
        share_credentials: { type: boolean }
        client_defaults: { $ref: "#/components/schemas/ClientSettings" }
        client_overrides: { $ref: "#/components/schemas/ClientSettings" }
        server_planning: { type: boolean }
        max_format_version: { type: integer, minimum: 0 }
        credentials: { $ref: "#/components/schemas/WarehouseCredentials" }
    UpdateWarehouse:
      type: object
      properties:
        expected_generation: { type: [integer, "null"], minimum: 0, description: The warehouse must have this generation. Null accepts any. }
        allowed_roots:
          type: [array, "null"]
          maxItems: 32
          items: { type: string }
        endpoint: { type: [string, "null"], description: URL of the store. A change requires the credentials again. }
        region: { type: [string, "null"] }
        path_style: { type: [boolean, "null"], description: "True puts the bucket into the path, false into the host name." }
        sts_endpoint: { type: [string, "null"] }
        sts_role: { type: [string, "null"] }
        sts_external_id: { type: [string, "null"] }
        delegation:
          anyOf: [{ $ref: "#/components/schemas/Delegation" }, { type: "null" }]
        share_credentials: { type: [boolean, "null"] }
        client_defaults:
          anyOf: [{ $ref: "#/components/schemas/ClientSettings" }, { type: "null" }]
        client_overrides:
          anyOf: [{ $ref: "#/components/schemas/ClientSettings" }, { type: "null" }]
        server_planning: { type: [boolean, "null"] }
        read_only: { type: [boolean, "null"] }
        max_format_version: { type: [integer, "null"], minimum: 0 }
        purge_delay_seconds: { type: [integer, "null"], minimum: 0 }
        maintenance: { type: [string, "null"], examples: [all, "off", "expire,orphans"] }
        maintenance_engine: { type: [string, "null"], description: Needs the right ManageCluster too. An empty text removes it., examples: ["sc://spark.example.com"] }
        credentials: { $ref: "#/components/schemas/WarehouseCredentials" }
        node_credentials: { type: boolean, description: Delete the warehouse's own credentials and endpoint. Nodes use theirs. }
    Warehouses:
      type: object
      required: [warehouses]
      additionalProperties: false
      properties:
        warehouses:
          type: array
          items: { $ref: "#/components/schemas/Warehouse" }
        next_page_token: { type: string, description: Token of the next page. Missing on the last page. }
    Folders:
      type: object
      required: [folders]
      additionalProperties: false
      properties:
        folders:
          type: array
          items:
            type: object
            required: [location, current, shared, outside]
            additionalProperties: false
            properties:
              location: { type: string }
              current: { type: boolean, description: The table names the folder for new files. }
              shared: { type: boolean, description: Other tables have files in the folder. The catalog gives no access to it. }
              outside: { type: boolean, description: The warehouse does not include the folder. The catalog gives no access to it. }
    Verification:
      type: object
      required: [metadata_location, matches, problem, differences, more]
      additionalProperties: false
      properties:
        metadata_location: { type: string, description: The metadata file of the table. }
        matches: { type: boolean }
        problem:
          type: [string, "null"]
          description: Why the comparison was impossible. Null if it was possible.
        differences:
          type: array
          description: The first differences.
          items:
            type: object
            required: [path, catalog, file]
            additionalProperties: false
            properties:
              path: { type: string, description: The path in the document. }
              catalog: { type: string, description: "JSON, shortened if it is long. Empty if the value is missing." }
              file: { type: string, description: "JSON, shortened if it is long. Empty if the value is missing." }
        more: { type: boolean, description: There are further differences. }
    Reports:
      type: object
      required: [reports]
      additionalProperties: false
      properties:
        reports:
          type: array
          items: { $ref: "#/components/schemas/Report" }
    Report:
      type: object
      required: [kind, received_at, snapshot_id, operation, counters, timers, sent]
      additionalProperties: false
      properties:
        kind: { type: string, enum: [scan-report, commit-report] }
        received_at: { type: string, format: date-time }
        snapshot_id: { type: integer }
        operation: { type: string, description: The kind of commit. Empty for scans. }
        counters:
          type: object
          additionalProperties: { type: integer }
        timers:
          type: object
          additionalProperties:
            type: object
            required: [count, seconds]
            additionalProperties: false
            properties:
              count: { type: integer }
              seconds: { type: number }
        sent: { type: object, description: The original report. }
    Labels:
      type: object
      required: [labels, fields]
      additionalProperties: false
      properties:
        labels:
          type: object
          description: Of the table or view.
          additionalProperties: { type: string }
        fields:
          type: array
          description: The columns that have labels.
          items:
            type: object
            required: [field_id, labels]
            additionalProperties: false
            properties:
              field_id: { type: integer }
              labels:
                type: object
                additionalProperties: { type: string }
    SearchResult:
      type: object
      required: [hits, only_names]
      additionalProperties: false
      properties:
        hits:
          type: array
          items:
            type: object
            required: [kind, warehouse, namespace, name, matches]
            additionalProperties: false
            properties:
              kind: { type: string, enum: [namespace, table, view] }
              warehouse: { type: string }
              namespace:
                type: array
                description: The levels above the name.
                items: { type: string }
              name: { type: string }
              restricted: { type: boolean, description: True if policies hide rows or columns of the table from the caller. }
              matches:
                type: array
                description: The first five texts besides the name that have a word of the query.
                items:
                  type: object
                  required: [in, text]
                  additionalProperties: false
                  properties:
                    in: { type: string, enum: [column, comment, property, label, location, uuid] }
                    column: { type: string, description: The column that the comment or the label belongs to. }
                    text: { type: string, description: A long comment is cut to the part with the word. }
        only_names:
          type: boolean
          description: |
            True if only names were searched, because the catalog is too large for the node's memory.
        next_page_token: { type: string, description: Token of the next page. Missing on the last page. }
    Caller:
      type: object
      required: [id, name, groups, authentication, on_cluster, on_warehouse, on_levels]
      additionalProperties: false
      properties:
        id: { type: string, description: The id by which policies name the caller. }
        name: { type: string }
        tenant: { type: string, description: Missing if the caller has none. }
        groups: { type: array, items: { type: string } }
        authentication: { type: string, enum: [none, key, token, oidc, certificate] }
        warehouse: { type: string, description: Missing if it does not exist or the caller may not see it. }
        on_cluster: { type: array, items: { type: string }, description: The allowed actions on the cluster and its policies. }
        on_warehouse: { type: array, items: { type: string }, description: The allowed actions on the warehouse and its policies. }
        on_levels:
          type: array
          description: |
            For each level of `name`, the allowed actions on the namespace, table or view there. `LoadTable` is missing if policies
            hide rows or columns of the table.
          items: { type: array, items: { type: string } }
    OverviewList:
      type: object
      required: [entries]
      additionalProperties: false
      properties:
        entries:
          type: array
          items:
            type: object
            required: [name, labels, restricted, updated_at, counts]
            additionalProperties: false
            properties:
              name: { type: string }
              labels: { type: object, additionalProperties: { type: string } }
              restricted: { type: boolean, description: True if policies hide rows or columns from the caller. The fields below are then null. }
              updated_at: { type: [string, "null"], format: date-time, description: The last change of the metadata. }
              counts:
                type: [object, "null"]
                description: The numbers `total-*` and `added-*` in the summary of a table's current snapshot. Null if it has none.
                additionalProperties: { type: string }
        next_page_token: { type: string, description: Token of the next page. Missing on the last page. }
    ChangeLabels:
      type: object
      additionalProperties: false
      properties:
        labels:
          type: object
          description: |
            Of the table or view. Null removes a label. Keys have up to 128 letters, digits, dots, dashes, underscores and slashes.
          additionalProperties: { type: [string, "null"], maxLength: 256 }
        fields:
          type: array
          items:
            type: object
            required: [field_id, labels]
            additionalProperties: false
            properties:
              field_id: { type: integer, description: The id of a column in the current schema. }
              labels:
                type: object
                additionalProperties: { type: [string, "null"], maxLength: 256 }
    Tasks:
      type: object
      required: [tasks]
      additionalProperties: false
      properties:
        tasks:
          type: array
          items: { $ref: "#/components/schemas/Task" }
        next_page_token: { type: string, description: Token of the next page. Missing on the last page. }
    Keys:
      type: object
      required: [keys]
      additionalProperties: false
      properties:
        keys:
          type: array
          items: { $ref: "#/components/schemas/Key" }
        warnings: { type: array, items: { type: string }, description: Why the keys of one creator may be incomplete. }
        next_page_token: { type: string, description: Token of the next page. Missing on the last page. }
    Key:
      type: object
      required: [id, name, principal, groups, tenant, status, created_at, expires_at, revoked_at, last_used_at, created_by, created_by_name]
      additionalProperties: false
      properties:
        id: { type: string }
        name: { type: string, description: A name for people. }
        principal: { type: string, description: The principal of the key. A rotation does not change it. }
        groups: { type: array, items: { type: string } }
        tenant: { type: [string, "null"] }
        status:
          type: string
          enum: [active, rotated, expired, revoked]
          description: A rotated key is valid until it expires.
        created_at: { type: string, format: date-time }
        expires_at: { type: [string, "null"], format: date-time }
        revoked_at: { type: [string, "null"], format: date-time }
        last_used_at:
          type: [string, "null"]
          format: date-time
          description: Updated at most once an hour, up to a minute after the use.
        created_by:
          type: [string, "null"]
          description: |
            The principal that created the key, or that rotated the key before it. Null for the first key, for keys of older
            versions, and if the caller has a tenant and the creator has none.
        created_by_name: { type: [string, "null"], description: The name of that principal. }
        created_with: { type: string, description: "The API key that this principal used, if any." }
    NewKey:
      type: object
      required: [id, name, key, groups, tenant, expires_at]
      additionalProperties: false
      properties:
        id: { type: string }
        name: { type: string }
        key: { type: string, description: The secret. The cluster does not store it. }
        groups: { type: array, items: { type: string } }
        tenant: { type: [string, "null"] }
        expires_at: { type: [string, "null"], format: date-time }
        principal: { type: string, description: "The principal of the key, if that is not the key's id." }
        replaces: { $ref: "#/components/schemas/Key" }
        warnings: { type: array, items: { type: string }, description: Warnings for the person who creates the key. }
    CreateKey:
      type: object
      required: [name, groups]
      properties:
        name: { type: string, minLength: 1, maxLength: 128 }
        groups:
          type: array
          minItems: 1
          maxItems: 32
          items: { type: string, minLength: 1, maxLength: 128 }
        tenant: { type: [string, "null"] }
        expires_in_seconds: { type: [integer, "null"], minimum: 1, description: Lifetime of the key. Null is unlimited. }
        force: { type: boolean, description: Accept names of groups that look misspelled. }
    RotateKey:
      type: object
      properties:
        overlap_seconds: { type: [integer, "null"], minimum: 0, maximum: 7776000, description: How long the old key stays valid. Null is a day. }
        expires_in_seconds: { type: [integer, "null"], minimum: 1, description: Lifetime of the new key. Null is that of the old one. }
        force: { type: boolean, description: Rotate even if this shortens the time for which an admin has a key. }
    Task:
      type: object
      required: [id, kind, status, created_at, principal, warehouse, namespace, name, node, failures, last_error, retry_at, files_deleted, files_kept, finished_at]
      additionalProperties: false
      properties:
        id: { type: string }
        kind: { type: string, enum: [purge, maintain] }
        status: { type: string, enum: [waiting, running, done, cancelled] }
        created_at: { type: string, format: date-time }
        principal: { type: string, description: The principal that requested the task. }
        warehouse: { type: string }
        namespace: { type: array, items: { type: string } }
        name: { type: string, description: The former name of the table. }
        node: { type: [string, "null"], description: The node that works on it. }
        failures: { type: integer, description: Number of failed attempts. }
        last_error: { type: [string, "null"], description: The error of the last failed attempt. }
        retry_at: { type: [string, "null"], format: date-time, description: Time of the next attempt. }
        files_deleted: { type: integer }
        files_kept: { type: integer, description: "Number of files outside of the table's own folders, which are not deleted." }
        finished_at: { type: [string, "null"], format: date-time }
        step: { type: string, description: "What a maintenance run does now, for people." }
        results: { type: array, items: { $ref: "#/components/schemas/MaintenanceResult" } }
    MaintainTable:
      type: object
      properties:
        only: { type: [array, "null"], items: { $ref: "#/components/schemas/MaintenancePart" }, description: Default is all. }
        dry_run: { type: [boolean, "null"] }
        force: { type: [boolean, "null"], description: Go on in spite of a doubt whose message offers that. }
        adopt: { type: [boolean, "null"], description: Confirm for good that no other catalog uses a registered table. }
    MaintenancePart: { type: string, enum: [compact, manifests, expire, orphans] }
    MaintenanceResult:
      type: object
      required: [name, outcome, message, files_before, bytes_before, files_after, bytes_after]
      additionalProperties: false
      properties:
        name: { $ref: "#/components/schemas/MaintenancePart" }
        outcome: { type: string, enum: [done, skipped, failed] }
        message: { type: string, description: "What was done, or why not, for people." }
        files_before: { type: integer, description: Files that were replaced or deleted. }
        bytes_before: { type: integer }
        files_after: { type: integer, description: Files that were written for them. }
        bytes_after: { type: integer }
    MaintenanceRun:
      type: object
      required: [warehouse, namespace, name, at, next_at, results]
      additionalProperties: false
      properties:
        warehouse: { type: string }
        namespace: { type: array, items: { type: string } }
        name: { type: string }
        at: { type: string, format: date-time }
        next_at: { type: [string, "null"], format: date-time, description: Null if only a change makes the table due. }
        results: { type: array, items: { $ref: "#/components/schemas/MaintenanceResult" }, description: The last result of each part. }
    Maintenance:
      type: object
      required: [paused, interval_seconds, delete_delay_seconds, default_delay, scheduled, backlog, running, last_runs, skipped, skipped_count]
      additionalProperties: false
      properties:
        paused: { type: [string, "null"], description: The reason why nothing runs. }
        interval_seconds: { type: integer }
        delete_delay_seconds: { type: integer }
        default_delay: { type: boolean, description: "The delay is the age of history, and backups hold files too." }
        scheduled: { type: integer, description: Tables with a next run. }
        backlog: { type: integer, description: Tables that are due and have no task yet. }
        running: { type: integer, description: Unfinished tasks. }
        last_runs: { type: array, items: { $ref: "#/components/schemas/MaintenanceRun" } }
        skipped: { type: array, items: { $ref: "#/components/schemas/MaintenanceRun" }, description: "Tables with a part that is not done: the newest 1,000." }
        skipped_count: { type: integer }
    SetMaintenance:
      type: object
      description: default_delay and delete_delay_seconds exclude each other.
      properties:
        paused: { type: [boolean, "null"] }
        interval_seconds: { type: [integer, "null"], minimum: 1, maximum: 8589934592 }
        delete_delay_seconds: { type: [integer, "null"], minimum: 0, maximum: 8589934592 }
        default_delay: { type: [boolean, "null"] }
      not:
        required: [default_delay, delete_delay_seconds]
        properties:
          default_delay: { const: true }
          delete_delay_seconds: { type: integer }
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
    PolicyVersion:
      type: object
      description: A version of a set of policies.
      required: [warehouse, version, sha256, in_force, created_at, author, author_name, comment, rolled_back_to, forced]
      properties:
        warehouse: { type: [string, "null"], description: Null for the cluster's policies. }
        version: { type: integer, minimum: 0 }
        text: { type: string, description: "The policies, in Cedar. Missing in lists." }
        sha256: { type: string, description: Checksum of the text. }
        in_force: { type: boolean }
        created_at: { type: [string, "null"], format: date-time, description: "Null for version 0, the initial one." }
        author: { type: [string, "null"], description: The id of the author. }
        author_name: { type: [string, "null"] }
        comment: { type: string }
        rolled_back_to: { type: [integer, "null"], description: The earlier version that this one restored. }
        forced: { type: boolean, description: The change was forced. }
    PolicyChange:
      allOf:
        - $ref: "#/components/schemas/PolicyVersion"
        - $ref: "#/components/schemas/PolicyWarnings"
    PolicySets:
      type: object
      required: [sets]
      properties:
        sets: { type: array, items: { $ref: "#/components/schemas/PolicyVersion" } }
        next_page_token: { type: string, description: Token of the next page. Missing on the last page. }
    PolicyHistory:
      type: object
      required: [versions]
      properties:
        versions: { type: array, items: { $ref: "#/components/schemas/PolicyVersion" } }
        next_page_token: { type: string, description: Token of the next page. Missing on the last page. }
    PolicyDiff:
      type: object
      required: [from, to, diff]
      properties:
        from: { type: integer }
        to: { type: integer }
        diff: { type: string, description: In the format of `diff -u`. Empty if the versions are equal. }
    PutPolicies:
      type: object
      required: [text]
      properties:
        text: { type: string, description: "The policies, in Cedar; at most 4 MiB." }
        expected_version: { type: [integer, "null"], minimum: 0, description: This version must be active before the change. Null accepts any. }
        comment: { type: string, maxLength: 1024 }
        force: { type: boolean }
    RollbackPolicies:
      type: object
      required: [version]
      properties:
        version: { type: integer, minimum: 0 }
        expected_version: { type: [integer, "null"], minimum: 0, description: This version must be active before the change. Null accepts any. }
        comment: { type: string, maxLength: 1024 }
        force: { type: boolean }
    ValidatePolicies:
      type: object
      required: [text]
      properties:
        text: { type: string }
    PolicyVerdict:
      allOf:
        - $ref: "#/components/schemas/PolicyWarnings"
        - type: object
          required: [valid, policies, problems, more]
          properties:
            valid: { type: boolean }
            policies: { type: integer, description: Number of policies. 0 if the text is invalid. }
            problems: { type: array, items: { $ref: "#/components/schemas/PolicyProblem" } }
            more: { type: integer, description: Number of further problems. }
    PolicyWarnings:
      type: object
      required: [warnings, unchecked]
      properties:
        warnings:
          type: array
          description: The ids of a valid text that match nothing that the caller may see, with what was probably meant. At most 100.
          items: { $ref: "#/components/schemas/PolicyProblem" }
        unchecked: { type: integer, description: "Number of ids that the caller may not look up, or that are too many." }
    PolicyProblem:
      type: object
      required: [policy, line, column, message]
      properties:
        policy: { type: [string, "null"], description: Null if the problem concerns the whole text. }
        line: { type: [integer, "null"] }
        column: { type: [integer, "null"] }
        message: { type: string }
    ExplainPolicies:
      type: object
      required: [principal, action, resource]
      properties:
        principal:
          type: object
          required: [id]
          properties:
            id: { type: string, minLength: 1 }
            name: { type: string }
            tenant: { type: string }
            groups: { type: [array, "null"], items: { type: string }, description: "Null takes the groups, the name and the tenant of the principal's API key." }
            type: { type: string, enum: ["", user, service], description: "Default `user` if people authenticate in this way, otherwise `service`." }
        action: { type: string, example: LoadTable }
        resource:
          type: object
          required: [type]
          properties:
            type: { type: string, enum: [Cluster, Warehouse, Namespace, Table, View, PolicySet] }
            warehouse: { type: string }
            namespace: { type: [array, "null"], items: { type: string } }
            name: { type: string }
        context:
          type: object
          description: Missing values are unknown.
          properties:
            time: { type: [string, "null"], format: date-time, description: Default now. }
            source_ip: { type: string }
            authentication: { type: string, enum: ["", key, token, oidc, certificate, none], description: How the principal authenticates. Default `key`. }
            access: { type: string, enum: ["", none, read, write] }
    PolicyExplanation:
      type: object
      required: [allowed, reason, policies, considered, total, cluster_version, warehouse_version, restrictions, read_restrictions, restriction_problem]
      properties:
        allowed: { type: boolean }
        reason: { type: string }
        policies:
          type: array
          description: The policies that decided. Empty if no policy permits the request.
          items: { $ref: "#/components/schemas/PolicyRef" }
        considered:
          type: array
          description: The policies that match the principal, the action and the resource.
          items: { $ref: "#/components/schemas/ConsideredPolicy" }
        total: { type: integer, description: Number of all policies. }
        cluster_version: { type: [integer, "null"] }
        warehouse_version: { type: [integer, "null"], description: Null if the request concerns no warehouse. }
        restrictions:
          type: array
          description: Restrictions for readers of an allowed table. If --read-restrictions is off, restricted principals can't load the table.
          items: { $ref: "#/components/schemas/PolicyRestriction" }
        read_restrictions: { type: [object, "null"], description: "The restrictions that readers must apply, in the format of the Iceberg REST protocol. Null if there are none or the caller may not load the table." }
        restriction_problem: { type: [string, "null"], description: Why restricted principals can't load the table. }
    PolicyRestriction:
      type: object
      required: [warehouse, policy, line, effect, row_filter, column_mask]
      properties:
        warehouse: { type: [string, "null"], description: Null for the cluster's set. }
        policy: { type: string, description: "The policy's @id, or policy-N for the N-th policy of its set." }
        line: { type: integer }
        effect: { type: string, enum: [permit] }
        row_filter: { type: [object, boolean, "null"], description: "The condition for visible rows, an expression of the Iceberg REST protocol. Null shows all rows." }
        column_mask: { type: object, additionalProperties: { type: string }, description: The mask of each masked column. }
        label_mask: { type: object, additionalProperties: { type: string }, description: The masks of columns by their labels. }
    TryPolicies:
      type: object
      required: [text]
      properties:
        text: { type: string }
        last: { type: [integer, "null"], minimum: 0, maximum: 10000, description: Number of recent decisions to test. Default 1000. }
    PolicyTrial:
      type: object
      required: [decisions, since, changed, more, incomplete, missing]
      properties:
        decisions: { type: integer, description: Number of tested decisions. }
        since: { type: [string, "null"], format: date-time, description: Time of the oldest tested decision. }
        changed:
          type: array
          description: The decisions that would change, the newest first.
          items:
            type: object
            required: [time, request_id, principal, principal_name, action, resource, allowed, policies, now]
            properties:
              time: { type: string, format: date-time }
              request_id: { type: string }
              principal: { type: string }
              principal_name: { type: string }
              action: { type: string }
              resource: { type: [object, "null"] }
              allowed: { type: boolean, description: The new decision. The current one is the opposite. }
              policies: { type: array, items: { $ref: "#/components/schemas/PolicyRef" }, description: The policies that would decide. Empty if none permits the request. }
              now: { type: array, items: { $ref: "#/components/schemas/PolicyRef" }, description: The policies that decide now. }
        more: { type: integer, description: Number of further decisions that would change. }
        incomplete: { type: integer, description: "Number of skipped decisions, because the audit log has shortened their circumstances." }
        missing:
          type: array
          description: Nodes whose records are missing.
          items:
            type: object
            required: [node, reason]
            properties:
              node: { type: string }
              reason: { type: string }
    PolicyRef:
      type: object
      required: [warehouse, policy, line, effect]
      properties:
        warehouse: { type: [string, "null"], description: Null for the cluster's set. }
        policy: { type: string, description: "The policy's @id, or policy-N for the N-th policy of its set." }
        line: { type: integer }
        effect: { type: string, enum: [permit, forbid] }
    ConsideredPolicy:
      type: object
      required: [warehouse, policy, line, effect, outcome, message]
      properties:
        warehouse: { type: [string, "null"], description: Null for the cluster's set. }
        policy: { type: string, description: "The policy's @id, or policy-N for the N-th policy of its set." }
        line: { type: integer }
        effect: { type: string, enum: [permit, forbid] }
        outcome: { type: string, description: The result of the evaluation. }
        message: { type: [string, "null"], description: "The error, if the evaluation failed." }
    Backups:
      type: object
      required: [backups, damaged]
      additionalProperties: false
      properties:
        backups:
          type: array
          items: { $ref: "#/components/schemas/Backup" }
        damaged:
          type: array
          description: Backups that can't be restored. Only on the first page.
          items:
            type: object
            required: [id, problem]
            additionalProperties: false
            properties:
              id: { type: string }
              problem: { type: string }
        next_page_token: { type: string, description: Token of the next page. Missing on the last page. }
    Backup:
      type: object
      required: [format, id, cluster_id, index, term, time, revision, state_checksum, members, object, bytes, sha256, compression, encryption, created_at, node, version]
      additionalProperties: false
      properties:
        format: { type: integer }
        id: { type: string }
        cluster_id: { type: string }
        index: { type: integer, description: The last log entry in the backup. }
        term: { type: integer }
        time: { type: string, format: date-time, description: The replicated time at that entry. }
        revision: { type: integer }
        state_checksum: { type: string, description: The checksum of every node's state at that index. }
        members:
          type: array
          items:
            type: object
            required: [id, address, voter]
            additionalProperties: false
            properties:
              id: { type: string }
              address: { type: string }
              voter: { type: boolean }
        predecessors: { type: array, items: { type: string }, description: "The clusters from which this one was recovered, the latest first. Missing if there are none." }
        restored_from: { type: string, description: The cluster whose backup was last restored into this one. Missing if there is none. }
        object: { type: string, description: The name of the object in the store. }
        bytes: { type: integer }
        sha256: { type: string, description: Checksum of the stored object. }
        compression: { type: string, enum: [zstd] }
        encryption:
          type: [object, "null"]
          required: [method, recipients]
          additionalProperties: false
          properties:
            method: { type: string, enum: [age] }
            recipients: { type: array, items: { type: string } }
        created_at: { type: string, format: date-time }
        node: { type: string, description: The node that wrote the backup. }
        version: { type: string, description: Version of the program that wrote the backup. }
    RestoreRequest:
      type: object
      properties:
        id: { type: string, description: "The id of the restore. Default the Idempotency-Key, or a new id." }
        from: { type: string, description: URL of the backup store. Default the cluster's own. }
        cluster_id: { type: string, description: "The cluster that created the backups. Default this cluster, or one from which it was recovered." }
        snapshot: { type: string, description: "The id of a backup, or `newest`. Default the newest suitable one." }
        to_index: { type: integer, description: Restore the state after this log entry. At most one of the three fields is possible. }
        to_time: { type: [string, "null"], format: date-time, description: Restore the state at this time. }
        to_end: { type: boolean, description: Restore everything that is archived. }
    Restore:
      type: object
      required: [id, status, node, started_at, finished_at, store, cluster_id, backup, index, term, time, state_checksum, bytes_done, bytes_total,
        bytes_written, entries, tables, checked, missing_count, missing, unchecked, unchecked_reason, error]
      additionalProperties: false
      properties:
        id: { type: string }
        status:
          type: string
          enum: [copying, checking, done, failed, interrupted]
          description: |
            Before `checking` and after `failed` the cluster is unchanged. No node works on an `interrupted` restore; another
            request with the same id continues it.
        node: { type: string, description: The node that works on it. }
        started_at: { type: string, format: date-time }
        finished_at: { type: [string, "null"], format: date-time }
        store: { type: string }
        cluster_id: { type: string, description: The cluster that created the backup. }
        backup: { type: string, description: The id of the backup. }
        index: { type: integer, description: The last log entry in the restored state. }
        term: { type: integer }
        time: { type: [string, "null"], format: date-time, description: The replicated time at that entry. }
        state_checksum: { type: [string, "null"], description: "The checksum of the lost cluster's state at that entry, which each node has compared." }
        bytes_done: { type: integer, description: Bytes of the backup that were read. }
        bytes_total: { type: integer }
        bytes_written: { type: integer, description: Bytes written to the log. }
        entries: { type: integer, description: Number of archived log entries that were applied. }
        tables: { type: integer, description: Tables and views. }
        checked: { type: integer, description: Number of tables and views whose metadata file was checked. }
        missing_count: { type: integer }
        missing:
          type: array
          description: The first thousand tables and views without a metadata file.
          items:
            type: object
            required: [warehouse, namespace, name, view, metadata_location]
            additionalProperties: false
            properties:
              warehouse: { type: string }
              namespace: { type: array, items: { type: string } }
              name: { type: string }
              view: { type: boolean }
              metadata_location: { type: string }
        unchecked: { type: integer, description: Number of tables and views whose metadata file could not be checked. }
        unchecked_reason: { type: [string, "null"] }
        error: { type: [string, "null"], description: "The error, if the evaluation failed." }
    BackupOperations:
      type: object
      required: [operations]
      additionalProperties: false
      properties:
        operations:
          type: array
          items: { $ref: "#/components/schemas/BackupOperation" }
    BackupOperation:
      type: object
      required: [id, kind, status, node, backup, phase, bytes_done, bytes_total, started_at, finished_at, error, manifest]
      additionalProperties: false
      properties:
        id: { type: string }
        kind: { type: string, enum: [create, verify] }
        status: { type: string, enum: [waiting, running, done, failed] }
        node: { type: string, description: The node that works on it. }
        backup: { type: string, description: The id of the backup. Empty until it exists. }
        phase: { type: string, enum: ["", writing, checking, restoring] }
        bytes_done: { type: integer }
        bytes_total: { type: integer, description: 0 if unknown. }
        started_at: { type: string, format: date-time }
        finished_at: { type: [string, "null"], format: date-time }
        error: { type: [string, "null"], description: "The error, if the evaluation failed." }
        manifest:
          anyOf:
            - $ref: "#/components/schemas/Backup"
            - type: "null"
        state_checksum: { type: string, description: Checksum of the restored state. }
