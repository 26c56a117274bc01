package maintenance

import (
	"context"
	"encoding/hex"
	"fmt"
	"slices"
	"strings"

	"github.com/floeberg/floeberg/internal/catalog"
)

const (
	// cloneBlocker is the code at the start of a state.Erasure.StoreBlocker that lists the ids of clones instead of a message. Their
	// names can change, and not every reader of the status may see them.
	cloneBlocker = "clones:"
	// waitsForClone is the blocker that every reader sees.
	waitsForClone = "a clone keeps files that may have deleted rows"
)

// findCloneBlocker returns the StoreBlocker for the clones that keep any of the given files, or "" if none does.
func (r *run) findCloneBlocker(ctx context.Context, files []string) (string, error) {
	if len(files) == 0 {
		return "", nil
	}
	var clones []*catalog.Claimant
	err := r.read(ctx, func(m *maintained) (err error) {
		clones, err = m.tx.Clones(m.Record)
		return err
	})
	if err != nil {
		return "", err
	}
	var ids []string
	for _, clone := range clones {
		one := newClaimants(r.search, r.attempt, r.input.TableId)
		walked, err := one.read(ctx, clone, clone.Record.Source.Directories)
		if isInterruption(ctx, err) {
			return "", err
		}
		if err != nil || walked.incomplete || slices.ContainsFunc(files, one.reach) {
			ids = append(ids, hex.EncodeToString(clone.Record.Id))
		}
	}
	if len(ids) == 0 {
		return "", nil
	}
	return cloneBlocker + strings.Join(ids, ","), nil
}

// storeBlocker returns the result of the last listing of the store: either a message, or the clones that it has found and that still keep files.
func (m *maintained) storeBlocker() (message string, _ []*catalog.Claimant, _ error) {
	stored := m.schedule.Erasure.GetStoreBlocker()
	ids, listsClones := strings.CutPrefix(stored, cloneBlocker)
	if !listsClones {
		return stored, nil, nil
	}
	clones, err := m.tx.Clones(m.Record)
	return "", slices.DeleteFunc(clones, func(c *catalog.Claimant) bool { return !strings.Contains(ids, hex.EncodeToString(c.Record.Id)) }), err
}

// NameClones returns the text to append to a blocker. It names some of the clones, each with the command that ends it.
func NameClones(clones []*catalog.Claimant) (text string) {
	for _, clone := range clones[:min(len(clones), maxNamed)] {
		text += fmt.Sprintf("; if nobody needs the clone %s in warehouse %s, run %s", clone.Version().Names[0].Path, clone.Warehouse, clone.PurgeCommand())
	}
	if len(clones) > maxNamed {
		text += fmt.Sprintf("; other clones: %d", len(clones)-maxNamed)
	}
	return text
}
