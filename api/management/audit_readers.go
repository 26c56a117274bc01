package management

import "time"

// TableReader is a principal that has read a table.
type TableReader struct {
	Table      []string  `json:"table" doc:"The levels of the name that the table had."`
	Principal  string    `json:"principal" doc:"The id."`
	Name       string    `json:"name"`
	LastReadAt time.Time `json:"last_read_at" doc:"Further reads may have followed within an hour."`
}

// ReaderList has the readers of tables.
type ReaderList struct {
	Readers  []TableReader `json:"readers" doc:"One entry for each table and principal, the latest read first."`
	Warnings []string      `json:"warnings" doc:"Why the list may be incomplete."`
}
