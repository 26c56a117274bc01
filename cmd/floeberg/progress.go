package main

import (
	"fmt"
	"io"
	"os"
	"strings"
	"time"

	"github.com/mattn/go-isatty"
)

func isTerminal(stream any) bool {
	file, ok := stream.(*os.File)
	return ok && isatty.IsTerminal(file.Fd())
}

const barWidth = 30

// quietTime is the time without output after which any progress gets a line.
const quietTime = 10 * time.Second

// progress reports the progress of a long operation: with a bar on a terminal, else with
// a line for each phase and each 10 % of it.
type progress struct {
	w        io.Writer
	terminal bool
	phase    string
	tenth    int64
	printed  time.Time
}

func newProgress(w io.Writer) *progress {
	return &progress{w: w, terminal: isTerminal(w), printed: time.Now()}
}

// items reports progress on a number of items.
func (p *progress) items(what string, done, total int) {
	p.show("", fmt.Sprintf("%d of %d %s", done, total, what), int64(done), int64(total))
}

// bytes reports progress on a number of bytes; total is 0 if unknown.
func (p *progress) bytes(phase string, done, total int64) {
	if phase == "" {
		phase = "waiting"
	}
	text := phase
	if done > 0 {
		text += " " + sizeText(done)
	}
	if total > 0 {
		text += " of " + sizeText(total)
	}
	p.show(phase, text, done, total)
}

func (p *progress) show(phase, text string, done, total int64) {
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

// end removes the bar, because the result follows.
func (p *progress) end() {
	if p.terminal {
		fmt.Fprint(p.w, "\r\x1b[K")
	}
}
