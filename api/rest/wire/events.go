package wire

// EventFilters select events. An empty list selects all.
type EventFilters struct {
	OperationTypes []string   `json:"operation-types,omitempty"`
	Names          [][]string `json:"catalog-objects-by-name,omitempty"`
	UUIDs          []string   `json:"catalog-objects-by-uuid,omitempty"`
	ObjectTypes    []string   `json:"object-types,omitempty"`
}

// Events is a page of the change feed.
type Events struct {
	Events []Event `json:"events"`
	Token  string  `json:"continuation-token"`
}

// Event is one change.
type Event struct {
	ID          string            `json:"event-id"`
	RequestID   string            `json:"request-id"`
	Count       int               `json:"request-event-count"`
	TimestampMs int64             `json:"timestamp-ms"`
	Actor       map[string]string `json:"actor,omitempty"`
	// Operation describes the change. Its members depend on its operation-type.
	Operation map[string]any `json:"operation"`
	// Revision, Summary and RowsChanged are floeberg's extensions. Iceberg's proposal for the events endpoint does not have them.
	Revision uint64 `json:"x-revision"`
	Summary  string `json:"x-summary,omitempty"`
	// RowsChanged lists the branches on which a query of the table, by its name, may now return different rows. Maintenance does not count as a
	// change of rows.
	RowsChanged []string `json:"x-rows-changed"`
	// Hidden is set if a mask or filter hides details of the updates from the caller. See management.HiddenFiles.
	Hidden string `json:"x-hidden,omitempty"`
}
