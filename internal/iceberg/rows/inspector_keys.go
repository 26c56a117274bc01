package rows

import (
	"errors"
	"fmt"

	"github.com/floeberg/floeberg/internal/iceberg/types"
)

// ErrEqualityKey means that some client applies the table's equality deletes wrongly. A rewrite applies the deletes as the specification
// requires (see MatchKeys), so such a client would see different rows after the rewrite. A refusal that wraps ErrEqualityKey also wraps
// ErrUnsafe.
var ErrEqualityKey = errors.New("equality deletes use the column")

// CheckKeys returns ErrEqualityKey if some client mishandles equality deletes that use these key columns. It runs only the checks
// that don't depend on a data file.
func (in *Inspector) CheckKeys(keys []int64) error {
	return in.checkKeys(keys, func([]*types.Field) bool { return true })
}

// checkKeys implements CheckKeys. It also refuses a key column that is missing from the data file, according to isStored.
func (in *Inspector) checkKeys(keys []int64, isStored func(path []*types.Field) bool) error {
	if in.AnyEqualityKey {
		return nil
	}
	for _, id := range keys {
		path, err := in.table.FieldPath(int(id))
		var fault string
		switch {
		case err != nil:
			return err
		case path == nil: // MatchKeys refuses that.
		case len(path) > 1:
			fault = "Spark applies those by a field of a struct wrongly"
		case path[0].Type.Kind == types.KindUUID:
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
