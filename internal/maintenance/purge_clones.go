package maintenance

import (
	"slices"
	"strings"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/catalog"
	"github.com/floeberg/floeberg/internal/claims"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/internal/maintenance/reach"
)

// isCloneOf reports whether a claimant is a clone of the table with the given UUID. A table keeps its UUID if it is registered again.
func isCloneOf(c *catalog.Claimant, uuid string) bool {
	return c.IsClone && strings.EqualFold(c.Record.Source.Uuid, uuid)
}

// isBorrowed reports whether a path in a manifest lies in the directories of a clone's source, which may be nil.
func isBorrowed(source *state.CloneSource, location string) bool {
	file, err := reach.CanonicalUse(location)
	return err == nil && reach.Inside(source.GetDirectories(), file)
}

// awaitedClones returns the clones for which a purge task waits.
func (s *Schedule) awaitedClones(v *state.View, task *state.Task) ([]*catalog.Claimant, error) {
	if !claims.WaitsForClone(task) {
		return nil, nil
	}
	tombstone, _, err := v.Tombstone(task.Warehouse, task.GetPurge().TableId)
	if err != nil || tombstone == nil {
		return nil, err
	}
	tx, err := s.Catalog.Begin(&ledger.Plan{View: v}, task.Warehouse)
	if err != nil {
		return nil, err
	}
	source := tombstone.Dropped.GetTable()
	clones, err := tx.Clones(source)
	return slices.DeleteFunc(clones, func(c *catalog.Claimant) bool { return !isCloneOf(c, source.Uuid) }), err
}
