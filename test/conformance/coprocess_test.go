//go:build engines

package conformance_test

import (
	"encoding/json"
	"errors"
	"os"
	"os/exec"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/floeberg/floeberg/test/helpers/cluster"
	"github.com/floeberg/floeberg/test/helpers/output"
	"github.com/floeberg/floeberg/test/helpers/process"
)

// coprocess is a child process that reads one JSON request per line. Its response is a list of strings, or a single string
// if the request failed.
type coprocess struct {
	name      string
	requests  *json.Encoder
	responses *json.Decoder
}

// startCommand runs a command until the test ends, and logs its output if the test fails.
func startCommand(t *testing.T, name string, cmd *exec.Cmd) {
	t.Helper()
	var printed output.Buffer
	if cmd.Stderr = &printed; cmd.Stdout == nil {
		cmd.Stdout = &printed
	}
	if err := process.Start(cmd); err != nil {
		t.Fatalf("starting %s: %v", name, err)
	}
	t.Cleanup(func() {
		// The errors only say that the process was killed, or had already exited.
		_, _ = cmd.Process.Kill(), cmd.Wait()
		if t.Failed() {
			t.Logf("%s printed:\n%s", name, printed.String())
		}
	})
}

func startCoprocess(t *testing.T, name string, cmd *exec.Cmd) *coprocess {
	t.Helper()
	in, errIn := cmd.StdinPipe()
	out, errOut := cmd.StdoutPipe()
	if err := errors.Join(errIn, errOut); err != nil {
		t.Fatal(err)
	}
	startCommand(t, name, cmd)
	return &coprocess{name: name, requests: json.NewEncoder(in), responses: json.NewDecoder(out)}
}

// ask sends a request and returns the response. An error fails the test.
func (p *coprocess) ask(t *testing.T, request any) []string {
	t.Helper()
	response, err := p.try(request)
	if err != nil {
		t.Fatalf("%s: %.200v: %v", p.name, request, err)
	}
	return response
}

// try sends a request and returns the response.
func (p *coprocess) try(request any) (response []string, err error) {
	var raw json.RawMessage
	if err := errors.Join(p.requests.Encode(request), p.responses.Decode(&raw)); err != nil {
		return nil, err
	}
	var failure string
	if json.Unmarshal(raw, &failure) == nil {
		return nil, errors.New(failure)
	}
	err = json.Unmarshal(raw, &response)
	return response, err
}

func startPython(t *testing.T, name, python string, args ...string) *coprocess {
	t.Helper()
	cmd := exec.Command(python, args...)
	cmd.Env = append(os.Environ(), "PYTHONDONTWRITEBYTECODE=1", "PYTHONPATH=steps", "TMPDIR="+t.TempDir())
	return startCoprocess(t, name, cmd)
}

// startDuckDB starts a DuckDB process that runs queries against the catalog "floeberg".
func startDuckDB(t *testing.T, url string) *coprocess {
	t.Helper()
	return startPython(t, "DuckDB", environment(t, "duckdb"), "duckdb/reader.py", snippet(t, "DuckDB", url, cluster.Key))
}

// startSpark starts a Spark session that runs queries against the catalog "floeberg".
func startSpark(t *testing.T, url string) *coprocess {
	t.Helper()
	spark := newSparkTools(t)
	session, err := json.Marshal(spark.session(t, properties(t, snippet(t, "Spark", url, cluster.Key))))
	if err != nil {
		t.Fatal(err)
	}
	return startPython(t, "Spark", spark.python, "spark/reader.py", string(session))
}

// expectRows compares rows in any order.
func expectRows(t *testing.T, what string, got, want []string) {
	t.Helper()
	if got, want = slices.Sorted(slices.Values(got)), slices.Sorted(slices.Values(want)); !slices.Equal(got, want) {
		t.Errorf("%s: %d rows, want %d (-want +got):\n%.2000s", what, len(got), len(want), cmp.Diff(want, got))
	}
}
