package rewrite

import (
	"bytes"
	"context"

	"github.com/floeberg/floeberg/internal/iceberg/manifest"
	"github.com/floeberg/floeberg/internal/iceberg/types"
)

// headers finds the manifests whose header has an old schema that must be preserved. When their entries are rewritten, the new
// manifest needs the same schema in its header.
//
// The reason is ClickHouse. If the snapshot that added a file has expired, ClickHouse takes the file's column names from the schema
// in the manifest's header. Suppose that the file has no field ids and a column was renamed since. With the current schema in the
// header, ClickHouse would read that column as null.
type headers struct {
	// old has a layout for each manifest that must keep its old schema. Manifests with the same spec and schema share one layout.
	old map[*manifest.Listed]*manifest.Layout
	// layouts caches the results of oldLayout. A key contains the text of a schema, either as found in a header or in canonical form.
	layouts map[headerKey]*manifest.Layout
}

type headerKey struct {
	specID int
	schema string
}

func newHeaders() headers {
	return headers{old: map[*manifest.Listed]*manifest.Layout{}, layouts: map[headerKey]*manifest.Layout{}}
}

// readHeaders reads the schemas in the headers of manifests. Call it before kindOf. It reads nothing if the table has only its first schema.
func (s *source) readHeaders(ctx context.Context, manifests []*manifest.Listed) error {
	if len(s.table.Schemas()) == 1 && s.table.Schema(nil).ID() == 0 {
		return nil
	}
	return s.fetch(ctx, manifests, s.readHeader)
}

func (s *source) readHeader(l *manifest.Listed, body []byte) error {
	text, err := manifest.HeaderSchema(bytes.NewReader(body))
	if err != nil {
		return err
	}
	key := headerKey{l.SpecID, string(text)}
	layout, seen := s.headers.layouts[key]
	if !seen {
		layout = s.oldLayout(l.SpecID, s.table.RenamedSince(text))
		s.headers.layouts[key] = layout
	}
	if layout != nil {
		s.headers.old[l] = layout
	}
	return nil
}

// oldLayout returns the manifest layout for a spec and the old schema in a manifest's header. It returns nil if the schema is nil or
// does not fit the spec, because no reader can have used such a header.
func (s *source) oldLayout(specID int, schema *types.Schema) *manifest.Layout {
	if schema == nil || !s.hasLayout(specID) {
		return nil
	}
	key := headerKey{specID, schema.Text()}
	if s.headers.layouts[key] == nil {
		s.headers.layouts[key], _ = manifest.NewLayoutOf(s.table, s.spec(specID), schema)
	}
	return s.headers.layouts[key]
}
