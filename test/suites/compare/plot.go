package main

import (
	"fmt"
	"strings"

	"github.com/floeberg/floeberg/cmd/floeberg/bench"
)

const plotTitle = "Response times with one connection: each bar ends at P50, and its line at P99"

// The plot's measures, in pixels.
const (
	plotWidth, barsLeft, barsWidth = 760, 150, 490
	headHeight, barHeight, gap     = 60, 14, 12
)

// barColours has one colour for each server. Colour-blind readers can tell them apart.
var barColours = []string{"#999999", "#56b4e9", "#0072b2", "#e69f00", "#d55e00"}

// plot returns an SVG bar chart. Each operation has a group of bars, with one bar for each server.
func (r *results) plot() string {
	var operations []string
	longest := 0.0
	for _, res := range r.runs[0].Results {
		if res.Connections == r.connections[0] {
			operations = append(operations, res.Operation)
			for _, server := range r.servers {
				_, p99 := r.percentiles(server, res.Operation)
				longest = max(longest, p99)
			}
		}
	}
	groupHeight := len(r.servers)*barHeight + gap
	var b strings.Builder
	fmt.Fprintf(&b, `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 %d %d" font-family="sans-serif" font-size="12" role="img">
<title>%s</title>
<rect width="100%%" height="100%%" fill="white"/>
<text x="%d" y="20" font-size="14">%[3]s</text>
`, plotWidth, headHeight+len(operations)*groupHeight, plotTitle, barsLeft)
	for i, server := range r.servers {
		x := barsLeft + i*barsWidth/len(r.servers)
		fmt.Fprintf(&b, `<rect x="%d" y="32" width="12" height="12" fill="%s"/><text x="%d" y="42">%s</text>`+"\n", x, barColours[i], x+18, server)
	}
	for i, operation := range operations {
		top := headHeight + i*groupHeight
		fmt.Fprintf(&b, `<text x="%d" y="%d" text-anchor="end">%s</text>`+"\n", barsLeft-10, top+(groupHeight-gap)/2+4, operation)
		for j, server := range r.servers {
			p50, p99 := r.percentiles(server, operation)
			y, end := top+j*barHeight, barsWidth*p99/longest
			fmt.Fprintf(&b, `<g transform="translate(%d %d)" fill="%s"><rect width="%.1f" height="12"/><rect y="5" width="%.1f" height="2"/>`+
				`<text x="%.1f" y="10" fill="black" font-size="11">%.1f / %.1f ms</text></g>`+"\n",
				barsLeft, y, barColours[j], barsWidth*p50/longest, end, end+6, p50, p99)
		}
	}
	return b.String() + "</svg>\n"
}

// percentiles returns an operation's P50 and P99 latency in milliseconds, measured at the lowest number of connections.
func (r *results) percentiles(server, operation string) (p50, p99 float64) {
	p50, _ = r.median(server, metricOf(operation, r.connections[0], func(res bench.Result) float64 { return res.P50Ms }))
	p99, _ = r.median(server, metricOf(operation, r.connections[0], func(res bench.Result) float64 { return res.P99Ms }))
	return p50, p99
}
