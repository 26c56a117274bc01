package metadata

import (
	"fmt"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/zeebo/xxh3"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/internal/storage"
)

// Mark identifies the table and the cluster that have written a metadata file. It is the first and the last digits of the UUID in the file's name:
// hashes of the table's id, which a restore keeps and a register does not, and of the cluster's id.
type Mark struct{ table, cluster string }

const markDigits, uuidLength = 8, 36

// MarkOf returns the mark of the files that this cluster writes for a table.
func MarkOf(v *state.View, tableID []byte) (Mark, error) {
	cluster, _, err := v.Cluster()
	if err != nil {
		return Mark{}, ledger.Unreadable(err)
	}
	return Mark{digitsOf(string(tableID)), digitsOf(cluster.GetId())}, nil
}

func digitsOf(id string) string { return fmt.Sprintf("%016x", xxh3.HashString(id))[:markDigits] }

// clusterMarks returns the digits of this cluster, and of those from which it was recovered or restored.
func clusterMarks(v *state.View) (marks []string, _ error) {
	cluster, restore, err := originOf(v)
	if err != nil {
		return nil, err
	}
	for _, id := range append([]string{cluster.GetId(), restore.GetClusterId()}, cluster.GetPredecessors()...) {
		marks = append(marks, digitsOf(id))
	}
	return marks, nil
}

// originOf returns the record of this cluster, and that of its last restore.
func originOf(v *state.View) (*state.Cluster, *state.Restore, error) {
	cluster, _, err := v.Cluster()
	if err != nil {
		return nil, nil, ledger.Unreadable(err)
	}
	restore, _, _, err := v.Restore()
	if err != nil {
		return nil, nil, ledger.Unreadable(err)
	}
	return cluster, restore, nil
}

// apply puts the mark into a random UUID.
func (m Mark) apply(uuid string) string {
	if len(uuid) != uuidLength {
		return uuid
	}
	return m.table + uuid[markDigits:uuidLength-markDigits] + m.cluster
}

// markIn returns the digits of a metadata file's name that would be its mark. They are random if another program has written it.
func markIn(location string) Mark {
	_, uuid, _ := strings.Cut(path.Base(location), "-")
	if len(uuid) < uuidLength {
		return Mark{}
	}
	return Mark{uuid[:markDigits], uuid[uuidLength-markDigits : uuidLength]}
}

// IsAsRegistered reports whether a table has certainly had no commit in this catalog. Older programs have not marked their files,
// so the file must also be older than the table's record.
func IsAsRegistered(v *state.View, rec *state.Table, file *iceberg.Table) (bool, error) {
	own, err := MarkOf(v, rec.Id)
	found := markIn(rec.MetadataLocation)
	isForeign := found.table != own.table && found.cluster != own.cluster
	return isForeign && rec.Origin == state.TableOrigin_TABLE_ORIGIN_REGISTERED && file.LastUpdatedMs() <= int64(rec.CreatedMs), err
}

// ownFiles recognizes the metadata files that this catalog has left behind: those of commits that failed, that a restore has
// removed, or that a register has overwritten.
type ownFiles struct {
	mark Mark
	// inherited is when this cluster took over the state of another one. The other cluster may still run, and later files may belong to it.
	inherited   time.Time
	overwritten []string
}

func ownFilesOf(v *state.View, rec *state.Table) (*ownFiles, error) {
	mark, err := MarkOf(v, rec.Id)
	if err != nil {
		return nil, err
	}
	cluster, restore, err := originOf(v)
	if err != nil {
		return nil, err
	}
	return &ownFiles{mark, state.Time(max(cluster.GetCreatedMs(), restore.GetStartedMs())), rec.Overwritten}, nil
}

// others returns the listed metadata files that are not this catalog's own.
func (own *ownFiles) others(listed []storage.Object) (locations []string) {
	replaced := slices.DeleteFunc(slices.Clone(listed), func(o storage.Object) bool {
		return !slices.ContainsFunc(own.overwritten, func(location string) bool { return path.Base(location) == path.Base(o.Location) })
	})
	for _, o := range listed {
		mark := markIn(o.Location)
		leadsTo := func(last storage.Object) bool {
			return iceberg.MetadataVersion(o.Location) <= iceberg.MetadataVersion(last.Location) && (mark == markIn(last.Location) || o.Modified.Before(last.Modified))
		}
		if mark != own.mark && (mark.table != own.mark.table || !o.Modified.Before(own.inherited)) && !slices.ContainsFunc(replaced, leadsTo) {
			locations = append(locations, o.Location)
		}
	}
	return locations
}

// maxOverwritten bounds the files in a table's record.
const maxOverwritten = 8

// Overwritten returns the field of that name for a table whose metadata file replaces that of another record.
func Overwritten(old, rec *state.Table) []string {
	if old.Uuid != rec.Uuid {
		return nil
	}
	files := slices.DeleteFunc(append(slices.Clone(old.Overwritten), old.MetadataLocation), func(location string) bool {
		return iceberg.MetadataVersion(location) <= iceberg.MetadataVersion(rec.MetadataLocation)
	})
	return files[max(0, len(files)-maxOverwritten):]
}
