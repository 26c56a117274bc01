package management

import (
	"time"
)

// OverviewList is one page of the namespaces, tables or views in a place.
type OverviewList struct {
	Entries       []Overview `json:"entries"`
	NextPageToken string     `json:"next_page_token,omitempty" doc:"Token of the next page. Missing on the last page."`
}

// Overview is a namespace, a table or a view in a list.
type Overview struct {
	Name       string            `json:"name"`
	Comment    string            `json:"comment,omitempty" doc:"The description, from the property comment. A long one is cut after 256 bytes."`
	Labels     map[string]string `json:"labels"`
	Restricted bool              `json:"restricted" doc:"True if policies hide rows or columns from the caller."`
	Filtered   bool              `json:"filtered,omitempty" doc:"True if a row filter applies to the caller. The counts are then null."`
	UpdatedAt  *time.Time        `json:"updated_at" doc:"The last change of the metadata."`
	Counts     map[string]string `json:"counts" nullable:"true" doc:"The numbers whose names begin with total- or added- in the summary of a table's current snapshot. Null if it has none. If the summary has no size, the totals are counted from the manifests."`
}
