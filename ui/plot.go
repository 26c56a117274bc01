package ui

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"
)

const (
	// plotWidth and plotHeight are the size of the coordinate system for a curve's SVG path. The browser stretches the plot to the available space.
	plotWidth, plotHeight = 1000, 100
	// maxSteps limits the number of intervals between the ticks of an axis, so that the tick labels fit on a phone.
	maxSteps = 3
	// maxGroups limits the number of groups into which the function "thinned" divides a curve's points. Each group yields three points.
	maxGroups = 100
	day       = 24 * time.Hour
)

// plot draws numbers over time. Its vertical axis begins at 0.
type plot struct {
	title    string
	from, to time.Time
	unit     unit
	// curves has one or two entries.
	curves []curve
}

// curve has values in the order of time. Each value applies until the time of the next value.
type curve struct {
	name   string
	points []point
}

// point is a value at a time. The value NaN marks the start of a gap in the curve.
type point struct {
	at    time.Time
	value float64
}

// thinned returns fewer points with the same outline. It divides the points into groups, and keeps the lowest, the highest and the last point of each
// group.
func thinned(points []point) []point {
	out := []point{points[0]}
	for group := range slices.Chunk(points[1:], len(points)/maxGroups+1) {
		byValue := func(a, b point) int { return cmp.Compare(a.value, b.value) }
		extremes := []point{slices.MinFunc(group, byValue), slices.MaxFunc(group, byValue), group[len(group)-1]}
		slices.SortStableFunc(extremes, func(a, b point) int { return a.at.Compare(b.at) })
		out = append(out, extremes...)
	}
	return out
}

// unit describes the values of a plot.
type unit struct {
	// suffixes lists the unit's suffixes in ascending order. Each stands for 1,000 times the previous one.
	suffixes []string
	// least is the smallest step between two ticks.
	least float64
}

var (
	asCount        = unit{[]string{"", "k", "M", " bn", " tn"}, 1}
	asRate         = unit{asCount.suffixes, .05}
	asBytes        = unit{[]string{" B", " kB", " MB", " GB", " TB", " PB"}, 1}
	asMilliseconds = unit{[]string{" ms", " s"}, .1}
)

// text returns a value with up to three digits.
func (u unit) text(value float64) string {
	suffixes := u.suffixes
	for ; value >= 999.5 && len(suffixes) > 1; suffixes = suffixes[1:] {
		value /= 1000
	}
	scale := 100.0
	for limit := 10.0; value >= limit && scale > 1; limit *= 10 {
		scale /= 10
	}
	return strconv.FormatFloat(math.Round(value*scale)/scale, 'f', -1, 64) + suffixes[0]
}

// tick is a label on an axis. The field place is its position, as a percentage of the plot's width or height.
type tick struct{ place, text string }

func percent(share float64) string { return strconv.FormatFloat(100*share, 'f', 1, 64) + "%" }

func (c *curve) highest() (value float64) {
	for _, p := range c.points {
		if p.value > value { // false for a gap
			value = p.value
		}
	}
	return value
}

// last returns the text of the newest value.
func (c *curve) last(u unit) string {
	if len(c.points) == 0 || math.IsNaN(c.points[len(c.points)-1].value) {
		return none
	}
	return u.text(c.points[len(c.points)-1].value)
}

// valueAxis returns ticks at round values, and the value of the highest one.
func (p *plot) valueAxis() (ticks []tick, top float64) {
	highest := p.unit.least
	for i := range p.curves {
		highest = max(highest, p.curves[i].highest())
	}
	wanted := max(highest/(maxSteps+1), p.unit.least)
	power := math.Pow10(int(math.Floor(math.Log10(wanted))))
	step := 10 * power
	for _, factor := range []float64{5, 2, 1} {
		if factor*power >= wanted {
			step = factor * power
		}
	}
	steps := math.Ceil(highest / step)
	for i := 0.0; i <= steps; i++ {
		ticks = append(ticks, tick{percent(1 - i/steps), p.unit.text(i * step)})
	}
	return ticks, steps * step
}

// timeSteps are the round steps of a time axis.
var timeSteps = []time.Duration{
	time.Second, 2 * time.Second, 3 * time.Second, 5 * time.Second, 10 * time.Second, 15 * time.Second, 20 * time.Second, 30 * time.Second,
	time.Minute, 2 * time.Minute, 3 * time.Minute, 5 * time.Minute, 10 * time.Minute, 15 * time.Minute, 20 * time.Minute, 30 * time.Minute,
	time.Hour, 2 * time.Hour, 3 * time.Hour, 4 * time.Hour, 6 * time.Hour, 8 * time.Hour, 12 * time.Hour, day,
}

// timeAxis returns ticks at round times.
func (p *plot) timeAxis() (ticks []tick) {
	wanted := p.to.Sub(p.from) / maxSteps
	step := wanted.Truncate(day) + day
	for _, round := range timeSteps {
		if round >= wanted {
			step = min(step, round)
		}
	}
	layout := "Jan 2006"
	switch {
	case step < time.Minute:
		layout = time.TimeOnly
	case step < day:
		layout = "15:04"
	case step < 100*day:
		layout = "Jan 2"
	}
	for at := p.from.Add(step - 1).Truncate(step); !at.After(p.to) && len(ticks) <= maxSteps; at = at.Add(step) {
		ticks = append(ticks, tick{percent(p.share(at)), at.UTC().Format(layout)})
	}
	return ticks
}

// share returns the position of a time on the time axis, as a fraction from 0 to 1.
func (p *plot) share(at time.Time) float64 {
	return min(max(at.Sub(p.from).Seconds()/p.to.Sub(p.from).Seconds(), 0), 1)
}

// path returns the SVG path of a curve. The last parameter is the value at the top of the vertical axis.
func (p *plot) path(c *curve, top float64) string {
	var path strings.Builder
	drawing, height := false, 0.0
	for _, at := range c.points {
		x, y := plotWidth*p.share(at.at), math.Round(plotHeight*(1-at.value/top))
		switch gap := math.IsNaN(y); {
		case gap && drawing:
			fmt.Fprintf(&path, "H%.0f", x)
		case !gap && !drawing:
			fmt.Fprintf(&path, "M%.0f %.0f", x, y)
		case !gap && y != height:
			fmt.Fprintf(&path, "H%.0fV%.0f", x, y)
		}
		drawing, height = !math.IsNaN(y), y
	}
	if drawing {
		fmt.Fprintf(&path, "H%d", plotWidth)
	}
	return path.String()
}

// description returns the plot in words, for screen readers.
func (p *plot) description() string {
	text := fmt.Sprintf("%s from %s to %s.", p.title, timeOf(p.from), timeOf(p.to))
	for i := range p.curves {
		c := &p.curves[i]
		text += fmt.Sprintf(" %s: last %s, highest %s.", orElse(c.name, p.title), c.last(p.unit), p.unit.text(c.highest()))
	}
	return text
}
