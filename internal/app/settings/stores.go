package settings

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/base/parallel"
	"github.com/floeberg/floeberg/internal/config"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/internal/storage/storepath"
	"github.com/floeberg/floeberg/internal/warehouse"
)

// sampleTimeout limits the lookup of one sample metadata file, which tests the access to a warehouse. samplesAtOnce is how many warehouses are
// tested concurrently.
const sampleTimeout, samplesAtOnce = 4 * time.Second, 16

// relativePaths returns a refusal for each named setting with a relative path, which each node would resolve in its own
// working directory.
func relativePaths(values map[string]string, names []string) (refusals []string) {
	relative := func(item string) bool { return strings.HasPrefix(strings.TrimSpace(item), ".") }
	for _, name := range []string{"backup-store", "warehouse-locations"} {
		if slices.Contains(names, name) && slices.ContainsFunc(strings.Split(values[name], ","), relative) {
			refusals = append(refusals, name+": a relative path depends on each node's working directory; use an absolute path")
		}
	}
	return refusals
}

// checkStores checks the next configuration against the existing warehouses. The backup store must not overlap a warehouse, and the
// warehouses' tables must stay reachable.
func (s *Settings) checkStores(ctx context.Context, running, next *config.Config) (refusals, warnings []string, _ error) {
	newBackups := next.SnapshotStore != running.SnapshotStore && next.SnapshotStore != ""
	newAccess := !reflect.DeepEqual(next.Storage(), running.Storage())
	if !newBackups && !newAccess {
		return nil, nil, nil
	}
	roots, samples, err := s.warehouses(ctx)
	if err != nil {
		return nil, nil, err
	}
	if newBackups {
		backups, err := storepath.Canonical(next.SnapshotStore)
		if err != nil {
			return nil, nil, fmt.Errorf("backup-store: %w", err)
		}
		for _, root := range roots {
			if storepath.Within(root, backups) || storepath.Within(backups, root) {
				return nil, nil, fmt.Errorf("backup-store overlaps the warehouse at %s, so clients and maintenance could read and delete backups: give the backups their own bucket", root)
			}
		}
		if running.SnapshotStore != "" {
			warnings = append(warnings, "the backups in "+running.SnapshotStore+" stay there, but their table files are no longer kept, and they "+
				"lack all later commits: if you have a recovery file, renew it with floeberg cluster recovery-file")
		}
	}
	if !newAccess {
		return nil, warnings, nil
	}
	lost, err := s.unreachable(ctx, next, samples)
	if err != nil {
		return nil, nil, err
	}
	maps.DeleteFunc(samples, func(name, _ string) bool { return lost[name] == nil })
	lostBefore, err := s.unreachable(ctx, running, samples)
	for _, name := range slices.Sorted(maps.Keys(lost)) {
		problem := fmt.Sprintf("the new settings don't reach the tables of warehouse %s: %v", name, lost[name])
		if lostBefore[name] != nil { // An already broken warehouse must not block new credentials for the others.
			warnings = append(warnings, problem+"; neither do the present ones")
		} else {
			refusals = append(refusals, problem+"; check the endpoint and the permissions, or stop the writers and copy the files first")
		}
	}
	return refusals, warnings, err
}

// warehouses returns the roots of all warehouses, and for each warehouse the metadata location of one sample table.
func (s *Settings) warehouses(ctx context.Context) (roots []string, samples map[string]string, _ error) {
	v, err := s.opts.Ledger.View(ctx, ledger.Read{})
	if err != nil {
		return nil, nil, err
	}
	defer v.Close()
	samples = make(map[string]string)
	for w, err := range state.All[state.Warehouse](v, state.SpaceRange(state.SpaceWarehouse)) {
		if err != nil {
			return nil, nil, err
		}
		roots = append(append(roots, w.Record.GetRoot()), w.Record.GetAllowedRoots()...)
		for table, err := range state.All[state.Table](v, state.TablesIn(w.Record.GetName())) {
			if err != nil {
				return nil, nil, err
			}
			if file := table.Record.GetMetadataLocation(); file != "" {
				samples[w.Record.GetName()] = file
				break
			}
		}
	}
	return roots, samples, nil
}

// openStores opens the warehouses' stores with the given configuration. The caller closes them.
func (s *Settings) openStores(c *config.Config) (*warehouse.Stores, error) {
	return warehouse.NewStores(warehouse.StoresOptions{
		Latest: s.opts.Ledger.Local, Config: c.Storage(), Secrets: s.opts.Secrets,
		MonotonicView: func(ctx context.Context) (*state.View, error) { return s.opts.Ledger.View(ctx, ledger.Read{}) },
	})
}

// unreachable returns an error for each warehouse whose sample file can't be found with the given configuration.
func (s *Settings) unreachable(ctx context.Context, c *config.Config, samples map[string]string) (map[string]error, error) {
	stores, err := s.openStores(c)
	if err != nil {
		return nil, err
	}
	names := slices.Collect(maps.Keys(samples))
	problems, err := parallel.Map(ctx, parallel.AtOnce(samplesAtOnce), names, func(ctx context.Context, name string) (error, error) {
		return find(ctx, stores, name, samples[name]), nil
	})
	found := make(map[string]error)
	for i, problem := range problems {
		if problem != nil {
			found[names[i]] = problem
		}
	}
	return found, errors.Join(err, stores.Close())
}

func find(ctx context.Context, stores *warehouse.Stores, name, file string) error {
	ctx, cancel := context.WithTimeout(ctx, sampleTimeout)
	defer cancel()
	store, err := stores.Of(ctx, name)
	if err != nil {
		return err
	}
	if exists, err := store.Exists(ctx, file); exists || err != nil {
		return err
	}
	return fmt.Errorf("%s is missing", file)
}
