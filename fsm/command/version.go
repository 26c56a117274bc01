package command

import "fmt"

// Commands have versions, so that binaries of different releases can share a log. A newer version only adds kinds and
// fields. Every binary therefore applies all versions from the first to its newest.
//
// The replicated state contains the version in use, and the first byte of each entry repeats it. RaiseVersion increases
// it once all members support the new version. An older binary halts at that command, or at the first entry of the new
// version.
const (
	// FirstVersion is the version in use in a new cluster.
	FirstVersion uint32 = 1
	// SmallHeadsVersion is the version from which on tables are stored with small heads.
	SmallHeadsVersion uint32 = 2
	// ScanPlanningVersion is the version from which on all members plan scans for clients.
	ScanPlanningVersion = SmallHeadsVersion
	// LabelsVersion is the version from which on tables and views can have labels.
	LabelsVersion = SmallHeadsVersion
	// AppendsVersion is the version from which on each member recognizes rebased appends.
	AppendsVersion = SmallHeadsVersion
	// TermStreamsVersion is the version from which on all members serve term streams.
	TermStreamsVersion = SmallHeadsVersion
	// FoldersVersion is the version from which on the state has all folders of each table.
	FoldersVersion uint32 = 3
	// AppendReceiptsVersion is the version from which on each leader takes appends with receipts, and rebases no repeated ones.
	AppendReceiptsVersion = FoldersVersion
	// HostStyleVersion is the version from which on all members obey a warehouse's host style.
	HostStyleVersion = FoldersVersion
	// TaskIndexVersion is the version from which on all members maintain the index of due tasks.
	TaskIndexVersion = FoldersVersion
	// RandomSkipVersion is the version from which on a restore skips a random number of revisions.
	RandomSkipVersion = FoldersVersion
	// HistoryVersion is the version from which on the state keeps its history, and what was dropped.
	HistoryVersion uint32 = 4
	// PatchesVersion is the version from which on large old values are stored as patches.
	PatchesVersion uint32 = 5
	// ShortenVersion is the version from which on the history of one warehouse can be deleted.
	ShortenVersion = PatchesVersion
	// SetTimeVersion is the version from which on replicated time can differ from steady time.
	SetTimeVersion = PatchesVersion
	// SkipVersion is the version from which on a transaction can skip revisions.
	SkipVersion = PatchesVersion
	// GrantsVersion is the version from which on all members obey grants, and delete them with their warehouse.
	GrantsVersion = PatchesVersion
	// AddedFoldersVersion is the version from which on no member deletes files in the added folders of a table.
	AddedFoldersVersion = PatchesVersion
	// HoldsVersion is the version from which on all members obey the holds on deletions, and a restore drill.
	HoldsVersion uint32 = 6
	// ClaimsVersion is the version from which on all members keep a record of each table that has left, and delete no file
	// that another table reaches.
	ClaimsVersion uint32 = 7
	// RetentionVersion is the version from which on all members let only owners change a table's row retention.
	RetentionVersion = ClaimsVersion
	// NameLabelsVersion is the version from which on all members keep labels with the name, and know columns by their paths.
	NameLabelsVersion uint32 = 8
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
