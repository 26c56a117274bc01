package search

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strings"

	"github.com/floeberg/floeberg/fsm/state"
)

// changedKeys returns the sorted keys of the entries that have changed after a revision, according to the
// timeline. known is false if the timeline does not cover the whole period since that revision.
func changedKeys(v *state.View, since uint64) (keys []string, known bool, err error) {
	if since == 0 || !v.HasHistory() || since < v.History.Continued {
		return nil, false, nil
	}
	if completeAfter, err := v.CompleteAfter(); err != nil || since < completeAfter {
		return nil, false, err
	}
	changed := map[string]bool{}
	var failed error
	err = v.Timeline(since, func(entry *state.TimelineEntry) bool {
		for _, payload := range entry.Events {
			e := &state.Event{}
			if failed = state.Decode(state.Value{Data: payload}, e); failed != nil {
				return false
			}
			keyOf := state.TableKey
			switch kind, _, _ := strings.Cut(e.Kind, "."); Kind(kind) {
			case Namespace:
				changed[string(state.NamespaceKey(e.Warehouse, e.Namespace))] = true
			case View:
				keyOf = state.ViewKey
				fallthrough
			case Table:
				changed[string(keyOf(e.Warehouse, e.Namespace, e.Name))] = true
				changed[string(keyOf(e.Warehouse, e.FromNamespace, e.FromName))] = true
			}
		}
		return true
	})
	return slices.Sorted(maps.Keys(changed)), true, errors.Join(err, failed)
}

// follow rereads the entries with the given keys, and copies all other entries from the old content.
func (u *updater) follow(ctx context.Context, changed []string) error {
	for _, key := range changed {
		for len(u.old) > 0 && u.old[0].key < key {
			u.takeOver()
		}
		value, ok, err := u.Get([]byte(key))
		labels, _, errLabels := u.Get(append([]byte{byte(state.SpaceLabels)}, key[1:]...))
		if err = errors.Join(err, errLabels, ctx.Err()); err == nil && ok {
			u.labels = map[string]state.Value{key[1:]: labels}
			err = u.add([]byte(key), value)
		}
		if err != nil {
			return err
		}
		if len(u.old) > 0 && u.old[0].key == key {
			u.old = u.old[1:]
		}
	}
	for len(u.old) > 0 {
		u.takeOver()
	}
	return nil
}

// takeOver keeps the next old entry as it is.
func (u *updater) takeOver() {
	e := u.old[0]
	if u.old = u.old[1:]; u.next.onlyNames {
		e.texts, e.identity = nil, nil
	}
	u.keep(e)
}
