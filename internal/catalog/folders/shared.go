package folders

import (
	"context"
	"errors"
	"fmt"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/base/health"
	"github.com/floeberg/floeberg/internal/ledger"
)

// maxSharedFolders bounds the warnings about shared folders.
const maxSharedFolders = 10

var kindShared = health.Register(health.Kind{
	Code: "directory-shared", Severity: health.Warning,
	Summary: "Tables share a directory, so clients get no access to it",
	Runbook: "storage.md#shared-directories",
})

// Problems returns a problem for each directory that tables share in a state.
func Problems(ctx context.Context, v *state.View) ([]health.Problem, error) {
	var warnings []string
	var failed error
	reported := ""
	err := v.Scan(state.SpaceRange(state.SpaceSharedFolder), func(key []byte, _ state.Value) bool {
		folder, tableID := state.LocationIn(key)
		if folder == reported {
			return true
		}
		var warning string
		switch warning, failed = sharedFolder(v, folder, tableID); {
		case warning == "":
		case len(warnings) == maxSharedFolders:
			warnings = append(warnings, "tables share more directories than these")
			return false
		default:
			warnings, reported = append(warnings, warning), folder
		}
		return failed == nil && ctx.Err() == nil
	})
	return kindShared.Problems(warnings...), errors.Join(err, failed, ctx.Err())
}

// sharedFolder returns the warning about a folder of a table, or "" if it is not shared any more.
func sharedFolder(v *state.View, folder string, tableID []byte) (string, error) {
	owner := &state.LocationOwner{}
	value, ok, err := v.Get(state.FolderKey(folder, tableID))
	if err = errors.Join(err, state.Decode(value, owner)); err != nil || !ok {
		return "", err
	}
	wh, _, err := readWarehouse(v, owner.Warehouse)
	if err != nil {
		return "", err
	}
	var other string
	switch first, err := NewIndex(&ledger.Plan{View: v}, wh).firstNeighbour(folder, tableID); {
	case err != nil:
		return "", err
	case first != nil && !first.isLocation:
		other = fmt.Sprintf("table %q", tableName(first.Namespace, first.Name))
	case owner.Common:
		other = "the tables of a namespace"
	case first != nil:
		other = fmt.Sprintf("the table or view at %q", first.folder)
	default:
		return "", nil
	}
	return fmt.Sprintf("table %q in warehouse %s shares the directory %q with %s, so its clients get no access to that directory from the catalog: "+
		"give each table a directory of its own (floeberg table folders)", tableName(owner.Namespace, owner.Name), wh.Name, folder, other), nil
}
