package maintenance

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/catalog"
	"github.com/floeberg/floeberg/internal/claims"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/internal/tasks"
)

// A listing counts up to maxListedPrefixes separately, and the largest maxStoredPrefixes are stored.
const maxListedPrefixes, maxStoredPrefixes = 100_000, 100

// ownedTree is true for the directories of tables and views, and false for the directories above them. Its keys end in a slash.
type ownedTree map[string]bool

// readOwnedTree includes the dropped tables that the catalog still knows.
func readOwnedTree(tx *catalog.Tx) (ownedTree, error) {
	tree := ownedTree{}
	for e, err := range state.All[state.ViewEntry](tx.View, state.ViewsIn(tx.Warehouse.Name)) {
		if err != nil {
			return nil, ledger.Unreadable(err)
		}
		tree.add(e.Record.Location)
	}
	return tree, tx.EachTable(nil, catalog.Unfiltered, func(t *catalog.StoredTable, _ *catalog.Dropped) error {
		tree.add(t.Record.Location)
		for _, f := range t.Record.Folders {
			tree.add(f.Location)
		}
		return nil
	})
}

func (tree ownedTree) add(directory string) {
	tree[directory+"/"] = true
	for i, c := range directory {
		if above := directory[:i+1]; c == '/' && !tree[above] {
			tree[above] = false
		}
	}
}

// unownedPrefix returns the highest directory of a location that contains no owned one, or else the location itself. It passes
// over the first level below the root, which has the namespaces. It returns "" for an owned location.
func (tree ownedTree) unownedPrefix(root, location string) string {
	for i, depth := len(root), 0; i < len(location); i++ {
		if location[i] != '/' {
			continue
		}
		switch owned, inTree := tree[location[:i+1]]; {
		case owned:
			return ""
		case !inTree && depth > 1:
			return location[:i+1]
		}
		depth++
	}
	return location
}

// measureUnowned lists the root of a warehouse, and stores the sizes of the prefixes that belong to no table.
func (m Maintain) measureUnowned(ctx context.Context, attempt *tasks.Attempt, access *Access) error {
	warehouse := attempt.Task.Warehouse
	var tree ownedTree
	err := readIn(ctx, m.Ledger, m.Catalog, ledger.Read{}, warehouse, func(tx *catalog.Tx) (err error) {
		if tx.View.CommandVersion >= command.HoldsVersion { // An older node would not delete the record with its warehouse.
			tree, err = readOwnedTree(tx)
		}
		return err
	})
	if err != nil || tree == nil {
		return err
	}
	found := m.listUnowned(ctx, attempt, access, tree)
	return attempt.Guard(ctx, func(ctx context.Context) error {
		key := state.UnownedFilesKey(warehouse)
		_, err := m.Ledger.Transact(ctx, ledger.Change{}.On(key), func(_ context.Context, p *ledger.Plan) error {
			tx, err := m.Catalog.Begin(p, warehouse)
			if err != nil {
				return err
			}
			found.MeasuredMs = tx.NowMs()
			p.Require(command.KeyPresent(state.WarehouseKey(warehouse)))
			return p.Put(key, found)
		})
		return err
	})
}

// listUnowned also leaves out the directories from which tables have added files.
func (m Maintain) listUnowned(ctx context.Context, attempt *tasks.Attempt, access *Access, tree ownedTree) *state.UnownedFiles {
	err := m.search.run(ctx, attempt)
	if err == nil {
		err = readIn(ctx, m.Ledger, m.Catalog, ledger.Read{}, attempt.Task.Warehouse, func(tx *catalog.Tx) error {
			all, err := claims.In(tx.View, state.ClaimsBelow(access.Root))
			for _, c := range all {
				if c.Kind != state.ClaimKind_CLAIM_KIND_LEFT {
					tree.add(c.Directory)
				}
			}
			return err
		})
	}
	if err != nil {
		return &state.UnownedFiles{Problem: tasks.Shorten(err.Error(), maxMessageBytes)}
	}
	attempt.Progress(func(p *state.TaskProgress) { p.Step = "listing the files that belong to no table" })
	found, prefixes, probes := &state.UnownedFiles{}, map[string]*state.UnownedPrefix{}, access.Root+"/.floeberg-"
	for o, err := range access.Store.List(ctx, access.Root) {
		if err != nil {
			return &state.UnownedFiles{Problem: tasks.Shorten(err.Error(), maxMessageBytes)}
		}
		prefix := tree.unownedPrefix(access.Root, o.Location)
		if prefix == "" || strings.HasPrefix(prefix, probes) {
			continue
		}
		found.Files, found.Bytes = found.Files+1, found.Bytes+o.Size
		if p := prefixes[prefix]; p != nil {
			p.Files, p.Bytes = p.Files+1, p.Bytes+o.Size
		} else if len(prefixes) < maxListedPrefixes {
			prefixes[prefix] = &state.UnownedPrefix{Location: strings.ToValidUTF8(prefix, "\uFFFD"), Files: 1, Bytes: o.Size}
		}
	}
	found.Prefixes = slices.SortedFunc(maps.Values(prefixes), func(a, b *state.UnownedPrefix) int {
		return cmp.Or(cmp.Compare(b.Bytes, a.Bytes), cmp.Compare(a.Location, b.Location))
	})[:min(len(prefixes), maxStoredPrefixes)]
	return found
}

// readUnowned leaves out the prefixes in which a table has appeared since the listing began, because users delete the reported prefixes.
func readUnowned(tx *catalog.Tx) (*state.UnownedFiles, error) {
	rec, err := tx.View.UnownedFiles(tx.Warehouse.Name)
	if err != nil {
		return nil, ledger.Unreadable(err)
	}
	if rec.Files == 0 {
		return rec, nil
	}
	tree, err := readOwnedTree(tx)
	if err != nil {
		return nil, err
	}
	rec.Prefixes = slices.DeleteFunc(rec.Prefixes, func(p *state.UnownedPrefix) bool {
		if _, inTree := tree[p.Location]; !inTree && tree.unownedPrefix(tx.Warehouse.Root, p.Location) != "" {
			return false
		}
		rec.Files, rec.Bytes = rec.Files-p.Files, rec.Bytes-p.Bytes
		return true
	})
	return rec, nil
}
