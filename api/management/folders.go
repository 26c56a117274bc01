package management

// Folders are the folders in which a table has files, beginning with its location.
type Folders struct {
	Folders []Folder `json:"folders"`
}

// Folder is one of them. It does not name the tables that share it, which may be hidden.
type Folder struct {
	Location string `json:"location"`
	Current  bool   `json:"current" doc:"The table names the directory for new files."`
	Shared   bool   `json:"shared" doc:"Other tables have files in the directory. The catalog gives no access to it."`
	Outside  bool   `json:"outside" doc:"The warehouse does not include the directory. The catalog gives no access to it."`
	Added    bool   `json:"added,omitempty" doc:"The directory was added on request. The catalog deletes no file in it."`
}

// AddFolders gives a table folders in which it has files.
type AddFolders struct {
	Locations []string `json:"locations" schema:"minItems: 1"`
}
