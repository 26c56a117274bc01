package main

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"

	"github.com/floeberg/floeberg/cmd/floeberg/bench"
)

// run is what one run has measured of a server.
type run struct {
	*server
	*bench.Report
	memory int // in bytes, after the run
}

// results has the results of all runs.
type results struct {
	servers     []string // their names
	connections []int
	runs        []run
}

// writeBenchmarks writes each result in the format that benchstat reads.
func (r *results) writeBenchmarks(w io.Writer) {
	for _, one := range r.runs {
		for _, res := range one.Results {
			if res.Requests == 0 {
				continue
			}
			fmt.Fprintf(w, "BenchmarkRequest/operation=%s/nodes=%d/connections=%d/program=%s %d %.0f ns/op", res.Operation, one.nodes, res.Connections, one.program, res.Requests, res.MeanMs*1e6)
			if res.CPUMs != nil {
				fmt.Fprintf(w, " %.0f cpu-ns/op", *res.CPUMs*1e6)
			}
			fmt.Fprintln(w)
		}
	}
}

// median returns the median of a figure in the runs of a server; ok is false for runs without it.
func (r *results) median(server, format string, figure func(one run) (value float64, ok bool)) string {
	var all []float64
	for _, one := range r.runs {
		if value, ok := figure(one); ok && one.name() == server {
			all = append(all, value)
		}
	}
	if len(all) == 0 {
		return "not possible"
	}
	slices.Sort(all)
	return fmt.Sprintf(format, (all[(len(all)-1)/2]+all[len(all)/2])/2)
}

// table is a table with one row for each operation.
type table struct {
	title, format string
	of            func(bench.Result) float64
	only          string // the operation that it is for; "" is all
}

var tables = []table{
	{"Processor time per request, in milliseconds, of all processes of a server", "%.3f", func(res bench.Result) float64 { return *cmp.Or(res.CPUMs, new(float64)) }, ""},
	{"Median response time, in milliseconds", "%.2f", func(res bench.Result) float64 { return res.P50Ms }, ""},
	{"Appends to one table per second", "%.0f", func(res bench.Result) float64 { return res.PerSecond }, "append-shared"},
}

// cell has one figure for each number of connections.
func (r *results) cell(server, operation string, t table) string {
	var all []string
	for _, n := range r.connections {
		all = append(all, r.median(server, t.format, func(one run) (float64, bool) {
			i := slices.IndexFunc(one.Results, func(res bench.Result) bool { return res.Operation == operation && res.Connections == n })
			if i < 0 {
				return 0, false
			}
			return t.of(one.Results[i]), true
		}))
	}
	return strings.Join(all, " / ")
}

// markdown returns all tables, with a column for each server.
func (r *results) markdown() string {
	var b strings.Builder
	row := func(name string, cell func(server string) string) {
		b.WriteString("| " + name)
		for _, s := range r.servers {
			b.WriteString(" | " + cell(s))
		}
		b.WriteString(" |\n")
	}
	begin := func(title string) {
		b.WriteString(title + ":\n\n")
		row("", func(server string) string { return server })
		row("---", func(string) string { return "---" })
	}
	for _, t := range tables {
		begin(t.title + ", with " + strings.Trim(strings.ReplaceAll(fmt.Sprint(r.connections), " ", " / "), "[]") + " connections")
		var done []string
		for _, res := range r.runs[0].Results {
			if !slices.Contains(done, res.Operation) && (t.only == "" || t.only == res.Operation) {
				done = append(done, res.Operation)
				row(res.Operation, func(server string) string { return r.cell(server, res.Operation, t) })
			}
		}
		b.WriteString("\n")
	}
	begin("The processes themselves")
	row("start until the first answer, in ms", func(server string) string {
		return r.median(server, "%.0f", func(one run) (float64, bool) { return float64(one.started.Milliseconds()), true })
	})
	row("memory after the run, in MB", func(server string) string {
		return r.median(server, "%.0f", func(one run) (float64, bool) { return float64(one.memory) / 1e6, true })
	})
	return b.String()
}

const sectionBegin, sectionEnd = "<!-- compare: begin -->\n", "<!-- compare: end -->\n"

// replaceSection replaces what a page has between two marks.
func replaceSection(page, section string) error {
	old, err := os.ReadFile(page)
	if err != nil {
		return err
	}
	before, rest, found := strings.Cut(string(old), sectionBegin)
	_, after, ended := strings.Cut(rest, sectionEnd)
	if !found || !ended {
		return errors.New(page + " lacks the marks of the section")
	}
	return os.WriteFile(page, []byte(before+sectionBegin+"\n"+section+"\n"+sectionEnd+after), 0o644)
}
