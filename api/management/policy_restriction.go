package management

import (
	"encoding/json"
)

// PolicyRestriction is a read restriction by one policy.
type PolicyRestriction struct {
	PolicyRef
	RowFilter  *json.RawMessage  `json:"row_filter" schema:"type: [object, boolean]" doc:"The condition for visible rows, an expression of the Iceberg REST protocol. Null shows all rows."`
	ColumnMask map[string]string `json:"column_mask" doc:"The mask of each masked column."`
	LabelMask  map[string]string `json:"label_mask,omitempty" doc:"The masks of columns by their labels."`
}
