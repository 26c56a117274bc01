//go:build engines

package cluster_test

import (
	"net/http"
	"net/http/cookiejar"
	"net/url"
	"slices"
	"strings"
	"testing"

	"golang.org/x/net/html"
)

// consoleUser uses the console as a browser without scripts does.
type consoleUser struct {
	t       *testing.T
	client  *http.Client
	address *url.URL
	page    *html.Node
}

func newConsoleUser(t *testing.T, node string) *consoleUser {
	t.Helper()
	jar, errJar := cookiejar.New(nil)
	address, err := url.Parse(node)
	noErrors(t, errJar, err)
	return &consoleUser{t: t, client: &http.Client{Jar: jar}, address: address}
}

// open loads a page, and returns its text.
func (u *consoleUser) open(link string) string {
	u.t.Helper()
	return u.load(http.MethodGet, link, nil)
}

func (u *consoleUser) load(method, link string, form url.Values) string {
	u.t.Helper()
	address, err := u.address.Parse(link)
	noErrors(u.t, err)
	req, err := http.NewRequestWithContext(u.t.Context(), method, address.String(), strings.NewReader(form.Encode()))
	noErrors(u.t, err)
	req.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	res, err := u.client.Do(req)
	noErrors(u.t, err)
	defer res.Body.Close()
	u.page, err = html.Parse(res.Body)
	noErrors(u.t, err)
	u.address = res.Request.URL
	if res.StatusCode != http.StatusOK || res.Request.Method != http.MethodGet { // Each successful form redirects.
		u.t.Fatalf("%s %s: status %d after %s: %s", method, link, res.StatusCode, res.Request.Method, textOfElement(u.page))
	}
	return textOfElement(u.page)
}

// press submits the form of the first button with the given label, and returns the text of the next page. The inputs replace the form's own values.
func (u *consoleUser) press(label string, inputs url.Values) string {
	u.t.Helper()
	form, button := u.findButton(label)
	values := formValues(form)
	if name := attributeOf(button, "name"); name != "" {
		values.Set(name, attributeOf(button, "value"))
	}
	for name, typed := range inputs {
		if !slices.ContainsFunc(slices.Collect(form.Descendants()), func(n *html.Node) bool { return attributeOf(n, "name") == name }) {
			u.t.Fatalf("the form of %q has no field %s", label, name)
		}
		values[name] = typed
	}
	return u.load(http.MethodPost, attributeOf(form, "action"), values)
}

func (u *consoleUser) findButton(label string) (form, button *html.Node) {
	u.t.Helper()
	for form := range u.page.Descendants() {
		if form.Data != "form" {
			continue
		}
		for n := range form.Descendants() {
			hasLabel := textOfElement(n) == label || attributeOf(n, "aria-label") == label
			if n.Data == "button" && hasLabel {
				return form, n
			}
		}
	}
	u.t.Fatalf("%s has no button %q: %s", u.address, label, textOfElement(u.page))
	return nil, nil
}

// checkboxValue returns the value of the checkbox with the given label.
func (u *consoleUser) checkboxValue(label string) string {
	u.t.Helper()
	for n := range u.page.Descendants() {
		if attributeOf(n, "type") == "checkbox" && textOfElement(n.Parent) == label {
			return attributeOf(n, "value")
		}
	}
	u.t.Fatalf("%s has no checkbox %q: %s", u.address, label, textOfElement(u.page))
	return ""
}

// formValues returns the values that a browser sends for an untouched form. It supports inputs and text areas.
func formValues(form *html.Node) url.Values {
	values := url.Values{}
	for n := range form.Descendants() {
		name := attributeOf(n, "name")
		isUnchecked := attributeOf(n, "type") == "checkbox" && !slices.ContainsFunc(n.Attr, func(a html.Attribute) bool { return a.Key == "checked" })
		switch {
		case name == "" || isUnchecked:
		case n.Data == "input":
			values.Add(name, attributeOf(n, "value"))
		case n.Data == "textarea":
			values.Add(name, textOfElement(n))
		}
	}
	return values
}

func attributeOf(n *html.Node, name string) string {
	for _, a := range n.Attr {
		if a.Key == name {
			return a.Val
		}
	}
	return ""
}

func textOfElement(element *html.Node) string {
	var words []string
	for n := range element.Descendants() {
		if n.Type == html.TextNode {
			words = append(words, strings.Fields(n.Data)...)
		}
	}
	return strings.Join(words, " ")
}
