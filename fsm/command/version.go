package command

import "fmt"

// Commands have versions, so that binaries of different releases can share a log. A newer version only adds kinds and fields.
// Every binary therefore applies all versions from the first to its newest.
//
// The replicated state contains the version in use, and the first byte of each entry repeats it. The command RaiseVersion increases the
// version once all members support the new version. An older binary halts at that command, or at the first entry of the new version.
const (
	// FirstVersion is the version in use in a new cluster.
	FirstVersion uint32 = 1
	// RandomSkipVersion is the first version in which a restore skips a random number of revisions.
	RandomSkipVersion uint32 = 3
	// HistoryVersion is the first version in which the state stores its history and records of dropped objects.
	HistoryVersion uint32 = 4
	// PatchesVersion is the first version in which large old values are stored as patches.
	PatchesVersion uint32 = 5
	// SetTimeVersion is the first version in which a restore keeps the calendar.
	SetTimeVersion = PatchesVersion

	// OldestWritten is the oldest version at which this binary changes data: the version of the release before. On older data a node serves
	// reads and refuses changes, until the version is raised.
	OldestWritten uint32 = 9
	// NewestVersion is the newest version that this binary supports. fsm/DESIGN.md lists the changes of each version.
	NewestVersion = OldestWritten + versionsAhead

	// maxVersion is the largest version that fits in the first byte of an entry.
	maxVersion uint32 = 255
)

// checkVersion returns an error if a version can't be written in an entry.
func checkVersion(version uint32) error {
	if version < FirstVersion || version > maxVersion {
		return fmt.Errorf("%w: version %d", ErrInvalid, version)
	}
	return nil
}
