package cli

import (
	"fmt"
	"io"
	"os"
	"strings"
	"time"

	"github.com/mattn/go-isatty"
)

// IsTerminal reports whether a stream is a terminal.
func IsTerminal(stream any) bool {
	file, ok := stream.(*os.File)
	return ok && isatty.IsTerminal(file.Fd())
}

const barWidth = 30

// quietTime is the time without output after which Show prints a line, even if the work has not advanced by another 10 %.
const quietTime = 10 * time.Second

// Progress reports the progress of a long operation. On a terminal it draws a bar. Otherwise it prints a line for each phase,
// and for each 10 % of a phase.
type Progress struct {
	w        io.Writer
	terminal bool
	phase    string
	tenth    int64
	printed  time.Time
}

// NewProgress returns a Progress that writes to w.
func NewProgress(w io.Writer) *Progress {
	return &Progress{w: w, terminal: IsTerminal(w), printed: time.Now()}
}

// Items reports progress on a number of items.
func (p *Progress) Items(what string, done, total int) {
	p.Show("", fmt.Sprintf("%d of %d %s", done, total, what), int64(done), int64(total))
}

// Bytes reports progress on a number of bytes; total is 0 if unknown.
func (p *Progress) Bytes(phase string, done, total int64) {
	if phase == "" {
		p.Status("waiting")
		return
	}
	text := phase
	if done > 0 {
		text += " " + SizeText(done)
	}
	if total > 0 {
		text += " of " + SizeText(total)
	}
	p.Show(phase, text, done, total)
}

// Status reports a state that has no progress of its own, such as "waiting". If w is not a terminal, Status prints it only after quietTime.
func (p *Progress) Status(text string) {
	p.Show(p.phase, text, 0, 0)
}

// Show updates the bar, or prints a line if w is not a terminal. total is 0 if it is unknown.
func (p *Progress) Show(phase, text string, done, total int64) {
	tenth := int64(0)
	if total > 0 {
		tenth = done * 10 / total
	}
	switch {
	case p.terminal && total > 0:
		filled := int(done * barWidth / total)
		fmt.Fprintf(p.w, "\r[%s%s] %s\x1b[K", strings.Repeat("#", filled), strings.Repeat(" ", barWidth-filled), text)
	case p.terminal:
		fmt.Fprintf(p.w, "\r%s\x1b[K", text)
	case phase != p.phase, tenth > p.tenth, time.Since(p.printed) >= quietTime:
		p.printed = time.Now()
		fmt.Fprintln(p.w, text)
	}
	p.phase, p.tenth = phase, tenth
}

// End removes the bar, because the result follows.
func (p *Progress) End() {
	if p.terminal {
		fmt.Fprint(p.w, "\r\x1b[K")
	}
}
