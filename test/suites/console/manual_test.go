//go:build long_console

package console_test

import (
	"testing"

	"github.com/floeberg/floeberg/test/helpers/cluster"
)

// TestManual reads the manual in a real browser, without a sign-in and without a quorum. TestServedManual in cmd/floeberg checks all its links.
func TestManual(t *testing.T) {
	t.Parallel()
	b := newBrowser(t, true)
	c := start(t, cluster.Options{})
	for _, node := range c.Nodes[1:] {
		if err := node.Kill9(); err != nil {
			t.Fatal(err)
		}
	}

	b.open(c.Nodes[0].URL)
	b.read("API key")
	b.look("help-link")
	b.follow("Help")
	b.lookAtAnySize("manual-menu")
	b.fill("#q", "purge")
	b.followElement(".find button")
	b.read("Purge on drop")
	b.lookAtAnySize("manual-search")
	b.followElement(`#side [href$="/README#try-it"]`)
	b.click(".copy")
	b.await("the copy button's result", `if (!find("#copied").textContent) throw "nothing was copied"`, nil)
	b.await("the pictures", `if (![...document.images].every((e) => e.naturalWidth > 0)) throw "a picture is broken"`, nil)
	b.lookAtAnySize("manual")
	b.followElement(`#side [href$="/operations"]`)
	b.click("summary")
	b.click(`.contents [href="#quorum-is-lost"]`)
	b.await("the section", `find("#quorum-is-lost:target")`, nil)
	b.lookAtAnySize("manual-operations")
	b.followElement(`#side [href$="/how-it-works"]`)
	b.lookAtAnySize("manual-pictures")
	b.checkErrors()
}
