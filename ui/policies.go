package ui

import (
	"fmt"
	"net/url"
	"strconv"
	"strings"

	"github.com/a-h/templ"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/authz"
)

const (
	policiesPath   = "/ui/policies"
	policySetPath  = policiesPath + "/set"
	policyDiffPath = policiesPath + "/diff"
	policyEditPath = policiesPath + "/edit"
)

// policyQuery returns a query about the policies of a warehouse, or of the cluster if warehouse is "".
// The parameters are pairs of a name and a value. Empty values are left out.
func policyQuery(warehouse string, parameters ...string) url.Values {
	query := url.Values{}
	for i, parameters := 0, append(parameters, "warehouse", warehouse); i < len(parameters); i += 2 {
		if parameters[i+1] != "" {
			query.Set(parameters[i], parameters[i+1])
		}
	}
	return query
}

// policyLink returns the address of a page with the query that policyQuery builds.
func policyLink(path, warehouse string, parameters ...string) string {
	query := policyQuery(warehouse, parameters...)
	if len(query) == 0 {
		return path
	}
	return path + "?" + query.Encode()
}

// policyRefLink returns the address of a policy in the current text of its set.
func policyRefLink(p *management.PolicyRef) string {
	return policyLink(policySetPath, valueOf(p.Warehouse)) + "#line-" + strconv.Itoa(p.Line)
}

// mayOnPolicies reports whether the console should offer an action on the policies of a warehouse. If warehouse is "", the action is on the
// cluster's policies.
func (r *request) mayOnPolicies(action authz.Action, warehouse string) bool {
	if warehouse == "" {
		return r.may(action)
	}
	return r.mayAt(action, place{warehouse: warehouse})
}

func valueOf(text *string) string {
	if text == nil {
		return ""
	}
	return *text
}

func setName(warehouse string) string { return orElse(warehouse, "the cluster") }

func numberBefore(n uint64) string { return strconv.FormatUint(n-1, 10) }

// versionNotes returns the comment on a change of policies.
func versionNotes(v *management.PolicyVersion) string {
	switch {
	case v.Version == 0:
		return "The initial policies"
	case v.RolledBackTo != nil:
		return strings.TrimSpace("Version " + numberOf(v.RolledBackTo) + " again. " + v.Comment)
	}
	return v.Comment
}

func (c *console) policies(r *request) (templ.Component, error) {
	list, err := client.Call(r.Context(), r.api, management.OpListPolicySets.With(pageQuery(r.FormValue("page"), pageSize)))
	return policiesPage(r, list), err
}

// policyVersion returns the given version of the policies of the page's warehouse. If version is "", it returns the current version.
func (r *request) policyVersion(version string) (*management.PolicyVersion, error) {
	query := policyQuery(r.FormValue("warehouse"), "version", version)
	return client.Call(r.Context(), r.api, management.OpGetPolicies.With(query))
}

func (c *console) policySet(r *request) (templ.Component, error) {
	v, err := r.policyVersion(r.FormValue("version"))
	if err != nil {
		return nil, err
	}
	query := policyQuery(r.FormValue("warehouse"), "page_size", "20", "page_token", r.FormValue("page"))
	history, err := client.Call(r.Context(), r.api, management.OpListPolicyVersions.With(query))
	if err != nil {
		return nil, err
	}
	versions := history.Versions
	if history.NextPageToken == "" {
		versions = append(versions, management.PolicyVersion{}) // version 0 is not in the history
	}
	return policySetPage(r, v, versions, history.NextPageToken), nil
}

func (c *console) policyDiff(r *request) (templ.Component, error) {
	query := policyQuery(r.FormValue("warehouse"), "from", r.FormValue("from"), "to", r.FormValue("to"))
	d, err := client.Call(r.Context(), r.api, management.OpDiffPolicies.With(query))
	return policyDiffPage(r, d), err
}

// textLines renders text in a <pre> element with the given CSS class. Each line gets the id CLASS-NUMBER, such as
// line-1. For the class "diff", the text is in the format of `diff -u`, and the style sheet colors its lines.
func textLines(class, text string) templ.Component {
	var b strings.Builder
	fmt.Fprintf(&b, `<pre class="%s" tabindex="0" role="group" aria-label="Policies">`, class)
	number := 0
	for line := range strings.Lines(text) {
		number++
		kind := map[byte]string{'+': "added", '-': "removed"}[line[0]]
		fmt.Fprintf(&b, `<span id="%s-%d" class="%s">%s</span>`, class, number, kind, templ.EscapeString(line))
	}
	if text == "" {
		b.WriteString("No difference")
	}
	return templ.Raw(b.String() + "</pre>")
}
