//go:build long_trino

package conformance_test

import (
	"cmp"
	"net/http"
	"net/http/cookiejar"
	"net/url"
	"strings"

	"golang.org/x/net/html"

	"github.com/floeberg/floeberg/test/helpers/cluster"
)

// trinoObeysTheConsole creates, edits and drops a mask and a row filter in the console's forms. After each step, it checks the rows that Trino
// returns to the analyst ann.
func trinoObeysTheConsole(s *trinoSite, c trinoClient) {
	c.want("root", "CREATE SCHEMA web", trinoAccepts)
	c.want("root", "CREATE TABLE web.cards AS SELECT * FROM (VALUES ('DE', '4111-2222'), ('FR', '4333-4444'), ('US', '4555-6666'), ('', '4777-8888')) "+
		"t (country, card)", trinoAccepts)
	s.check(s.grant("", "read", "web", "group:analysts"))
	const (
		query = "SELECT * FROM web.cards ORDER BY 1"
		all   = `["","4777-8888"] ["DE","4111-2222"] ["FR","4333-4444"] ["US","4555-6666"]`
		masks = "/ui/catalog/table/restrictions?in=web&in=cards"
	)
	b := newFormBrowser(s)
	b.open("/ui/sign-in").submit("Sign in", "key", cluster.Key)

	b.open(masks).follow("New row filter").submit("Create filter", "column", "country", "values", "DE , FR,", "for", "group:analysts")
	c.want("ann", query, all) // The empty value was refused.
	b.submit("Create filter", "values", "DE , FR")
	c.want("ann", query, `["DE","4111-2222"] ["FR","4333-4444"]`)

	b.open(masks).submit("Create mask", "column", "card", "for", "group:analysts")
	c.want("ann", query, `["DE",null] ["FR",null]`)
	b.open(masks).follow("Edit mask on card").submit("Save mask", "with", "show-last-4")
	c.want("ann", query, `["DE","nnnn-2222"] ["FR","nnnn-4444"]`)
	c.want("root", query, all)

	b.open(masks).follow("Drop mask on card").submit("Drop mask")
	c.want("ann", query, `["DE","4111-2222"] ["FR","4333-4444"]`)
	b.open(masks).follow("Drop filter on country").submit("Drop filter")
	c.want("ann", query, all)
}

// formBrowser uses the console as a browser without scripts does.
type formBrowser struct {
	site    *trinoSite
	http    *http.Client
	address *url.URL
	page    *html.Node
}

func newFormBrowser(s *trinoSite) *formBrowser {
	jar, errJar := cookiejar.New(nil)
	address, err := url.Parse(s.console)
	s.check(errJar, err)
	return &formBrowser{site: s, http: &http.Client{Transport: s.transport, Jar: jar}, address: address}
}

// load opens a link of the page, or posts a form to it, and follows the redirects.
func (b *formBrowser) load(method, link string, form url.Values) *formBrowser {
	b.site.t.Helper()
	to, err := b.address.Parse(link)
	b.site.check(err)
	req, err := http.NewRequestWithContext(b.site.t.Context(), method, to.String(), strings.NewReader(form.Encode()))
	b.site.check(err)
	req.Header = http.Header{"Accept": {"text/html"}, "Content-Type": {"application/x-www-form-urlencoded"}, "Sec-Fetch-Site": {"same-origin"}}
	res, err := b.http.Do(req)
	b.site.check(err)
	defer res.Body.Close()
	b.address = res.Request.URL
	b.page, err = html.Parse(res.Body)
	b.site.check(err)
	return b
}

func (b *formBrowser) open(link string) *formBrowser {
	b.site.t.Helper()
	return b.load(http.MethodGet, link, nil)
}

// control returns the first element with the tag whose accessible name begins with the given text.
func (b *formBrowser) control(tag, name string) *html.Node {
	b.site.t.Helper()
	for n := range b.page.Descendants() {
		label, _ := attributeOf(n, "aria-label")
		text := strings.TrimSpace(textInside(n))
		if n.Type == html.ElementNode && n.Data == tag && strings.HasPrefix(cmp.Or(label, text), name) {
			return n
		}
	}
	b.site.t.Fatalf("%s has no %s %q: %s", b.address, tag, name, textInside(b.page))
	return nil
}

func (b *formBrowser) follow(name string) *formBrowser {
	b.site.t.Helper()
	link, _ := attributeOf(b.control("a", name), "href")
	return b.open(link)
}

// submit presses a button, and sends all fields of its form. The further arguments are the names and values that the user enters.
func (b *formBrowser) submit(button string, entered ...string) {
	b.site.t.Helper()
	form := b.control("button", button)
	for form.Data != "form" {
		form = form.Parent
	}
	fields := fieldsOfForm(form)
	for i := 0; i < len(entered); i += 2 {
		if !fields.Has(entered[i]) {
			b.site.t.Fatalf("the form on %s has no field %s", b.address, entered[i])
		}
		fields.Set(entered[i], entered[i+1])
	}
	action, _ := attributeOf(form, "action")
	b.load(http.MethodPost, action, fields)
}

// fieldsOfForm returns the values that a browser sends for an untouched form.
func fieldsOfForm(form *html.Node) url.Values {
	fields := url.Values{}
	for n := range form.Descendants() {
		name, _ := attributeOf(n, "name")
		kind, _ := attributeOf(n, "type")
		value, hasValue := attributeOf(n, "value")
		_, checked := attributeOf(n, "checked")
		_, selected := attributeOf(n, "selected")
		switch {
		case n.Type != html.ElementNode:
		case n.Data == "input" && (kind != "checkbox" || checked):
			fields.Add(name, value)
		case n.Data == "option":
			list, _ := attributeOf(n.Parent, "name")
			if !hasValue {
				value = textInside(n)
			}
			if selected || !fields.Has(list) {
				fields.Set(list, value)
			}
		}
	}
	return fields
}

func attributeOf(n *html.Node, name string) (string, bool) {
	for _, a := range n.Attr {
		if a.Key == name {
			return a.Val, true
		}
	}
	return "", false
}

func textInside(n *html.Node) string {
	var text strings.Builder
	for child := range n.Descendants() {
		if child.Type == html.TextNode {
			text.WriteString(child.Data)
		}
	}
	return text.String()
}
