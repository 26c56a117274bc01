package management

// OutsideFiles describes the files that a table uses but that lie outside the table's directories. The catalog gives no access to these files.
type OutsideFiles struct {
	OutsideFolders []OutsideFolder `json:"outside_folders,omitempty" doc:"Directories that have files of the table, but don't belong to it."`
	Unreadable     string          `json:"unreadable,omitempty" doc:"The problem of a manifest list or manifest that is missing or damaged."`
	Warning        string          `json:"warning,omitempty" doc:"Set if the search is incomplete, or if one credential may not reach all directories."`
}

// OutsideFolder is a directory that contains files of a table, but is not assigned to that table.
type OutsideFolder struct {
	Location         string `json:"location"`
	Files            int64  `json:"files" doc:"The number of the table's files in it."`
	Obstacle         string `json:"obstacle,omitempty" doc:"Why the directory can't be added to the table."`
	OutsideWarehouse bool   `json:"outside_warehouse,omitempty" doc:"The warehouse does not include the directory."`
}
