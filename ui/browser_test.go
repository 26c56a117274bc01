package ui_test

import (
	"maps"
	"net/http/httptest"
	"net/url"
	"slices"
	"strings"
	"testing"

	"golang.org/x/net/html"
)

// htmlForm is a form with the values that a browser would submit.
type htmlForm struct {
	action string
	values url.Values
}

func attribute(e *html.Node, name string) (value string, ok bool) {
	for _, a := range e.Attr {
		if a.Key == name {
			return a.Val, true
		}
	}
	return "", false
}

func textIn(e *html.Node) (text string) {
	for child := range e.Descendants() {
		if child.Type == html.TextNode {
			text += child.Data
		}
	}
	return text
}

// press finds the first POST form of a page that has a button whose text or accessible name begins with the given text. It returns that form with
// the button pressed, or nil. The page has the address "at".
func press(t *testing.T, w *httptest.ResponseRecorder, at, button string) *htmlForm {
	t.Helper()
	page, err := html.Parse(strings.NewReader(w.Body.String()))
	if err != nil {
		t.Fatal(err)
	}
	for e := range page.Descendants() {
		if method, _ := attribute(e, "method"); e.Data != "form" || method != "post" {
			continue
		}
		form, pressed := &htmlForm{at, url.Values{}}, false
		if action, ok := attribute(e, "action"); ok {
			form.action = action
		}
		for control := range e.Descendants() {
			label, _ := attribute(control, "aria-label")
			matches := strings.HasPrefix(label, button) || strings.HasPrefix(textIn(control), button)
			if isPressed := control.Data == "button" && matches && !pressed; isPressed || control.Data != "button" {
				pressed = pressed || isPressed
				form.add(control)
			}
		}
		if pressed {
			return form
		}
	}
	return nil
}

// add adds the value of an element, if a browser would submit one.
func (f *htmlForm) add(e *html.Node) {
	name, named := attribute(e, "name")
	value, _ := attribute(e, "value")
	kind, _ := attribute(e, "type")
	if _, checked := attribute(e, "checked"); !named || (kind == "checkbox" && !checked) {
		return
	}
	switch e.Data {
	case "textarea":
		value = textIn(e)
	case "select":
		value = chosenOption(e)
	}
	f.values.Add(name, strings.ReplaceAll(value, "\n", "\r\n"))
}

func chosenOption(list *html.Node) string {
	chosen := list.FirstChild
	for option := range list.ChildNodes() {
		if _, selected := attribute(option, "selected"); selected {
			chosen = option
		}
	}
	if value, ok := attribute(chosen, "value"); ok {
		return value
	}
	return textIn(chosen)
}

// with returns the form after the user has entered some values. The arguments are alternating names and values.
func (f *htmlForm) with(input ...string) *htmlForm {
	values := maps.Clone(f.values)
	for pair := range slices.Chunk(input, 2) {
		values.Set(pair[0], strings.ReplaceAll(pair[1], "\n", "\r\n"))
	}
	return &htmlForm{f.action, values}
}

// form opens a page, and returns its form that has the given button.
func (n *node) form(as, page, button string) *htmlForm {
	n.t.Helper()
	return n.formOf(n.open(as, page), page, button)
}

func (n *node) formOf(w *httptest.ResponseRecorder, at, button string) *htmlForm {
	n.t.Helper()
	form := press(n.t, w, at, button)
	if form == nil {
		n.t.Fatalf("%s has no button %q:\n%s", at, button, mainOf(w))
	}
	return form
}

func (n *node) sendForm(as string, form *htmlForm) *httptest.ResponseRecorder {
	n.t.Helper()
	return n.submit(as, form.action, form.values)
}

func mainOf(w *httptest.ResponseRecorder) string {
	_, main, _ := strings.Cut(w.Body.String(), "<main")
	return main
}
