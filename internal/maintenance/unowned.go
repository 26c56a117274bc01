package maintenance

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/catalog"
	"github.com/floeberg/floeberg/internal/claims"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/internal/tasks"
)

// An unowned prefix is a directory or file in the warehouse that belongs to no table or view. A listing tracks the sizes of at most
// maxListedPrefixes such prefixes, and stores the largest maxStoredPrefixes of them.
const maxListedPrefixes, maxStoredPrefixes = 100_000, 100

// ownedTree maps each directory of a table or view to true, and each ancestor of such a directory to false. Keys end in a slash.
type ownedTree map[string]bool

// readOwnedTree returns the directories of a warehouse's tables and views, including dropped tables that the catalog
// still knows.
func readOwnedTree(tx *catalog.Tx) (ownedTree, error) {
	tree, err := treeOfViews(tx)
	if err != nil {
		return nil, err
	}
	return tree, tx.EachTable(nil, func(t *catalog.StoredTable, _ *catalog.Dropped) error {
		tree.add(directoriesOf(t.Record)...)
		return nil
	})
}

func treeOfViews(tx *catalog.Tx) (ownedTree, error) {
	tree := ownedTree{}
	for e, err := range state.All[state.ViewEntry](tx.View, state.ViewsIn(tx.Warehouse.Name)) {
		if err != nil {
			return nil, ledger.Unreadable(err)
		}
		tree.add(e.Record.Location)
	}
	return tree, nil
}

func directoriesOf(t *state.Table) []string {
	all := []string{t.Location}
	for _, f := range t.Folders {
		all = append(all, f.Location)
	}
	return all
}

func (tree ownedTree) add(directories ...string) {
	for _, directory := range directories {
		tree[directory+"/"] = true
		tree.addAbove(directory)
	}
}

func (tree ownedTree) addAbove(directory string) {
	for i, c := range directory {
		if above := directory[:i+1]; c == '/' && !tree[above] {
			tree[above] = false
		}
	}
}

// unownedPrefix returns the prefix under which an unowned location is reported, or "" if the location is owned. The prefix is the
// location's topmost ancestor directory that has no owned directory inside. Directories directly below the root don't qualify,
// because they belong to namespaces. If no ancestor qualifies, the prefix is the location itself.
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

// measureUnowned lists the root of a warehouse, and stores the sizes of the prefixes that belong to no table of the catalog.
func (m Maintain) measureUnowned(ctx context.Context, attempt *tasks.Attempt, access *Access) error {
	found, left, err := m.listUnowned(ctx, attempt, access)
	if err != nil {
		found = &state.UnownedFiles{Problem: tasks.Shorten(err.Error(), maxMessageBytes)}
	} else if err := m.settle(ctx, attempt, left); err != nil {
		return err
	}
	return changeIn(ctx, attempt, m.Ledger, m.Catalog, attempt.Task.Warehouse, func(tx *catalog.Tx) error {
		found.MeasuredMs = tx.NowMs()
		return tx.Put(state.UnownedFilesKey(attempt.Task.Warehouse), found)
	})
}

// listUnowned lists the prefixes that no table owns. It omits the directories from which tables have added files.
func (m Maintain) listUnowned(ctx context.Context, attempt *tasks.Attempt, access *Access) (_ *state.UnownedFiles, left *claimListing, err error) {
	if err := m.search.beforeDeletion(ctx, attempt); err != nil {
		return nil, nil, err
	}
	var tree ownedTree
	var looksUnmounted bool
	err = readIn(ctx, m.Ledger, m.Catalog, ledger.Read{}, attempt.Task.Warehouse, func(tx *catalog.Tx) (err error) {
		if tree, err = readOwnedTree(tx); err == nil {
			looksUnmounted = len(tree) > 0
			left, err = readClaimListing(tx, access.Root, tree)
		}
		return err
	})
	if err != nil {
		return nil, nil, err
	}
	attempt.Progress(func(p *state.TaskProgress) { p.Step = "listing the files that belong to no table" })
	found, prefixes, probes := &state.UnownedFiles{}, map[string]*state.UnownedPrefix{}, access.Root+"/.floeberg-"
	for o, err := range access.Store.List(ctx, access.Root) {
		if err != nil {
			return nil, nil, err
		}
		if strings.HasPrefix(o.Location, probes) {
			continue
		}
		prefix := tree.unownedPrefix(access.Root, o.Location)
		claimed := left.count(o, prefix == "")
		if looksUnmounted = false; prefix == "" {
			continue
		}
		found.Files, found.Bytes = found.Files+1, found.Bytes+o.Size
		if p := prefixes[prefix]; p != nil {
			p.Files, p.Bytes, p.Claimed = p.Files+1, p.Bytes+o.Size, p.Claimed && claimed
		} else if len(prefixes) < maxListedPrefixes {
			prefixes[prefix] = &state.UnownedPrefix{Location: strings.ToValidUTF8(prefix, "\uFFFD"), Files: 1, Bytes: o.Size, Claimed: claimed}
		}
	}
	if looksUnmounted { // The store may be unmounted, so don't delete claims based on this listing.
		left = &claimListing{}
	}
	found.Prefixes = slices.SortedFunc(maps.Values(prefixes), func(a, b *state.UnownedPrefix) int {
		return cmp.Or(cmp.Compare(b.Bytes, a.Bytes), cmp.Compare(a.Location, b.Location))
	})[:min(len(prefixes), maxStoredPrefixes)]
	return found, left, nil
}

// Origin identifies the table that left files behind under an unowned prefix.
type Origin struct {
	Kind  string
	Claim *state.Claim
}

// The kinds of Origin. Leftovers are the files of a purged table, or those in an earlier directory of a table.
const (
	OriginLeftovers    = "leftovers"
	OriginPurging      = "purging"
	OriginDropped      = "dropped"
	OriginUnregistered = "unregistered"
	// originUsed means that a table has added files from the prefix since the listing. This kind is never reported.
	originUsed = "used"
)

// originOf returns the table that left files behind under prefix. If there are several, it chooses the one whose files
// are least safe to delete. If there is none, origin.Claim is nil.
func originOf(tx *catalog.Tx, prefix string) (origin Origin, _ error) {
	order := []string{OriginLeftovers, OriginPurging, OriginDropped, OriginUnregistered, originUsed}
	found, err := claims.Around(tx.View, claims.Indexed(tx.Warehouse.Root), strings.TrimSuffix(prefix, "/"))
	for _, c := range found {
		kind, err := originKind(tx.View, c)
		if err != nil {
			return origin, err
		}
		if slices.Index(order, kind) > slices.Index(order, origin.Kind) {
			origin = Origin{kind, c.Claim}
		}
	}
	return origin, err
}

// originKind returns the Origin.Kind for a claim, or "" if the claim is obsolete.
func originKind(v *state.View, c claims.Claim) (string, error) {
	if c.Kind != state.ClaimKind_CLAIM_KIND_LEFT {
		if stale, err := isStaleUse(v, c); err != nil || stale {
			return "", err
		}
		return originUsed, nil
	}
	switch tombstone, _, err := v.Tombstone(c.Warehouse, c.TableID); {
	case err != nil:
		return "", ledger.Unreadable(err)
	case tombstone == nil:
		return OriginLeftovers, nil
	case tombstone.External:
		return OriginUnregistered, nil
	default:
		if reclaimable, err := catalog.IsReclaimable(v, tombstone); err != nil || reclaimable {
			return OriginDropped, err
		}
		return OriginPurging, nil
	}
}

// readUnowned reads the stored list of unowned prefixes. If a table has appeared in a prefix since the listing began, readUnowned omits that
// prefix, because users delete the reported prefixes. It also omits the prefixes that a purge has emptied. u.Tables must contain all tables of
// the warehouse.
func (u *Usage) readUnowned(tx *catalog.Tx) error {
	rec, err := tx.View.UnownedFiles(tx.Warehouse.Name)
	if err != nil {
		return ledger.Unreadable(err)
	}
	if u.Unowned, u.Origins = rec, map[string]Origin{}; rec.Files == 0 {
		return nil
	}
	tree, err := treeOfViews(tx)
	if err != nil {
		return err
	}
	for _, t := range u.Tables {
		tree.add(t.directories...)
	}
	rec.Prefixes = slices.DeleteFunc(rec.Prefixes, func(p *state.UnownedPrefix) bool {
		if _, inTree := tree[p.Location]; !inTree && tree.unownedPrefix(tx.Warehouse.Root, p.Location) != "" {
			origin, failed := originOf(tx, p.Location)
			u.Origins[p.Location], err = origin, cmp.Or(err, failed)
			if emptied := p.Claimed && origin.Claim == nil; !emptied && origin.Kind != originUsed {
				return false
			}
		}
		rec.Files, rec.Bytes = rec.Files-p.Files, rec.Bytes-p.Bytes
		return true
	})
	return err
}
