//go:build integration

package losses

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/floeberg/floeberg/test/helpers/clustertest"
)

// These constants are parts of the error message with which a damaged node stops. Each constant identifies a repair that the message can
// advise.
const (
	rebuildState = "the state is rebuilt from the log"
	replaceNode  = "floeberg cluster remove"
)

// checkRefusal checks why a node has stopped. Only the victim may stop, and its message must name the damaged path and a
// repair.
func (tr *trial) checkRefusal(i int, reason error) {
	text := reason.Error()
	if i != tr.victim {
		tr.t.Fatalf("%s has lost nothing, but stops: %s", clustertest.ID(i), text)
	}
	tr.outcome = refused
	if !strings.Contains(text, tr.c.Dir(i)) {
		tr.t.Errorf("the refusal names no file: %s", text)
	}
	if !strings.Contains(text, rebuildState) && !strings.Contains(text, replaceNode) {
		tr.t.Fatalf("the refusal names no repair: %s", text)
	}
}

// repair follows the advice in the error with which the victim stopped. It does not wait for the nodes that are down:
// the advice must be safe at any time.
func (tr *trial) repair() {
	if strings.Contains(tr.refusal.Error(), rebuildState) {
		tr.refusal = nil
		must(tr.t, os.RemoveAll(filepath.Join(tr.c.Dir(tr.victim), "state")))
		tr.start(tr.victim)
		return
	}
	other := tr.c.Node(tr.from.third)
	if other == nil {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	if other.Remove(ctx, clustertest.ID(tr.victim)) == nil {
		tr.refusal = nil
		tr.startEmpty(tr.victim)
	}
}

// startEmpty starts a node with an empty data directory. The node counts as new, so the test forgets its earlier reads.
func (tr *trial) startEmpty(i int) {
	must(tr.t, os.RemoveAll(tr.c.Dir(i)))
	tr.shown[i] = nil
	tr.start(i)
}
