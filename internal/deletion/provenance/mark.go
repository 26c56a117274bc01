package provenance

import (
	"fmt"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/zeebo/xxh3"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/storage"
)

// Mark identifies the cluster that has written a metadata file, and the table that the file belongs to. The file's name contains a UUID. The
// first digits of the UUID are a hash of the table's id, and the last digits are a hash of the cluster's id. A restore keeps the table's id; a
// registration assigns a new one.
type Mark struct {
	Table   string `json:"Table"`
	Cluster string `json:"Cluster"`
}

const markDigits, uuidLength = 8, 36

// MarkOf returns the mark of the files that this cluster writes for a table.
func MarkOf(v *state.View, tableID []byte) (Mark, error) {
	cluster, _, err := v.Cluster()
	return Mark{digitsOf(string(tableID)), digitsOf(cluster.GetId())}, err
}

func digitsOf(id string) string { return fmt.Sprintf("%016x", xxh3.HashString(id))[:markDigits] }

// Apply puts the mark into a random UUID.
func (m Mark) Apply(uuid string) string {
	if len(uuid) != uuidLength {
		return uuid
	}
	return m.Table + uuid[markDigits:uuidLength-markDigits] + m.Cluster
}

// markIn extracts the mark from the name of a metadata file. For a file that another catalog has written, the result
// matches no real mark.
func markIn(location string) Mark {
	_, uuid, _ := strings.Cut(path.Base(location), "-")
	if len(uuid) < uuidLength {
		return Mark{location, location}
	}
	return Mark{uuid[:markDigits], uuid[uuidLength-markDigits : uuidLength]}
}

// Own recognizes the metadata files that this catalog has written for a table. It goes by the file names. A node sends an Own to its workers.
type Own struct {
	Mark Mark `json:"Mark"`
	// Clusters lists the Mark.Cluster values of this cluster, and of the clusters from which it was recovered or
	// restored.
	Clusters []string `json:"Clusters"`
	// Inherited is when this cluster took over the state of another one. The other cluster may still run, so its later files are foreign.
	Inherited time.Time `json:"Inherited"`
	// Overwritten lists the table's metadata files that a registration has replaced with an older file. It is a copy of state.Table.Overwritten.
	Overwritten []string `json:"Overwritten"`
}

// OwnOf returns an Own that recognizes the metadata files that this catalog has written for the table rec.
func OwnOf(v *state.View, rec *state.Table) (Own, error) {
	cluster, _, err := v.Cluster()
	if err != nil {
		return Own{}, err
	}
	restore, _, _, err := v.Restore()
	if err != nil {
		return Own{}, err
	}
	own := Own{Inherited: state.Time(max(cluster.GetCreatedMs(), restore.GetStartedMs())), Overwritten: rec.Overwritten}
	for _, id := range append([]string{cluster.GetId(), restore.GetClusterId()}, cluster.GetPredecessors()...) {
		own.Clusters = append(own.Clusters, digitsOf(id))
	}
	own.Mark, err = MarkOf(v, rec.Id)
	return own, err
}

// Wrote reports whether this catalog has written the file o for the table. The result is true even if the file's commit has failed, or
// if a restore has removed that commit.
func (own Own) Wrote(o storage.Object) bool {
	mark := markIn(o.Location)
	return mark == own.Mark || (mark.Table == own.Mark.Table && o.Modified.Before(own.Inherited))
}

// IsMarked reports whether this catalog has written the metadata file at location, for any table. Files from a restored or recovered copy of
// this catalog count too.
func (own Own) IsMarked(location string) bool {
	mark := markIn(location)
	return mark.Table == own.Mark.Table || slices.Contains(own.Clusters, mark.Cluster)
}

// maxOverwritten limits the number of files in state.Table.Overwritten.
const maxOverwritten = 8

// Overwritten returns the metadata files that registrations have replaced with an older file. The parameter rec is the record of a newly
// registered table, and the parameter old is the record that it replaces. The caller stores the result in rec.Overwritten.
func Overwritten(old, rec *state.Table) []string {
	if old.Uuid != rec.Uuid {
		return nil
	}
	files := slices.DeleteFunc(append(slices.Clone(old.Overwritten), old.MetadataLocation), func(location string) bool {
		return iceberg.MetadataVersion(location) <= iceberg.MetadataVersion(rec.MetadataLocation)
	})
	return files[max(0, len(files)-maxOverwritten):]
}
