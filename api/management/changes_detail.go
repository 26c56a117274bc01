package management

// The types of a ChangeDetail. Later releases may add others.
const (
	DetailSnapshot         = "snapshot"
	DetailRewrite          = "rewrite"
	DetailExpiry           = "expire-snapshots"
	DetailRestore          = "restore-snapshots"
	DetailSchema           = "schema"
	DetailPartitioning     = "partitioning"
	DetailSortOrder        = "sort-order"
	DetailFormatVersion    = "format-version"
	DetailViewVersion      = "view-version"
	DetailLocation         = "location"
	DetailSetProperties    = "set-properties"
	DetailRemoveProperties = "remove-properties"
	DetailSetRef           = "set-ref"
	DetailRemoveRef        = "remove-ref"
	DetailStatistics       = "statistics"
)

// ChangeDetail is one part of a change. It lacks the counts and names that a mask or filter hides from the caller.
type ChangeDetail struct {
	Type      string `json:"type" doc:"One of snapshot, rewrite, expire-snapshots, restore-snapshots, schema, partitioning, sort-order, format-version, view-version, location, set-properties, remove-properties, set-ref, remove-ref, statistics. Later releases may add others."`
	Operation string `json:"operation,omitempty" doc:"For a snapshot, such as append. For a rewrite, which changes no rows, such as compact."`

	AddedRows       uint64 `json:"added_rows,omitempty" doc:"The rows in a snapshot's new data files."`
	DeletedRows     uint64 `json:"deleted_rows,omitempty" doc:"The rows in the data files that it has removed."`
	PositionDeletes uint64 `json:"position_deletes,omitempty"`
	EqualityDeletes uint64 `json:"equality_deletes,omitempty"`

	AddedColumns   []string `json:"added_columns,omitempty"`
	ChangedColumns []string `json:"changed_columns,omitempty"`
	DroppedColumns []string `json:"dropped_columns,omitempty"`
	Properties     []string `json:"properties,omitempty"`

	Count         int    `json:"count,omitempty" doc:"The number of snapshots, columns or properties. The lists name only the first five."`
	FormatVersion int    `json:"format_version,omitempty"`
	Ref           string `json:"ref,omitempty"`
	RefType       string `json:"ref_type,omitempty" schema:"enum: [branch, tag]"`
}
