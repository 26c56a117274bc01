package ui

import (
	"errors"
	"net/http"
	"net/url"
	"slices"

	"github.com/a-h/templ"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/authz"
)

// restrictionDrop is the drop of a mask, a row filter or a recorded rename.
type restrictionDrop struct {
	noun, consequence string
	// name returns the item as the list names it, or "" if the item does not exist.
	name func() (string, error)
	send func() (warnings []string, _ error)
}

// restrictionName tells a mask or filter from all others.
func restrictionName(one *management.Restriction) string {
	return one.Type + " on " + clipped(one.Summary) + " in " + placeText(placeOf(one.On))
}

func renameName(one *management.RecordedRename) string {
	return "recorded rename of " + clipped(one.From) + " to " + clipped(one.To) + " in " + placeText(placeOf(one.On))
}

// dropLink returns the address of the confirmation page for a drop on a place. The query selects the item.
func dropLink(place management.GrantPlace, query url.Values) string {
	on, kind := placeOf(place)
	return on.link(kinds[kind].path+"/restrictions/drop", on.name) + "&" + query.Encode()
}

func dropRestrictionLink(one *management.Restriction) string {
	return dropLink(one.On, url.Values{"type": {one.Type}, "id": {one.ID}})
}

func dropRenameLink(one *management.RecordedRename) string {
	return dropLink(one.On, url.Values{"from": {one.From}, "to": {one.To}})
}

// recordedRenames returns a page of the recorded renames on and below a place.
func (r *request) recordedRenames(at place) (*management.RecordedRenameList, error) {
	query := r.accessQuery(at, shownScopes)
	query.Set("page_token", r.FormValue("renames"))
	return client.Call(r.Context(), r.api, management.OpListRecordedRenames.In(at.warehouse).With(query))
}

// mayDropRename reports whether the user manages the grants on a rename's name, and on the name of each rule that the rename extends.
func (r *request) mayDropRename(one *management.RecordedRename) bool {
	manages := func(on management.GrantPlace) bool {
		at, _ := placeOf(on)
		return r.mayChange(authz.ActionManageGrants, at)
	}
	return manages(one.On) && !slices.ContainsFunc(one.Extends, func(e management.ExtendedRestriction) bool { return !manages(e.On) })
}

// dropRestriction shows a confirmation page, and drops the mask, filter or recorded rename on POST. Its object need not exist any more.
func (c *console) dropRestriction(r *request) (templ.Component, error) {
	on, err := r.place(1)
	if err != nil {
		return nil, err
	}
	var drop restrictionDrop
	switch {
	case r.FormValue("id") != "":
		drop = r.ruleDrop(on)
	case r.FormValue("from") != "":
		drop = r.renameDrop(on)
	default:
		return nil, errNoPage
	}
	back, refusal := r.editLink(on, "restrictions"), ""
	if r.Method == http.MethodPost {
		warnings, err := drop.send()
		failure, _ := errors.AsType[*client.Error](err)
		switch {
		case err == nil:
			return warningsPage(r, "The "+drop.noun+" was dropped.", warnings, back), nil
		case statusOf(err) == http.StatusUnauthorized:
			return nil, err
		case failure != nil && failure.Type == "NoSuchGrantException":
			return warningsPage(r, "The "+drop.noun+" no longer exists.", nil, back), nil
		}
		refusal = messageOf(err)
	}
	name, err := drop.name()
	switch {
	case name != "":
	case refusal != "":
		name = drop.noun
	case err != nil:
		return nil, err
	default:
		return nil, &client.Error{Status: http.StatusConflict, Message: "This " + drop.noun + " was changed or dropped, or you may not see it."}
	}
	return dropRestrictionPage(r, &drop, name, back, refusal), nil
}

func (r *request) ruleDrop(on place) restrictionDrop {
	req := management.ChangeRestriction{Type: r.restrictionType(), Path: on.name, Kind: string(r.kind()), ID: r.FormValue("id")}
	return restrictionDrop{
		noun:        req.Type,
		consequence: "Everyone who may read these tables and views then sees the hidden data, unless another rule or a policy hides it.",
		name: func() (string, error) {
			list, err := r.restrictionsAt(on)
			if err != nil {
				return "", err
			}
			if one := restrictionByID(list, on, req.ID); one != nil {
				return restrictionName(one), nil
			}
			return "", nil
		},
		send: func() ([]string, error) {
			made, err := client.Send(r.Context(), r.api, management.OpDropRestriction.In(on.warehouse), req)
			if err != nil {
				return nil, err
			}
			return made.Warnings, nil
		},
	}
}

func (r *request) renameDrop(on place) restrictionDrop {
	req := management.DropRecordedRename{Path: on.name, From: r.FormValue("from"), To: r.FormValue("to")}
	return restrictionDrop{
		noun: "recorded rename",
		consequence: "The masks and row filters on " + clipped(req.From) + " then stop covering " + clipped(req.To) + ", so readers see its values. " +
			"Drop the rename only if that column now holds other data.",
		name: func() (string, error) {
			list, err := r.recordedRenames(on)
			if err != nil {
				return "", err
			}
			for _, one := range list.Renames {
				if one.From == req.From && one.To == req.To && slices.Equal(one.On.Path, on.name) {
					return renameName(&one), nil
				}
			}
			return "", nil
		},
		send: func() ([]string, error) {
			made, err := client.Send(r.Context(), r.api, management.OpDropRecordedRename.In(on.warehouse), req)
			if err != nil {
				return nil, err
			}
			return made.Warnings, nil
		},
	}
}
