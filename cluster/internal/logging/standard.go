package logging

import (
	"bytes"
	"context"
	"log"
	"log/slog"
	"slices"
	"strings"
)

// lineWriter writes the lines of a standard logger to slog. The packages memberlist and net/http log through such a logger. Each line from
// memberlist begins with a level in brackets.
type lineWriter struct {
	to       *slog.Logger
	repeats  *Repeats
	expected []string // lines with one of these texts report no fault
}

// Write implements io.Writer.
func (w *lineWriter) Write(p []byte) (int, error) {
	line := string(bytes.TrimSpace(p))
	level := slog.LevelDebug
	for mark, l := range map[string]slog.Level{
		"[DEBUG] ": slog.LevelDebug, "[INFO] ": slog.LevelDebug,
		"[WARN] ": slog.LevelWarn, "[ERR] ": slog.LevelWarn, "[ERROR] ": slog.LevelWarn,
	} {
		if rest, ok := strings.CutPrefix(line, mark); ok {
			line, level = rest, l
			break
		}
	}
	if slices.ContainsFunc(w.expected, func(text string) bool { return strings.Contains(line, text) }) {
		level = slog.LevelDebug
	}
	if !w.to.Enabled(context.Background(), level) {
		return len(p), nil
	}
	var attrs []any
	if level >= slog.LevelWarn {
		// Two warnings count as the same kind if they have the same text before the first colon.
		kind, _, _ := strings.Cut(strings.TrimPrefix(line, "memberlist: "), ":")
		held, ok := w.repeats.Pass(kind)
		if !ok {
			return len(p), nil
		}
		if held > 0 {
			attrs = append(attrs, "repeated", held)
		}
	}
	w.to.Log(context.Background(), level, line, attrs...)
	return len(p), nil
}

// NewStandard returns a standard logger for a component. Lines that contain one of the expected texts are treated as harmless.
func NewStandard(to *slog.Logger, component string, expected ...string) *log.Logger {
	return log.New(&lineWriter{to: to.With("component", component), repeats: NewRepeats(), expected: expected}, "", 0)
}
