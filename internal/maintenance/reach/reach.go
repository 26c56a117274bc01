// Package reach walks from a table's metadata to the table's files. Every deletion of a table's files is based on such a walk. The
// package only reads.
package reach

import (
	"context"
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"

	"github.com/floeberg/floeberg/internal/storage/storepath"
)

// Store reads the files of a warehouse. It is called by several goroutines.
type Store interface {
	// Get returns a whole object of at most maxBytes.
	Get(ctx context.Context, location string, maxBytes int64) ([]byte, error)
}

// File is a file that a walk has reached.
type File struct {
	// Location is canonical unless the file is Outside.
	Location string
	// Height is the file's level in the table's tree of files. It is greater than the height of every file that is reached through this file.
	Height int
	// Size is 0 if the walk does not know it.
	Size int64
	// Outside is set if the file is not in the table's directories. Missing is set if the file is a manifest or a manifest list
	// that does not exist. In both cases the walk is incomplete, because the files that this file refers to are unknown.
	Outside, Missing bool
	// Damage is set if a manifest or a list can't be read to its end. The walk does not visit the manifest lists that refer to a damaged manifest.
	Damage *Damage
}

// The heights of files. The height of a metadata file is at least heightMetadata, and is greater for newer files.
const (
	HeightLeaf = iota // data, delete and statistics files
	HeightManifest
	HeightList
	heightMetadata
)

// Damage is the reason why a file that refers to others can't be read.
type Damage struct {
	Location string
	Cause    error
}

func (d *Damage) Error() string { return fmt.Sprintf("%s can't be read: %v", d.Location, d.Cause) }

// DigestBytes is the size of a Digest.
const DigestBytes = 16

// Digest is a short hash of a canonical location. Digests are stored, so the way to compute them must never change.
type Digest [DigestBytes]byte

// DigestOf returns the digest of a location.
func DigestOf(location string) Digest {
	sum := sha256.Sum256([]byte(location))
	return Digest(sum[:DigestBytes])
}

// Inside reports whether a file is in one of the given directories. The directories must be in canonical form, and the file's location must
// come from storepath.CanonicalObject.
func Inside(folders []string, canonical string) bool {
	return slices.ContainsFunc(folders, func(folder string) bool { return strings.HasPrefix(canonical, folder+"/") })
}

// CanonicalUse returns the file that a client reads for a path in a manifest. Clients accept local paths without a scheme.
func CanonicalUse(location string) (string, error) {
	if strings.HasPrefix(location, "/") {
		location = "file://" + location
	}
	return storepath.CanonicalObject(location)
}

// Walker walks through the files of one table.
type Walker struct {
	Store Store
	// Folders are the table's own directories, in canonical form. Files outside of these directories are not read.
	Folders []string
	// Follow reports whether to read a manifest list or manifest even though it is outside of Folders. The location is in canonical
	// form. Follow may be nil.
	Follow func(location string) bool
	// AcceptsPaths makes the walk read a local path without a scheme, as clients do. Otherwise such a file is Outside.
	AcceptsPaths bool
	// SkipData leaves out data and delete files. Manifests are not read then.
	SkipData bool
	// Known lets several walks share their work. It may be nil.
	Known Known
	// AheadBytes raises the limit for the manifest lists that are read ahead, and the equal limit for the manifests. A file counts with at
	// least 1 MiB. The default leaves half of a store's requests at once to others.
	AheadBytes int64
}

// Known records the manifest lists and manifests that a walk has visited completely, each with its number of files. Later walks skip
// these lists and manifests.
type Known map[Digest]int64

// fileAt returns the File for a location. The parameter location has the spelling of the table's metadata, which need not be canonical.
func (w Walker) fileAt(location string, height int) File {
	canonicalize := storepath.CanonicalObject
	if w.AcceptsPaths {
		canonicalize = CanonicalUse
	}
	canonical, err := canonicalize(location)
	// A location that ends in a slash is not a file.
	if err != nil || strings.HasSuffix(location, "/") || !Inside(w.Folders, canonical) && (w.Follow == nil || height == HeightLeaf || !w.Follow(canonical)) {
		return File{Location: location, Height: height, Outside: true}
	}
	return File{Location: canonical, Height: height}
}
