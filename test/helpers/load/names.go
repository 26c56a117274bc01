package load

import (
	"fmt"
	"math/rand/v2"
	"sync"
)

// names is the set of names that workers create and drop. It is small, so that workers conflict. If a name's state becomes
// unknown, a new name replaces it, because a history with many unknown outcomes is slow to check.
type names struct {
	mu         sync.Mutex
	generation []int
}

func (n *names) reset(count int) { n.generation = make([]int, max(0, count)) }

// any returns a random name, or "" if there are none.
func (n *names) any() string {
	n.mu.Lock()
	defer n.mu.Unlock()
	if len(n.generation) == 0 {
		return ""
	}
	i := rand.IntN(len(n.generation))
	return fmt.Sprintf("x%d_%d", i, n.generation[i])
}

func (n *names) giveUp(name string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	for i, g := range n.generation {
		if name == fmt.Sprintf("x%d_%d", i, g) {
			n.generation[i]++
		}
	}
}
