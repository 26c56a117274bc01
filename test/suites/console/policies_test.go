//go:build long_console

package console_test

import (
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/test/helpers/client"
	"github.com/floeberg/floeberg/test/helpers/cluster"
	"github.com/floeberg/floeberg/test/helpers/long"
	"github.com/floeberg/floeberg/test/helpers/must"
)

// TestConsolePolicies changes policies in the console.
func TestConsolePolicies(t *testing.T) {
	t.Parallel()
	c := start(t, cluster.Options{Nodes: 1})
	all := c.Client()
	must.Do(t, all, http.StatusOK, client.NamespaceRequest(all, nil, "fleet"))
	must.Do(t, all, http.StatusOK, client.CreateTableRequest(all, "fleet", "ships"))
	b := newBrowser(t, long.Size(false, true))
	b.open(c.Nodes[0].URL + "/ui/policies")
	b.signIn(cluster.Key)
	b.read("Policies decide who may do what")
	b.look("policies")

	b.follow("the cluster")
	b.read("auditor")
	b.look("policy-set")
	b.follow("Edit")
	b.read("Comment for the list of versions")
	b.fill("#text", "permit (principal in Floeberg::Group::\"admin\", action, resource);\n\n@id(\"readers\")\npermit (principal,\n\taction == Floeberg::Action::\"LoadTabel\", resource);\n")
	b.follow("Check and show the effect")
	b.read("did you mean LoadTable?")
	b.look("policy-problem")
	b.click(`//a[.="Line 5, column 12"]`)
	var chosen string
	b.await("the text behind the cursor", `const e = find("#text"); return e.value.slice(e.selectionStart).slice(0, 16)`, &chosen)
	if chosen != "Floeberg::Action" {
		t.Errorf("the cursor is before %q", chosen)
	}
	b.fill("#text", adminsMay+`forbid (principal, action, resource == Floeberg::Namespace::"default/fleet.ships");`)
	b.follow("Check and show the effect")
	b.read(`did you mean Floeberg::Table::"default/fleet/ships"?`)
	b.look("policy-review-warning")
	b.follow("Back to the text")
	b.read("Line 2, column")
	if got := strings.Fields(b.textOf("#numbers")); !slices.Equal(got, []string{"1", "2"}) {
		t.Errorf("the lines have the numbers %q", got)
	}
	b.look("policy-warning")
	b.fill("#text", "permit (principal in Floeberg::Group::\"admin\", action, resource)\nunless { resource in Floeberg::Namespace::\"default/fleet\" };\n")
	b.follow("Check and show the effect")
	b.read("Who loses or gains access")
	b.read("CreateTable")
	b.look("policy-review")

	// Another user changes the policies before the browser applies its change.
	must.Do(t, all, http.StatusOK, client.Request{Method: http.MethodPut, Path: "/management/v1/policies", Body: client.Object{"text": adminsMay}})
	b.follow("Apply")
	b.read("has changed these policies meanwhile")
	b.look("policy-race")
	b.follow("Check and show the effect")
	b.read("Who loses or gains access")
	b.follow("Apply")
	b.read("Version 2 applies on all nodes")
	b.look("policy-done")
	b.followElement(`[aria-label="Changes in version 2"]`)
	b.read("+unless")
	b.look("policy-diff")

	// View the catalog as an API key that may only read another namespace.
	must.Do(t, all, http.StatusOK, client.NamespaceRequest(all, nil, "harbour"))
	must.Do(t, all, http.StatusOK, client.Request{Method: http.MethodPost, Path: "/management/v1/keys", Body: client.Object{"name": "pilot", "groups": []string{"pilots"}}})
	must.Do(t, all, http.StatusOK, client.Request{Method: http.MethodPut, Path: "/management/v1/policies", Body: client.Object{"text": adminsMay + pilotsMay}})
	b.follow("Policies")
	b.follow("view the catalog as somebody else")
	b.look("principals")
	b.followElement(`[aria-label="View as pilot"]`)
	b.read("You see the catalog as pilot would")
	b.read("harbour")
	page := b.textOf("main")
	if strings.Contains(page, "fleet") {
		t.Errorf("a hidden namespace is shown:\n%s", page)
	}
	b.look("view-as")
	b.open(c.Nodes[0].URL + "/ui/cluster")
	b.read("This page is not part of it.")
	b.expect("404 (Not Found)")
	b.open(c.Nodes[0].URL + "/ui/catalog/table?in=fleet&in=ships")
	b.read("Not found")
	b.look("view-as-hidden")
	b.follow("Stop")
	b.read("/ui/catalog\n")
	b.read("fleet")
	b.checkErrors()
}

const adminsMay = `permit (principal in Floeberg::Group::"admin", action, resource);
`

const pilotsMay = `permit (principal in Floeberg::Group::"pilots", action in Floeberg::Action::"Read", resource == Floeberg::Warehouse::"default");
permit (principal in Floeberg::Group::"pilots", action in Floeberg::Action::"Read", resource in Floeberg::Namespace::"default/harbour");
`
