//go:build faults

package runbook_test

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/floeberg/floeberg/test/helpers/await"
	"github.com/floeberg/floeberg/test/helpers/cluster"
	"github.com/floeberg/floeberg/test/helpers/trial"
)

// callSystemd defines a shell function that replaces systemctl. The function passes its arguments to the test, and waits for the test's
// response.
const callSystemd = `systemctl() { echo "$*" >&3; read -r _ <&4; }` + "\n"

// shell runs a script as root and returns its output. If the argument "on" is a node, the script runs on that node's machine, without an API key.
// If "on" is nil, the script runs on the administrator's machine, which has an API key but no data directory.
func (m *machines) shell(on *cluster.Node, script string) (string, error) {
	m.t.Helper()
	calls, callsOfShell, err := os.Pipe()
	check(m.t, err)
	defer calls.Close()
	shellOutput, responses, err := os.Pipe()
	check(m.t, err)
	defer responses.Close()

	var out strings.Builder
	cmd := exec.CommandContext(trial.Context(m.t), "bash", "-c", callSystemd+m.localize(on, script))
	cmd.Dir, cmd.Stdout, cmd.Stderr, cmd.ExtraFiles = m.dir, &out, &out, []*os.File{callsOfShell, shellOutput}
	cmd.Env = []string{"PATH=" + m.dir + ":" + os.Getenv("PATH")}
	if on == nil {
		cmd.Env = append(cmd.Env, "FLOEBERG_ADDR="+strings.Join(urlsOf(m.called), ","), "FLOEBERG_KEY="+cluster.Key)
	}
	check(m.t, errors.Join(cmd.Start(), callsOfShell.Close(), shellOutput.Close()))
	for lines := bufio.NewScanner(calls); lines.Scan(); {
		check(m.t, m.systemctl(on, lines.Text()))
		fmt.Fprintln(responses)
	}
	err = cmd.Wait()
	return out.String(), err
}

// systemctl takes the place of systemd on the machine of a node. It does not restart a node that fails.
func (m *machines) systemctl(n *cluster.Node, args string) error {
	if n == nil {
		return fmt.Errorf("systemctl %s: the administrator's machine has no node", args)
	}
	if n.PID() != 0 && !n.Running() {
		if _, err := n.Exit(trial.Context(m.t)); err != nil {
			return err
		}
	}
	switch args {
	case "start floeberg":
		if n.Running() {
			return nil
		}
		return m.startAndAwaitLock(n)
	case "stop floeberg":
		if !n.Running() {
			return nil
		}
		// If a node is still starting, SIGTERM kills it instead of stopping it cleanly. The real systemctl does not treat that as a failure.
		if err := n.Term(await.Timeout); !errors.As(err, new(*exec.ExitError)) {
			return err
		}
		return nil
	case "restart floeberg":
		return errors.Join(m.systemctl(n, "stop floeberg"), n.Start())
	}
	return fmt.Errorf("the test does not know systemctl %s", args)
}

// startAndAwaitLock starts a node, and waits until it has locked its data directory or has ended. Otherwise the next command could take the lock
// first. The node would then exit, and unlike systemd the test would not restart it.
func (m *machines) startAndAwaitLock(n *cluster.Node) error {
	if err := n.Start(); err != nil {
		return err
	}
	return await.Check(trial.Context(m.t), n.ID+" to lock its data directory", func(context.Context) error {
		holder, _ := os.ReadFile(filepath.Join(n.Dir, "lock"))
		if n.Running() && strings.TrimSpace(string(holder)) != strconv.Itoa(n.PID()) {
			return fmt.Errorf("the lock file has %q", holder)
		}
		return nil
	})
}

// mustRun runs a script of the test on the administrator's machine, and returns its output.
func (m *machines) mustRun(script string) string {
	m.t.Helper()
	out, err := m.shell(nil, script)
	check(m.t, says(out, err))
	return out
}

// says adds a script's output to the script's error. If err is nil, says returns nil.
func says(out string, err error) error {
	if err != nil {
		return fmt.Errorf("%w:\n%s", err, out)
	}
	return nil
}
