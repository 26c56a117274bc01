// Package deletion decides whether files of a table may be deleted now. DESIGN.md has the rules.
package deletion

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/base/usertext"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/internal/storage/storepath"
)

// Request describes a deletion. Only Warehouse is required.
type Request struct {
	Warehouse string
	// Table is the table that owns the files. If it is nil, Check skips the holds that are specific to the table. Leave it nil if the table's
	// purge has already begun, or if an operator overrides those holds.
	Table *state.Table
	// Maintenance is true for all kinds of maintenance, and false if a client has asked for the deletion.
	Maintenance bool
	// Cleanup is true for snapshot expiry and orphan removal. Both delete older files, which may be needed to repair a damaged table.
	Cleanup bool
	// Registered makes the table count as imported. Maintenance and purges set it for each table that was not created here.
	Registered bool
	// ForeignCommit returns the metadata file of another catalog's commit to the table, or "". It has to list files in the store, so
	// Check calls it last.
	ForeignCommit func() (string, error)
	// Files lists the files to delete. Each must be a canonical location inside one of Directories. Directories lists the directories that the
	// table shares with no other table.
	Files, Directories []string
}

// Scope says how much a Hold covers, from single files to the whole cluster. The scope also decides how the hold ends.
type Scope int

// The scopes.
const (
	// For a hold with ClusterScope or WarehouseScope, Hold.Reason says how to end the hold, usually with a command. The hold of a drill never
	// ends.
	ClusterScope Scope = iota
	WarehouseScope
	// TableScope means that another catalog or a repair may need the table's files. Only a person can release such a hold.
	TableScope
	// FileScope is for a hold on individual files, which never ends.
	FileScope
)

// Code names the cause of a hold. Codes are stored and appear in the API, so they never change.
type Code string

// The codes.
const (
	Drill        Code = "drill"
	Restored     Code = "restored" // also recovered or reverted
	Paused       Code = "paused"
	ReadOnly     Code = "read-only"
	NotAdopted   Code = "not-adopted"
	OtherCatalog Code = "other-catalog"
	Unregistered Code = "unregistered"
	Upgrading    Code = "upgrading"
	Damaged      Code = "damaged"
	NotOwnFile   Code = "not-own-file"
)

// These codes are for a purge that has begun, and can't finish. Check does not return them; see package claims.
const (
	UnreadableTable Code = "unreadable-table"
	OtherTable      Code = "other-table"
	PurgeFails      Code = "purge-fails"
)

// Scope returns the extent of the holds with this code. An unknown code has TableScope, which only an operator releases.
func (c Code) Scope() Scope {
	switch c {
	case Drill, Restored, Paused, Upgrading:
		return ClusterScope
	case ReadOnly:
		return WarehouseScope
	case NotOwnFile:
		return FileScope
	default:
		return TableScope
	}
}

// Hold is the reason why files must stay. Code decides what happens, and Reason is only for people.
type Hold struct {
	Code
	Reason string
}

func holdf(code Code, format string, args ...any) (*Hold, error) {
	return &Hold{code, fmt.Sprintf(format, args...)}, nil
}

// Check returns nil if the files may be deleted now, or else the Hold that protects them. All code that deletes committed files calls Check.
func Check(v *state.View, req Request) (*Hold, error) {
	current, _ := storepath.CanonicalObject(req.Table.GetMetadataLocation())
	for _, file := range req.Files {
		if !req.owns(file) || file == current {
			return holdf(NotOwnFile, "%q is not a file of the table that may be deleted", usertext.Excerpt(file))
		}
	}
	drill, errDrill := v.IsDrill()
	switch wh, _, _, err := v.Warehouse(req.Warehouse); {
	case err != nil || errDrill != nil:
		return nil, ledger.Unreadable(cmp.Or(err, errDrill))
	case wh.GetReadOnly() && !drill: // No command makes the warehouse of a drill writable.
		return holdf(ReadOnly, "warehouse %s is read only; floeberg warehouse update %[1]s --read-only=false changes that", req.Warehouse)
	}
	switch foreign, err := NeedsAdoption(v, req.Table, req.Registered); {
	case err != nil:
		return nil, err
	case foreign:
		return holdf(NotAdopted, "the table was registered or imported, so another catalog may still use its files")
	}
	if req.Cleanup {
		switch problem, revision, err := v.TableProblem(state.ProblemDamaged, req.Table.GetId()); {
		case err != nil:
			return nil, ledger.Unreadable(err)
		case revision != 0:
			return holdf(Damaged, "the table is damaged, so its older snapshots and files stay until it is repaired: %s; floeberg table verify shows the repair", problem.Damage)
		}
	}
	if hold, err := ClusterHold(v, req.Maintenance); hold != nil || err != nil || req.ForeignCommit == nil {
		return hold, err
	}
	file, err := req.ForeignCommit()
	if err != nil || file == "" {
		return nil, err
	}
	return holdf(OtherCatalog, "the table has a newer metadata file, so another table or catalog may need its files: %s", file)
}

func (req Request) owns(file string) bool {
	canonical, _ := storepath.CanonicalObject(file)
	isInside := slices.ContainsFunc(req.Directories, func(dir string) bool { return strings.HasPrefix(file, dir+"/") })
	return canonical == file && isInside
}

// WasRegistered reports whether a table was registered rather than created in this catalog. If the record lacks the origin, the
// table counts as registered if a snapshot is older than that record. Only then is t read.
func WasRegistered(rec *state.Table, t *iceberg.Table) bool {
	if rec.Origin != state.TableOrigin_TABLE_ORIGIN_UNSPECIFIED {
		return rec.Origin == state.TableOrigin_TABLE_ORIGIN_REGISTERED
	}
	for s, err := range t.AllSnapshots() {
		return err != nil || s.TimestampMs < int64(rec.CreatedMs)-time.Minute.Milliseconds()
	}
	return false
}

// NeedsAdoption reports whether a table was imported and not yet adopted. Adoption confirms that the source catalog no longer uses the
// table. The argument registered has the same meaning as Request.Registered.
func NeedsAdoption(v *state.View, table *state.Table, registered bool) (bool, error) {
	// A record without Imported does not say whether an import or a client has registered the table.
	mayBeImported := table.GetOrigin() == state.TableOrigin_TABLE_ORIGIN_REGISTERED && table.Imported == nil
	if imported := registered || table.GetImported() || mayBeImported; !imported {
		return false, nil
	}
	maintained, _, err := v.TableMaintenance(table.Id)
	if err != nil {
		return false, ledger.Unreadable(err)
	}
	return !maintained.GetAdopted(), nil
}

// ClusterHold returns the hold that stops deletions in the whole cluster, or nil. It is one part of Check. A pause stops only
// maintenance, so the parameter maintenance selects which kind of deletion to check.
func ClusterHold(v *state.View, maintenance bool) (*Hold, error) {
	drill, errDrill := v.IsDrill()
	restored, errRestored := v.HoldsPurges()
	settings, _, err := v.MaintenanceSettings()
	if err = cmp.Or(err, errDrill, errRestored); err != nil {
		return nil, ledger.Unreadable(err)
	}
	switch {
	case drill:
		return holdf(Drill, "the cluster is a restore drill, which deletes no files and runs no maintenance")
	case !maintenance && restored:
		return holdf(Restored, "the cluster was restored, recovered or reverted, so another cluster may need the files; if this one is production, run floeberg cluster activate")
	case !maintenance:
	case settings.GetPaused() && settings.GetRevert() != nil:
		return holdf(Restored, "maintenance is paused since the cluster was reverted, because it would delete the files of the abandoned commits; "+
			"if nobody needs them, run floeberg cluster activate")
	case v.HoldsMaintenance(settings):
		return holdf(Restored, "maintenance is paused since a restore or a recovery, because it would delete the files of later commits and those of the original cluster; "+
			"if nobody needs them, run floeberg cluster activate")
	case settings.GetPaused():
		return holdf(Paused, "maintenance is paused; run floeberg maintenance resume")
	}
	if ledger.RequireWritable(v) != nil {
		return holdf(Upgrading, "no files are deleted until the upgrade is final; upgrade all nodes, and with --upgrade manual run floeberg cluster upgrade finish")
	}
	return nil, nil
}
