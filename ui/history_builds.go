package ui

import (
	"net/url"
	"slices"

	"github.com/floeberg/floeberg/api/management"
)

// stepsOfABuild is the usual number of changes in a dbt build.
const stepsOfABuild = 4

// readWholeBuilds returns a page of changes. To avoid ending in the middle of a dbt build, it may extend the page, up to twice the given size.
func (r *request) readWholeBuilds(op changesOperation, query url.Values, token string, size int) (management.ChangeList, error) {
	list, err := r.readChanges(op, query, token, size)
	if err != nil {
		return list, err
	}
	for range 2 * stepsOfABuild {
		wanted := min(management.OpenBuilds(list.Changes), 2*size-len(list.Changes))
		if wanted <= 0 || list.NextPageToken == "" {
			break
		}
		older, err := r.readChanges(op, query, list.NextPageToken, wanted)
		if err != nil {
			return list, err
		}
		list.Changes = append(list.Changes, older.Changes...)
		list.NextPageToken = older.NextPageToken
	}
	return list, nil
}

// newestChanges returns the changes of a warehouse for the overview.
func (r *request) newestChanges(at place) ([]management.ChangeGroup, error) {
	list, err := r.readWholeBuilds(management.OpListChanges.In(at.warehouse), url.Values{}, "", overviewChanges*stepsOfABuild)
	groups := management.GroupChanges(list.Changes)
	return groups[:min(len(groups), overviewChanges)], err
}

// isIrreversible reports whether an undo certainly can't take a group of changes back. A dbt build does not need its staged table for that.
func isIrreversible(group *management.ChangeGroup) bool {
	needed := slices.DeleteFunc(slices.Clone(group.Steps), func(c management.Change) bool { return c.Dbt != nil && c.Dbt.Step != management.DbtBackup })
	if len(needed) == 0 {
		return group.Irreversible
	}
	return slices.ContainsFunc(needed, func(c management.Change) bool { return c.Irreversible })
}

// firstUndoneStep decides how far back an undo of groups[0] goes. A group is a set of changes that the console shows as one row, such as the
// steps of a dbt build. The result is the revision of the oldest step to revert, or 0 if no undo is offered.
//
// The steps of a dbt build can interleave with the steps of the next older group. The undo then leaves out the build's earlier (staging)
// steps, because reverting these steps would also revert a step of the older group.
func firstUndoneStep(groups []management.ChangeGroup, offered map[uint64]bool) (revision uint64) {
	for _, step := range groups[0].Steps {
		undoesGroup := offered[step.Revision] && step.Revision <= groups[0].Revision
		keepsNext := len(groups) == 1 || step.Revision > groups[1].Steps[0].Revision
		if undoesGroup && (revision == 0 || keepsNext) {
			revision = step.Revision
		}
	}
	return revision
}
