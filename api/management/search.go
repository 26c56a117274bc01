package management

// SearchResult is one page of search hits. Hits whose names contain the query's words come first.
type SearchResult struct {
	Hits          []SearchHit `json:"hits"`
	OnlyNames     bool        `json:"only_names" doc:"True if only names were searched, because the catalog is too large for the node's memory."`
	NextPageToken string      `json:"next_page_token,omitempty" doc:"Token of the next page. Missing on the last page."`
}

// SearchHit is a namespace, table or view that a search has found. The field Namespace is the path of the hit's parent namespace.
type SearchHit struct {
	Kind       string        `json:"kind" schema:"enum: [namespace, table, view]"`
	Warehouse  string        `json:"warehouse"`
	Namespace  []string      `json:"namespace" doc:"The levels above the name."`
	Name       string        `json:"name"`
	Matches    []SearchMatch `json:"matches" doc:"The first five texts besides the name that have a word of the query."`
	Restricted bool          `json:"restricted,omitempty" doc:"True if policies hide rows or columns of the table from the caller."`
}

// SearchMatch is a match of a query word outside the object's name, for example in a column or a comment.
type SearchMatch struct {
	In     string `json:"in" schema:"enum: [column, comment, property, label, location, uuid]"`
	Column string `json:"column,omitempty" doc:"The column that the comment or the label belongs to."`
	Text   string `json:"text" doc:"A long comment is cut to the part with the word."`
}

// String describes the match for people.
func (m SearchMatch) String() string {
	if m.Column != "" {
		return m.In + " on " + m.Column + ": " + m.Text
	}
	return m.In + ": " + m.Text
}
