package folders

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/zeebo/xxh3"

	"github.com/floeberg/floeberg/internal/base/usertext"
	"github.com/floeberg/floeberg/internal/claims"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/internal/storage/storepath"
)

const (
	// maxCounted bounds the files that a Tally remembers to detect duplicates. Any further file is counted once for
	// each manifest that lists it.
	maxCounted = 1 << 18
	// maxTallied bounds the folders of a Tally. Some layouts have a folder for each file.
	maxTallied = 10_000
	// credentialFolders limits the directories that one vended credential covers. credentialCharacters limits the total length of
	// their locations, which must fit into an S3 session policy. The policy names each location twice.
	credentialFolders, credentialCharacters = 10, 700
)

// Outside is a directory that contains files of a table, but does not belong to the table.
type Outside struct {
	Location string
	Files    int64
	// Obstacle is the reason why the folder can't be added, or "".
	Obstacle string
	// OutsideWarehouse is true if the folder is a valid location, but lies outside the warehouse's allowed roots.
	OutsideWarehouse bool
}

// Tally counts the files of a table that lie outside of its folders, and groups them into a few folders.
type Tally struct {
	set *Set
	has Folders
	// files counts the files by folder. overflow is the number of files in folders beyond the limit.
	files    map[string]int64
	overflow int64
	counted  map[uint64]struct{}
	// blockers caches, for each directory, the reason why it can't be added to the table, or nil.
	blockers map[string]error
}

// Tally returns an empty tally for a table with the given folders.
func (s *Set) Tally(has Folders) *Tally {
	return &Tally{set: s, has: has, files: map[string]int64{}, counted: map[uint64]struct{}{}, blockers: map[string]error{}}
}

// Count adds a file to the tally, unless the file is in one of the table's directories. The file's location need not be canonical.
func (t *Tally) Count(file string) {
	if canonical, err := storepath.CanonicalObject(file); err == nil {
		file = canonical
	}
	id := xxh3.HashString(file)
	if _, twice := t.counted[id]; twice || t.has.Contain(file) {
		return
	}
	if len(t.counted) < maxCounted {
		t.counted[id] = struct{}{}
	}
	if len(t.files) == maxTallied && t.overflow == 0 {
		t.merge(t.mayJoin, func() bool { return len(t.files) <= maxFolders })
	}
	if folder := claims.DirectoryOf(file); t.files[folder] > 0 || len(t.files) < maxTallied {
		t.files[folder]++
	} else {
		t.overflow++
	}
}

// MayRead reports whether the directory of a file could be added to the table's folders. The location must be
// canonical.
func (t *Tally) MayRead(file string) bool { return t.blocker(claims.DirectoryOf(file)) == nil }

// Folders returns the folders of the counted files, and warnings about them.
func (t *Tally) Folders() (found []Outside, warnings []string, err error) {
	t.merge(t.mayJoin, func() bool { return len(t.files) <= maxFolders })
	own := t.has.Own().Locations()
	t.merge(
		func(folder string) bool {
			return t.mayJoin(folder) && (t.blocker(folder) == nil || t.isOutsideWarehouse(folder))
		},
		func() bool { return fitCredential(slices.AppendSeq(slices.Clone(own), maps.Keys(t.files))) },
	)
	reached := own
	for _, folder := range slices.Sorted(maps.Keys(t.files)) {
		if len(found) == maxFolders {
			t.overflow += t.files[folder]
			continue
		}
		f := Outside{Location: folder, Files: t.files[folder], OutsideWarehouse: t.isOutsideWarehouse(folder)}
		switch err := t.blocker(folder); {
		case err == nil:
			reached = append(reached, folder)
		case isRefusal(err):
			f.Obstacle = ledger.MessageOf(err)
		default:
			return nil, nil, err
		}
		found = append(found, f)
	}
	if t.overflow > 0 {
		warnings = append(warnings, fmt.Sprintf("%d more files are in other directories", t.overflow))
	}
	if len(reached) > len(own) && !strings.HasPrefix(own[0], "file:") && !fitCredential(reached) {
		warnings = append(warnings, fmt.Sprintf("one credential may not reach all %d directories that the table would have: "+
			"let clients sign their requests (remote-signing), or rewrite the files", len(reached)))
	}
	return found, warnings, nil
}

// fitCredential reports whether a single vended credential can cover all the folders. The first folder is the table's
// location.
func fitCredential(folders []string) bool {
	switch scheme, _, _ := strings.Cut(folders[0], ":"); {
	case scheme == "abfss":
		return len(folders) == 1
	case scheme == "s3" && len(strings.Join(folders, "")) > credentialCharacters:
		return false
	}
	return len(folders) <= credentialFolders
}

// merge replaces directories by a common ancestor until the callback fewEnough returns true. It begins with the deepest ancestors. A
// directory that lies in another tallied directory is merged into the outer one regardless of fewEnough.
func (t *Tally) merge(allowed func(folder string) bool, fewEnough func() bool) {
	deepest := 0
	for _, folder := range slices.Sorted(maps.Keys(t.files)) {
		deepest = max(deepest, strings.Count(folder, "/"))
		for above := range foldersAbove(folder) {
			if t.files[above] > 0 && t.mayJoin(above) && t.blocker(above) == nil {
				t.join(above, folder)
				break
			}
		}
	}
	for depth := deepest - 1; depth > 0 && !fewEnough(); depth-- {
		below := map[string][]string{}
		for folder := range t.files {
			for above := range foldersAbove(folder) {
				if strings.Count(above, "/") == depth {
					below[above] = append(below[above], folder)
				}
			}
		}
		for above, folders := range below {
			if len(folders) > 1 && allowed(above) {
				t.join(above, folders...)
			}
		}
	}
}

func (t *Tally) join(above string, folders ...string) {
	for _, folder := range folders {
		t.files[above] += t.files[folder]
		delete(t.files, folder)
	}
}

// foldersAbove yields the ancestors of a folder, outermost first.
func foldersAbove(folder string) func(yield func(string) bool) {
	return func(yield func(string) bool) {
		for i := 1; i < len(folder); i++ {
			if folder[i] == '/' && folder[i-1] != '/' && folder[i-1] != ':' && !yield(folder[:i]) {
				return
			}
		}
	}
}

// mayJoin reports whether the tallied subdirectories of a directory may be merged into that directory. It returns false for a Hive
// database directory, and for an ancestor of the table's location. Both probably contain tables that this catalog does not know yet.
func (t *Tally) mayJoin(folder string) bool {
	wh := t.set.index.wh
	return !isHiveDatabase(folder) && strings.Count(folder, "/") > len("//") &&
		!slices.ContainsFunc(append([]string{t.set.record.Location, wh.Root}, wh.AllowedRoots...), func(place string) bool { return Contains(folder, place) })
}

func isHiveDatabase(folder string) bool { return strings.HasSuffix(folder, ".db") }

func (t *Tally) isOutsideWarehouse(folder string) bool {
	_, err := t.set.index.wh.ConfineFile(folder)
	return ledger.KindOf(err) == ledger.KindForbiddenLocation
}

// blocker returns the reason why a folder can't be proposed as an addition to the table, or nil.
func (t *Tally) blocker(folder string) error {
	err, known := t.blockers[folder]
	if known {
		return err
	}
	if err = t.set.checkAddable(folder); err == nil && isHiveDatabase(folder) {
		err = ledger.Refuse(ledger.KindAlreadyExists, "Invalid directory %q: it belongs to a whole Hive database; "+
			"rewrite this table's files with a client that has its own keys", usertext.Excerpt(folder))
	}
	if len(t.blockers) < maxTallied {
		t.blockers[folder] = err
	}
	return err
}
