//go:build integration

package losses

import (
	"bytes"
	"context"
	"crypto/sha256"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/floeberg/floeberg/cluster"
	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
)

// responseTimeout is how long a ready node may take for a request, in virtual time. It is enough for some elections.
const responseTimeout = 5 * time.Second

// commits is a list of commit names. Each commit writes its own key.
type commits []string

// valueOf returns the value that a commit writes. The value is incompressible, so that the files have several blocks.
func valueOf(name string) []byte {
	value := make([]byte, 700)
	_, _ = rand.NewChaCha8(sha256.Sum256([]byte(name))).Read(value) // never fails
	return value
}

// commit proposes a commit through the node. It returns nil if the node acknowledges the commit.
func commit(n *cluster.Node, name string) error {
	ctx, cancel := context.WithTimeout(context.Background(), responseTimeout)
	defer cancel()
	result, err := n.Propose(ctx, &command.Transaction{Writes: []*command.Write{command.PutValue(state.WarehouseKey(name), valueOf(name))}})
	if err == nil && result.Outcome != command.Applied {
		err = fmt.Errorf("commit %s has outcome %d", name, result.Outcome)
	}
	return err
}

// read returns the commits in c that are visible on a node.
func (c commits) read(n *cluster.Node, consistency cluster.Consistency) (commits, error) {
	ctx, cancel := context.WithTimeout(context.Background(), responseTimeout)
	defer cancel()
	view, err := n.View(ctx, consistency, 0)
	if err != nil {
		return nil, err
	}
	defer view.Close()
	return c.in(view)
}

// in returns the commits in c that have the correct value in a state.
func (c commits) in(view *state.View) (found commits, err error) {
	for _, name := range c {
		value, ok, err := view.Get(state.WarehouseKey(name))
		if err != nil {
			return nil, err
		}
		if ok && bytes.Equal(value.Data, valueOf(name)) {
			found = append(found, name)
		}
	}
	return found, nil
}

// without returns the commits that are not among the others.
func (c commits) without(others commits) commits {
	return slices.DeleteFunc(slices.Clone(c), func(name string) bool { return slices.Contains(others, name) })
}
