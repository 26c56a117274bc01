package history

import (
	"cmp"
	"context"
	"slices"
	"strconv"
	"strings"

	"github.com/floeberg/floeberg/api/admin/internal/route"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/api/serve"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/catalog"
)

const defaultChanges, maxChanges = 100, 1000

func changesOf(changes []*catalog.Change) []management.Change {
	out := make([]management.Change, len(changes))
	for i, c := range changes {
		out[i] = management.Change{
			Revision: c.Revision, Time: c.Time, By: management.Author{ID: c.Principal, Name: c.PrincipalName}, Kind: string(c.Kind), UUID: route.OptionalText(c.UUID),
			Path: c.Path, From: c.From, Today: c.Today, Operation: c.Verb, Maintenance: c.Maintenance, Rows: rowsOf(c.Rows),
			Summary: strings.Join(c.Summary, "; "), Purge: c.Purge, Dbt: dbtStepOf(c), Irreversible: c.Irreversible,
		}
		for _, detail := range c.Details {
			out[i].Details = append(out[i].Details, management.ChangeDetail(detail))
		}
	}
	return out
}

// dbtStepOf classifies a change as a step of a dbt build. It returns nil if dbt would not make the change. For example, dbt never renames
// an unrelated table to a model's temporary name.
func dbtStepOf(c *catalog.Change) *management.DbtStep {
	if c.Kind == catalog.NamespaceObject || !slices.Contains([]string{"create", "commit", "replace", "rename", "drop"}, c.Verb) {
		return nil
	}
	staged, backedUp := withoutSuffix(c.Path, state.DbtBuildSuffix), withoutSuffix(c.Path, state.DbtBackupSuffix)
	switch {
	case c.From != nil && slices.Equal(withoutSuffix(c.From, state.DbtBuildSuffix), c.Path):
		return &management.DbtStep{Model: c.Path, Step: management.DbtPublish}
	case staged != nil && c.From == nil:
		return &management.DbtStep{Model: staged, Step: management.DbtStage}
	case backedUp != nil && (c.Verb == "drop" || slices.Equal(c.From, backedUp)):
		return &management.DbtStep{Model: backedUp, Step: management.DbtBackup}
	}
	return nil
}

// withoutSuffix removes a suffix from the last element of a path. It returns nil if that element lacks the suffix.
func withoutSuffix(path catalog.Path, suffix string) catalog.Path {
	last := len(path) - 1
	name, found := strings.CutSuffix(path[last], suffix)
	if !found {
		return nil
	}
	return append(slices.Clone(path[:last]), name)
}

func (a *API) tableHistory(ctx context.Context, c *serve.Call, _ route.NoBody) (*route.Reply[management.ChangeList], error) {
	return a.changePage(ctx, c, catalog.ListChanges{Path: c.Identifier().Path(), OnlyTables: true})
}

func (a *API) listChanges(ctx context.Context, c *serve.Call, _ route.NoBody) (*route.Reply[management.ChangeList], error) {
	return a.changePage(ctx, c, catalog.ListChanges{Path: serve.SplitNamespace(c.Query.Get("path"))})
}

func (a *API) changePage(ctx context.Context, c *serve.Call, q catalog.ListChanges) (*route.Reply[management.ChangeList], error) {
	p, err := route.Page(c)
	if err != nil {
		return nil, err
	}
	if q.Before, err = strconv.ParseUint(cmp.Or(p.Token, "0"), 10, 64); err != nil {
		return nil, serve.BadRequest("Invalid page token: use the one of the page before")
	}
	q.CheckUndo, err = route.BoolParam(c, "check_undo")
	if err != nil {
		return nil, err
	}
	q.Size, q.Permissions = min(cmp.Or(p.Size, defaultChanges), maxChanges), c.Permissions()
	changes, next, err := a.History.Changes(ctx, c.Read, c.Param("warehouse"), q)
	if err != nil {
		return nil, err
	}
	out := management.ChangeList{Changes: changesOf(changes)}
	if next != 0 {
		out.NextPageToken = strconv.FormatUint(next, 10)
	}
	return route.JSON(0, out)
}
