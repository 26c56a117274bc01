package iceberg

import (
	"slices"

	"github.com/floeberg/floeberg/internal/iceberg/formaterr"
	"github.com/floeberg/floeberg/internal/iceberg/internal/jsonread"
)

// MaxPaths is the maximum number of paths that Table.Paths returns.
const MaxPaths = 1 + len(pathProperties)

// Paths returns the directories in which the table's new files are written: first the table's location, then the directories that
// its properties set.
func (t *Table) Paths() []NamedLocation { return paths(t.location, t.properties) }

func paths(location string, properties map[string]string) []NamedLocation {
	return append([]NamedLocation{{"location", location}}, PropertyLocations(properties)...)
}

// ReadPaths is Table.Paths for a metadata document; see Table.Pieces.
func ReadPaths(pieces ...[]byte) ([]NamedLocation, error) {
	document := withoutHistory(pieces)
	location, found := "", make(map[string]string)
	properties := jsonread.Cursor{Done: true}
	c := jsonread.WalkObject(document)
	for missing := 2; missing > 0 && c.Next(); {
		switch string(c.Key) {
		case "location":
			location, _ = jsonread.DecodeString(c.Value)
			missing--
		case "properties":
			properties = jsonread.WalkObject(c.Value)
			missing--
		}
	}
	for properties.Next() {
		if slices.Contains(pathProperties[:], string(properties.Key)) {
			found[string(properties.Key)], _ = jsonread.DecodeString(properties.Value)
		}
	}
	if c.Bad || properties.Bad {
		return nil, formaterr.Corrupt(formaterr.Invalidf("Document is not valid: %s", jsonread.Excerpt(document)))
	}
	return paths(location, found), nil
}
