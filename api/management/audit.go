package management

import (
	"github.com/floeberg/floeberg/ops/audit"
)

// AuditRecord is an entry of the audit log.
type AuditRecord = audit.Record

// AuditList is a page of the audit log.
type AuditList struct {
	Records          []AuditRecord       `json:"records"`
	Missing          []audit.MissingNode `json:"missing" doc:"Nodes that did not respond. Their records are missing."`
	DefaultWarehouse string              `json:"default_warehouse,omitempty" doc:"The name of the default warehouse, if a record of the page is about it."`
	Warnings         []string            `json:"warnings,omitempty" doc:"On the first page: former nodes, which are not searched, and possible mistakes in the filter if the page has no records."`
	NextPageToken    string              `json:"next_page_token,omitempty" doc:"Token of the next page. Missing on the last page."`
}

// AuditHeads says, for each node, up to which record its audit log is known to be complete.
type AuditHeads struct {
	Heads []audit.Head `json:"heads"`
}

// AuditVerification has the result of each node's check.
type AuditVerification struct {
	OK    bool                     `json:"ok" doc:"All nodes verified their logs and found no problem."`
	Nodes []audit.NodeVerification `json:"nodes"`
}
