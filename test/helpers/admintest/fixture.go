package admintest

import (
	"net/http"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/test/helpers/apitest"
	"github.com/floeberg/floeberg/test/helpers/client"
)

// Fixture sends requests to one node of a site.
type Fixture struct {
	*apitest.Site
	Node http.Handler
}

// NewTeams returns a node with the namespaces sales, sales.eu and hr. Each has the tables t and u.
// The key ann is in the group analysts, and bob in the group others.
func NewTeams(t *testing.T) Fixture {
	t.Helper()
	s, h := NewNode(t)
	s.GiveKey("ann", "analysts")
	s.GiveKey("bob", "others")
	m := Fixture{Site: s, Node: h}
	for _, namespace := range []string{"sales", "sales.eu", "hr"} {
		m.Want(200, "", "POST", "/v1/default/namespaces", client.Object{"namespace": strings.Split(namespace, ".")})
		m.CreateTable(namespace + ".t")
		m.CreateTable(namespace + ".u")
	}
	return m
}

// Want sends a request that must get the given status, and returns the body of the response.
func (m Fixture) Want(status int, as, method, path string, body any) string {
	m.T.Helper()
	return JSONRequest(m.T, as, method, path, body).Want(m.T, m.Node, status).Body.String()
}

// CreateTable creates a table such as "sales.eu.t".
func (m Fixture) CreateTable(name string) {
	m.T.Helper()
	last := strings.LastIndexByte(name, '.')
	m.Want(200, "", "POST", NamespaceAt(name[:last])+"/tables", client.Object{"name": name[last+1:], "schema": client.Schema()})
}

// Grant sends a request that creates the grant GrantOf(text), and checks the status as Want does.
func (m Fixture) Grant(status int, as, text string) string {
	m.T.Helper()
	return m.Want(status, as, "POST", GrantsPath, GrantOf(text))
}

// Has fails the test unless text contains all the wanted parts.
func (m Fixture) Has(text string, wanted ...string) {
	m.T.Helper()
	for _, want := range wanted {
		if !strings.Contains(text, want) {
			m.T.Errorf("%s lacks %q", text, want)
		}
	}
}

// GrantOf parses "LEVEL HOLDER [NAME [KIND]]".
func GrantOf(text string) management.ChangeGrant {
	words := append(strings.Fields(text), "", "")
	return management.ChangeGrant{Level: words[0], Holder: words[1], Path: strings.FieldsFunc(words[2], func(r rune) bool { return r == '.' }), Kind: words[3]}
}
