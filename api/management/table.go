package management

// Verification compares a table's metadata in the catalog with its metadata file.
type Verification struct {
	MetadataLocation string       `json:"metadata_location" doc:"The metadata file of the table."`
	Matches          bool         `json:"matches" doc:"The catalog has the content of the file, and the table has no files outside of its directories and no damaged ones among those checked."`
	Problem          *string      `json:"problem" doc:"Why the comparison was impossible. Null if it was possible."`
	Differences      []Difference `json:"differences" doc:"The first differences."`
	More             bool         `json:"more" doc:"There are further differences."`
	AsRegistered     bool         `json:"as_registered,omitempty" doc:"The table was registered, and has certainly had no commit in this catalog."`
	Files            *FileCheck   `json:"files,omitempty" doc:"The check of the files, if it was requested and the metadata allows it."`
	Hold             string       `json:"hold,omitempty" doc:"Why the table holds the deletion of other tables' files, if it does."`
	// OutsideFiles is empty if the catalog differs from the file, and after a rebuild.
	OutsideFiles
}

// Difference is a path in the metadata document at which the catalog and the file differ. A missing value is empty, and a long
// value is truncated.
type Difference struct {
	Path    string `json:"path" doc:"The path in the document."`
	Catalog string `json:"catalog" doc:"JSON, shortened if it is long. Empty if the value is missing."`
	File    string `json:"file" doc:"JSON, shortened if it is long. Empty if the value is missing."`
}
