package tables_test

import (
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/floeberg/floeberg/test/helpers/clitest"
)

var rewrite = flag.Bool("rewrite", false, "write what the commands print into testdata")

// volatileParts matches the parts of the output that differ between runs. Replacements within table columns keep the width.
var volatileParts = []struct {
	pattern *regexp.Regexp
	as      string
}{
	{regexp.MustCompile(`[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}`), "uuid-uuid-uuid-uuid-uuid-uuid-uuid-x"},
	{regexp.MustCompile(`\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d+)?Z`), "2026-01-02T03:04:05Z"},
	{regexp.MustCompile(`-[0-9a-f]{32}`), "-id"},
	{regexp.MustCompile(`(generation"?:? +)\d+`), "${1}5"},
}

func normalized(n *clitest.Node, text string) string {
	text = strings.ReplaceAll(text, n.Root, "/warehouse")
	for _, u := range volatileParts {
		text = u.pattern.ReplaceAllString(text, u.as)
	}
	return text
}

// Each file in testdata has command lines that begin with "$ ". A line is followed by its whole output, and by its exit
// code unless that is 0.
func TestTranscripts(t *testing.T) {
	t.Parallel()
	n := clitest.StartNode(t)
	n.CreateSampleTables(t)
	n.CreateSampleView(t)
	n.CreateDamagedTables(t)
	files, err := filepath.Glob("testdata/*.txt")
	if err != nil || len(files) == 0 {
		t.Fatalf("no transcripts: %v", err)
	}
	for _, file := range files {
		t.Run(filepath.Base(file), func(t *testing.T) {
			want, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			var got strings.Builder
			for line := range strings.Lines(string(want)) {
				args, ok := strings.CutPrefix(strings.TrimRight(line, "\n"), "$ floeberg ")
				if !ok {
					continue
				}
				code, stdout, stderr := n.Command(t, clitest.Words(args)...)
				fmt.Fprintf(&got, "%s%s%s", line, normalized(n, stdout), normalized(n, stderr))
				if code != clitest.ExitDone {
					fmt.Fprintf(&got, "exit code %d\n", code)
				}
				got.WriteString("\n")
			}
			if *rewrite {
				if err := os.WriteFile(file, []byte(got.String()), 0o644); err != nil {
					t.Fatal(err)
				}
				return
			}
			if diff := cmp.Diff(string(want), got.String()); diff != "" {
				t.Errorf("run with -rewrite if this is meant:\n%s", diff)
			}
		})
	}
}

func TestOutputAsJSON(t *testing.T) {
	t.Parallel()
	n := clitest.StartNode(t)
	n.CreateSampleTables(t)
	n.CreateSampleView(t)
	for _, args := range [][]string{
		{"namespace", "list"}, {"namespace", "list", "--recursive"}, {"namespace", "list", "empty"}, {"namespace", "show", "sales"},
		{"table", "list", `sales."eu.north"`}, {"table", "list", "empty"}, {"table", "show", `sales."eu.north".orders`},
		{"table", "list"}, {"search", "order"}, {"search", "nothing"},
		{"view", "list", "sales"}, {"view", "show", "sales.latest"}, {"warehouse", "list"}, {"warehouse", "show", "default"},
	} {
		code, stdout, stderr := n.Command(t, append(args, "--output", "json")...)
		var value any
		dec := json.NewDecoder(strings.NewReader(stdout))
		if err := dec.Decode(&value); err != nil || code != clitest.ExitDone || stderr != "" {
			t.Errorf("%v: exit code %d, %v, %q %q", args, code, err, stdout, stderr)
			continue
		}
		if dec.More() || value == nil {
			t.Errorf("%v: not one value: %q", args, stdout)
		}
		for _, name := range regexp.MustCompile(`(?m)^ *"([^"]*)":`).FindAllStringSubmatch(stdout, -1) {
			if !regexp.MustCompile(`^[a-z0-9_.-]+$`).MatchString(name[1]) {
				t.Errorf("%v: field %q", args, name[1])
			}
		}
	}
	_, stdout, _ := n.Command(t, "table", "show", `sales."eu.north".orders`, "--output", "json")
	var got struct {
		UUID            string
		CurrentSnapshot struct{ ID json.Number } `json:"current_snapshot"`
		Columns         []struct{ Name, Type string }
		PartitionSpec   []map[string]string `json:"partition_spec"`
		SnapshotCount   int                 `json:"snapshot_count"`
	}
	if err := json.Unmarshal([]byte(stdout), &got); err != nil {
		t.Fatal(err)
	}
	if len(got.UUID) != 36 || got.CurrentSnapshot.ID != "3051729675574597004" || len(got.Columns) != 4 || got.SnapshotCount != 1 {
		t.Errorf("got %+v", got)
	}
	if diff := cmp.Diff(map[string]string{"name": "at_day", "transform": "day", "source": "at"}, got.PartitionSpec[0]); diff != "" {
		t.Error(diff)
	}
}
