package rows

import (
	"encoding/json"
	"slices"
	"strings"

	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/iceberg/scan"
	"github.com/floeberg/floeberg/internal/iceberg/types"
)

// partitionOf returns the fields of a file's partition spec, and their values.
func partitionOf(t *iceberg.Table, f *scan.File) (fields []types.PartitionField, values []json.RawMessage, err error) {
	specs := t.PartitionSpecs()
	at := slices.IndexFunc(specs, func(s *types.PartitionSpec) bool { return s.ID == f.SpecID })
	if at < 0 {
		return nil, nil, refuse("data file %s has the partition spec %d, which the table lacks", f.Path, f.SpecID)
	}
	fields = specs[at].Fields
	if len(fields) > 0 && (json.Unmarshal(f.Partition, &values) != nil || len(values) != len(fields)) {
		return nil, nil, refuse("data file %s has the partition %s, which does not match its spec", f.Path, f.Partition)
	}
	return fields, values, nil
}

// identityValues returns the JSON values of a file's identity partitions, by the id of the source column.
func identityValues(t *iceberg.Table, f *scan.File) (map[int][]byte, error) {
	fields, partition, err := partitionOf(t, f)
	if err != nil {
		return nil, err
	}
	identities := map[int][]byte{}
	for i, field := range fields {
		if strings.EqualFold(field.Transform, "identity") {
			identities[field.SourceIDs[0]] = partition[i]
		}
	}
	return identities, nil
}

func isNull(raw []byte) bool { return raw == nil || string(raw) == "null" }

// parseConstant converts a JSON value to the form in which the column is stored.
func (c *column) parseConstant(raw []byte) ([]byte, error) {
	value, ok := c.field.Type.BinaryFromJSON(raw)
	if ok && c.field.Type.Kind == types.KindDecimal {
		value, ok = appendDecimal(nil, value, &c.element)
	}
	if !ok {
		return nil, refuse("the default or partition value %s of column %s is not of type %s", raw, c.name, c.field.Type)
	}
	return value, nil
}
