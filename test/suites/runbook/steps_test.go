//go:build faults

package runbook_test

import (
	"fmt"
	"strings"

	"github.com/floeberg/floeberg/test/helpers/await"
	"github.com/floeberg/floeberg/test/helpers/cluster"
	"github.com/floeberg/floeberg/test/helpers/manual"
)

// stopAtError makes a script fail with its first failing command.
const stopAtError = "set -euo pipefail\n"

// steps are the blocks of a manual section that the test has not pasted yet. The test takes the blocks in the order of the page, and chooses the
// machine for each block.
type steps struct {
	*machines
	blocks []manual.Block
}

// open returns the steps below a heading of a page.
func (m *machines) open(page, heading string) *steps {
	m.t.Helper()
	return &steps{m, manual.Blocks(m.t, page, "## "+heading)}
}

// next returns the next block. It fails the test unless the page says to run that block as the given user.
func (s *steps) next(user string) manual.Block {
	s.t.Helper()
	if len(s.blocks) == 0 {
		s.t.Fatal("the section has fewer blocks than the test knows")
	}
	b := s.blocks[0]
	s.blocks = s.blocks[1:]
	if !strings.Contains(strings.ToLower(b.Intro), "as "+user) {
		s.t.Fatalf("the page does not say that this runs as %s:\n%s", user, b.Text)
	}
	return b
}

// asRoot pastes the next block on the machines of some nodes, and returns the output of each.
func (s *steps) asRoot(on ...*cluster.Node) (printed []string) {
	s.t.Helper()
	b := s.next("root")
	for _, n := range on {
		printed = append(printed, s.paste(n, b))
	}
	return printed
}

// asAdmin pastes the next block on the administrator's machine.
func (s *steps) asAdmin() {
	s.t.Helper()
	s.paste(nil, s.next("admin"))
}

// finish repeats the last block until it prints that the emergency is over.
func (s *steps) finish() {
	s.t.Helper()
	b := s.next("admin")
	if len(s.blocks) > 0 || b.Prints == "" {
		s.t.Fatalf("want the last block, with its output, and got:\n%s", b.Text)
	}
	s.repeat(b)
}

// wantUnfinished waits until the section's last block fails. This block checks whether the emergency is over, so a failure before the repair shows
// that the check works.
func (s *steps) wantUnfinished() {
	s.t.Helper()
	b := s.blocks[len(s.blocks)-1]
	await.True(s.t, "this check to fail:\n"+b.Text, func() bool {
		_, err := s.try(nil, b)
		return err != nil
	})
}

func (m *machines) repeat(b manual.Block) {
	m.t.Helper()
	var printed string
	await.Success(m.t, "the output of the page", func() (err error) {
		printed, err = m.try(nil, b)
		return err
	})
	m.t.Logf("%s\n%s", strings.TrimSpace(b.Text), printed)
}

func (m *machines) paste(on *cluster.Node, b manual.Block) string {
	m.t.Helper()
	printed, err := m.try(on, b)
	check(m.t, err)
	m.t.Logf("%s%s", b.Text, printed)
	if m.again {
		// Run the block again without stopping at errors, as a terminal does. Its commands may be refused this time, but must do no harm.
		out, err := m.shell(on, b.Text)
		m.t.Logf("again: %v\n%s", err, out)
	}
	return printed
}

// try runs a block of commands from the manual. It returns an error if a command fails, or if the output lacks a line that the manual shows.
func (m *machines) try(on *cluster.Node, b manual.Block) (string, error) {
	m.t.Helper()
	printed, err := m.shell(on, stopAtError+b.Text)
	b.Prints = m.localize(on, b.Prints)
	if line := b.Missing(printed); err == nil && line != "" {
		err = fmt.Errorf("the output lacks %q", line)
	}
	if err != nil {
		return printed, fmt.Errorf("%w:\n%s%s", err, b.Text, printed)
	}
	return printed, nil
}

// awaitWarning waits until a node's status contains text. It also checks that docs/operations.md lists that text as a symptom.
func (m *machines) awaitWarning(n *cluster.Node, text string) {
	m.t.Helper()
	if !strings.Contains(manual.Page(m.t, "operations.md"), `"`+text+`"`) {
		m.t.Fatalf("docs/operations.md does not have the symptom %q", text)
	}
	await.Success(m.t, "the warning "+text, func() error {
		// Ignore the error, because "cluster status" exits with 1 in most emergencies.
		if out, _ := m.shell(nil, "floeberg cluster status --addr "+n.URL); !strings.Contains(strings.ToLower(out), strings.ToLower(text)) {
			return fmt.Errorf("the status is:\n%s", out)
		}
		return nil
	})
}
