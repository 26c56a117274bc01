//go:build engines

package console_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/chromedp/cdproto/cdp"
	"github.com/chromedp/cdproto/css"
	"github.com/chromedp/cdproto/dom"
	"github.com/chromedp/cdproto/log"
	"github.com/chromedp/cdproto/network"
	"github.com/chromedp/cdproto/page"
	"github.com/chromedp/cdproto/runtime"
	"github.com/chromedp/chromedp"

	"github.com/floeberg/floeberg/test/helpers/await"
)

// alias is a host name for this machine in the browser. Tests need it because the browser treats plain HTTP as secure at a loopback address, but
// not at a host name.
const alias = "node.test"

// browser is Chromium with one page. It reaches this machine only.
//
// Pages load, refresh themselves and navigate away while a test runs, so no step relies on timing. Each step waits for a
// loaded page and for its element. An action ends when it has had its effect: the click has hit the element, and the next
// page is loaded. A text that is shown only briefly is recorded with watch.
type browser struct {
	t   *testing.T
	ctx context.Context
	// If axe is true, the method "look" also runs the accessibility checks of axe-core. These checks take most of that method's time.
	axe bool

	mu sync.Mutex
	// expected holds the texts of errors that the test provokes on purpose.
	expected []string
	errors   []string
	// The field "seen" holds the watched texts that have appeared on a page. The method "watch" starts watching for a text.
	seen []string
}

func newBrowser(t *testing.T, axe bool) *browser {
	t.Helper()
	skipIfShort(t)
	path, err := exec.LookPath("chromium")
	if err != nil {
		t.Fatalf("not installed (run test/tools/chromium.sh): %v", err)
	}
	options := []chromedp.ExecAllocatorOption{chromedp.ExecPath(path), chromedp.WindowSize(1280, 900)}
	for _, flag := range []string{"headless", "disable-gpu", "no-sandbox", "disable-quic", "no-first-run", "disable-background-networking"} {
		options = append(options, chromedp.Flag(flag, true))
	}
	options = append(options, chromedp.Flag("host-resolver-rules", "MAP "+alias+" 127.0.0.1, MAP localhost 127.0.0.1, MAP * ~NOTFOUND, EXCLUDE 127.0.0.1"))
	// Chromium would load the popups of its address bar while the first pages load, which costs a second of CPU time.
	options = append(options, chromedp.Flag("disable-features", "WebUIOmniboxPopup,WebUIOmniboxAimPopup"))
	ctx, stop := chromedp.NewExecAllocator(t.Context(), options...)
	t.Cleanup(stop)
	ctx, closePage := chromedp.NewContext(ctx)
	t.Cleanup(closePage)
	b := &browser{t: t, ctx: ctx, axe: axe}
	// The browser lives as long as the context of its first use, so that has no timeout.
	if err := chromedp.Listen(ctx, b.listen); err != nil {
		t.Fatalf("starting %s: %v", path, err)
	}
	b.do("listen to the page", send(log.Enable, cdp.Empty{}), send(runtime.AddBinding, runtime.AddBindingParams{Name: "reportSeen"}))
	// chromedp enables these inspectors. No step needs them, and they slow down each page.
	b.do("disable the inspectors", send(css.Disable, cdp.Empty{}), send(dom.Disable, cdp.Empty{}), send(network.Disable, cdp.Empty{}))
	b.do("remove the limits of time", send(page.AddScriptToEvaluateOnNewDocument, page.AddScriptToEvaluateOnNewDocumentParams{Source: noTimeouts}))
	return b
}

// step is an action without a result.
type step = chromedp.Action[chromedp.Void]

// send returns a step that sends a command of the browser's protocol.
func send[P, R any](command cdp.Command[P, R], params P) step {
	return chromedp.Func(func(ctx context.Context, target *chromedp.Target) error {
		_, err := cdp.Call(ctx, target, command, params)
		return err
	})
}

// evaluate returns a step that runs a script in the page.
func evaluate(script string) step { return chromedp.Evaluate[chromedp.Void](script) }

// noTimeouts lets the requests of a page take any time. On a busy machine, a page that refreshes itself would otherwise
// fail over to another node in the middle of a test.
const noTimeouts = `AbortSignal.timeout = () => new AbortController().signal`

// forbiddenWarnings are the sources of warnings that count as errors. Other warnings depend on the speed of the
// machine and on the version of Chromium.
var forbiddenWarnings = []log.EntrySource{log.EntrySourceSecurity, log.EntrySourceNetwork, log.EntrySourceJavascript, log.EntrySourceRendering}

// listen records the errors in the browser's console, and the reports of watch.
func (b *browser) listen(event any) {
	b.mu.Lock()
	defer b.mu.Unlock()
	text := ""
	switch e := event.(type) {
	case *runtime.EventBindingCalled:
		b.seen = append(b.seen, e.Payload)
	case *runtime.EventExceptionThrown:
		text = (&chromedp.ExceptionError{ExceptionDetails: e.ExceptionDetails}).Error()
	case *runtime.EventConsoleAPICalled:
		if e.Type == runtime.ConsoleAPICalledTypeError || e.Type == runtime.ConsoleAPICalledTypeWarning {
			text = fmt.Sprint("console: ", e.Args)
		}
	case *log.EventEntryAdded:
		isForbiddenWarning := e.Entry.Level == log.EntryLevelWarning && slices.Contains(forbiddenWarnings, e.Entry.Source)
		if e.Entry.Level == log.EntryLevelError || isForbiddenWarning {
			text = fmt.Sprintf("%s: %s %s", e.Entry.Source, e.Entry.Text, e.Entry.URL)
		}
	}
	if text != "" {
		b.errors = append(b.errors, text)
	}
}

// expect allows errors that contain text.
func (b *browser) expect(text string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.expected = append(b.expected, text)
}

// checkErrors fails the test if the browser showed an error that was not expected.
func (b *browser) checkErrors() {
	b.t.Helper()
	b.mu.Lock()
	defer b.mu.Unlock()
next:
	for _, text := range b.errors {
		for _, expected := range b.expected {
			if strings.Contains(text, expected) {
				continue next
			}
		}
		b.t.Errorf("the browser shows an error: %s", text)
	}
}

// do runs actions that don't depend on the elements of a page. For elements, use await, because chromedp's element queries
// fail while a page is loading.
func (b *browser) do(what string, actions ...step) {
	b.t.Helper()
	ctx, cancel := context.WithTimeout(b.ctx, await.Timeout)
	defer cancel()
	if err := chromedp.Do(ctx, actions...); err != nil {
		b.t.Fatalf("%s: %v", what, err)
	}
}

// inLoadedPage is a script template that runs a function body only if the page is loaded and painted, because Chromium drops clicks before the
// first paint. The body can call find with a CSS selector, or with an XPath that begins with a slash.
const inLoadedPage = `(() => {
	if (document.left) throw "the browser still shows " + location.href;
	if (document.readyState !== "complete" || !performance.getEntriesByType("paint").length) throw "the page is loading";
	const shown = () => location.href + "\n" + document.body.innerText;
	const find = (selector) => {
		const e = selector[0] === "/" ? document.evaluate(selector, document).iterateNext() : document.querySelector(selector);
		if (!e?.checkVisibility()) throw shown();
		return e;
	};
	%s
})()`

// await runs the body of a JavaScript function in the loaded page, and repeats it until it throws no exception. The function must not navigate away.
func (b *browser) await(what, body string, result any) {
	b.t.Helper()
	ctx, cancel := context.WithTimeout(b.ctx, await.Timeout)
	defer cancel()
	script := chromedp.Evaluate[[]byte](fmt.Sprintf(inLoadedPage, body), chromedp.EvalAwaitPromise)
	err := await.Check(ctx, what, func(ctx context.Context) error {
		value, err := chromedp.Run(ctx, script)
		if err != nil || result == nil {
			return err
		}
		return json.Unmarshal(value, result)
	})
	if err != nil {
		b.t.Fatal(err)
	}
}

// leave runs an action that leads to another page, and waits until that page is loaded.
func (b *browser) leave(what string, action step) {
	b.t.Helper()
	b.do(what, evaluate("document.left = true"), action)
	b.await("the page after: "+what, "", nil)
}

func (b *browser) open(url string) {
	b.t.Helper()
	b.leave("open "+url, chromedp.Func(func(ctx context.Context, target *chromedp.Target) error {
		navigated, err := cdp.Call(ctx, target, page.Navigate, page.NavigateParams{URL: url})
		if navigated.ErrorText != "" {
			return errors.New(navigated.ErrorText)
		}
		return err
	}))
}

// back goes to the previous page, which may be an error page of the browser.
func (b *browser) back() {
	b.t.Helper()
	b.leave("go back", chromedp.Func(func(ctx context.Context, target *chromedp.Target) error {
		history, err := cdp.Call(ctx, target, page.GetNavigationHistory, cdp.Empty{})
		if err != nil {
			return err
		}
		_, err = cdp.Call(ctx, target, page.NavigateToHistoryEntry, page.NavigateToHistoryEntryParams{EntryID: history.Entries[history.CurrentIndex-1].ID})
		return err
	}))
}

// read waits until the page shows a text.
func (b *browser) read(text string) {
	b.t.Helper()
	b.await(fmt.Sprintf("the page to show %q", text), fmt.Sprintf(`if (!shown().includes(%q)) throw shown()`, text), nil)
}

// watch starts looking for a text that the page will show only briefly. The method read could miss such a text. The returned function waits until
// the page has shown the text.
func (b *browser) watch(text string) (awaitShown func()) {
	b.t.Helper()
	b.await("the page", fmt.Sprintf(`new MutationObserver(() => shown().includes(%[1]q) && reportSeen(%[1]q))
		.observe(document.body, {subtree: true, childList: true, characterData: true, attributes: true})`, text), nil)
	return func() {
		b.t.Helper()
		await.True(b.t, fmt.Sprintf("the page to show %q", text), func() bool {
			b.mu.Lock()
			defer b.mu.Unlock()
			return slices.Contains(b.seen, text)
		})
	}
}

// textOf returns the text of an element.
func (b *browser) textOf(selector string) (text string) {
	b.t.Helper()
	b.await(selector, fmt.Sprintf(`return find(%q).innerText`, selector), &text)
	return text
}

// fill pastes a value into a field, which is faster than typing it.
func (b *browser) fill(selector, value string) {
	b.t.Helper()
	b.await(selector, fmt.Sprintf(`find(%q).value = %q`, selector, value), nil)
}

// aim is a script that scrolls to an element and returns the coordinates of its center. It also cancels any click that hits
// another element, because the page may refresh itself before the click arrives.
const aim = `const e = find(%q);
	e.scrollIntoView({block: "nearest", inline: "nearest"});
	const box = e.getClientRects()[0], x = box.x + box.width / 2, y = box.y + box.height / 2;
	if (!e.contains(document.elementFromPoint(x, y))) throw "another element covers it";
	document.missed = true;
	document.onclick = (click) => {
		if (!e.contains(click.target)) return click.preventDefault();
		Object.assign(document, {missed: false, left: %t, onclick: null});
	};
	return {x, y}`

// hit clicks with the mouse until the element has got one click. If the element leads to another page, hit
// waits until that page is loaded.
func (b *browser) hit(selector string, leaves bool) {
	b.t.Helper()
	await.True(b.t, "a click to hit "+selector, func() bool {
		var at struct{ X, Y float64 }
		b.await(selector, fmt.Sprintf(aim, selector, leaves), &at)
		b.do("click on "+selector, chromedp.MouseClickXY(at.X, at.Y))
		missed := false
		b.await("the page after a click on "+selector, `return document.missed === true`, &missed)
		return !missed
	})
}

// click clicks on an element that does not lead to another page.
func (b *browser) click(selector string) {
	b.t.Helper()
	b.hit(selector, false)
}

// followElement clicks on an element that leads to another page.
func (b *browser) followElement(selector string) {
	b.t.Helper()
	b.hit(selector, true)
}

// follow clicks on the link or button with a text.
func (b *browser) follow(text string) {
	b.t.Helper()
	b.followElement(fmt.Sprintf(`//*[self::a or self::button][normalize-space()=%q]`, text))
}

func (b *browser) signIn(key string) {
	b.t.Helper()
	b.fill("#key", key)
	b.follow("Sign in")
}
