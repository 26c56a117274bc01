package management

// The default and the highest number of rows in a preview.
const (
	DefaultPreviewRows = 20
	MaxPreviewRows     = 1000
)

// TableRows has the first rows of a table's main branch.
type TableRows struct {
	SnapshotID *int64      `json:"snapshot_id" doc:"The snapshot that was read. Null if the table has none."`
	Columns    []RowColumn `json:"columns"`
	Rows       [][]*string `json:"rows" schema:"items: {type: array, items: {type: [string, 'null']}}" doc:"A text or null for each column. Binary values are hexadecimal; structs, lists and maps are JSON."`
	Truncated  bool        `json:"truncated" doc:"There are fewer rows than requested, because the next one would exceed 4 MiB of values."`
}

// RowColumn is a top-level column of TableRows.
type RowColumn struct {
	Name string `json:"name"`
	Type string `json:"type" doc:"A primitive type, or struct, list or map."`
}
