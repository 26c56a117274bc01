package importer

import (
	"cmp"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"strings"

	"github.com/floeberg/floeberg/cmd/floeberg/importer/hive"
)

// trinoView is the definition of a view, as Trino stores it in a metastore.
type trinoView struct {
	OriginalSQL string `json:"originalSql"`
	// Catalog and Schema are the defaults for unqualified names in the query.
	Catalog, Schema string
	Columns         []struct{ Name, Type, Comment string }
	Comment, Owner  string
	RunAsInvoker    bool
}

// trinoOwnerProperty names the user with whose permissions Trino runs a view.
const trinoOwnerProperty = "trino.run-as-owner"

// trinoViewMetadata returns the metadata of the Iceberg view that Trino would create in a REST catalog.
func trinoViewMetadata(t *hive.Table) (json.RawMessage, error) {
	view, err := decodeTrinoView(t.ViewText)
	if err != nil {
		return nil, fmt.Errorf("its definition can't be read (%w): create the view again in Trino", err)
	}
	var builder schemaBuilder
	fields := make([]map[string]any, len(view.Columns))
	for n, column := range view.Columns {
		if fields[n], err = builder.field(column.Name, column.Type, 0); err != nil {
			return nil, fmt.Errorf("an Iceberg view has %w: create the view again in Trino, with a cast for the column %s; SHOW CREATE VIEW has its text", err, column.Name)
		}
		if column.Comment != "" {
			fields[n]["doc"] = column.Comment
		}
	}
	properties := map[string]string{}
	if view.Comment != "" {
		properties["comment"] = view.Comment
	}
	// Prefer the owner in the metastore's entry. ALTER VIEW SET AUTHORIZATION changes that owner, but not the owner in the view's definition.
	if owner := cmp.Or(t.Owner, view.Owner); owner != "" && !view.RunAsInvoker {
		properties[trinoOwnerProperty] = owner
	}
	version := map[string]any{
		"version-id": 1, "schema-id": 0, "summary": map[string]string{"engine-name": "trino"},
		"default-namespace": []string{cmp.Or(view.Schema, t.Database)},
		"representations":   []any{map[string]string{"type": "sql", "dialect": "trino", "sql": view.OriginalSQL}},
	}
	if view.Catalog != "" {
		version["default-catalog"] = view.Catalog
	}
	schema := map[string]any{"type": "struct", "schema-id": 0, "fields": fields}
	return json.Marshal(map[string]any{"current-version-id": 1, "versions": []any{version}, "schemas": []any{schema}, "properties": properties})
}

// decodeTrinoView reads a text of the form /* Presto View: BASE64 */.
func decodeTrinoView(text string) (view trinoView, err error) {
	_, encoded, _ := strings.Cut(text, ":")
	raw, err := base64.StdEncoding.DecodeString(strings.TrimSpace(strings.TrimSuffix(strings.TrimSpace(encoded), "*/")))
	if err == nil {
		err = json.Unmarshal(raw, &view)
	}
	if err == nil && (view.OriginalSQL == "" || len(view.Columns) == 0) {
		err = errors.New("it has no query or no columns")
	}
	return view, err
}
