package ui

import (
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strings"

	"github.com/a-h/templ"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/api/management"
)

// change describes an action that the user must confirm on the shared confirmation page.
type change struct {
	// page is the path of the page that shows the result. The confirmation page has the path page + "/" + name.
	page, name string
	// The field "ask" is the format of the confirmation prompt, with %s for the object to change. The field "done" is the message that
	// the console shows after the change.
	button, ask, done string
	consequences      []string
	// dangerous is true if the change destroys something or locks somebody out.
	dangerous bool
	// send calls the API for the object with the given id. It returns a page with the result. If it returns nil instead, the browser is redirected
	// to the path in the field page.
	send func(r *request, id string) (templ.Component, error)
	// describe names the object as the user knows it. If describe is nil, the prompt has the id.
	describe func(r *request, id string) string
}

// callWithID returns a function for the field change.send. The function calls op with the object's id in the path, and without a request body.
func callWithID[Response any](op management.Operation[management.None, Response]) func(*request, string) (templ.Component, error) {
	return func(r *request, id string) (templ.Component, error) {
		_, err := client.Call(r.Context(), r.api, op.At(id))
		return nil, err
	}
}

func (c *change) path() string { return c.page + "/" + c.name }

// link returns the URL of the page on which the user confirms this change for the object with the given id.
func (c *change) link(id string) string { return c.path() + "?" + url.Values{"id": {id}}.Encode() }

func (c *change) prompt(r *request, id string) string {
	if c.describe == nil {
		return fmt.Sprintf(c.ask, id)
	}
	return fmt.Sprintf(c.ask, c.describe(r, id))
}

// changes lists all changes that use the shared confirmation page.
var changes = []*change{transferLeadership, promoteNode, removeNode, cancelTask, rotateKey, revokeKey}

// confirm shows the prompt and the consequences of the change. Its form posts to the same address.
func (c *change) confirm(r *request) (templ.Component, error) {
	if r.FormValue("id") == "" {
		return nil, errNoPage
	}
	return confirmPage(r, c, c.prompt(r, r.FormValue("id")), ""), nil
}

func (c *change) make(r *request) (templ.Component, error) {
	id := r.FormValue("id")
	if id == "" {
		return nil, errNoPage
	}
	page, err := c.send(r, id)
	if err == nil && page == nil {
		return nil, redirect(c.page + "?done=" + c.name)
	}
	if statusOf(err) == http.StatusConflict || errors.As(err, new(inputError)) {
		return confirmPage(r, c, c.prompt(r, id), messageOf(err)), nil
	}
	return page, err
}

// refused converts an API error to a message that is shown above a form, so that the user can correct the input. If the status is 401, 403 or
// 404, different input would not help, so refused returns the error instead.
func refused(err error) (string, error) {
	switch statusOf(err) {
	case http.StatusUnauthorized, http.StatusForbidden, http.StatusNotFound:
		return "", err
	}
	if hasType(err, "WarehouseChangedException") {
		return "Nothing was saved, because somebody else has changed the warehouse meanwhile. Check its settings, and save again.", nil
	}
	return messageOf(err), nil
}

// hasType reports whether err is an error of the API with the given type.
func hasType(err error, errorType string) bool {
	var refusal *client.Error
	return errors.As(err, &refusal) && refusal.Type == errorType
}

// done returns the success message of the change that redirected to this page, or "".
func (r *request) done() string {
	for _, c := range changes {
		if c.page == r.URL.Path && c.name == r.FormValue("done") {
			return c.done
		}
	}
	if strings.HasPrefix(r.URL.Path, catalogPath) {
		return editsDone[r.FormValue("done")]
	}
	return ""
}
