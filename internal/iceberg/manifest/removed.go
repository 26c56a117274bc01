package manifest

import (
	"bytes"
	"io"
	"slices"
)

// Removed describes the places in a manifest that still contain values from removed files.
type Removed struct {
	// Entries is true if the manifest has entries with the status deleted. They keep their bounds.
	Entries bool
	// InSummaries is true if a partition bound in the manifest list is a value that none of the remaining files has.
	InSummaries bool
}

// FindRemoved searches a manifest for values from removed files. It reads all entries, because writers miscount the removed entries.
func (l *Layout) FindRemoved(r io.Reader, listed *Listed) (found Removed, err error) {
	unmatched := make([][][]byte, min(len(listed.summaries), len(l.types)))
	for i := range unmatched {
		s := listed.summaries[i]
		unmatched[i] = slices.DeleteFunc([][]byte{s.lower, s.upper}, func(bound []byte) bool { return len(bound) == 0 })
	}
	for e, err := range l.StoredRecords(r) {
		if err != nil {
			return found, err
		}
		if e.Status == FileDeleted {
			found.Entries = true
			continue
		}
		for i := range unmatched {
			if v := e.Partition[i]; v.Valid {
				unmatched[i] = slices.DeleteFunc(unmatched[i], func(bound []byte) bool { return bytes.Equal(bound, l.types[i].Bound(v.Value)) })
			}
		}
	}
	found.InSummaries = len(slices.Concat(unmatched...)) > 0
	return found, nil
}
