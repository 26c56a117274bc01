package ui

import (
	"fmt"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"

	"github.com/a-h/templ"
	"github.com/google/uuid"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/authz/restriction"
)

// shownScopes limits the size of a page of masks and filters. It counts the objects on which masks and filters are defined, not the masks and filters
// themselves.
const shownScopes = 8

// otherMasks returns the names of all mask types except the default, which replaces values with null.
func otherMasks() []string {
	return slices.DeleteFunc(restriction.ActionNames(), func(name string) bool { return name == string(restriction.ReplaceWithNull) })
}

// restrictionsAt returns a page of the masks and filters on, above and below a place.
func (r *request) restrictionsAt(at place) (*management.RestrictionList, error) {
	scopes := max(shownScopes, len(at.name)) // The first page must reach the place itself.
	return client.Call(r.Context(), r.api, management.OpListRestrictions.In(at.warehouse).With(r.accessQuery(at, scopes)))
}

// restrictionByID returns the mask or filter of a list that is on the place itself and has the id, or nil.
func restrictionByID(list *management.RestrictionList, at place, id string) *management.Restriction {
	for i, one := range list.Restrictions {
		if one.ID == id && slices.Equal(one.On.Path, at.name) {
			return &list.Restrictions[i]
		}
	}
	return nil
}

// restrictions lists the masks and filters of a place, and handles the form that creates or replaces one.
func (c *console) restrictions(r *request) (templ.Component, error) {
	at, err := r.place(1)
	if err != nil {
		return nil, err
	}
	list, err := r.restrictionsAt(at)
	if err != nil {
		return nil, err
	}
	if saved := restrictionByID(list, at, r.FormValue("saved")); saved != nil {
		return restrictionSavedPage(r, r.savedRestriction(at, saved), restrictionByID(list, at, r.FormValue("kept")), r.editLink(at, "restrictions")), nil
	}
	s, old := &subject{place: at}, restrictionByID(list, at, r.FormValue("edit"))
	var preview *management.RestrictionChange
	switch {
	case old == nil && r.FormValue("edit") != "":
		s.refusal = "This " + r.restrictionType() + " was changed or dropped since you opened it. Check the list: the form below creates a new one."
	case r.Method == http.MethodPost:
		made, err := r.submitRestriction(at, old)
		switch {
		case statusOf(err) == http.StatusUnauthorized:
			return nil, err
		case err != nil:
			s.refusal = messageOf(err)
		case r.PostFormValue("preview") != "":
			preview = made
		default:
			return nil, redirect(r.savedLink(at, old, made))
		}
	}
	if old != nil {
		list = &management.RestrictionList{Restrictions: []management.Restriction{*old}}
	}
	return restrictionsPage(r, s, list, old, preview), nil
}

// savedLink returns the address of the page that shows a saved mask or filter, and the edited one if that still applies.
func (r *request) savedLink(at place, old *management.Restriction, made *management.RestrictionChange) string {
	query := url.Values{"saved": {made.Restriction.ID}}
	if made.Unchanged {
		query.Set("unchanged", "yes")
	}
	if old != nil && releases(old, &made.Restriction) {
		query.Set("kept", old.ID)
	}
	return r.editLink(at, "restrictions") + "&" + query.Encode()
}

// savedRestriction returns a stored mask or filter with the warnings and the full coverage that its creation reports.
func (r *request) savedRestriction(at place, one *management.Restriction) *management.RestrictionChange {
	req := management.ChangeRestriction{Type: one.Type, Path: at.name, Kind: string(r.kind()), ID: one.ID, AllowDefinerViews: one.AllowDefinerViews}
	effect, err := client.Send(r.Context(), r.api, management.OpPreviewRestriction.In(at.warehouse), req)
	if err != nil {
		return &management.RestrictionChange{Restriction: *one, Warnings: []string{"its side effects could not be checked: " + messageOf(err)}}
	}
	return effect
}

// submitRestriction saves or previews the mask or filter in the form. The argument old is the edited one, or nil.
func (r *request) submitRestriction(at place, old *management.Restriction) (made *management.RestrictionChange, err error) {
	req := management.ChangeRestriction{
		Type: r.restrictionType(), Path: at.name, Kind: string(r.kind()), Column: strings.TrimSpace(r.PostFormValue("column")), With: r.PostFormValue("with"),
		In: commaSeparated(r.PostFormValue("values")), For: commaSeparated(r.PostFormValue("for")), Except: commaSeparated(r.PostFormValue("except")),
		AllowDefinerViews: old != nil && old.AllowDefinerViews, FutureColumn: r.PostFormValue("future-column") != "",
	}
	if i := slices.Index(req.In, ""); i >= 0 {
		return nil, invalidForm("Entry %d of Visible values is empty. Remove its comma.", i+1)
	}
	if old != nil {
		req.For, req.Except = withKeyIDs(req.For, old.For), withKeyIDs(req.Except, old.Except)
	}
	op, dryRun := management.OpCreateRestriction, r.PostFormValue("preview") != ""
	if dryRun {
		op = management.OpPreviewRestriction
	}
	if old == nil {
		made, err = client.Send(r.Context(), r.api, op.In(at.warehouse), req)
	} else { // The drop completes an edit. Each repeat creates the rule anew, because somebody may have dropped it meanwhile.
		made, err = client.SendOnce(r.Context(), r.api, uuid.New(), op.In(at.warehouse), req)
	}
	switch {
	case statusOf(err) == http.StatusBadRequest && r.lacksOnlyFutureColumn(at, req):
		return nil, invalidForm("No table or view here that you may see has or had the column %q. Correct its spelling, or tick Future column.", req.Column)
	case err != nil || old == nil || releases(old, &made.Restriction):
		return made, err
	case !dryRun:
		return made, r.dropReplaced(at, old, made)
	}
	// The edit drops the old rule, so warnings that name it don't apply.
	made.Warnings = slices.DeleteFunc(made.Warnings, func(text string) bool { return strings.Contains(text, old.ID) })
	return made, nil
}

func invalidForm(format string, args ...any) error { return inputError(fmt.Sprintf(format, args...)) }

// lacksOnlyFutureColumn reports whether the API would accept a refused request if "Future column" were ticked.
func (r *request) lacksOnlyFutureColumn(at place, req management.ChangeRestriction) bool {
	if req.FutureColumn {
		return false
	}
	req.FutureColumn = true
	effect, err := client.Send(r.Context(), r.api, management.OpPreviewRestriction.In(at.warehouse), req)
	return err == nil && effect.Restriction.Coverage.NeedsFutureColumn()
}

// splitCoverage splits the description of a restriction's coverage into two lists of lines. The first list describes the ways to bypass the
// restriction. The second list has all other lines. Neither list mentions the objects that don't have the restricted column.
func splitCoverage(c *management.Coverage) (leaks, effects []management.CoverageLine) {
	if c == nil {
		return nil, nil
	}
	leaking := management.Coverage{MissedFields: c.MissedFields, OwnerViews: c.OwnerViews, Revealing: c.Revealing, BypassingViews: c.BypassingViews}
	leaks = leaking.Lines()[1:] // The first line only lists the covered objects.
	rest := *c
	rest.Uncovered = management.NameSample{}
	return leaks, slices.DeleteFunc(rest.Lines(), func(line management.CoverageLine) bool { return slices.Contains(leaks, line) })
}

func (r *request) restrictionType() string {
	if r.FormValue("type") == management.TypeFilter {
		return management.TypeFilter
	}
	return management.TypeMask
}

func (r *request) restrictionForms(at place) []tab {
	link, masks := r.editLink(at, "restrictions"), r.restrictionType() == management.TypeMask
	return []tab{{"New mask", link, masks}, {"New row filter", link + "&type=filter", !masks}}
}

// firstEntry matches the first entry of a comma-separated list, quoted or plain, and the comma after it.
var firstEntry = regexp.MustCompile(`^\s*(?:"((?:[^"]|"")*)"\s*|([^,]*))(,|$)`)

// commaSeparated splits a line of CSV, and trims each entry. It keeps empty entries, so that they can be refused.
func commaSeparated(line string) (entries []string) {
	for more := strings.TrimSpace(line) != ""; more; {
		match := firstEntry.FindStringSubmatch(line)
		entries = append(entries, strings.TrimSpace(strings.ReplaceAll(match[1], `""`, `"`)+match[2]))
		line, more = line[len(match[0]):], match[3] != ""
	}
	return entries
}
