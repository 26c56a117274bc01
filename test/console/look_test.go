package console_test

import (
	"flag"
	"os"
	"path/filepath"

	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/chromedp"
)

var screens = flag.String("screens", "", "folder for pictures of all pages")

// nameless returns the elements that a screen reader can't name, and ids that are not unique.
const nameless = `return [...document.querySelectorAll('a, button, input:not([type=hidden]), [id]')].filter((e) => e.id
	? document.querySelectorAll('#' + CSS.escape(e.id)).length > 1
	: !(e.textContent.trim() || e.ariaLabel || e.labels?.length)).map((e) => e.outerHTML)`

// measure returns the bytes of a page and its files without compression, and the milliseconds until
// the node had begun to answer, the browser had painted, and the answer was complete.
const measure = `return (async () => {
	const files = [...document.querySelectorAll('link, script, img')].map((e) => e.href ?? e.src);
	const sizes = [...new Set(files)].map(async (file) => (await (await fetch(file)).blob()).size);
	const {responseStart: answered, responseEnd: complete} = performance.getEntriesByType('navigation')[0];
	const painted = performance.getEntriesByType('paint').at(-1).startTime;
	const bytes = (await Promise.all(sizes)).reduce((a, b) => a + b, new Blob([document.documentElement.outerHTML]).size);
	return {bytes, answered, complete, painted};
})()`

// hidden returns the buttons in tables that people see only after scrolling sideways.
const hidden = `return [...document.querySelectorAll('td :is(a.button, button)')].filter((e) => e.getBoundingClientRect().right > innerWidth).map((e) => e.outerHTML)`

// look checks that a page is small, fits on a phone and suits screen readers. It takes pictures of the page
// if a folder is given for them.
func (b *browser) look(name string) {
	b.t.Helper()
	var faults []string
	b.await("the elements without a name", nameless, &faults)
	if len(faults) > 0 {
		b.t.Errorf("%s has elements without a name, or an id twice: %q", name, faults)
	}
	var page struct {
		Bytes                       int
		Answered, Painted, Complete float64
	}
	b.await("the size of the page", measure, &page)
	b.t.Logf("%s: %d bytes, answered after %.0f ms, painted after %.0f ms, complete after %.0f ms", name, page.Bytes, page.Answered, page.Painted, page.Complete)
	if page.Bytes > 100_000 {
		b.t.Errorf("%s has %d bytes, want at most 100,000", name, page.Bytes)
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
		for _, scheme := range []string{"light", "dark"} {
			if *screens == "" {
				continue
			}
			var picture []byte
			b.do("take a picture", emulation.SetEmulatedMedia().WithFeatures([]*emulation.MediaFeature{{Name: "prefers-color-scheme", Value: scheme}}),
				chromedp.FullScreenshot(&picture, 100))
			if err := os.WriteFile(filepath.Join(*screens, name+"-"+screen.name+"-"+scheme+".png"), picture, 0o600); err != nil {
				b.t.Fatal(err)
			}
		}
	}
}
