package rows

import (
	"errors"
	"fmt"
	"slices"

	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/iceberg/scan"
)

// ErrEqualityKey is wrapped, together with ErrUnsafe, by the refusal of equality deletes that a client applies wrongly. Rewrite
// applies them by the specification, so that client would read other rows afterwards.
var ErrEqualityKey = errors.New("equality deletes use the column")

// CheckKeys returns ErrEqualityKey for the keys that a client applies wrongly to any data file.
func (in *Inspector) CheckKeys(deletes []*scan.File) error {
	return in.checkKeys(deletes, func([]*iceberg.Field) bool { return true })
}

// checkKeys also finds the keys that a data file lacks.
func (in *Inspector) checkKeys(deletes []*scan.File, isStored func(path []*iceberg.Field) bool) error {
	if in.AnyEqualityKey {
		return nil
	}
	for _, id := range EqualityKeys(deletes) {
		path, err := in.table.FieldPath(int(id))
		var fault string
		switch {
		case err != nil:
			return err
		case path == nil: // Rewrite refuses that.
		case len(path) > 1:
			fault = "Spark applies those by a field of a struct wrongly"
		case path[0].Type.Kind == iceberg.KindUUID:
			fault = "Spark ignores those by a uuid"
		case !isStored(path):
			fault = "DuckDB applies them wrongly to a file without that column"
		}
		if fault != "" {
			return fmt.Errorf("%w: %w %.100s, and %w", ErrUnsafe, ErrEqualityKey, path[0].Name, refusal(fault))
		}
	}
	return nil
}

// EqualityKeys returns the ids of the fields by which any of the files deletes.
func EqualityKeys(deletes []*scan.File) (ids []int64) {
	for _, d := range deletes {
		for _, id := range d.EqualityIDs {
			if !slices.Contains(ids, id) {
				ids = append(ids, id)
			}
		}
	}
	return ids
}
