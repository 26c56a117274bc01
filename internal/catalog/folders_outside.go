package catalog

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/floeberg/floeberg/internal/catalog/folders"
	"github.com/floeberg/floeberg/internal/catalog/metadata"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/ledger"
)

// searchTime limits the search for the files that lie outside a table's directories, so that a request gets its response in time.
const searchTime = 20 * time.Second

// WalkOutside calls visit for each file of the snapshots that lies outside the given directories. If a manifest list or manifest is
// itself outside, WalkOutside reads it only if the callback follow returns true. The result unreadable describes the first manifest
// list or manifest that can't be read.
type WalkOutside func(
	ctx context.Context, store metadata.Store, folders []string, snapshots []iceberg.Snapshot, follow func(file string) bool, visit func(file string),
) (unreadable string, err error)

// OutsideFiles describes the files of a table that lie outside of its folders.
type OutsideFiles struct {
	Folders []folders.Outside
	// Unreadable describes why a manifest list or a manifest could not be read, or is "".
	Unreadable string
	// Warning is set if the search is incomplete, or if the table would have more directories than a single vended credential is sure to cover.
	Warning string
}

// FindOutsideFiles searches the snapshots of a table for files outside of the table's directories. The search opens no manifest outside of
// those directories, because the caller is authorized only to read the table.
func (c *Catalog) FindOutsideFiles(ctx context.Context, read ledger.Read, warehouse string, id Identifier, may Permissions, walk WalkOutside) (*OutsideFiles, error) {
	if err := CheckIdentifier(id); err != nil {
		return nil, err
	}
	v, wh, err := c.view(ctx, read, warehouse)
	if err != nil {
		return nil, err
	}
	defer v.Close()
	e, err := tables.find(v, wh.Name, id)
	if err != nil {
		return nil, err
	}
	t, err := c.cache.Table(v, e.record.Id, e.revision)
	if err != nil {
		return nil, err
	}
	p := c.trial(v, wh).as(may)
	has, err := p.folders.Of(e.record, t.Paths())
	if err != nil {
		return nil, err
	}
	expected := slices.Clone(has)
	for _, directory := range e.record.Source.GetDirectories() {
		expected = append(expected, folders.Folder{Location: directory, Shared: true})
	}
	return p.searchOutside(ctx, t, has, p.foldersOf(id, e.record).Tally(expected), walk, func(string) bool { return false })
}

func (p *plan) searchOutside(
	ctx context.Context, t *iceberg.Table, has folders.Folders, tally *folders.Tally, walk WalkOutside, follow func(file string) bool,
) (*OutsideFiles, error) {
	named, err := t.Locations()
	if err != nil {
		return nil, metadata.Refusal(err)
	}
	for _, n := range named[len(t.Paths()):] {
		tally.Count(n.Location)
	}
	snapshots, err := distinctSnapshots(t)
	if err != nil {
		return nil, metadata.Refusal(err)
	}
	store, err := p.core.files.Store(ctx, p.wh.Name)
	if err != nil {
		return nil, err
	}
	limit := searchTime
	if deadline, ok := ctx.Deadline(); ok {
		limit = min(limit, time.Until(deadline)*3/4)
	}
	limited, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	out := &OutsideFiles{}
	var warnings, more []string
	if t.UsesEncryption() {
		snapshots, warnings = nil, []string{"the manifests were not searched for files outside of the table's directories: " + t.EncryptionReason()}
	}
	switch out.Unreadable, err = walk(limited, store, has.Own().Locations(), snapshots, follow, tally.Count); {
	case err == nil:
	case limited.Err() != nil && ctx.Err() == nil:
		warnings = append(warnings, fmt.Sprintf("the search for files outside of the table's directories ended after %s, before it had read all manifests", limit.Round(time.Second)))
	default:
		return nil, metadata.StoreFailed(err, "The manifests of the table can't be read")
	}
	out.Folders, more, err = tally.Folders()
	out.Warning = strings.Join(append(warnings, more...), "; ")
	return out, err
}

// distinctSnapshots returns the heads of a table's branches and tags, and then its other snapshots, the newest first. It omits a
// snapshot that is the parent of an append, because the append has all files of that snapshot.
func distinctSnapshots(t *iceberg.Table) ([]iceberg.Snapshot, error) {
	var others []iceberg.Snapshot
	heads, covered := t.Heads(), map[int64]bool{}
	for s, err := range t.AllSnapshots() {
		if err != nil {
			return nil, err
		}
		if others = append(others, s); s.Operation == "append" && s.ParentID != nil {
			covered[*s.ParentID] = true
		}
	}
	slices.Reverse(others)
	return append(heads, slices.DeleteFunc(others, func(s iceberg.Snapshot) bool { return covered[s.ID] })...), nil
}
