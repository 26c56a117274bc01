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
	// SmallHeadsVersion is the first version that stores table metadata with small heads. The head is the piece of the metadata that every
	// commit stores again. A small head omits schemas, properties and other data that rarely changes. See "Head and parts" in
	// internal/iceberg/DESIGN.md.
	SmallHeadsVersion uint32 = 2
	// ScanPlanningVersion is the first version in which all members plan scans for clients.
	ScanPlanningVersion = SmallHeadsVersion
	// LabelsVersion is the first version in which tables and views can have labels.
	LabelsVersion = SmallHeadsVersion
	// AppendsVersion is the first version in which the catalog may rebase an append onto a table's current snapshot.
	AppendsVersion = SmallHeadsVersion
	// TermStreamsVersion is the first version in which all members serve term streams. A term stream is a connection on which one node asks
	// another node for the current Raft term.
	TermStreamsVersion = SmallHeadsVersion
	// FoldersVersion is the first version in which the state records all directories of each table.
	FoldersVersion uint32 = 3
	// AppendReceiptsVersion is the first version in which a node may attach a ledger.Receipt to an append that it forwards to the leader. From
	// this version on, the leader does not rebase an append that it receives a second time.
	AppendReceiptsVersion = FoldersVersion
	// HostStyleVersion is the first version in which all members honor a warehouse's setting to put the bucket into the
	// host name.
	HostStyleVersion = FoldersVersion
	// TaskIndexVersion is the first version in which all members maintain the index of due tasks.
	TaskIndexVersion = FoldersVersion
	// RandomSkipVersion is the first version in which a restore skips a random number of revisions.
	RandomSkipVersion = FoldersVersion
	// HistoryVersion is the first version in which the state stores its history and records of dropped objects.
	HistoryVersion uint32 = 4
	// PatchesVersion is the first version in which large old values are stored as patches.
	PatchesVersion uint32 = 5
	// ShortenVersion is the first version in which the history of one warehouse can be deleted.
	ShortenVersion = PatchesVersion
	// SetTimeVersion is the first version in which replicated time can differ from steady time.
	SetTimeVersion = PatchesVersion
	// SkipVersion is the first version in which a transaction can skip revisions.
	SkipVersion = PatchesVersion
	// GrantsVersion is the first version in which all members enforce grants, and delete a warehouse's grants with the
	// warehouse.
	GrantsVersion = PatchesVersion
	// AddedFoldersVersion is the first version in which directories can be added to a table. Older releases would delete files in such
	// directories.
	AddedFoldersVersion = PatchesVersion
	// HoldsVersion is the first version in which all members honor a suspension (hold) of file deletion, and the restrictions
	// of a restore drill.
	HoldsVersion uint32 = 6
	// ClaimsVersion is the first version in which all members store a tombstone for each table that has left the
	// catalog, and delete no file that another table references.
	ClaimsVersion uint32 = 7
	// RetentionVersion is the first version in which all members let only owners change a table's row retention.
	RetentionVersion = ClaimsVersion
	// NameLabelsVersion is the first version in which labels remain attached to a name after its table is gone, and
	// identify columns by path.
	NameLabelsVersion uint32 = 8

	// OldestWritten is the oldest version at which this binary changes data: the version of the release before. On older data a node serves
	// reads and refuses changes, until the version is raised.
	OldestWritten = NameLabelsVersion
	// NewestVersion is the newest version that this binary supports. fsm/DESIGN.md lists the changes of each version.
	NewestVersion = NameLabelsVersion + versionsAhead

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
