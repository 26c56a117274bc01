//go:build engines

package console_test

import (
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/chromedp"

	"github.com/floeberg/floeberg/test/helpers/process"
)

var (
	screens = flag.String("screens", "", "directory for pictures of all pages")
	// go test -tags engines,long,long_console ./test/suites/console -run TestConsoleForEachRole -picture "$PWD/docs/console.png"
	readmePicture = flag.String("picture", "", "file for the README's picture")
)

// axeVersion is also in axe/package.json.
const axeVersion = "4.14.2"

// runAxe is a script that returns the accessibility violations that axe-core finds, and the element ids that are not unique.
const runAxe = `const twice = [...document.querySelectorAll('[id]')].filter((e) => document.getElementById(e.id) !== e).map((e) => 'the id ' + e.id + ' is not unique');
	return axe.run({preload: false, resultTypes: ['violations'], %s}).then(({violations}) =>
		[...twice, ...violations.map((v) => v.id + ': ' + v.nodes[0].html + ' ' + v.nodes[0].failureSummary)])`

// axeOptions selects the axe rules for each screen size and theme. The first combination runs all rules. The others need
// only a few, because the theme affects only the colours, and the screen size affects only the layout.
var axeOptions = map[string]string{
	"desktop light": `iframes: false`, // all default rules
	"desktop dark":  `runOnly: ['color-contrast', 'link-in-text-block']`,
	"phone dark":    `runOnly: ['scrollable-region-focusable', 'button-name', 'link-name']`,
}

// measure is a script that returns the uncompressed size of a page and its assets in bytes. It also returns three times in
// milliseconds: when the response began, when the browser painted the page, and when the response was complete.
const measure = `return (async () => {
	const files = [...document.querySelectorAll('link, script, img')].map((e) => e.href ?? e.src);
	const sizes = [...new Set(files)].map(async (file) => (await (await fetch(file)).blob()).size);
	const {responseStart: answered, responseEnd: complete} = performance.getEntriesByType('navigation')[0];
	const painted = performance.getEntriesByType('paint').at(-1).startTime;
	const bytes = (await Promise.all(sizes)).reduce((a, b) => a + b, new Blob([document.documentElement.outerHTML]).size);
	return {bytes, answered, complete, painted};
})()`

// hidden is a script that finds buttons in HTML tables. It returns the buttons that are visible only after scrolling sideways.
const hidden = `return [...document.querySelectorAll('td :is(a.button, button)')].filter((e) => e.getBoundingClientRect().right > innerWidth).map((e) => e.outerHTML)`

// cutWords is a script that returns the words that are split across two lines in tables, the header and the tree. It ignores
// words that are longer than a usual name.
const cutWords = `const cut = [], texts = document.createTreeWalker(document.body, NodeFilter.SHOW_TEXT), range = document.createRange();
	while (texts.nextNode()) {
		const text = texts.currentNode;
		if (!text.parentElement.closest('tbody, .user, .tree') || text.parentElement.closest('code, #schemas')) continue;
		for (const {0: word, index} of text.data.matchAll(/[^\s-]+/g)) {
			range.setStart(text, index);
			range.setEnd(text, index + word.length);
			if (/^[\w.]{1,32}$/.test(word) && new Set([...range.getClientRects()].map((box) => box.top)).size > 1) cut.push(word);
		}
	}
	return cut`

// cutNames returns the names in the header and the tree that are not wholly visible.
const cutNames = `return [...document.querySelectorAll('.user bdi, .tree bdi')].filter((e) => e.scrollWidth > e.clientWidth).map((e) => e.textContent)`

// look checks that a page is small, and makes the checks of lookAtAnySize.
func (b *browser) look(name string) {
	b.t.Helper()
	var page struct {
		Bytes                       int
		Answered, Painted, Complete float64
	}
	b.await("the size of the page", measure, &page)
	b.t.Logf("%s: %d bytes, answered after %.0f ms, painted after %.0f ms, complete after %.0f ms", name, page.Bytes, page.Answered, page.Painted, page.Complete)
	if page.Bytes > 100_000 {
		b.t.Errorf("%s has %d bytes, want at most 100,000", name, page.Bytes)
	}
	b.lookAtAnySize(name)
}

// lookAtAnySize checks that a page fits on a phone. If b.axe is set, it also checks that the page suits screen readers. It saves screenshots of
// the page if the flag -screens names a directory.
func (b *browser) lookAtAnySize(name string) {
	b.t.Helper()
	var faults []string
	if b.axe {
		axe, err := os.ReadFile(process.Tool(b.t, "axe.sh", "axe-"+axeVersion, "axe.min.js"))
		if err != nil {
			b.t.Fatal(err)
		}
		b.do("load axe", evaluate(string(axe)+";0"))
	}
	for _, screen := range []struct {
		name          string
		width, height int64
	}{{"phone", 375, 700}, {"desktop", 1280, 900}} {
		tooWide := false
		b.do("resize the page", chromedp.EmulateViewport(screen.width, screen.height))
		b.await("the width of the page", `return document.documentElement.scrollWidth > innerWidth`, &tooWide)
		if tooWide {
			b.t.Errorf("%s is too wide for a %s", name, screen.name)
		}
		b.await("the buttons outside of the screen", hidden, &faults)
		if len(faults) > 0 {
			b.t.Errorf("%s hides buttons on a %s: %q", name, screen.name, faults)
		}
		b.await("the words that are cut", cutWords, &faults)
		if len(faults) > 0 {
			b.t.Errorf("%s cuts words on a %s: %q", name, screen.name, faults)
		}
		b.await("the names that are cut", cutNames, &faults)
		if len(faults) > 0 {
			b.t.Errorf("%s cuts names on a %s: %q", name, screen.name, faults)
		}
		for _, scheme := range []string{"dark", "light"} {
			theme := emulation.SetEmulatedMediaParams{Features: []*emulation.MediaFeature{{Name: "prefers-color-scheme", Value: scheme}}}
			b.do("change the theme", send(emulation.SetEmulatedMedia, theme))
			if options := axeOptions[screen.name+" "+scheme]; b.axe && options != "" {
				b.await("the result of axe", fmt.Sprintf(runAxe, options), &faults)
				if len(faults) > 0 {
					b.t.Errorf("axe reports on %s (%s, %s):\n%s", name, screen.name, scheme, strings.Join(faults, "\n"))
				}
			}
			if *screens != "" {
				b.savePicture(filepath.Join(*screens, name+"-"+screen.name+"-"+scheme+".png"))
			}
		}
	}
}

func (b *browser) savePicture(file string) {
	b.t.Helper()
	picture, err := chromedp.Run(b.ctx, chromedp.FullScreenshot(100))
	if err != nil {
		b.t.Fatal(err)
	}
	if err := os.WriteFile(file, picture, 0o600); err != nil {
		b.t.Fatal(err)
	}
}
