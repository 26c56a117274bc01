package management

// Labels are the labels of a table or view and of its columns.
type Labels struct {
	Labels        map[string]string            `json:"labels" doc:"Of the table or view."`
	Fields        []FieldLabels                `json:"fields" doc:"The columns that have labels."`
	AbsentColumns map[string]map[string]string `json:"absent_columns,omitempty" doc:"The labels that the name keeps for columns that it lacks now, by their full names in lower case."`
}

// FieldLabels are the labels of a column.
type FieldLabels struct {
	FieldID int32             `json:"field_id"`
	Labels  map[string]string `json:"labels"`
}

// ChangeLabels is a request to set labels. A null value removes a label. Labels that the request omits stay unchanged.
type ChangeLabels struct {
	Labels       map[string]*string  `json:"labels,omitempty" schema:"additionalProperties: {maxLength: 256, type: [string, 'null']}" doc:"Of the table or view. Null removes a label. Keys have up to 128 letters, digits, dots, dashes, underscores and slashes."`
	Fields       []ChangeFieldLabels `json:"fields,omitempty"`
	RemoveAbsent map[string][]string `json:"remove_absent,omitempty" doc:"The keys to remove from absent columns, by their full names."`
}

// ChangeFieldLabels changes the labels of a column.
type ChangeFieldLabels struct {
	FieldID int32              `json:"field_id" doc:"The id of a column in the current schema."`
	Labels  map[string]*string `json:"labels" schema:"additionalProperties: {maxLength: 256, type: [string, 'null']}"`
}

// VacantLabels are the labels of a name that no table or view has now. They apply to the next table or view of that name.
type VacantLabels struct {
	Path          []string                     `json:"path" doc:"The levels of the name."`
	Labels        map[string]string            `json:"labels"`
	AbsentColumns map[string]map[string]string `json:"absent_columns,omitempty" doc:"The labels of columns, by their full names in lower case."`
}

// VacantLabelsList is a page of names with their labels.
type VacantLabelsList struct {
	Names         []VacantLabels `json:"names"`
	NextPageToken string         `json:"next_page_token,omitempty" doc:"Token of the next page. Missing on the last page."`
}
