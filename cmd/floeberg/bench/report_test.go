package bench_test

import (
	"strings"
	"testing"

	"golang.org/x/net/html"

	"github.com/floeberg/floeberg/cmd/floeberg/bench"
)

func TestMissed(t *testing.T) {
	t.Parallel()
	good := bench.Result{Operation: "x", Connections: 1, Requests: 10000, P99Ms: 49, GapMs: 4999, Failed: 10}
	for name, tc := range map[string]struct {
		change func(r *bench.Result)
		says   string
	}{
		"good":             {func(*bench.Result) {}, ""},
		"slow read":        {func(r *bench.Result) { r.P99Ms = 50 }, "P99 is 50 ms, not below 50"},
		"write":            {func(r *bench.Result) { r.Write, r.P99Ms = true, 199 }, ""},
		"slow write":       {func(r *bench.Result) { r.Write, r.P99Ms = true, 200 }, "P99 is 200 ms, not below 200"},
		"unavailable":      {func(r *bench.Result) { r.GapMs = 5000 }, "no success for 5000 ms"},
		"failures":         {func(r *bench.Result) { r.Failed = 11 }, "11 of 10011 requests failed"},
		"not a single one": {func(r *bench.Result) { *r = bench.Result{Failed: 1} }, "1 of 1 requests failed"},
		"unsupported":      {func(r *bench.Result) { *r = bench.Result{Unsupported: "no"} }, ""},
	} {
		res := good
		tc.change(&res)
		got := strings.Join((&bench.Report{Results: []bench.Result{good, res}}).Missed(), "; ")
		if (got == "") != (tc.says == "") || !strings.Contains(got, tc.says) {
			t.Errorf("%s: %q, want %q", name, got, tc.says)
		}
	}
}

// The page loads nothing from elsewhere, escapes all texts, and its plots have a text for screen
// readers.
func TestPage(t *testing.T) {
	t.Parallel()
	const evil = `"><script src="//x">alert(1)</script><img src=//x onerror="alert(1)">`
	report := bench.Report{Addresses: []string{evil}, Results: []bench.Result{
		{Operation: "table-load", Connections: 1, P50Ms: 1, P99Ms: 4, Errors: map[string]int{evil: 1}},
		{Operation: "table-load", Connections: 10, P50Ms: 2, P99Ms: 8},
		{Operation: evil, Connections: 1, P50Ms: 1, P99Ms: 1},
		{Operation: "table-load-304", Unsupported: evil},
	}}
	var text strings.Builder
	if err := report.Table().WriteHTML(&text, report.Results); err != nil {
		t.Fatal(err)
	}
	doc, err := html.Parse(strings.NewReader(text.String()))
	if err != nil {
		t.Fatal(err)
	}
	count := map[string]int{}
	for node := range doc.Descendants() {
		if node.Type != html.ElementNode {
			continue
		}
		count[node.Data]++
		attributes := map[string]string{}
		for _, a := range node.Attr {
			attributes[a.Key] = a.Val
			if a.Key == "src" || a.Key == "href" || strings.HasPrefix(a.Key, "on") {
				t.Errorf("<%s> has %s=%q", node.Data, a.Key, a.Val)
			}
		}
		if node.Data == "svg" && (attributes["role"] != "img" || attributes["aria-label"] == "") {
			t.Errorf("a plot has only %v", attributes)
		}
	}
	if count["script"]+count["img"] > 0 || count["svg"] != 2 || count["rect"] != 6 || count["tr"] != 5 || count["h1"] != 1 {
		t.Errorf("elements: %v\n%s", count, text.String())
	}
}
