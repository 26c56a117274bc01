package ui

import (
	"net/http"
	"slices"
	"strconv"
	"strings"

	"github.com/a-h/templ"
	"github.com/rogpeppe/go-internal/diff"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/authz"
)

// draft is a text that may replace a set of policies.
type draft struct {
	warehouse, text, comment string
	// replaces is the version that was current when the author began to edit.
	replaces uint64
	result   management.PolicyVerdict
	// refusal is why the text was not applied, or "".
	refusal string
	// newer is the current version if somebody else changed the policies while the author was editing. Otherwise it is nil.
	newer *management.PolicyVersion
}

// editPolicies shows the editor with a version of a policy set. Submitting an earlier version restores it.
func (c *console) editPolicies(r *request) (templ.Component, error) {
	current, err := r.policyVersion("")
	if err != nil {
		return nil, err
	}
	d := &draft{warehouse: r.FormValue("warehouse"), replaces: current.Version}
	if version := r.FormValue("version"); version != "" {
		d.comment = "Version " + version + " again"
		current, err = r.policyVersion(version)
	}
	if err != nil {
		return nil, err
	}
	d.text = valueOf(current.Text)
	return policyEditor(r, d), r.validate(d)
}

// validate has the API check the text of a draft, and stores the result in the draft.
func (r *request) validate(d *draft) error {
	op := management.OpValidatePolicies.With(policyQuery(d.warehouse))
	result, err := client.Send(r.Context(), r.api, op, management.ValidatePolicies{Text: d.text})
	if err != nil {
		return err
	}
	d.result = *result
	return nil
}

// putPolicies handles both steps of a policy edit. When the user submits the editor, putPolicies shows a review page with the effect of the
// new text. When the user submits the review page, putPolicies applies the text.
func (c *console) putPolicies(r *request) (templ.Component, error) {
	d := &draft{
		warehouse: r.FormValue("warehouse"), comment: r.PostFormValue("comment"),
		text: strings.ReplaceAll(r.PostFormValue("text"), "\r\n", "\n"), // browsers send \r\n
	}
	var err error
	if d.replaces, err = strconv.ParseUint(r.PostFormValue("replaces"), 10, 64); err != nil || !r.PostForm.Has("text") {
		return nil, errNoPage
	}
	step := r.PostFormValue("step")
	if err := r.validate(d); err != nil || !d.result.Valid || step == "edit" {
		return policyEditor(r, d), err
	}
	if step == "put" {
		body := management.PutPolicies{Text: d.text, PolicyTerms: management.PolicyTerms{ExpectedVersion: &d.replaces, Comment: d.comment}}
		_, err := client.Send(r.Context(), r.api, management.OpPutPolicies.With(policyQuery(d.warehouse)), body)
		if err == nil {
			err = redirect(policyLink(policySetPath, d.warehouse, "done", "put"))
		}
		if statusOf(err) != http.StatusConflict {
			return nil, err
		}
		d.refusal = messageOf(err)
		if hasType(err, "PolicyLockoutException") {
			d.refusal = "Nothing was changed, because these policies would forbid you to change them again. Add one that permits you ManagePolicies."
		}
	}
	current, err := r.policyVersion("")
	if err != nil {
		return nil, err
	}
	if current.Version != d.replaces {
		d.newer = current
		return policyEditor(r, d), nil
	}
	e, err := r.effectOf(d)
	_, changes, _ := strings.Cut(string(diff.Diff("now", []byte(valueOf(current.Text)), "then", []byte(d.text))), "\n")
	return policyReview(r, d, e, changes), err
}

// quoted finds the line that a problem refers to. It returns the text before the faulty word, the word, and the text after it.
func quoted(text string, p *management.PolicyProblem) (before, wrong, after string) {
	lines := strings.Split(text, "\n")
	if p.Line == nil || p.Column == nil || *p.Line > len(lines) {
		return "", "", ""
	}
	line := []rune(lines[*p.Line-1])
	start := min(*p.Column-1, len(line))
	wrong = string(line[start:])
	if end := strings.IndexAny(wrong, " ,;()[]{}"); end > 0 {
		wrong, after = wrong[:end], wrong[end:]
	}
	return string(line[:start]), wrong, after
}

// effect describes how a policy draft would change the authorization decisions of recent requests.
type effect struct {
	management.PolicyTrial
	// untested is why the text was not tested, or "".
	untested string
	changes  []accessChange
}

// takesAccess reports whether a principal would lose a permission.
func (e *effect) takesAccess() bool {
	return slices.ContainsFunc(e.changes, func(a accessChange) bool { return a.change == "loses" })
}

// accessChange is a permission that a principal would lose or gain.
type accessChange struct{ who, change, action, resource, link, why string }

func (r *request) effectOf(d *draft) (*effect, error) {
	e := &effect{}
	if !r.may(authz.ActionReadAudit) {
		e.untested = "the test needs the permission ReadAudit"
		return e, nil
	}
	trial, err := client.Send(r.Context(), r.api, management.OpTryPolicies.With(policyQuery(d.warehouse)), management.TryPolicies{Text: d.text})
	if statusOf(err) == http.StatusForbidden {
		e.untested = messageOf(err)
		return e, nil
	}
	if err != nil {
		return nil, err
	}
	e.PolicyTrial = *trial
	for _, c := range e.Changed {
		resource, link := subjectOfRecord(c.Resource)
		if link != "" && !r.mayOpenSubject(c.Resource) {
			link = ""
		}
		one := accessChange{orElse(c.PrincipalName, c.Principal), "loses", c.Action, resource, link, "until now permitted by " + policyNames(c.Now)}
		switch {
		case c.Allowed:
			one.change, one.why = "gains", "permitted by "+policyNames(c.Policies)
		case len(c.Policies) > 0:
			one.why = "forbidden by " + policyNames(c.Policies)
		}
		if !slices.Contains(e.changes, one) {
			e.changes = append(e.changes, one)
		}
	}
	slices.SortStableFunc(e.changes, func(a, b accessChange) int { return strings.Compare(b.change, a.change) }) // losses first
	return e, nil
}

func policyNames(refs []management.PolicyRef) string {
	names := make([]string, len(refs))
	for i, p := range refs {
		names[i] = p.Policy
		if way, grant, ok := strings.Cut(p.Policy, "grant "); ok && p.Grant {
			names[i] = way + "the grant “" + grant + "”"
		}
	}
	return strings.Join(names, ", ")
}
