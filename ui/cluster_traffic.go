package ui

import (
	"math"
	"time"

	"github.com/floeberg/floeberg/api/management"
)

// shortestTraffic is the minimum time span of the request plots.
const shortestTraffic = 5 * time.Minute

// trafficPlots plots the requests of the completed intervals. It omits the current interval, which is incomplete and so gives no valid rate.
func trafficPlots(t *management.Traffic) []plot {
	ended, now := t.Intervals[:len(t.Intervals)-1], t.Intervals[len(t.Intervals)-1].Start
	step, from := time.Duration(t.StepSeconds)*time.Second, now.Add(-shortestTraffic)
	if t.Intervals[0].Start.Before(from) {
		from = t.Intervals[0].Start
	}
	type interval = management.TrafficInterval
	of := func(name string, value func(*interval) float64) curve {
		c := curve{name: name}
		for i := range ended {
			c.points = append(c.points, point{ended[i].Start, value(&ended[i])})
			if end := ended[i].Start.Add(step); end.Before(t.Intervals[i+1].Start) {
				c.points = append(c.points, point{end, math.NaN()})
			}
		}
		return c
	}
	rate := func(n uint64) float64 { return float64(n) / step.Seconds() }
	milliseconds := func(seconds *float64) float64 {
		if seconds == nil {
			return math.NaN()
		}
		return 1000 * *seconds
	}
	return []plot{
		{"Requests per second", from, now, asRate, []curve{of("", func(i *interval) float64 { return rate(i.Requests) })}},
		{"Errors per second", from, now, asRate, []curve{
			of("4xx", func(i *interval) float64 { return rate(i.ClientErrors) }),
			of("5xx", func(i *interval) float64 { return rate(i.ServerErrors) }),
		}},
		{"Latency", from, now, asMilliseconds, []curve{
			of("median", func(i *interval) float64 { return milliseconds(i.P50Seconds) }),
			of("p99", func(i *interval) float64 { return milliseconds(i.P99Seconds) }),
		}},
	}
}

// trafficTotals returns the sums of all intervals in a sentence.
func trafficTotals(t *management.Traffic) string {
	var sum management.TrafficInterval
	for _, i := range t.Intervals {
		sum.Requests += i.Requests
		sum.ClientErrors += i.ClientErrors
		sum.ServerErrors += i.ServerErrors
	}
	return counted(sum.Requests, "request") + " to the Iceberg API since " + t.Intervals[0].Start.UTC().Format("15:04 UTC") + ", with " +
		counted(sum.ClientErrors, "client error") + " (4xx) and " + counted(sum.ServerErrors, "server error") + " (5xx). The console's own requests count too."
}

// trafficGaps returns a sentence for each reason why requests are missing from the plots.
func trafficGaps(t *management.Traffic) (gaps []string) {
	for _, m := range t.Missing {
		gaps = append(gaps, "The requests of "+m.Node+" are missing: it does not respond.")
	}
	// Skip the current interval. The nodes' clocks differ a little, so a node may not have begun that interval yet.
	for i := len(t.Intervals) - 2; i > 0; i-- {
		if t.Intervals[i-1].Nodes < t.Intervals[len(t.Intervals)-2].Nodes {
			return append(gaps, "A node started at "+t.Intervals[i].Start.UTC().Format("15:04 UTC")+". If it ran before, its earlier requests are missing.")
		}
	}
	return gaps
}
