package main

import (
	"encoding/xml"
	"fmt"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/cmd/floeberg/bench"
)

// TestProcessorTime checks that the tables show each CPU time measurement once. They must also show the lowest and the highest ratio of a
// server's CPU time to the first server's.
func TestProcessorTime(t *testing.T) {
	t.Parallel()
	measured := func(s *server, load, list, commit, mixed float64) run {
		return run{server: s, Report: &bench.Report{Results: []bench.Result{
			{Operation: "table-load", Connections: 1, CPUMs: &load},
			{Operation: "table-list", Connections: 1, CPUMs: &list},
			{Operation: "append", Write: true, Connections: 1, CPUMs: &commit},
			{Operation: "mixed-read", Connections: 1, CPUMs: &mixed},
			{Operation: "mixed-write", Write: true, Connections: 1, CPUMs: &mixed},
		}}}
	}
	all := results{servers: []string{"rustberg", "3 nodes"}, connections: []int{1}, runs: []run{
		measured(&server{binary: rustbergBinary}, 2, 10, 1, 1),
		measured(&server{binary: thisBinary, nodes: 3}, 1, 1, 3, 9),
	}}
	page := all.markdown()
	for _, row := range []string{
		"| reads | 1 | 0.10 to 0.50 |", "| changes | 1 | 3.00 to 3.00 |",
		"| mixed | 1.00 | 9.00 |", "| 9.00 |",
	} {
		if got := strings.Count(page, row); got != 1 {
			t.Errorf("%q appears %d times, want once:\n%s", row, got, page)
		}
	}
}

// TestPlot checks that the plot is XML, and that its bars share one scale.
func TestPlot(t *testing.T) {
	t.Parallel()
	measured := func(s *server, p50, p99 float64) run {
		return run{server: s, Report: &bench.Report{Results: []bench.Result{
			{Operation: "append", Connections: 1, P50Ms: p50, P99Ms: p99}, {Operation: "append", Connections: 10, P50Ms: 500, P99Ms: 900},
		}}}
	}
	all := results{servers: []string{"rustberg", "3 nodes"}, connections: []int{1, 10}, runs: []run{
		measured(&server{binary: rustbergBinary}, 50, 100), measured(&server{binary: thisBinary, nodes: 3}, 20, 40),
	}}
	var plot struct {
		Bars []struct {
			Widths []struct {
				Pixels float64 `xml:"width,attr"`
			} `xml:"rect"`
			Text string `xml:"text"`
		} `xml:"g"`
	}
	if err := xml.Unmarshal([]byte(all.plot()), &plot); err != nil {
		t.Fatal(err)
	}
	if got, want := fmt.Sprint(plot.Bars), "[{[{245} {490}] 50.0 / 100.0 ms} {[{98} {196}] 20.0 / 40.0 ms}]"; got != want {
		t.Errorf("the bars are %s, want %s", got, want)
	}
}
