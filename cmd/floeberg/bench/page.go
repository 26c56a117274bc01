package bench

import (
	"cmp"
	_ "embed" // for the style sheet
	"fmt"
	"html"
	"io"
	"slices"
	"strings"
)

//go:embed page.css
var style string

// rowHeight is the height of one bar in a plot, including the space below the bar.
const rowHeight = 24

// WriteHTML writes a page with a table, and plots of the results. It avoids html/template, because that package prevents the
// linker from removing unused methods, which makes the binary a third larger.
func (t *Table) WriteHTML(w io.Writer, results []Result) error {
	var b strings.Builder
	title := html.EscapeString(t.Title)
	fmt.Fprintf(&b, `<!DOCTYPE html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<title>%s</title>
<style>
%s</style>
</head>
<body>
<main>
<h1>%s</h1>
`, title, style, title)
	writePlots(&b, results)
	b.WriteString(`<h2>Figures</h2>
<div class="scroll" role="region" aria-label="Figures" tabindex="0">
<table>
<thead>`)
	writeRow(&b, `<th scope="col">`, "</th>", t.Columns)
	b.WriteString("</thead>\n<tbody>\n")
	for _, row := range t.Rows {
		writeRow(&b, "<td>", "</td>", row)
	}
	b.WriteString("</tbody>\n</table>\n</div>\n</main>\n</body>\n</html>\n")
	_, err := io.WriteString(w, b.String())
	return err
}

func writeRow(b *strings.Builder, begin, end string, texts []string) {
	b.WriteString("<tr>")
	for _, text := range texts {
		b.WriteString(begin + html.EscapeString(text) + end)
	}
	b.WriteString("</tr>\n")
}

// writePlots writes a plot for each operation, with a bar for each number of connections.
func writePlots(b *strings.Builder, results []Result) {
	var operations []string
	bars := map[string][]Result{}
	for _, r := range results {
		if r.P99Ms == 0 {
			continue // unsupported, or all requests failed
		}
		if bars[r.Operation] == nil {
			operations = append(operations, r.Operation)
		}
		bars[r.Operation] = append(bars[r.Operation], r)
	}
	if operations == nil {
		return
	}
	b.WriteString(`<h2>Response times</h2>
<p>Each bar stands for a number of connections. It ends at P99, and its inner part at the median.</p>
<div class="plots">
`)
	for _, operation := range operations {
		writePlot(b, html.EscapeString(operation), bars[operation])
	}
	b.WriteString("</div>\n")
}

func writePlot(b *strings.Builder, operation string, bars []Result) {
	longest := slices.MaxFunc(bars, func(x, y Result) int { return cmp.Compare(x.P99Ms, y.P99Ms) }).P99Ms
	fmt.Fprintf(b, `<figure>
<figcaption>%s</figcaption>
<svg viewBox="0 0 400 %d" role="img" aria-label="Response times of %s; the table below has the figures">
`, operation, rowHeight*len(bars), operation)
	for i, bar := range bars {
		y, p50, p99 := rowHeight*i, rounded(230*bar.P50Ms/longest), rounded(230*bar.P99Ms/longest)
		fmt.Fprintf(b, `<text x="30" y="%d" dy="15" text-anchor="end">%d</text>
<rect class="p99" x="38" y="%d" width="%v" height="18"/>
<rect class="p50" x="38" y="%d" width="%v" height="18"/>
<text x="%v" y="%d" dx="44" dy="15">%v / %v ms</text>
`, y, bar.Connections, y, p99, y, p50, p99, y, bar.P50Ms, bar.P99Ms)
	}
	b.WriteString("</svg>\n</figure>\n")
}
