package management

import (
	"net/http"
)

// The operations on the audit log.
var (
	OpListAudit = declare[None, AuditList](Declaration{
		ID: "listAudit", Tag: "audit", Method: http.MethodGet, Path: pathRoot + "/audit", Permission: "ReadAudit",
		Summary: "List audit records",
		Description: "Failed authentications, denials, allowed changes with their outcomes, and issued credentials of all nodes, the newest\n" +
			"first. Each node keeps its last 16,384 records in memory, up to 16 MiB, and searches its files for older ones. A page has\n" +
			"100 records by default, and 1000 at most. It may be empty although there is a next page, because nodes search 16 MiB of\n" +
			"their files for each page. `missing` has the nodes that did not respond. An unknown action, decision, event or node is\n" +
			"refused, and so are filters that exclude each other.\n",
		Query: []Parameter{
			{Name: "principal", Description: "Only records of this principal, by its name or id, and the record that ended a user's logins. " +
				"The id of a key from a rotation selects the records of that key, and those of its principal that name no key. " +
				"A text in the form of an id selects no name. An email address matches in any letter case."},
			{Name: "tenant", Description: "Only records of this tenant's principals."},
			{Name: "action", Description: "Only this operation or action, such as CreateKey or ManageKeys."},
			{Name: "except_action", Description: "Not this action, such as ReadAudit: each read of the audit log adds a record."},
			{Name: "changes", AllowEmpty: true, Schema: "type: boolean", Description: "Only the outcomes of changes, and the denials of changes."},
			{Name: "decision", AllowEmpty: true, Schema: "enum: [allow, deny]", Description: "Only records with this decision."},
			{Name: "event", AllowEmpty: true, Schema: "enum: [authentication, decision, outcome, credentials, begin, end, lost]", Description: "Only records of this event."},
			{Name: "request_id", Description: "Only records of this request."},
			{Name: "node", Description: "Only records of this node."},
			{Name: "warehouse", Description: "Only records about this warehouse."},
			{Name: "resource", Description: "Only records whose resource or object has this name or id, or is below it. Levels are separated by %1F."},
			{Name: "since", Description: "Only records from this time on, RFC 3339."},
			{Name: "until", Description: "Only records before this time, RFC 3339."},
			pageToken, pageSize,
		},
		Returns: "The records.",
	})

	OpListReaders = declare[None, ReaderList](Declaration{
		ID: "listReaders", Tag: "audit", Method: http.MethodGet, Path: pathWarehouse + "/readers", Permission: "GetConfig",
		Summary:     "List who has read the tables at and below a name",
		Description: "It needs the permission ManageGrants on the name, which owners have, and shows nothing else of the audit log.",
		Query: []Parameter{
			grantPath,
			{Name: "since", Description: "Only reads from this time on, RFC 3339. Default a week ago."},
		},
		Returns: "The readers.",
	})

	OpListAuditHeads = declare[None, AuditHeads](Declaration{
		ID: "listAuditHeads", Tag: "audit", Method: http.MethodGet, Path: pathRoot + "/audit/heads", Permission: "ReadAudit",
		Summary: "List the known ends of the audit logs",
		Description: "The number and hash of the last known record for each node, destination and process. If a node's files end before that\n" +
			"record, they were truncated.\n",
		Returns: "The last known records.",
	})

	OpVerifyAudit = declare[None, AuditVerification](Declaration{
		ID: "verifyAudit", Tag: "audit", Method: http.MethodGet, Path: pathRoot + "/audit/verify", Permission: "ReadAudit",
		Summary:     "Make all nodes verify their audit logs",
		Description: "Every node compares its own files with the hashes in the cluster's state.",
		Returns:     "The results of all nodes.",
	})
)
