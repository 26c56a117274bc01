package ui

import (
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/a-h/templ"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/api/management"
)

// The values of the parameter "done" after an undo.
const (
	undoneWhole   = "undo"
	undoneInPart  = "undo-part"
	undoneNothing = "undo-nothing"
	// undoneStep leads back to the preview, because the undo needs several transactions.
	undoneStep = "undo-step"
)

// undoOutcomes has the title of the page after an undo.
var undoOutcomes = map[string]string{undoneWhole: "Undone", undoneInPart: "Undone in part", undoneNothing: "Nothing was changed"}

// undo shows the preview of an undo, or its result. A POST performs the undo, if nothing has changed since the preview.
func (c *console) undo(r *request) (templ.Component, error) {
	at, err := r.place(1)
	if err != nil {
		return nil, err
	}
	s := &subject{place: at}
	if r.Method == http.MethodPost {
		return r.sendUndo(s)
	}
	if title := undoOutcomes[r.FormValue("done")]; title != "" {
		before, _ := strconv.ParseUint(r.FormValue("before"), 10, 64) // 0 if nothing was changed
		return undonePage(r, s, title, before), nil
	}
	if r.undoTarget() == "" {
		s.refusal = "Enter an age, a time or a revision."
		return undoSincePage(r, s), nil
	}
	preview, err := r.undoPreview(at)
	if err != nil {
		s.refusal, err = refused(err)
		return undoSincePage(r, s), err
	}
	return undoPage(r, s, preview), nil
}

// sendUndo performs an undo and redirects to its result. After a refusal, it shows a new preview.
func (r *request) sendUndo(s *subject) (templ.Component, error) {
	req := management.UndoRequest{Path: s.name, To: r.undoTarget(), Partial: r.PostFormValue("partial") != ""}
	req.RestoreDeleted = r.PostFormValue("restore_deleted") != ""
	req.UnchangedSince, _ = strconv.ParseUint(r.PostFormValue("revision"), 10, 64) // the API refuses 0
	result, failure := client.Send(r.Context(), r.api, management.OpUndo.In(s.warehouse), req)
	if failure == nil {
		return nil, redirect(s.link(r.URL.Path, s.name) + "&" + undoneQuery(&req, result).Encode())
	}
	if statusOf(failure) == http.StatusUnauthorized {
		return nil, failure
	}
	preview, err := r.undoPreview(s.place)
	if err != nil {
		return nil, err
	}
	// The API's messages for a missing confirmation name a flag.
	isRefused := statusOf(failure) == http.StatusConflict
	switch {
	case isRefused && !preview.Whole() && !req.Partial:
		s.refusal = "Nothing was undone: some objects can no longer go back. Check this new preview."
	case isRefused && preview.RestoresDeleted() && !req.RestoreDeleted:
		s.refusal = "Nothing was undone: deleted rows or columns can come back. Confirm that with the checkbox below."
	default:
		s.refusal = messageOf(failure)
	}
	return undoPage(r, s, preview), nil
}

// undoneQuery returns the parameters of the page that shows the result of an undo.
func undoneQuery(req *management.UndoRequest, result *management.UndoResult) url.Values {
	query := url.Values{"to": {req.To}}
	isPartial := req.Partial || slices.ContainsFunc(result.LeftOut, func(s management.UndoStep) bool { return s.LeftOut() })
	switch {
	case result.Left > 0:
		query.Set("done", undoneStep)
		return query
	case isPartial && result.Revision == 0:
		query.Set("done", undoneNothing)
		return query
	case isPartial:
		query.Set("done", undoneInPart)
	default: // Even without a revision, all objects are as they were then.
		query.Set("done", undoneWhole)
	}
	query.Set("before", strconv.FormatUint(req.UnchangedSince, 10))
	return query
}

// undoTarget returns the point in time to which the undo goes back.
func (r *request) undoTarget() string { return strings.TrimSpace(r.FormValue("to")) }

func (r *request) undoPreview(at place) (*management.UndoPreview, error) {
	query := pathQuery(at)
	query.Set("to", r.undoTarget())
	return client.Call(r.Context(), r.api, management.OpPreviewUndo.In(at.warehouse).With(query))
}

// undoPrompt returns the title of the preview.
func undoPrompt(at place, p *management.UndoPreview) string {
	if len(p.Changes) == 0 {
		return fmt.Sprintf("Undo the changes to “%s” after revision %d?", titleOf(at), p.To)
	}
	return fmt.Sprintf("Undo the changes to “%s” since %s?", titleOf(at), timeOf(p.Changes[0].Time))
}

// undoRemarks returns the remarks of a preview as one sentence. It is "" if there are no remarks.
func undoRemarks(p *management.UndoPreview) string {
	return strings.Join(p.Remarks(func(path []string) string { return client.Name(path).String() }), "; ")
}

// undoRows returns the rows of a step's table, now and after the undo. The count is none while the table is not in the catalog.
func undoRows(step *management.UndoStep) (now, after string) {
	if step.Kind != string(client.KindTable) {
		return "", ""
	}
	text := func(name []string, rows *management.Rows) string {
		switch {
		case name == nil:
			return none
		case rows == nil:
			return unknown
		}
		return rows.Text(grouped)
	}
	now = text(step.Today, step.RowsToday)
	if !step.Possible() {
		return now, now
	}
	return now, text(step.Then, step.RowsThen)
}

// leftOutFirst moves the steps that the undo leaves out to the front, because the page may not have room for all steps.
func leftOutFirst(steps []management.UndoStep) []management.UndoStep {
	leftOut := slices.DeleteFunc(slices.Clone(steps), func(s management.UndoStep) bool { return !s.LeftOut() })
	return append(leftOut, slices.DeleteFunc(slices.Clone(steps), func(s management.UndoStep) bool { return s.LeftOut() })...)
}

// undoOrigin returns the URL of the history page from which the user starts an undo. The Cancel button links to that page.
func (r *request) undoOrigin(at place) string {
	if r.kind() == client.KindTable {
		return r.tabLink(at, "history")
	}
	return at.link(eventsPath, at.name)
}
