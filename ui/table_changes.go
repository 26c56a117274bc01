package ui

import (
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/api/rest/wire"
	"github.com/floeberg/floeberg/ops/audit"
)

// changesAt returns a page of the audit records about changes of this page's table or view.
func (r *request) changesAt(at place) (*management.AuditList, error) {
	list, err := r.auditRecords(url.Values{
		"changes": {"true"}, "warehouse": {at.warehouse}, "resource": {strings.Join(at.name, wire.Separator)},
		"page_size": {"25"}, "page_token": {r.FormValue("page")},
	})
	if err != nil {
		return nil, err
	}
	// Filter the records, because a namespace can have the same name as this table, and the API also returns the records of that namespace's
	// contents.
	isThis := func(of *audit.Resource) bool {
		return of != nil && of.Name != "" && slices.Equal(of.Path(), []string(at.name))
	}
	list.Records = slices.DeleteFunc(list.Records, func(a management.AuditRecord) bool { return !isThis(a.Subject()) && !isThis(a.To) })
	all := slices.Clone(list.Records)
	list.Records = slices.DeleteFunc(list.Records, func(a management.AuditRecord) bool { return repeatsDenial(&a, all) })
	return list, nil
}

// repeatsDenial reports whether an audit record only repeats a denial from the given list. The record must be the outcome of a denied request,
// and the list must have the "deny" record of that request. An equal request id is not enough, because clients can choose that id. So the
// principal and the operation must match too.
func repeatsDenial(a *management.AuditRecord, records []management.AuditRecord) bool {
	refused := a.Decision != audit.Deny && (a.Status == http.StatusForbidden || a.Status == http.StatusNotFound)
	return refused && a.RequestID != "" && slices.ContainsFunc(records, func(d management.AuditRecord) bool {
		return d.Decision == audit.Deny && d.RequestID == a.RequestID && d.Principal == a.Principal && d.Verb() == a.Verb()
	})
}

// changeDetails returns the old and the new name for a rename or a clone, and the holder for a grant. For other changes it returns "".
func changeDetails(a *management.AuditRecord) string {
	switch {
	case a.Object == nil || a.To == nil:
		return ""
	case a.ToWarehouse() != "":
		return "from " + client.Name(a.Object.Path()).String() + " in warehouse " + a.Object.Warehouse +
			" to " + client.Name(a.To.Path()).String() + " in warehouse " + a.ToWarehouse()
	case changesGrant(a):
		return a.ToWord() + " " + describeSubject(a.To)
	}
	return "from " + client.Name(a.Object.Path()).String() + " to " + client.Name(a.To.Path()).String()
}

// outcomeOf returns the result of a change in words, and the tone of its badge.
func outcomeOf(a *management.AuditRecord) (tone, text string) {
	switch {
	case a.Decision == audit.Deny:
		return "bad deny", "denied"
	case a.Status >= 200 && a.Status < 300:
		return "good allow", "done"
	case a.Status == 409:
		return "warn", "conflict"
	case a.Status >= 400 && a.Status < 500:
		return "warn", "refused"
	}
	return "warn", "outcome unknown"
}

// recordsLink returns the address of all audit records about a place.
func recordsLink(at place) string {
	return auditPath + "?" + url.Values{"warehouse": {at.warehouse}, "resource": {at.name.String()}}.Encode()
}
