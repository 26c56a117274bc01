//go:build long_console

package console_test

import (
	"strings"
	"testing"

	"github.com/chromedp/chromedp"

	"github.com/floeberg/floeberg/test/helpers/cluster"
)

// TestFormsAndHeader checks the script that disables a form after its first submit, and the header on a phone.
func TestFormsAndHeader(t *testing.T) {
	t.Parallel()
	b := newBrowser(t, true)
	c := start(t, cluster.Options{})
	b.open(c.Nodes[0].URL)
	b.signIn(cluster.Key)
	b.open(c.Nodes[0].URL + "/ui/catalog/new")
	b.fill("#name", "once")
	b.look("form")
	// The listener runs after that of the console. It keeps the browser on the page, and counts the submits that the console lets pass.
	b.await("two clicks", `window.submits = 0;
		addEventListener("submit", (event) => { submits += !event.defaultPrevented; event.preventDefault() });
		find("main button").click();
		find("main button").click();`, nil)
	b.await("one submit", `find("main button:disabled"); if (submits !== 1) throw submits`, nil)
	b.await("the form's id", `sessionStorage.sent = find("main form").elements.form.value`, nil)
	b.leave("return to the page", evaluate(`dispatchEvent(new PageTransitionEvent("pageshow", {persisted: true}))`))
	b.await("a new form", `find("main button:enabled"); if (find("main form").elements.form.value === sessionStorage.sent) throw "the old id"`, nil)

	b.open(c.Nodes[0].URL + "/ui/warehouses/settings?name=default")
	b.fill("#purge_delay", "14")
	b.follow("Save")
	b.look("warehouse-refused")
	b.follow("Sign out")
	b.signIn(newKey(t, c.Client(), strings.Repeat("rita_", 6), "reader"))
	b.do("use a phone", chromedp.EmulateViewport(360, 740))
	b.await("the icon beside the brand", `const box = (selector) => find(selector).getBoundingClientRect();
		if (box(".help").top > box(".brand").bottom) throw "Help has wrapped"`, nil)
	b.look("header")
	b.checkErrors()
}
