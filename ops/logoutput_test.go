package ops_test

import (
	"bytes"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/floeberg/floeberg/ops"
)

// heldOutput is a log destination that blocks each write until the test releases it.
type heldOutput struct {
	open  chan struct{}
	lines []string
}

func (h *heldOutput) Write(line []byte) (int, error) {
	<-h.open
	h.lines = append(h.lines, string(bytes.TrimSpace(line)))
	return len(line), nil
}

func TestLogOutputThatHangs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const lines = 3000
		held, dropped := &heldOutput{open: make(chan struct{})}, 0
		out := &ops.LogOutput{To: held, Dropped: func(n int) { dropped += n }}
		write := func(i int) {
			if _, err := fmt.Fprintf(out, "%1000d\n", i); err != nil {
				t.Fatal(err)
			}
		}
		began := time.Now()
		for i := range lines {
			write(i)
		}
		if took := time.Since(began); took > time.Second {
			t.Errorf("logging took %s", took)
		}
		close(held.open)
		synctest.Wait()
		if dropped == 0 || len(held.lines) < 1000 || len(held.lines)+dropped != lines {
			t.Errorf("%d lines were written and %d dropped, of %d", len(held.lines), dropped, lines)
		}
		for i, line := range held.lines {
			if line != fmt.Sprint(i) {
				t.Fatalf("line %d is %s", i, line)
			}
		}
		write(-1)
		if last := held.lines[len(held.lines)-1]; last != "-1" {
			t.Errorf("Write returned before the line was written: the last is %s", last)
		}
	})
}
