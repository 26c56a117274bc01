package folders

import (
	"slices"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/base/usertext"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/internal/storage/storepath"
)

// Add gives the table additional folders, which its metadata does not name. It skips locations that the table's folders already cover.
func (s *Set) Add(locations []string) error {
	for _, location := range locations {
		folder, err := s.index.wh.ConfineFile(location)
		if err != nil {
			return err
		}
		if Contains(s.record.Location, folder) || slices.ContainsFunc(s.record.Folders, func(f *state.Folder) bool { return Contains(f.Location, folder) && !f.Common }) {
			continue
		}
		if len(s.record.Folders) >= maxFolders {
			return ledger.Refuse(ledger.KindInvalid, "Invalid directory %q: a table can have at most %d directories beside its location; "+
				"add a directory that contains several, or release some (floeberg table folders)", usertext.Excerpt(folder), maxFolders)
		}
		if err := s.checkAddable(folder); err != nil {
			return err
		}
		if err := s.add(&state.Folder{Location: folder, Added: true}); err != nil {
			return err
		}
	}
	return nil
}

// checkAddable refuses a canonical folder that the table would not own exclusively. A shared folder would be
// useless, because clients get no access to a folder that tables share.
func (s *Set) checkAddable(folder string) error {
	x := s.index
	if _, err := x.wh.ConfineFile(folder); err != nil {
		return err
	}
	if err := x.RequireInArea(folder); err != nil {
		return err
	}
	switch common, err := x.ContainsNamespace(folder); {
	case err != nil:
		return err
	case common:
		return ledger.Refuse(ledger.KindAlreadyExists, "Invalid directory %q: the tables of a namespace are created in it; add the directories below it that have this table's files", usertext.Excerpt(folder))
	}
	err := x.eachNeighbour(folder, s.own, func(neighbour) error {
		return ledger.Refuse(ledger.KindAlreadyExists, "Invalid directory %q: another table or view has files at it, below it or around it; "+
			"rewrite this table's files with a client that has its own keys", usertext.Excerpt(folder))
	})
	if err != nil {
		return err
	}
	if err := x.RequireTakeable(folder, s.record.Id); err != nil {
		return err
	}
	return x.RequireNoPurges(&state.Table{Id: s.record.Id, Location: folder}, nil)
}

// isRefusal reports whether an error rejects a folder, as opposed to a failure to read the state.
func isRefusal(err error) bool {
	return slices.Contains([]ledger.Kind{ledger.KindInvalid, ledger.KindForbiddenLocation, ledger.KindAlreadyExists, ledger.KindUnsupported}, ledger.KindOf(err))
}

// promote clears the Added flag of each directory that lies within one of paths. These are the paths to which the table writes new
// files.
func (s *Set) promote(paths []iceberg.NamedLocation) {
	for _, n := range paths {
		path, err := storepath.CanonicalFile(n.Location)
		for i, f := range s.record.Folders {
			if err == nil && f.Added && Contains(path, f.Location) {
				s.record.Folders[i] = &state.Folder{Location: f.Location}
			}
		}
	}
}

// requireAddedApart refuses a table location that contains an added directory (see Add). Other clients may have files in that
// directory, and maintenance would delete them as orphans.
func (s *Set) requireAddedApart(folders []*state.Folder) error {
	for _, f := range folders {
		if f.Added && Contains(s.record.Location, f.Location) {
			return ledger.Refuse(ledger.KindInvalid, "Invalid location %q: maintenance would delete unused files in the added directory %q; "+
				"if no other application needs them, release that directory first (floeberg table folders)", usertext.Excerpt(s.record.Location), usertext.Excerpt(f.Location))
		}
	}
	return nil
}

// WithoutReleased returns the directories that a table had at an earlier time (the parameter then), without those that were released since. A
// directory counts as released if it has the Added flag and is missing from the table's current directories (the parameter today). Such a
// directory contains files of other clients.
func WithoutReleased(then, today []*state.Folder) []*state.Folder {
	return slices.DeleteFunc(slices.Clone(then), func(f *state.Folder) bool { return f.Added && !hasFolder(today, f.Location) })
}
