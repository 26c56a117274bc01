package management

// RecordedRename is the rename of a column in an earlier table of a name. It extends the masks and row filters of the column's old name to
// the new name, in each later table or view of that name.
type RecordedRename struct {
	On      GrantPlace            `json:"on"`
	Missing bool                  `json:"missing" doc:"No table or view has this name now. The rename applies to the next one."`
	From    string                `json:"from" doc:"The column's old name."`
	To      string                `json:"to" doc:"The column's new name."`
	Extends []ExtendedRestriction `json:"extends" doc:"The masks and row filters that it extends now. It also extends later ones."`
}

// ExtendedRestriction identifies a mask or row filter that a recorded rename extends.
type ExtendedRestriction struct {
	ID   string     `json:"id"`
	Type string     `json:"type" schema:"enum: [mask, filter]"`
	On   GrantPlace `json:"on"`
}

// RecordedRenameList is a page of recorded renames.
type RecordedRenameList struct {
	Renames       []RecordedRename `json:"renames"`
	NextPageToken string           `json:"next_page_token,omitempty" doc:"Token of the next page. Missing on the last page."`
}

// DropRecordedRename is a request to drop a recorded rename.
type DropRecordedRename struct {
	Path []string `json:"path" schema:"minItems: 2" doc:"The levels of the name of a table or view. It need not exist."`
	From string   `json:"from" schema:"minLength: 1" doc:"The column's old name, in any letter case."`
	To   string   `json:"to" schema:"minLength: 1" doc:"The column's new name, in any letter case."`
}

// DroppedRecordedRename is a recorded rename that was dropped.
type DroppedRecordedRename struct {
	Rename   RecordedRename `json:"rename"`
	Warnings []string       `json:"warnings"`
}
