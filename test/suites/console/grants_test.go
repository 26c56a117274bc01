//go:build long_console

package console_test

import (
	"net/http"
	"testing"

	"github.com/chromedp/chromedp"

	"github.com/floeberg/floeberg/test/helpers/client"
	"github.com/floeberg/floeberg/test/helpers/cluster"
	"github.com/floeberg/floeberg/test/helpers/long"
	"github.com/floeberg/floeberg/test/helpers/must"
)

// TestConsoleGrants makes a user an owner. That user then gives and revokes a grant.
func TestConsoleGrants(t *testing.T) {
	t.Parallel()
	c := start(t, cluster.Options{Nodes: 1})
	all := c.Client()
	must.Do(t, all, http.StatusOK, client.NamespaceRequest(all, nil, "fleet"))
	must.Do(t, all, http.StatusOK, client.CreateTableRequest(all, "fleet", "ships"))
	owner := newKey(t, all, "olga", "captains")
	b := newBrowser(t, long.Size(false, true))
	b.open(c.Nodes[0].URL + "/ui/catalog?in=fleet")
	b.signIn(cluster.Key)
	b.follow("Access")
	b.fill("#level", "own")
	b.fill("#holder", "captains")
	b.follow("Grant")
	b.read("member of captains")
	b.look("namespace-access")
	b.await("the kinds of holders", `find("#holder_kind").focus()`, nil)
	b.do("choose key", chromedp.KeyEvent("k"))
	b.await("the suggested keys", `if (!find("#holder").list.querySelector("[value=olga]")) throw find("#holder").list.outerHTML`, nil)

	b.follow("Sign out")
	b.signIn(owner)
	b.follow("fleet")
	b.follow("ships")
	b.follow("Grant access")
	b.fill("#holder_kind", "user")
	b.fill("#holder", "cert:cn:pilot")
	b.follow("Grant")
	b.read("grant read on this table")
	b.look("owner-access")
	b.follow("Revoke")
	b.follow("Revoke grant")
	b.read("The grant was revoked.")
	b.checkErrors()
}
