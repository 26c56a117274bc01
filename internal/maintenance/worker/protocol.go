// Package worker does the part of table maintenance that reads manifests, listings and rows. A worker runs in a process of its own.
// It asks a node to make each change to the catalog, and to delete files. ../DESIGN.md has the rules.
package worker

import (
	"context"
	"encoding/json"
	"time"

	"github.com/floeberg/floeberg/fsm/calendar"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/deletion/provenance"
	"github.com/floeberg/floeberg/internal/storage"
)

// Node carries out a worker's calls, one at a time. If it returns an error, the run is over, and the worker must do nothing more.
type Node func(context.Context, *Call) (*Reply, error)

// Op is the operation of a call.
type Op string

// The operations, with the fields of Call and Reply that they use.
const (
	// OpBegin asks for the description of the run, which the node returns in Reply.Order.
	OpBegin Op = "begin"
	// OpLoad reads the table with a linearizable read, and returns it in Reply.Table. OpLoadUnused also returns the records of the table's
	// unused files.
	OpLoad       Op = "load"
	OpLoadUnused Op = "load-unused"
	// OpStep reports Step as the run's progress. If Call.FitForEngine is set, the table has passed the checks for handing its
	// compaction over to an external engine.
	OpStep Op = "step"
	// OpCommit makes Snapshot the head of the main branch. It returns Conflict if the branch has moved or the schema has changed.
	OpCommit Op = "commit"
	// OpExpire removes some or all expired snapshots and references. The reply counts the snapshots in Expired.
	OpExpire Op = "expire"
	// OpDelete deletes Files.
	OpDelete Op = "delete"
	// OpForget removes the records of the files that expired up to Call.ThroughMs. The worker sends it after those files were deleted.
	OpForget Op = "forget"
	// OpOrphans records the result of a search for orphan files. Call.Digests replaces the recorded list of orphans, unless the
	// files on that list are still waiting for their deletion.
	OpOrphans Op = "orphans"
	// OpClaimed returns the files in Call.Files that another table may need. OpDelete also skips such files.
	OpClaimed Op = "claimed"
	// OpResult ends the current part and reports its outcome in Call.Result. Call.HandOver is set if the worker has
	// refused a part that an external engine could do.
	OpResult Op = "result"
	// OpUsage stores the measurement in Call.Usage. If Reply.More is set, the worker must measure another table. The next load returns that
	// table.
	OpUsage Op = "usage"
	// OpLane asks for a further table to measure at the same time. If there is one, the node returns a positive Reply.Lane. All calls about
	// that table and its successors have this Call.Lane. The first table is in lane 0.
	OpLane Op = "lane"
	// OpRewritten records a new Round of erasure. OpRounds returns the Rounds that a worker must still verify by listing the files.
	OpRewritten Op = "rewritten"
	OpRounds    Op = "rounds"
	// OpErased reports the result of verifying erasure. Call.Round is the newest verified round, if any, and
	// Call.Caveats qualifies that result. Call.Blocker says why the next round could not be verified. If orphan files are the cause, Call.Files
	// lists some of them.
	OpErased Op = "erased"
	// OpPreview delivers Preview.
	OpPreview Op = "preview"
)

// Call is a request of a worker to its node.
type Call struct {
	Op        Op               `json:"Op"`
	Step      string           `json:"Step,omitempty"`
	Snapshot  json.RawMessage  `json:"Snapshot,omitempty"`
	Files     []string         `json:"Files,omitempty"`
	ThroughMs uint64           `json:"ThroughMs,omitempty"`
	Digests   []byte           `json:"Digests,omitempty"`
	Result    *state.JobResult `json:"Result,omitempty"`
	HandOver  bool             `json:"HandOver,omitempty"`

	FitForEngine bool              `json:"FitForEngine,omitempty"`
	Usage        *state.TableUsage `json:"Usage,omitempty"`
	Lane         int               `json:"Lane,omitempty"`

	Round   *state.ErasureRound `json:"Round,omitempty"`
	Caveats []string            `json:"Caveats,omitempty"`
	Blocker string              `json:"Blocker,omitempty"`

	Preview *Preview `json:"Preview,omitempty"`
}

// Reply is the response to a Call.
type Reply struct {
	// Refused is the reason why the node refused the call, or "". After a refusal, the part is skipped.
	Refused  string `json:"Refused,omitempty"`
	Conflict bool   `json:"Conflict,omitempty"`
	More     bool   `json:"More,omitempty"`
	Lane     int    `json:"Lane,omitempty"`
	Expired  int    `json:"Expired,omitempty"`
	Order    *Order `json:"Order,omitempty"`
	Table    *Table `json:"Table,omitempty"`
	// RefusedCode is the result code for a part that is skipped because the node refused the call.
	RefusedCode string `json:"RefusedCode,omitempty"`
	// Postponed is set, in addition to Conflict, if the commit must wait for a later run.
	Postponed bool `json:"Postponed,omitempty"`

	Rounds []*state.ErasureRound `json:"Rounds,omitempty"`
	Files  []string              `json:"Files,omitempty"`
}

// PropAllowFilterChanges is the property of a table or namespace that sets Order.AllowFilterChanges or Order.KeepFilters.
const PropAllowFilterChanges = "floeberg.maintenance.allow-filter-changes"

// Order describes a run.
type Order struct {
	Parts []Part `json:"Jobs"` // released workers expect the JSON name "Jobs"
	// If DryRun is set, the run changes nothing. Force overrides all guards except GuardOtherTable, GuardExpiredRows and GuardOutsideFiles.
	// Ignore lists individual guards to override.
	DryRun bool     `json:"DryRun"`
	Force  bool     `json:"Force"`
	Ignore []string `json:"Ignore,omitempty"`
	// AllowFilterChanges is set if the property PropAllowFilterChanges is "true". KeepFilters is set if that property has any other value. If
	// the property is not set, both are false.
	AllowFilterChanges bool `json:"AllowFilterChanges"`
	KeepFilters        bool `json:"KeepFilters,omitempty"`
	// Measure asks the worker to measure the table's storage after it has run Parts. Forecast adds a prediction of the files that a maintenance
	// run would delete and write. Forecast has an effect only together with Measure and DryRun.
	Measure  bool `json:"Measure,omitempty"`
	Forecast bool `json:"Forecast,omitempty"`
	// If Brief is set, the worker skips all work that grows with the number of snapshots. A later run does that work.
	Brief bool `json:"Brief,omitempty"`
	// ActiveUpdates are the sequence numbers of recent updates. The partitions that these updates changed are compacted only if that is urgent.
	ActiveUpdates []int64 `json:"ActiveUpdates,omitempty"`
	// MergeAdded lets a compaction merge files without field ids. It is set if a user has started the run.
	MergeAdded bool `json:"MergeAdded,omitempty"`
	// Engine is the URL of the engine for compactions that a worker refuses, or "".
	Engine string `json:"Engine"`
	// Rewrite asks the worker to begin a round of erasure before it compacts. Erases is set while any round is open.
	Rewrite bool `json:"Rewrite,omitempty"`
	Erases  bool `json:"Erases,omitempty"`
	// Retention is nil unless the table has a valid row retention rule. If it is set and Parts is empty, the worker
	// only previews the rule's effect.
	Retention *Retention `json:"Retention,omitempty"`
	// PreviewRows, if positive, asks only for a preview of that many rows. No remote worker gets such an order.
	PreviewRows int `json:"PreviewRows,omitempty"`
	// Root and Storage are the location and settings with which the worker opens the warehouse's store.
	Root    string         `json:"Root"`
	Storage storage.Config `json:"Storage"`
}

// Table is one version of the run's table.
type Table struct {
	Metadata         json.RawMessage `json:"Metadata"`
	MetadataLocation string          `json:"MetadataLocation"`
	// Dropped is true if the table has been dropped. Only runs that measure usage load such tables.
	Dropped bool `json:"Dropped,omitempty"`
	// Own identifies the metadata files that this catalog has written.
	Own provenance.Own `json:"Own"`
	// Folders are the directories that belong only to this table, in canonical form. The first one is the table's location.
	Folders []string `json:"Folders"`
	// AddedFolders are additional directories, in which the worker may only read files.
	AddedFolders []string `json:"AddedFolders,omitempty"`
	// SourceFolders are the directories of a clone's source. Their files count for the source, and the worker can't read them.
	SourceFolders []string `json:"SourceFolders,omitempty"`
	// NowMs is the replicated time, and CreatedMs the time when the table was created or registered.
	NowMs     int64 `json:"NowMs"`
	CreatedMs int64 `json:"CreatedMs"`
	// ReadMs is a timestamp taken just before the node read the table. Metadata includes every commit completed by then.
	ReadMs int64 `json:"ReadMs"`
	// Gaps are periods that don't count when an age is computed.
	Gaps calendar.Gaps `json:"Gaps,omitempty"`
	// RanMs is the end of the table's last run, or 0.
	RanMs int64 `json:"RanMs"`
	// MetadataVersion is a watermark: metadata files with a lower version have already been recorded as unused.
	MetadataVersion int `json:"MetadataVersion"`

	// Expired lists the table's records of expired files, the oldest first. The files of Expired[:Due] may be deleted.
	Expired []*state.ExpiredFiles `json:"Expired"`
	Due     int                   `json:"Due"`
	// Orphans holds the digests of the orphan files that an earlier run has found. If OrphansDue is set, those files may be deleted.
	Orphans    []byte `json:"Orphans"`
	OrphansDue bool   `json:"OrphansDue"`
	// OrphansIgnored lists the guards that were overridden by name in the run that recorded Orphans.
	OrphansIgnored []string `json:"OrphansIgnored,omitempty"`
	// ExpiredWait and OrphansWait say how long expired files and orphans must still wait for their deletion. Each is a phrase for
	// use in a message, such as "until …".
	ExpiredWait string `json:"ExpiredWait"`
	OrphansWait string `json:"OrphansWait"`
	// BackupsHold is true if only backups block the deletion of the next expired files.
	BackupsHold bool `json:"BackupsHold,omitempty"`
	// NewWait says how long files that become unused now must wait for deletion, as in "until …". It is "" if there is no delay.
	NewWait string `json:"NewWait"`
}

// before returns the time that lies age before NowMs, not counting the periods in Gaps.
func (t *Table) before(age time.Duration) time.Time {
	return time.UnixMilli(int64(t.Gaps.Before(uint64(t.NowMs), uint64(age.Milliseconds()))))
}
