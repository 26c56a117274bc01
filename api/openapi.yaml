# The part of the OpenAPI description that the declarations and types of package management don't have. DESIGN.md explains the rest.
openapi: 3.1.0
info:
  title: floeberg
  description: |
    The API of a node besides the Iceberg REST protocol: management, probes and this description. GET /v1/config lists the
    supported operations of the protocol. Reads with the header Floeberg-View-As, such as `id=ann&group=sales`, are answered as
    that principal would be answered, as far as the caller may see the response. A management request with an unknown field or
    query parameter gets 400.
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
# These are merged into the declared operations: first the bodies without a Go type, then the paths without authentication.
paths:
  /management/v1/maintenance/work:
    post:
      requestBody: { content: { application/json: { schema: { $ref: "#/components/schemas/WorkerMessage" } } } }
      responses: { "200": { content: { application/json: { schema: { $ref: "#/components/schemas/WorkerAnswer" } } } } }
  /trino/v1/allow: &trino
    post:
      requestBody: { content: { application/json: { schema: { $ref: "#/components/schemas/TrinoQuestion" } } } }
      responses: { "200": { content: { application/json: { schema: { $ref: "#/components/schemas/TrinoAnswer" } } } } }
  /trino/v1/batch: *trino
  /trino/v1/rows: *trino
  /trino/v1/masks: *trino
  /debug/pprof/:
    get:
      responses:
        "200":
          content:
            application/json:
              schema: { type: object, required: [profiles], properties: { profiles: { type: array, items: { type: string }, examples: [[profile, trace, heap, goroutine]] } } }
  /debug/pprof/{profile}:
    get:
      responses: { "200": { content: { application/octet-stream: { schema: { type: string, format: binary } } } } }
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
      description: It should if there is a leader, this node is not far behind it, and it is not stopping. Without the parameters for and member, a node also fails while it lacks an object store, identity provider or audit log that another node has.
      security: []
      parameters:
        - name: for
          in: query
          description: With reads, check only that the node can answer stale reads. They need no leader.
          schema: { type: string, enum: [reads] }
        - name: vote
          in: query
          description: With required, also fail while the node waits for its vote. Nodes that are not meant to vote pass.
          schema: { type: string, enum: [required] }
        - name: member
          in: query
          description: Also check that a member of the cluster has this IP address. A machine's proxy asks this before it takes the virtual IP.
          schema: { type: string }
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
    usedIdempotencyKey:
      name: uuid
      in: path
      required: true
      description: The Idempotency-Key of an earlier request.
      example: 0198f2e4-9f8e-7c3a-8e7b-5a3d2c1b0a99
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
    configRefused:
      description: Nothing was changed, because a node refuses the settings or has no secret key, or because the change would break clients and is not forced. The message names the node and the fix.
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
      description: The node can't read the table's files. The message has the reason.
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
    MaintenancePart: { type: string, enum: [compact, manifests, expire, orphans, retain] }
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
