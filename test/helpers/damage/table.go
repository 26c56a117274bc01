package damage

import (
	"cmp"
	"flag"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"sync"
	"text/tabwriter"
)

// All is the flag -all-losses, which makes tests run every case. By default, they run a fixed sample that covers each file
// and each kind of damage.
var All = flag.Bool("all-losses", false, "run the whole table of losses")

// Table collects the outcomes of cases, to print them. The zero value is an empty table. It is safe for concurrent use.
type Table struct {
	mu       sync.Mutex
	outcomes map[string]map[string]string // by row and column
}

// Set records the outcome of a case.
func (t *Table) Set(row, column, outcome string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.outcomes == nil {
		t.outcomes = make(map[string]map[string]string)
	}
	if t.outcomes[row] == nil {
		t.outcomes[row] = make(map[string]string)
	}
	t.outcomes[row][column] = outcome
}

// String returns the table, and below it the number of cases with each outcome.
func (t *Table) String() string {
	t.mu.Lock()
	defer t.mu.Unlock()
	var columns []string
	for _, row := range t.outcomes {
		columns = slices.AppendSeq(columns, maps.Keys(row))
	}
	slices.Sort(columns)
	columns = slices.Compact(columns)

	var text strings.Builder
	counts := make(map[string]int)
	w := tabwriter.NewWriter(&text, 0, 0, 2, ' ', 0)
	fmt.Fprintf(w, "\n\t%s\n", strings.Join(columns, "\t"))
	for _, row := range slices.Sorted(maps.Keys(t.outcomes)) {
		cells := []string{row}
		for _, column := range columns {
			outcome := t.outcomes[row][column]
			cells = append(cells, cmp.Or(outcome, "-"))
			counts[outcome]++
		}
		fmt.Fprintln(w, strings.Join(cells, "\t"))
	}
	_ = w.Flush() // a strings.Builder never fails
	delete(counts, "")
	for _, outcome := range slices.Sorted(maps.Keys(counts)) {
		fmt.Fprintf(&text, "%s: %d\n", outcome, counts[outcome])
	}
	return text.String()
}

// numbers matches the parts of a file's name that differ from run to run.
var numbers = regexp.MustCompile(`[0-9][0-9-]*`)

// Names returns a subtest name for each loss. The names are the same in each run: numbers become "N", and slashes become
// colons. If several paths then have the same name, the later ones get a suffix such as "#2", as in
// "state:state-N:N.sst#2,empty".
func Names(losses []Loss) []string {
	names := make([]string, len(losses))
	paths := make(map[string][]string)
	for i, l := range losses {
		name := strings.ReplaceAll(numbers.ReplaceAllString(l.Path, "N"), "/", ":")
		if !slices.Contains(paths[name], l.Path) {
			paths[name] = append(paths[name], l.Path)
		}
		if n := slices.Index(paths[name], l.Path); n > 0 {
			name += fmt.Sprintf("#%d", n+1)
		}
		names[i] = name + "," + string(l.Kind)
	}
	return names
}

// Sample returns a deterministic subset of the losses that covers each path and each kind of damage.
func Sample(losses []Loss) (sample []Loss) {
	used := make(map[Kind]int)
	for len(losses) > 0 {
		n := 1
		for n < len(losses) && losses[n].Path == losses[0].Path {
			n++
		}
		// For this path, pick the kind of damage that is rarest in the sample so far. Also pick every kind that the sample still lacks.
		rarest := slices.MinFunc(losses[:n], func(a, b Loss) int { return used[a.Kind] - used[b.Kind] })
		for _, l := range losses[:n] {
			if l == rarest || used[l.Kind] == 0 {
				sample = append(sample, l)
				used[l.Kind]++
			}
		}
		losses = losses[n:]
	}
	return sample
}
