package rows

import (
	"encoding/json"
	"slices"

	"github.com/floeberg/floeberg/internal/iceberg"
)

const mappingProperty = "schema.name-mapping.default"

// nameMapping has the field ids for files that have only names.
type nameMapping []mappedField

type mappedField struct {
	ID     int32       `json:"field-id"`
	Names  []string    `json:"names"`
	Fields nameMapping `json:"fields"`
}

func parseNameMapping(properties map[string]string) (m nameMapping, err error) {
	if text, ok := properties[mappingProperty]; ok {
		if err := json.Unmarshal([]byte(text), &m); err != nil {
			return nil, refuse("the table's %s is invalid: %v", mappingProperty, err)
		}
	}
	return m, nil
}

// apply sets the ids of the fields within a group. It refuses a column that the mapping lacks: a
// corrected mapping could make its values readable, but not after a rewrite.
func (m nameMapping) apply(group *node) (err error) {
	children, roles := group.children, []string(nil)
	if kind := group.kind(); kind == iceberg.KindList || kind == iceberg.KindMap {
		if children, err = group.members(); err != nil {
			return err
		}
		if roles = []string{"element"}; kind == iceberg.KindMap {
			roles = []string{"key", "value"}
		}
	}
	for i, child := range children {
		name := child.Name
		if roles != nil {
			name = roles[i]
		}
		named := func(f mappedField) bool { return slices.Contains(f.Names, name) }
		at := slices.IndexFunc(m, named)
		if at < 0 || m[at].ID == 0 {
			return refuse("the file has no field ids, and the table's %s lacks its column %s", mappingProperty, name)
		}
		if slices.ContainsFunc(m[at+1:], named) {
			return refuse("the table's %s has the name %s twice", mappingProperty, name)
		}
		child.FieldID = m[at].ID
		if err := m[at].Fields.apply(child); err != nil {
			return err
		}
	}
	return nil
}
