// Package worker does the part of table maintenance that reads manifests, listings and rows. It runs in a process of its own,
// and asks a node for each change of the catalog and each deletion. ../DESIGN.md has the rules.
package worker

import (
	"context"
	"encoding/json"
	"time"

	"github.com/floeberg/floeberg/fsm/calendar"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/deletion/lineage"
	"github.com/floeberg/floeberg/internal/storage"
)

// Node carries out a call of a worker, one at a time. After an error the run is over, and the worker must do nothing more.
type Node func(context.Context, *Call) (*Reply, error)

// Op is the operation of a call.
type Op string

// The operations, with the fields of Call and Reply that they use.
const (
	// OpBegin returns Order.
	OpBegin Op = "begin"
	// OpLoad returns Table, as a linearizable read. OpLoadUnused adds its unused files.
	OpLoad       Op = "load"
	OpLoadUnused Op = "load-unused"
	// OpStep shows Step to those who watch the run. FitForEngine says that the table has passed the checks for a hand-over.
	OpStep Op = "step"
	// OpCommit makes Snapshot the head of the main branch. It returns Conflict if the branch has moved or the schema has changed.
	OpCommit Op = "commit"
	// OpExpire removes some or all expired snapshots and references. The reply counts the snapshots in Expired.
	OpExpire Op = "expire"
	// OpDelete deletes Files.
	OpDelete Op = "delete"
	// OpForget removes the records of expired files up to ThroughMs, after their deletion.
	OpForget Op = "forget"
	// OpOrphans records a search for orphan files. Digests replace the recorded ones, unless these still wait.
	OpOrphans Op = "orphans"
	// OpClaimed returns those of Files that another table may need. OpDelete leaves them out too.
	OpClaimed Op = "claimed"
	// OpResult ends a part with Result. HandOver is set if the worker has refused a part that an engine could do.
	OpResult Op = "result"
	// OpUsage stores Usage. The reply has More if loads return another table from now on, which is to be measured too.
	OpUsage Op = "usage"
	// OpRewritten records a new Round of erasure. OpRounds returns the Rounds that only a listing has still to prove.
	OpRewritten Op = "rewritten"
	OpRounds    Op = "rounds"
	// OpErased records the newest Round that is proven, if any, with its Caveats, and the Blocker of the next one.
	OpErased Op = "erased"
	// OpPreview delivers Preview.
	OpPreview Op = "preview"
)

// Call is a request of a worker to its node.
type Call struct {
	Op        Op
	Step      string           `json:",omitempty"`
	Snapshot  json.RawMessage  `json:",omitempty"`
	Files     []string         `json:",omitempty"`
	ThroughMs uint64           `json:",omitempty"`
	Digests   []byte           `json:",omitempty"`
	Result    *state.JobResult `json:",omitempty"`
	HandOver  bool             `json:",omitempty"`

	FitForEngine bool              `json:",omitempty"`
	Usage        *state.TableUsage `json:",omitempty"`

	Round   *state.ErasureRound `json:",omitempty"`
	Caveats []string            `json:",omitempty"`
	Blocker string              `json:",omitempty"`

	Preview *Preview `json:",omitempty"`
}

// Reply is the answer to a Call.
type Reply struct {
	// Refused is the reason if the node did nothing because it must not. The part is skipped.
	Refused  string `json:",omitempty"`
	Conflict bool   `json:",omitempty"`
	More     bool   `json:",omitempty"`
	Expired  int    `json:",omitempty"`
	Order    *Order `json:",omitempty"`
	Table    *Table `json:",omitempty"`
	// RefusedCode is the code for the result of that part. A node of release 0.5 sends none.
	RefusedCode string `json:",omitempty"`
	// Postponed comes with Conflict if the commit must wait for a later run.
	Postponed bool `json:",omitempty"`

	Rounds []*state.ErasureRound `json:",omitempty"`
	Files  []string              `json:",omitempty"`
}

// PropAllowFilterChanges is the property of a table or namespace that sets Order.AllowFilterChanges or Order.KeepFilters.
const PropAllowFilterChanges = "floeberg.maintenance.allow-filter-changes"

// Order describes a run.
type Order struct {
	Parts []Part `json:"Jobs"` // the name that released workers know
	// DryRun changes nothing. Force ignores all guards but GuardOtherTable and GuardExpiredRows, and Ignore the named ones.
	DryRun, Force bool
	Ignore        []string `json:",omitempty"`
	// AllowFilterChanges is set if PropAllowFilterChanges is true, and KeepFilters if it has any other value.
	AllowFilterChanges bool
	KeepFilters        bool `json:",omitempty"`
	// MovesBranches is true if OpCommit also moves the branches that equal main. Older nodes move only main.
	MovesBranches bool
	// ConvertsDeletes is true if OpCommit accepts an overwrite with iceberg.DeletesWork. Older nodes refuse it.
	ConvertsDeletes bool `json:",omitempty"`
	// Measure has the table measured after the parts. Forecast adds dry runs of the deleting parts. Older workers ignore both.
	Measure, Forecast bool `json:",omitempty"`
	// Brief leaves all work that grows with the number of snapshots to a later run.
	Brief bool `json:",omitempty"`
	// ActiveUpdates are the sequence numbers of recent updates, whose partitions are compacted only if that is urgent.
	ActiveUpdates []int64 `json:",omitempty"`
	// Engine is the URL of the engine for compactions that a worker refuses, or "".
	Engine string
	// Rewrite begins a round of erasure before the compaction. Erases is set while any round is open. Older workers ignore both.
	Rewrite, Erases bool `json:",omitempty"`
	// Retention is nil unless the table has a valid rule. Without Parts, it asks only for a preview of the rule.
	Retention *Retention `json:",omitempty"`
	// PreviewRows, if positive, asks only for a preview of that many rows. No remote worker gets such an order.
	PreviewRows int `json:",omitempty"`
	// Root and Storage open the warehouse's store.
	Root    string
	Storage storage.Config
}

// Table is one version of the run's table.
type Table struct {
	Metadata         json.RawMessage
	MetadataLocation string
	// Dropped is set only in a measurement.
	Dropped bool `json:",omitempty"`
	// Own is empty from an older node.
	Own lineage.Own
	// Folders are the canonical folders that the table has alone, first its location.
	Folders []string
	// AddedFolders are further ones, in which files are only read.
	AddedFolders []string `json:",omitempty"`
	// NowMs is the replicated time, and CreatedMs the time when the table was created or registered.
	NowMs, CreatedMs int64
	// ReadMs is from before the read, so the table has all commits that had ended by then.
	ReadMs int64
	// Gaps count toward no age.
	Gaps calendar.Gaps `json:",omitempty"`
	// RanMs is the end of the table's last run, or 0.
	RanMs int64
	// MetadataVersion is the version below which metadata files are recorded as unused already.
	MetadataVersion int

	// Expired are the table's expired files, the oldest first. The first Due of them may be deleted.
	Expired []*state.ExpiredFiles
	Due     int
	// Orphans are the digests of the files that an earlier run has found. They may be deleted if OrphansDue is set.
	Orphans    []byte
	OrphansDue bool
	// OrphansIgnored are the guards that were ignored by name in that run.
	OrphansIgnored []string `json:",omitempty"`
	// ExpiredWait and OrphansWait say how long the files wait that are not due, as in "until …".
	ExpiredWait, OrphansWait string
	// BackupsHold is true if only backups keep the next expired files.
	BackupsHold bool `json:",omitempty"`
	// NewWait says the same of files that become unused now. It is "" if they don't wait.
	NewWait string
}

// before returns the latest time that is at least an age ago.
func (t *Table) before(age time.Duration) time.Time {
	return time.UnixMilli(int64(t.Gaps.Before(uint64(t.NowMs), uint64(age.Milliseconds()))))
}
