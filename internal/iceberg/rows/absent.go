package rows

import (
	"slices"

	"github.com/floeberg/floeberg/internal/iceberg"
)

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
