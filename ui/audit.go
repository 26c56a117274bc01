package ui

import (
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/a-h/templ"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/ops/audit"
)

const (
	auditPath = "/ui/audit"
	// recordsPerPage is the number of records on a full page. The constant searches limits the number of API requests made to fill a page. Each
	// request scans only a part of the nodes' audit files, so it may find no record.
	recordsPerPage, searches = 50, 10
	// followedAge is how far back an auto-refreshing audit page looks for records. The limit keeps the search fast.
	followedAge = 15 * time.Minute
)

// events are the kinds of audit records by which the user can filter the page.
var events = audit.EventNames()

// audit shows the records that the parameters of the page's address select.
func (c *console) audit(r *request) (templ.Component, error) {
	if strings.Contains(r.URL.RawQuery+"&", "=&") { // remove the empty parameters that the form submits
		return nil, redirect(r.with())
	}
	query, err := auditQuery(r)
	if err != nil {
		return auditPage(r, &management.AuditList{}, err.Error()), nil
	}
	list, err := r.auditRecords(query)
	if err != nil {
		text, err := refused(err)
		return auditPage(r, &management.AuditList{}, text), err
	}
	if !query.Has("request_id") {
		list.Records = onePerChange(list.Records)
	}
	return auditPage(r, list, ""), nil
}

// auditRecords searches the audit log until it has found a page of records, or has reached the limit on API requests (searches).
func (r *request) auditRecords(query url.Values) (*management.AuditList, error) {
	size, err := strconv.Atoi(query.Get("page_size"))
	if err != nil {
		return nil, err
	}
	list := &management.AuditList{}
	for range searches {
		page, err := client.Call(r.Context(), r.api, management.OpListAudit.With(query))
		if err != nil {
			return nil, err
		}
		page.Records, page.Warnings = append(list.Records, page.Records...), append(list.Warnings, page.Warnings...)
		page.DefaultWarehouse = orElse(page.DefaultWarehouse, list.DefaultWarehouse)
		list = page
		if list.NextPageToken == "" || len(list.Records) >= size {
			break
		}
		query.Set("page_token", list.NextPageToken)
		query.Set("page_size", strconv.Itoa(size-len(list.Records)))
	}
	return list, nil
}

// auditQuery translates the page's URL parameters into a query for the API.
func auditQuery(r *request) (url.Values, error) {
	query := url.Values{"page_size": {strconv.Itoa(recordsPerPage)}, "page_token": {r.FormValue("page")}}
	for _, name := range []string{"principal", "tenant", "action", "decision", "event", "request_id", "node", "warehouse", "since", "until"} {
		value := strings.TrimSpace(r.FormValue(name))
		if t, err := time.Parse("2006-01-02T15:04", value); err == nil { // older links have times without a zone
			value = t.Format(time.RFC3339)
		}
		if value != "" {
			query.Set(name, value)
		}
	}
	if text := strings.TrimSpace(r.FormValue("resource")); text != "" {
		name, err := client.ParseName(text)
		if err != nil {
			return nil, err
		}
		query.Set("resource", strings.Join(name, "\x1f"))
	}
	if !query.Has("action") && !query.Has("request_id") {
		query.Set("except_action", string(authz.ActionReadAudit)) // omit this page's own reads
	}
	if r.FormValue("changes") != "" {
		query.Set("changes", "true")
	}
	if r.FormValue("follow") != "" {
		query.Set("since", time.Now().Add(-followedAge).UTC().Format(time.RFC3339))
	}
	return query, nil
}

func requestLink(id string) string {
	return auditPath + "?" + url.Values{"request_id": {id}}.Encode()
}

func principalLink(id string) string {
	return auditPath + "?" + url.Values{"principal": {id}}.Encode()
}

// hasRareFilter reports whether the URL sets a rarely used filter. The form's section with these filters is collapsed by default.
func (r *request) hasRareFilter() bool {
	return slices.ContainsFunc([]string{"until", "decision", "event", "warehouse", "tenant", "node"}, r.Form.Has)
}

// subjectOfRecord returns the name of an audit record's resource, and the URL of the resource's page. If the resource has no page, the URL is
// "".
func subjectOfRecord(of *audit.Resource) (name, link string) {
	if of == nil {
		return none, ""
	}
	path := client.Name(of.Path())
	page := resourcePages[strings.ToLower(of.Kind)]
	if page == "" || page != catalogPath && of.Name == "" || of.Warehouse == "" && len(path) == 0 {
		return describeSubject(of), ""
	}
	return orElse(path.String(), of.Warehouse), place{warehouse: of.Warehouse}.link(page, path)
}

// describeSubject returns the kind and the name of a record's resource or object.
func describeSubject(of *audit.Resource) string {
	if of == nil {
		return none
	}
	return of.Describe(client.Name(of.Path()).String())
}

// mayOpenSubject reports whether the user may open the page of a warehouse, namespace, table or view.
func (r *request) mayOpenSubject(of *audit.Resource) bool {
	at := place{warehouse: of.Warehouse, name: of.Path()}
	switch {
	case !r.mayOpen(place{warehouse: at.warehouse}): // saves a request for each row
		return false
	case of.Kind == string(authz.KindTable):
		return r.mayAt(authz.ActionLoadTable, at)
	case of.Kind == string(authz.KindView):
		return r.mayAt(authz.ActionLoadView, at)
	}
	return r.mayOpen(at)
}

// mayShowPolicy reports whether the user may read a policy, such as cluster/admin or warehouse/lake/readers.
// A grant has no text to read.
func (r *request) mayShowPolicy(id string) bool {
	rest, ok := strings.CutPrefix(id, "warehouse/")
	if !ok {
		return (strings.HasPrefix(id, "cluster/") || id == "break-glass") && r.may(authz.ActionShowPolicies)
	}
	warehouse, _, _ := strings.Cut(rest, "/")
	return r.mayOnPolicies(authz.ActionShowPolicies, warehouse)
}

// changesGrant reports whether an audit record describes a change to a grant, a column mask or a row filter. In such a record, the field To is
// not the target of a rename.
func changesGrant(a *management.AuditRecord) bool {
	return a.Operation == "Grant" || a.Operation == "RevokeGrant" || strings.HasSuffix(a.Operation, "Restriction")
}

// removes reports whether a record describes a change that removes its object from the catalog. It returns false if the change was denied.
func removes(a *management.AuditRecord) bool {
	return a.Decision != audit.Deny && slices.Contains([]string{"DropTable", "UnregisterTable", "DropView", "DropNamespace", "DeleteWarehouse"}, a.Operation)
}

// toneOfStatus returns the tone of the badge for the outcome of a change.
func toneOfStatus(status int) string {
	if status < http.StatusBadRequest {
		return "good"
	}
	return "warn"
}

// decidedBy returns the URL of a policy, such as cluster/admin or warehouse/lake/readers. The URL selects the policy version that made the record's
// authorization decision, and makes the browser scroll to the policy's name.
func decidedBy(a *management.AuditRecord, id string) string {
	if !strings.Contains(id, "/") { // break-glass is in no set of policies
		return policiesPath
	}
	scope, name, _ := strings.Cut(strings.TrimPrefix(id, "warehouse/"), "/")
	version := ""
	for part := range strings.FieldsSeq(a.PolicyVersion) {
		if of, number, _ := strings.Cut(part, "@"); of == scope {
			version = number
		}
	}
	if strings.HasPrefix(id, "cluster/") {
		scope = ""
	}
	text := strings.NewReplacer("+", "%20", "-", "%2D").Replace(url.QueryEscape(`@id("` + name + `")`))
	return policyLink(policySetPath, scope, "version", version) + "#:~:text=" + text
}
