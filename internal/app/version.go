package app

import (
	"github.com/floeberg/floeberg/fsm"
	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/internal/datadir"
)

// Formats are the versions of stored data that this binary supports.
type Formats struct {
	// OldestCommand and NewestCommand are the bounds of the supported command versions.
	OldestCommand uint32 `json:"oldest_command_version"`
	NewestCommand uint32 `json:"newest_command_version"`
	// Folder, State and Snapshot are the newest supported format versions of the data directory, the replicated state and snapshots.
	Folder   int `json:"folder_format"`
	State    int `json:"state_format"`
	Snapshot int `json:"snapshot_format"`
}

// KnownFormats returns the supported versions.
func KnownFormats() Formats {
	return Formats{
		OldestCommand: command.FirstVersion, NewestCommand: command.NewestVersion,
		Folder: datadir.Format, State: fsm.FolderFormat, Snapshot: fsm.StreamFormat,
	}
}
