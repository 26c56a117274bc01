package ui

import (
	"fmt"
	"net/http"
	"net/url"
	"strings"

	"github.com/a-h/templ"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/api/management"
)

// change is a change that the user must confirm.
type change struct {
	// page is the page that shows the result. The question is on a page below it.
	page, name string
	// ask is the question, with the subject's id. Done is shown afterwards.
	button, ask, done string
	consequences      []string
	// dangerous is true if the change destroys something or locks somebody out.
	dangerous bool
	// send calls the API for the subject with an id. It returns a page with the result, or nil to redirect the browser to page.
	send func(r *request, id string) (templ.Component, error)
}

// callWithID returns a change's send function for an operation that needs only the subject's id in its path.
func callWithID[Response any](op management.Operation[management.None, Response]) func(*request, string) (templ.Component, error) {
	return func(r *request, id string) (templ.Component, error) {
		_, err := client.Call(r.Context(), r.api, op.At(id))
		return nil, err
	}
}

func (c *change) path() string { return c.page + "/" + c.name }

// link returns the address of the question about a subject.
func (c *change) link(id string) string { return c.path() + "?" + url.Values{"id": {id}}.Encode() }

func (c *change) prompt(id string) string { return fmt.Sprintf(c.ask, id) }

// changes are all changes of the console.
var changes = []*change{transferLeadership, promoteNode, removeNode, cancelTask, rotateKey, revokeKey}

// confirm shows the question and the consequences. Its form sends the same address by POST.
func (c *change) confirm(r *request) (templ.Component, error) {
	if r.FormValue("id") == "" {
		return nil, errNoPage
	}
	return confirmPage(r, c, ""), nil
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
	if statusOf(err) == http.StatusConflict {
		return confirmPage(r, c, messageOf(err)), nil
	}
	return page, err
}

// refused returns what to show above a form that the user can correct. It returns the error if the
// form is of no use to the user.
func refused(err error) (string, error) {
	switch statusOf(err) {
	case http.StatusUnauthorized, http.StatusForbidden, http.StatusNotFound:
		return "", err
	}
	return messageOf(err), nil
}

// done returns what to say after a change that led to this page, or "".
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
