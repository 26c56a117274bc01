//go:build integration

package schedules

import (
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/floeberg/floeberg/test/helpers/output"
)

// journal records the steps and the violations of a schedule, and the log of its nodes.
type journal struct {
	began  time.Time
	log    output.Buffer
	logger *slog.Logger

	mu         sync.Mutex
	lines      []string
	violations int
}

func newJournal() *journal {
	j := &journal{began: time.Now()}
	j.logger = slog.New(slog.NewTextHandler(&j.log, nil))
	return j
}

func (j *journal) printf(format string, args ...any) {
	text := fmt.Sprintf(format, args...)
	j.logger.Info("SCHEDULE", "step", text)
	j.mu.Lock()
	defer j.mu.Unlock()
	j.lines = append(j.lines, fmt.Sprintf("%8.3f  %s", time.Since(j.began).Seconds(), text))
}

// step records a step, and counts its kind.
func (j *journal) step(kind, format string, args ...any) {
	totals.add(kind)
	j.printf("%s: %s", kind, fmt.Sprintf(format, args...))
}

// violation records that an invariant is broken. It logs only the first three violations, because later violations follow from those.
func (j *journal) violation(format string, args ...any) {
	j.mu.Lock()
	j.violations++
	early := j.violations <= 3
	j.mu.Unlock()
	if early {
		j.printf("VIOLATION: "+format, args...)
	}
}

func (j *journal) hasViolations() bool {
	j.mu.Lock()
	defer j.mu.Unlock()
	return j.violations > 0
}

func (j *journal) length() int {
	j.mu.Lock()
	defer j.mu.Unlock()
	return len(j.lines)
}

func (j *journal) schedule() string {
	j.mu.Lock()
	defer j.mu.Unlock()
	return strings.Join(j.lines, "\n")
}

func (j *journal) saveLog(seed uint64) (path string, err error) {
	file, err := os.CreateTemp(logDir, fmt.Sprintf("floeberg-schedule-%d-*.log", seed))
	if err != nil {
		return "", err
	}
	_, err = file.WriteString(j.log.String())
	return file.Name(), errors.Join(err, file.Close())
}

// totals counts the events of all schedules, to show what the search has reached.
var totals counts

type counts struct {
	mu sync.Mutex
	of map[string]int
}

func (c *counts) add(event string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.of == nil {
		c.of = make(map[string]int)
	}
	c.of[event]++
}

func (c *counts) String() string {
	c.mu.Lock()
	defer c.mu.Unlock()
	var b strings.Builder
	for _, event := range slices.Sorted(maps.Keys(c.of)) {
		fmt.Fprintf(&b, "%9d %s\n", c.of[event], event)
	}
	return b.String()
}
