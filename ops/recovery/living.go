package recovery

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/floeberg/floeberg/cluster"
)

// livingTimeout is how long other members have to respond.
const livingTimeout = 4 * time.Second

// CheckMajority returns ErrRefused if a quorum of the voters responds without this node. The cluster is then still
// running, and a recovery would cause a split brain.
func (r *Recovery) CheckMajority(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, livingTimeout)
	defer cancel()
	var (
		voters int
		mu     sync.Mutex
		living []string
		calls  sync.WaitGroup
	)
	for _, m := range r.Folder.Members {
		if m.NonVoter {
			continue
		}
		voters++
		if m.ID == r.Folder.NodeID {
			continue
		}
		calls.Go(func() {
			if !cluster.Reachable(ctx, m.Address) {
				return
			}
			mu.Lock()
			defer mu.Unlock()
			living = append(living, m.ID)
		})
	}
	calls.Wait()
	if len(living) < voters/2+1 {
		return nil
	}
	slices.Sort(living)
	return fmt.Errorf("%w: %s are running, which is a quorum of the cluster; start this node with its data to join them, or recover it with --force",
		ErrRefused, strings.Join(living, " and "))
}
