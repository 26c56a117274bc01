package settings

import (
	"context"
	"fmt"
	"slices"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/ledger"
)

// Rollback makes a new version with the values of an earlier one.
func (s *Settings) Rollback(ctx context.Context, ch ledger.Change, q management.ConfigRollback) (*management.ConfigChanged, error) {
	if q.Undo != 0 && q.Version != 0 {
		return nil, ledger.Refuse(ledger.KindInvalid, "Nothing was changed: set either version or undo")
	}
	base, before, err := s.current(ctx)
	if err != nil {
		return nil, err
	}
	version := q.Version
	if q.Undo != 0 {
		if err := requireUndoable(base, q.Undo); err != nil {
			return nil, err
		}
		version = q.Undo - 1
	}
	values := make(map[string]string)
	if q.Undo != 1 { // No values precede the first version.
		if values, err = s.valuesOf(ctx, version); err != nil {
			return nil, err
		}
	}
	return s.propose(ctx, ch, draft{base: base, before: before, values: values, note: fmt.Sprintf("rollback to version %d", version), force: q.Force})
}

// requireUndoable returns an error unless version is the newest version, and an admin has written it. Versions that a node
// writes itself, after an installation, a restore or a failed rollout, can't be undone.
func requireUndoable(newest *state.SettingsVersion, version uint64) error {
	var reason string
	switch {
	case newest.GetVersion() != version:
		reason = fmt.Sprintf("the newest version is %d, not %d", newest.GetVersion(), version)
	case newest.GetTakesBack() != 0:
		reason = fmt.Sprintf("the last change, version %d, was taken back already", newest.GetTakesBack())
	case len(newest.GetCheckedBy()) == 0:
		reason = "nobody has changed the settings since this cluster was installed or restored"
	default:
		return nil
	}
	return ledger.Refuse(ledger.KindSettingsRefused, "Nothing was changed, because %s: choose a version from floeberg config history", reason)
}

func (s *Settings) valuesOf(ctx context.Context, version uint64) (map[string]string, error) {
	all, err := s.versions(ctx, ledger.Read{}, keptVersions)
	if err != nil {
		return nil, err
	}
	i := slices.IndexFunc(all, func(v *state.SettingsVersion) bool { return v.GetVersion() == version })
	if i < 0 {
		return nil, ledger.Refuse(ledger.KindNotFound, "The cluster settings have no version %d: floeberg config history lists the last %d", version, keptVersions)
	}
	values, err := s.open(ctx, all[i].GetSealed())
	if err != nil {
		return nil, ledger.Refuse(ledger.KindSettingsRefused, "Nothing was changed: %v", err)
	}
	return values, nil
}
