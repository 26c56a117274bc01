//go:build engines

package conformance_test

import (
	"bufio"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
)

var siteDir = flag.String("site", "", "TestInstall only starts empty machines, and creates this directory with scripts that enter them")

// serveByHand leaves the installation running for manual testing, as test/README.md describes.
func (s *installation) serveByHand(dir string) {
	s.t.Helper()
	s.check(os.Mkdir(dir, 0o700))
	defer os.RemoveAll(dir)
	script := func(name string, words []string) {
		text := "#!/bin/sh\nexec"
		for _, word := range words {
			text += " '" + strings.ReplaceAll(word, "'", `'\''`) + "'"
		}
		s.check(os.WriteFile(filepath.Join(dir, name), []byte(text+` "$@"`+"\n"), 0o700))
	}
	open := func(host int) {
		s.uploadInput(s.machines[host])
		script(s.machines[host].Name, s.machines[host].Shell().Args)
	}
	// Delete a machine's script at power-off: it contains a process id, which another process may reuse.
	powerOff := func(host int) {
		if m := s.machines[host]; m != nil {
			s.check(os.RemoveAll(filepath.Join(dir, m.Name)))
			m.PowerOff()
		}
	}
	s.startMachine(3)
	for host := range s.machines {
		open(host)
	}
	shell := s.command(`exec bash "$@"`)
	script("workstation", slices.Concat([]string{"env", "-i", "-C", shell.Dir}, shell.Env, shell.Args))

	s.check(syscall.Mkfifo(filepath.Join(dir, "control"), 0o600))
	control, err := os.OpenFile(filepath.Join(dir, "control"), os.O_RDWR, 0)
	s.check(err)
	defer control.Close()
	usage := "Write one of these to " + control.Name() + ": cut N, heal, off N, on N, new N, stop"
	fmt.Printf("Enter the machines with the scripts in %s. On node1, run:\n%s\n%s\n", dir, s.initCommand(storeCAFlag), usage)
	for lines := bufio.NewScanner(control); lines.Scan() && lines.Text() != "stop"; {
		verb, number, _ := strings.Cut(lines.Text(), " ")
		n, err := strconv.Atoi(number)
		switch host := n - 1; {
		case verb == "heal":
			s.network.Heal()
		case err != nil || host < 0 || host >= workstation:
			fmt.Println(usage)
		case verb == "cut":
			s.network.Isolate(host)
		case verb == "off":
			powerOff(host)
		case verb == "on" && s.machines[host] != nil:
			powerOff(host)
			s.machines[host].PowerOn()
			open(host)
		case verb == "new":
			powerOff(host)
			s.startMachine(host)
			open(host)
		default:
			fmt.Println(usage)
		}
	}
}
