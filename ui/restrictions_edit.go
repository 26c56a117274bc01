package ui

import (
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/api/management"
)

// editRestrictionLink returns the URL of the form that replaces a mask or filter. It returns "" if the restriction's object is missing. It
// also returns "" if the form would silently change the restriction: it can't hold another tenant, nor a value that is empty, has a line
// break, or has a space at one end.
func (r *request) editRestrictionLink(one *management.Restriction) string {
	otherTenant := one.Tenant != "" && one.Tenant != r.permissionsAt(r.here()).caller.Tenant
	isUnfit := func(value string) bool {
		return value == "" || value != strings.TrimSpace(value) || strings.ContainsAny(value, "\r\n")
	}
	if one.Missing || otherTenant || slices.ContainsFunc(one.In, isUnfit) {
		return ""
	}
	on, kind := placeOf(one.On)
	return on.link(kinds[kind].path+"/restrictions", on.name) + "&" + url.Values{"type": {one.Type}, "edit": {one.ID}}.Encode()
}

// restrictionAction returns the address to which the form is sent. After an edited rule is gone, the form creates a new one.
func (r *request) restrictionAction(old *management.Restriction) string {
	if old == nil {
		return r.with("edit", "", "saved", "")
	}
	return r.with()
}

// restrictionFields returns the values of the form.
func (r *request) restrictionFields(old *management.Restriction) url.Values {
	if old == nil || r.Method == http.MethodPost {
		return r.PostForm
	}
	return url.Values{"column": {old.Column}, "with": {old.With}, "values": {commaJoined(old.In)}, "for": {commaJoined(old.For)}, "except": {commaJoined(old.Except)}}
}

// commaJoined is the inverse of commaSeparated.
func commaJoined[T any](values []T) string {
	var fields []string
	for _, value := range values {
		text := fmt.Sprint(value)
		if strings.ContainsAny(text, `,"`) {
			text = quoteIdentifier(text, `"`)
		}
		fields = append(fields, text)
	}
	return strings.Join(fields, ", ")
}

// withKeyIDs takes the holders that the user has entered, and replaces each API key's name with the key's id. It does this only for keys that
// the old mask or filter already lists. The id is needed because such a name may by now belong to another key.
func withKeyIDs(entered []string, old []management.GrantHolder) []string {
	for _, h := range old {
		if i := slices.Index(entered, h.String()); i >= 0 && h.Kind == "key" {
			entered[i] = "key:" + h.ID
		}
	}
	return entered
}

// releases reports whether an edit would exempt a column or a holder from a rule. Such an edit may be a typo, so the
// console then keeps the old rule too.
func releases(old, next *management.Restriction) bool {
	exceeds := func(some, all []management.GrantHolder) bool {
		return slices.ContainsFunc(some, func(h management.GrantHolder) bool { return !slices.Contains(all, h) })
	}
	forFewer := len(next.For) > 0 && (len(old.For) == 0 || exceeds(old.For, next.For))
	return old.ID != next.ID && (!strings.EqualFold(old.Column, next.Column) || forFewer || exceeds(next.Except, old.Except))
}

// dropReplaced drops a mask or filter after its successor was created, so that the data is never unprotected.
func (r *request) dropReplaced(at place, old *management.Restriction, made *management.RestrictionChange) error {
	if made.Restriction.ID == old.ID {
		return nil
	}
	made.Unchanged = false
	req := management.ChangeRestriction{Type: old.Type, Path: at.name, Kind: string(r.kind()), ID: old.ID}
	_, err := client.Send(r.Context(), r.api, management.OpDropRestriction.In(at.warehouse), req)
	if err == nil || statusOf(err) == http.StatusUnauthorized {
		return err
	}
	return fmt.Errorf("the new %s applies, but the old one may too; save again to drop it (%s)", old.Type, messageOf(err))
}
