package rows

import (
	"context"
	"fmt"
	"slices"

	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/iceberg/scan"
)

// AbsentFields returns the ids of the table's fields that a data file lacks, and that its rewritten rows must lack too.
// Clients filter an absent column differently than stored nulls or defaults. It reads only the footer.
func (in *Inspector) AbsentFields(ctx context.Context, data *scan.File) ([]int, error) {
	if err := checkFormat(data); err != nil {
		return nil, err
	}
	fields, err := in.table.Schema(nil).TopFields()
	if err != nil {
		return nil, err
	}
	identities, err := identityValues(in.table, data)
	if err != nil {
		return nil, err
	}
	f, err := openFile(newRangeSource(ctx, in.store, data.Path, data.Size), data.Records, in.mapping)
	var absent []int
	if err == nil {
		absent, err = f.root.absentFields(fields, identities)
	}
	if err != nil {
		return nil, fmt.Errorf("data file %s: %w", data.Path, err)
	}
	return absent, nil
}

// absentFields searches a struct and the structs within it. Filters can't name the fields in lists and maps.
func (n *node) absentFields(fields []iceberg.Field, identities map[int][]byte) (absent []int, err error) {
	written := 0
	for i := range fields {
		f := &fields[i]
		child, err := n.field(f.ID)
		switch {
		case err != nil:
			return nil, err
		case f.Type.Kind == iceberg.KindUnknown:
			continue
		case child == nil && mayBeAbsent(f, identities):
			absent = append(absent, f.ID)
			continue
		case child != nil && f.Type.Kind == iceberg.KindStruct:
			inner, err := child.absentFields(f.Type.Fields, identities)
			if err != nil {
				return nil, err
			}
			absent = append(absent, inner...)
		}
		written++
	}
	if written == 0 && len(absent) > 0 {
		return nil, refuse("the file has neither the column %s nor another current one beside it", fields[0].Name)
	}
	return absent, nil
}

// mayBeAbsent is false for a required field without a default, and for one that has a value from an identity partition.
// The specification wants that value in each new file.
func mayBeAbsent(f *iceberg.Field, identities map[int][]byte) bool {
	return (!f.Required || !isNull(f.InitialDefault)) && !hasIdentity(*f, identities)
}

func hasIdentity(f iceberg.Field, identities map[int][]byte) bool {
	return !isNull(identities[f.ID]) || slices.ContainsFunc(f.Type.Fields, func(inner iceberg.Field) bool { return hasIdentity(inner, identities) })
}

// requireAbsent returns an error if n has one of some fields, whose values a new file would lose.
func (n *node) requireAbsent(ids map[int]bool) error {
	for _, child := range n.children {
		if ids[int(child.FieldID)] {
			return refuse("the file has the column %s, which the new files would lack", child.Name)
		}
		if err := child.requireAbsent(ids); err != nil {
			return err
		}
	}
	return nil
}
