//go:build upgrades

package failover

import (
	"bytes"
	"fmt"
	"time"
)

// chartStart and chartEnd bound the time that the chart shows. Both are relative to the start of a fault.
const chartStart, chartEnd = -250 * time.Millisecond, 2 * time.Second

const ownColor, rivalColor = "#0b6bcb", "#6b7280"

type chartRow struct {
	label, color string
	writes       timeline
}

// drawChart returns an SVG image with a line for each acknowledged write.
func drawChart(rows []chartRow) []byte {
	const left, width, top, rowHeight = 170, 560, 44, 36
	x := func(at time.Duration) float64 {
		return left + width*float64(at-chartStart)/float64(chartEnd-chartStart)
	}
	bottom := top + rowHeight*len(rows)
	var svg bytes.Buffer
	line := func(format string, args ...any) { fmt.Fprintf(&svg, format+"\n", args...) }
	line(`<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 820 %d" font-family="sans-serif" font-size="13">`, bottom+28)
	line(`<rect width="100%%" height="100%%" fill="white"/>`)
	line(`<text x="10" y="22">Each line is an acknowledged write. The leader fails at 0 s.</text><text x="810" y="22" text-anchor="end">pause</text>`)
	for at := time.Duration(0); at <= chartEnd; at += time.Second / 2 {
		line(`<path d="M%.1f %dV%d" stroke="#d1d5db"/>`, x(at), top-8, bottom)
		line(`<text x="%.1f" y="%d" text-anchor="middle">%g s</text>`, x(at), bottom+16, at.Seconds())
	}
	for i, row := range rows {
		y := top + rowHeight*i
		var path bytes.Buffer
		for _, at := range row.writes {
			if chartStart <= at && at <= chartEnd {
				fmt.Fprintf(&path, "M%.1f %dv22", x(at), y)
			}
		}
		line(`<text x="10" y="%d">%s</text><path d="%s" stroke="%s" stroke-width="1.5"/>`, y+16, row.label, &path, row.color)
		line(`<text x="810" y="%d" text-anchor="end" font-weight="bold">%d ms</text>`, y+16, row.writes.gap().Milliseconds())
	}
	line(`</svg>`)
	return svg.Bytes()
}
