package apply

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"slices"
	"strings"
)

// planIDBytes is the length of a plan's id before its encoding.
const planIDBytes = 16

// id returns a hash of the plan's changes. The hash includes grants on tables that don't exist yet. So the id stays the same if
// such a table is created after a user has reviewed the plan.
func (p *plan) id() string {
	var lines []string
	for _, s := range p.steps {
		if s.Status != kept {
			lines = append(lines, fmt.Sprintf("%q %q", s.Section, cmp.Or(s.identity, s.Change)))
		}
	}
	slices.Sort(lines)
	sum := sha256.Sum256([]byte(strings.Join(lines, "\n")))
	return hex.EncodeToString(sum[:planIDBytes])
}

// checkID returns an error if the plan's id differs from expected. A plan without pending changes is always accepted.
func (p *plan) checkID(expected string) error {
	if len(p.with(pending)) == 0 || p.id() == strings.TrimSpace(expected) {
		return nil
	}
	return fmt.Errorf("nothing was changed, because this is not the expected plan %q: "+
		"the cluster, the files or --prune differ from its dry run; review the plan above, and pass its id to --expect", expected)
}
