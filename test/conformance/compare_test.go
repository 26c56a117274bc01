//go:build engines

package conformance_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"testing"

	"github.com/google/go-cmp/cmp"
)

// step is the result that a client saw in one step of a job.
type step struct {
	name string
	got  any
}

// UnmarshalJSON parses a JSON array with the step's name and its result.
func (s *step) UnmarshalJSON(raw []byte) error {
	pair := []any{&s.name, &s.got}
	if err := json.Unmarshal(raw, &pair); err != nil {
		return err
	}
	if len(pair) != 2 {
		return fmt.Errorf("a step has %d parts, want 2", len(pair))
	}
	return nil
}

// difference is a step in which floeberg differs from the reference server on purpose.
type difference struct {
	why string
	// want is floeberg's result, as JSON.
	want string
}

// runJob runs a Python script with a configuration file.
func runJob(t *testing.T, python, script string, config map[string]any) {
	t.Helper()
	raw, err := json.Marshal(config)
	if err != nil {
		t.Fatal(err)
	}
	file := filepath.Join(t.TempDir(), "config.json")
	if err := os.WriteFile(file, raw, 0o600); err != nil {
		t.Fatal(err)
	}
	cmd := exec.CommandContext(t.Context(), python, script, file)
	cmd.Env = append(os.Environ(), "PYTHONDONTWRITEBYTECODE=1", "PYTHONPATH=steps:spark:planning")
	printed, err := cmd.CombinedOutput()
	t.Logf("%s printed:\n%s", script, printed)
	if err != nil {
		// Put the exceptions on the first line, because the CI summary shows only the first line of a message.
		t.Fatalf("%s: %v: %s", script, err, bytes.Join(exceptionLine.FindAll(printed, 3), []byte("; ")))
	}
}

// exceptionLine matches the line of a Python or Java stack trace that has the message.
var exceptionLine = regexp.MustCompile(`(?m)^(: )?[\w.]*(Error|Exception)\b.*`)

// readSteps parses the output of a job: the steps for each catalog.
func readSteps(t *testing.T, file string) map[string][]step {
	t.Helper()
	raw, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	var steps map[string][]step
	if err := json.Unmarshal(raw, &steps); err != nil {
		t.Fatal(err)
	}
	return steps
}

// compare fails the test if a step's result differs from the reference server's, unless that difference is listed as
// expected. It also fails for a listed difference that no longer occurs.
func compare(t *testing.T, reference, floeberg []step, listed map[string]difference) {
	t.Helper()
	expected := byName(t, reference)
	for name, d := range listed {
		theirs, ok := expected[name]
		if !ok {
			t.Errorf("a difference is listed for %q, but there is no such step", name)
			continue
		}
		var ours any
		if err := json.Unmarshal([]byte(d.want), &ours); err != nil {
			t.Fatalf("the difference listed for %q: %v", name, err)
		}
		if cmp.Equal(theirs, ours) {
			t.Errorf("%s: listed as a difference (%s), but the reference server gives the same result", name, d.why)
		}
		expected[name] = ours
	}
	got := byName(t, floeberg)
	for _, s := range reference {
		if _, ok := got[s.name]; !ok {
			t.Errorf("%s was not reached with floeberg", s.name)
		}
	}
	for _, s := range floeberg {
		want, ok := expected[s.name]
		if !ok {
			t.Errorf("%s was reached with floeberg only: %v", s.name, s.got)
		} else if diff := cmp.Diff(want, s.got); diff != "" {
			// Put both values on the first line, because the CI summary shows only the first line of a message.
			t.Errorf("%s: got %.170s, want %.170s\n%s", s.name, fmt.Sprint(s.got), fmt.Sprint(want), diff)
		}
	}
	t.Logf("%d steps, %d of them listed as differences", len(expected), len(listed))
}

// byName returns the results of a job by step. It fails the test if there are no steps.
func byName(t *testing.T, steps []step) map[string]any {
	t.Helper()
	if len(steps) == 0 {
		t.Fatal("the job has no steps")
	}
	seen := map[string]any{}
	for _, s := range steps {
		if _, twice := seen[s.name]; twice {
			t.Errorf("two steps are called %q", s.name)
		}
		seen[s.name] = s.got
	}
	return seen
}
