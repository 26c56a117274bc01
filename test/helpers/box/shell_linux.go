package box

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/floeberg/floeberg/test/helpers/await"
)

const (
	// awaitTimeout is the time limit of Await. The limit is generous, because its only purpose is to end a test that would hang.
	awaitTimeout = 5 * time.Minute
	// awaitPause is long, because each attempt starts processes.
	awaitPause = time.Second
)

// Shell runs bash scripts as root in a box. A script ends at the first command that fails.
// Commands that it starts in the background run until the box ends.
type Shell struct {
	box   *Box
	name  string
	enter []string // a command that runs its arguments in the namespaces
	dir   string
	env   []string
}

// With returns a shell that has more environment variables, each as NAME=VALUE.
func (s Shell) With(variables ...string) Shell {
	s.env = slices.Concat(s.env, variables)
	return s
}

// In returns a shell with another working directory.
func (s Shell) In(dir string) Shell {
	s.dir = s.absolute(dir)
	return s
}

func (s Shell) absolute(path string) string {
	if filepath.IsAbs(path) {
		return path
	}
	return filepath.Join(s.dir, path)
}

// commandLine returns the command line that starts bash in this shell's namespaces. The caller appends the script as the last argument.
func (s Shell) commandLine() []string {
	return slices.Concat(s.enter, []string{"env", "-i", "-C", s.dir}, s.env, []string{"bash", "-euo", "pipefail", "-c"})
}

// Command returns the command that runs a script.
func (s Shell) Command(script string) *exec.Cmd {
	args := append(s.commandLine(), script)
	cmd := exec.Command(args[0], args[1:]...)
	cmd.Dir = s.box.Dir
	return cmd
}

// Try runs a script, and returns its combined stdout and stderr without leading and trailing whitespace.
func (s Shell) Try(script string) (string, error) {
	// Collect the output in a file. With a pipe, Try would also wait for the commands that the script starts in the background.
	file, err := os.CreateTemp(s.box.path("tmp"), "output")
	if err != nil {
		return "", err
	}
	defer file.Close()
	cmd := s.Command(script)
	cmd.Stdout, cmd.Stderr = file, file
	errRun := cmd.Run()
	printed, err := os.ReadFile(file.Name())
	if err != nil {
		return "", err
	}
	out := strings.TrimSpace(string(printed))
	if errRun != nil {
		return out, fmt.Errorf("on %s: %s\n%w\n%s", s.name, script, errRun, out)
	}
	return out, nil
}

// Run is like Try, but an error fails the test.
func (s Shell) Run(script string) string {
	s.box.t.Helper()
	out, err := s.Try(script)
	s.box.check(err)
	return out
}

// Await repeats a script until it succeeds, and returns its last output.
func (s Shell) Await(what, script string) (out string) {
	s.box.t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), awaitTimeout)
	defer cancel()
	s.box.check(await.Check(ctx, what, func(context.Context) (err error) {
		out, err = s.Try(script)
		if err != nil {
			time.Sleep(awaitPause)
		}
		return err
	}))
	return out
}

// Start runs a script in the background. If the test fails, the end of the script's output appears in the test log.
func (s Shell) Start(name, script string) {
	s.box.t.Helper()
	log := s.box.path("logs", s.name+"-"+name+".log")
	s.Run(fmt.Sprintf("(\n%s\n) &>>%s &", script, quote(log)))
}

// Write replaces a file, and creates its directory if needed.
func (s Shell) Write(path, text string) {
	s.box.t.Helper()
	cmd := s.Command(quote("mkdir", "-p", filepath.Dir(path)) + "; cat >" + quote(path))
	cmd.Stdin = strings.NewReader(text)
	out, err := cmd.CombinedOutput()
	if err != nil {
		s.box.t.Fatalf("writing %s on %s: %v\n%s", path, s.name, err, out)
	}
}

// writeEntry writes a script that lets a developer enter this shell interactively.
func (s Shell) writeEntry() {
	s.box.t.Helper()
	s.box.writeExecutable(s.box.path("enter", s.name), quote(s.commandLine()...)+` "${*:-bash}"`)
}

// quote joins words into a command line that a shell does not expand.
func quote(words ...string) string {
	quoted := make([]string, len(words))
	for i, word := range words {
		quoted[i] = "'" + strings.ReplaceAll(word, "'", `'\''`) + "'"
	}
	return strings.Join(quoted, " ")
}
