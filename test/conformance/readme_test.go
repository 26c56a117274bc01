//go:build engines

package conformance_test

import (
	"bytes"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/floeberg/floeberg/test/helpers/await"
	"github.com/floeberg/floeberg/test/helpers/cluster"
	"github.com/floeberg/floeberg/test/helpers/output"
	"github.com/floeberg/floeberg/test/helpers/port"
)

// TestReadme follows the README, starting at "make run". It runs the script that `floeberg dev` names, reads the demo's tables, and stops
// `floeberg dev` with Ctrl-C.
func TestReadme(t *testing.T) {
	t.Parallel()
	python := tool(t, "python.sh", "pyiceberg/requirements.txt", "duckdb/requirements.txt")
	steps := readmeSteps(t)
	if made, err := exec.Command("make", "-n", "-C", "../..", "run").Output(); err != nil || steps[0].text != "make run\n" || !bytes.Contains(made, []byte("\nbin/floeberg dev --demo\n")) {
		t.Fatalf("the README begins with %q, which runs %s, %v", steps[0].text, made, err)
	}
	binary, err := cluster.Binary()
	if err != nil {
		t.Fatal(err)
	}
	var out output.Buffer
	dev := exec.Command(binary, "dev", "--demo", "--port", fmt.Sprint(port.Row(t, 204)))
	dev.Stdout, dev.Stderr = &out, &out
	if err := dev.Start(); err != nil {
		t.Fatal(err)
	}
	ended := make(chan error, 1)
	go func() { ended <- dev.Wait() }()
	t.Cleanup(func() {
		// Ignore the error, which only means that the process has already ended.
		_ = dev.Process.Kill()
		if t.Failed() {
			t.Log(out.String())
		}
	})
	script := regexp.MustCompile(`(?m)^PyIceberg:  python (\S+)$`)
	pids := regexp.MustCompile(`kill -9 (\d+)`)
	await.True(t, "floeberg dev to start", func() bool { return strings.Contains(out.String(), "Ctrl-C stops") })
	snippet := script.FindStringSubmatch(out.String())
	if snippet == nil {
		t.Fatal("floeberg dev names no script")
	}
	followReadme(t, steps[1:], python, binary, &out)
	// Run the script twice, because users also run it more than once.
	for _, want := range []int{3, 6} {
		printed, err := exec.CommandContext(t.Context(), python, snippet[1]).CombinedOutput()
		if err != nil {
			t.Fatalf("the snippet: %v\n%s", err, printed)
		}
		if got := bytes.Count(printed, []byte("'id'")); got != want {
			t.Errorf("the snippet printed %d rows, want %d:\n%s", got, want, printed)
		}
	}
	exported := regexp.MustCompile(`FLOEBERG_ADDR=(\S+) FLOEBERG_KEY=(\S+)`).FindStringSubmatch(out.String())
	reader := exec.CommandContext(t.Context(), python, "duckdb/demo.py", exported[1], exported[2])
	reader.Env = append(os.Environ(), "PYTHONDONTWRITEBYTECODE=1", "PYTHONPATH=steps")
	if printed, err := reader.CombinedOutput(); err != nil {
		t.Errorf("reading the demo's tables: %v\n%s", err, printed)
	}
	if err := dev.Process.Signal(syscall.SIGINT); err != nil {
		t.Fatal(err)
	}
	select {
	case err := <-ended:
		if err != nil {
			t.Errorf("after Ctrl-C: %v", err)
		}
	case <-time.After(await.Timeout):
		t.Fatal("floeberg dev does not end after Ctrl-C")
	}
	for _, m := range pids.FindAllStringSubmatch(out.String(), -1) {
		if _, err := os.Stat(filepath.Join("/proc", m[1], "exe")); err == nil {
			t.Errorf("node %s still runs after Ctrl-C", m[1])
		}
	}
}

// paste is something that a reader of the README pastes into a terminal.
type paste struct {
	language string // "" if text is the prefix of a line or command that `floeberg dev` prints
	text     string
}

// readmeSteps returns the steps in the section "Try it".
func readmeSteps(t *testing.T) []paste {
	t.Helper()
	page, err := os.ReadFile("../../README.md")
	if err != nil {
		t.Fatal(err)
	}
	_, section, _ := strings.Cut(string(page), "\n## Try it\n")
	section, _, _ = strings.Cut(section, "\n## ")
	var steps []paste
	for _, m := range regexp.MustCompile("(?ms)^```(sh|python)\n(.*?)^```$|`([^`\n]+)…`").FindAllStringSubmatch(section, -1) {
		steps = append(steps, paste{language: m[1], text: m[2] + m[3]})
	}
	if len(steps) < 8 {
		t.Fatalf("the README has only these steps: %q", steps)
	}
	return steps
}

// followReadme pastes the steps into a shell. While Python runs in that shell, the steps go to a second shell. The
// packages that the steps install are already present.
func followReadme(t *testing.T, steps []paste, python, binary string, dev *output.Buffer) {
	t.Helper()
	folder, home := t.TempDir(), t.TempDir()
	installed := filepath.Dir(python)
	prepare := exec.Command("bash", "-euc", `
mkdir bin path
ln -s "$1" bin/floeberg
cat > path/python3 <<END
#!/bin/sh
# python3 -m venv FOLDER
mkdir -p "\$3/bin"
ln -s "$2/pip" "\$3/bin/pip"
printf '#!/bin/sh\nexec "$2/python" -i\n' > "\$3/bin/python"
chmod +x "\$3/bin/python"
END
chmod +x path/python3
for file in "$2"/../lib/python3*/site-packages/duckdb_extension_*/extensions/*/*.duckdb_extension; do
	to=$3/.duckdb/extensions/$(basename "$(dirname "$file")")/$("$2/python" -c 'import duckdb; print(duckdb.sql("PRAGMA platform").fetchone()[0])')
	mkdir -p "$to"
	ln -s "$file" "$to"
done
# INSTALL does nothing if the extension is there. Otherwise it would call DuckDB's server.
HOME=$3 "$2/python" -c 'import duckdb; duckdb.sql("SET autoinstall_known_extensions = false"); duckdb.sql("LOAD iceberg")'`, "prepare", binary, installed, home)
	prepare.Dir = folder
	if printed, err := prepare.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, printed)
	}

	var screen output.Buffer
	shell := exec.Command("bash")
	shell.Dir, shell.Stdout, shell.Stderr = folder, &screen, &screen
	shell.Env = append(os.Environ(), "HOME="+home, "PATH="+filepath.Join(folder, "path")+":"+os.Getenv("PATH"), "PIP_NO_INDEX=1")
	keyboard, err := shell.StdinPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := shell.Start(); err != nil {
		t.Fatal(err)
	}
	defer func() {
		keyboard.Close()
		if err := shell.Wait(); err != nil || t.Failed() || strings.Contains(screen.String(), "Traceback") {
			t.Errorf("following the README: %v\n%s", err, screen.String())
		}
	}()
	exported, inPython := "", false
	for i, s := range steps {
		began := time.Now()
		if s.language == "" {
			s.text = regexp.MustCompile(regexp.QuoteMeta(s.text)+`\S+( FLOEBERG_KEY=\S+)?`).FindString(dev.String()) + "\n"
		}
		if strings.HasPrefix(s.text, "export ") {
			exported = s.text
		}
		if inPython && s.language != "python" {
			terminal := exec.CommandContext(t.Context(), "bash", "-ec", exported+s.text)
			terminal.Dir, terminal.Env = folder, append(os.Environ(), "TMPDIR="+home)
			if printed, err := terminal.CombinedOutput(); err != nil {
				t.Fatalf("%s: %v\n%s", s.text, err, printed)
			}
			continue
		}
		done := fmt.Sprintf("step %d is done", i)
		switch {
		case s.language == "python":
			s.text += "print('step', " + fmt.Sprint(i) + ", 'is done')\n"
		case strings.HasSuffix(s.text, "/python\n"):
			done, inPython = ">>>", true
		default:
			s.text += "echo step " + fmt.Sprint(i) + " is done\n"
		}
		if _, err := io.WriteString(keyboard, s.text); err != nil {
			t.Fatal(err)
		}
		await.True(t, fmt.Sprintf("%q after %q", done, s.text), func() bool { return strings.Contains(screen.String(), done) })
		t.Logf("%s: %q", time.Since(began).Round(time.Millisecond), s.text)
	}
	for _, want := range []string{"growler", " 6 │"} {
		if !strings.Contains(screen.String(), want) {
			t.Errorf("%q was not printed", want)
		}
	}
}
