// Package provenance finds the commits of other catalogs among a table's metadata files.
package provenance

import (
	"context"
	"iter"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/google/uuid"

	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/storage"
	"github.com/floeberg/floeberg/internal/storage/storepath"
)

// CommitTime is the longest time between the write of a metadata file and its commit.
const CommitTime = 10 * time.Minute

// IsMetadataFile reports whether a location has the name of a metadata file.
func IsMetadataFile(location string) bool {
	name := path.Base(location)
	return !strings.HasPrefix(name, ".") && (strings.HasSuffix(name, ".metadata.json") || strings.HasSuffix(name, ".metadata.json.gz"))
}

// Store is the part of an object store that List uses.
type Store interface {
	// List yields the objects below a directory.
	List(ctx context.Context, location string) iter.Seq2[storage.Object, error]
}

// List returns the metadata files that are in the same directory as the table's current metadata file, the highest version first.
func List(ctx context.Context, store Store, current string) (files []storage.Object, _ error) {
	for o, err := range store.List(ctx, current[:strings.LastIndexByte(current, '/')]) {
		if err != nil {
			return nil, err
		}
		if IsMetadataFile(o.Location) {
			files = append(files, o)
		}
	}
	slices.SortFunc(files, highestFirst)
	return files, nil
}

// History compares this catalog's sequence of a table's metadata files with a listing of the store.
type History struct {
	own    Own
	table  *iceberg.Table
	listed []storage.Object
	// current is the canonical location of the table's current metadata file. oldest is the version number of the
	// oldest file in the metadata log.
	current string
	oldest  int
	// next maps each file of the metadata log to the file that replaced it.
	next map[string]iceberg.MetadataLogEntry
}

// New returns the history of the table t. The parameter location names the table's current metadata file.
func New(own Own, t *iceberg.Table, location string, listed []storage.Object) *History {
	h := &History{own: own, table: t, oldest: t.OldestMetadataVersion(location), next: map[string]iceberg.MetadataLogEntry{}}
	h.listed = slices.SortedFunc(slices.Values(listed), highestFirst)
	h.current, _ = storepath.CanonicalObject(location) // ignore errors: such a location never appears in a listing
	next := iceberg.MetadataLogEntry{MetadataFile: location, TimestampMs: t.LastUpdatedMs()}
	for _, e := range slices.Backward(t.MetadataLog()) {
		file, _ := storepath.CanonicalObject(e.MetadataFile)
		h.next[file], next = next, e
	}
	return h
}

func version(o storage.Object) int {
	if name, _, _ := strings.Cut(path.Base(o.Location), "."); uuid.Validate(name) == nil { // A bare UUID may begin with digits.
		return -1
	}
	return iceberg.MetadataVersion(o.Location)
}

func highestFirst(a, b storage.Object) int { return version(b) - version(a) }

// Suspects returns the listed files that may be another catalog's commits and are worth reading, the newest first. It narrows the list
// as follows:
//
//   - It omits the files that this catalog has written for the table.
//   - For each other table of this catalog, it returns only the file with the highest version.
//   - It omits a file that is older than the metadata log, unless that file is the oldest one, another file has the same version, or
//     toDelete returns true for it. toDelete may be nil.
func (h *History) Suspects(toDelete func(storage.Object) bool) (suspects []storage.Object) {
	versions, seen := map[int]int{}, map[Mark]bool{}
	for _, o := range h.listed {
		versions[version(o)]++
	}
	for i, o := range h.listed {
		if _, logged := h.next[o.Location]; logged || o.Location == h.current || h.own.Wrote(o) {
			continue
		}
		n, mark := version(o), markIn(o.Location)
		isEarlier := n >= 0 && n < h.oldest && versions[n] == 1 && i < len(h.listed)-1
		if mark.Cluster == h.own.Mark.Cluster {
			if !seen[mark] {
				suspects, seen[mark] = append(suspects, o), true
			}
		} else if !isEarlier || (toDelete != nil && toDelete(o)) {
			suspects = append(suspects, o)
		}
	}
	slices.SortStableFunc(suspects, func(a, b storage.Object) int { return b.Modified.Compare(a.Modified) })
	return suspects
}

// IsOfTable reports whether the metadata in the parameter other belongs to this history's table. If that metadata has no UUID, as in old files
// of format 1, the result is true.
func (h *History) IsOfTable(other *iceberg.Table) bool {
	return other.UUID() == "" || strings.EqualFold(other.UUID(), h.table.UUID())
}

// IsForeign reports whether the metadata file o seems to be another catalog's commit to the table. The argument other is the parsed
// content of o; if it is nil, only the file name is used. The result is false for an earlier version of the table, and for a commit
// that failed before the table was registered in this catalog.
func (h *History) IsForeign(o storage.Object, other *iceberg.Table) bool {
	switch current := iceberg.MetadataVersion(h.current); {
	case other != nil && !h.IsOfTable(other), h.wasOverwritten(o):
		return false
	case current >= 0 && version(o) > current:
		return true
	case markIn(o.Location).Cluster == h.own.Mark.Cluster: // This cluster wrote the file, and a later register abandoned it.
		return false
	case other == nil || len(other.MetadataLog()) == 0:
		return false
	}
	log := other.MetadataLog()
	parent, _ := storepath.CanonicalObject(log[len(log)-1].MetadataFile)
	switch sibling, logged := h.next[parent]; {
	case parent == h.current:
		return true
	case !logged:
		return other.LastUpdatedMs() > h.table.LastUpdatedMs() || (h.oldest >= 0 && iceberg.MetadataVersion(parent) >= h.oldest)
	case other.LastUpdatedMs() > sibling.TimestampMs+CommitTime.Milliseconds(): // Written too long after sibling to be a failed commit.
		return true
	default: // If o were a failed commit of this catalog, its name would be marked like that of sibling.
		return h.own.IsMarked(sibling.MetadataFile) && h.lacksHeadOf(other)
	}
}

// lacksHeadOf looks at the current snapshot of the metadata in the parameter other. It reports whether this history's table lacks that
// snapshot, but contains the snapshot's parent.
func (h *History) lacksHeadOf(other *iceberg.Table) bool {
	id, ok := other.CurrentSnapshotID()
	head, _ := other.Snapshot(id)
	_, hasHead := h.table.Snapshot(id)
	_, hasParent := h.table.Snapshot(head.Parent())
	return ok && hasParent && !hasHead
}

// wasOverwritten reports whether a registration with overwrite has discarded the file o. This is the case if the registration replaced
// o, or a later version that descends from o, with an older file.
func (h *History) wasOverwritten(o storage.Object) bool {
	return slices.ContainsFunc(h.own.Overwritten, func(location string) bool {
		return slices.ContainsFunc(h.listed, func(last storage.Object) bool {
			return path.Base(last.Location) == path.Base(location) && version(o) <= version(last) &&
				(markIn(o.Location) == markIn(last.Location) || o.Modified.Before(last.Modified))
		})
	})
}
