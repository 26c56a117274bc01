package management

// Folders lists the directories in which a table has files. The table's location comes first.
type Folders struct {
	Folders []Folder `json:"folders"`
}

// Folder is one directory of a table. It does not name the other tables that share the directory, because those tables may be
// hidden from the caller.
type Folder struct {
	Location string `json:"location"`
	Current  bool   `json:"current" doc:"The table names the directory for new files."`
	Shared   bool   `json:"shared" doc:"Other tables have files in the directory. The catalog gives no access to it."`
	Outside  bool   `json:"outside" doc:"The warehouse does not include the directory. The catalog gives no access to it."`
	Added    bool   `json:"added,omitempty" doc:"The directory was added on request. The catalog deletes no file in it."`
}

// AddFolders is a request to assign more directories to a table, because the table has files in them.
type AddFolders struct {
	Locations []string `json:"locations" schema:"minItems: 1"`
}
