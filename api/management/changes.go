package management

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/floeberg/floeberg/api/serve"
	"github.com/floeberg/floeberg/internal/catalog"
	"github.com/floeberg/floeberg/internal/ledger"
)

const defaultChanges, maxChanges = 100, 1000

// ChangeList is one page of changes, the newest first.
type ChangeList struct {
	Changes       []Change `json:"changes"`
	NextPageToken string   `json:"next_page_token,omitempty" doc:"Token of the next page. Missing on the last page."`
}

// Change is a change of a namespace, a table or a view.
type Change struct {
	Revision uint64    `json:"revision"`
	Time     time.Time `json:"time"`
	By       Author    `json:"by"`
	Kind     string    `json:"kind" schema:"enum: [namespace, table, view]"`
	UUID     *string   `json:"uuid" doc:"That of a table or a view."`
	Path     []string  `json:"path"`
	From     []string  `json:"from" nullable:"true" doc:"The name before a rename."`
	Today    []string  `json:"today" nullable:"true" doc:"The object's name now. Null if it is not in the catalog."`
	// Operation is create, register, commit, replace, rebuild, properties, label, rename, drop, unregister, undrop or undo.
	Operation   string `json:"operation" doc:"Such as create, commit, rename, label, drop, undrop or undo."`
	Maintenance bool   `json:"maintenance" doc:"The commit only rewrites files, expires snapshots or changes statistics."`
	Rows        *Rows  `json:"rows" doc:"Those of the main branch after a change of them, if the snapshot's summary has them. Null in the preview of an undo."`
	Summary     string `json:"summary" doc:"For people."`
}

// Label returns the operation for people.
func (c *Change) Label() string {
	if c.Maintenance {
		return "maintenance"
	}
	return c.Operation
}

// Holder labels the change's object among all objects that have had a name.
func (c *Change) Holder(name []string) string {
	switch {
	case slices.Equal(c.Today, name) || c.UUID == nil:
		return "current"
	case c.Today != nil:
		return "now " + strings.Join(c.Today, ".")
	}
	return fmt.Sprintf("dropped %.8s", *c.UUID)
}

// RowsText returns the number of rows, or "" if the change has none.
func (c *Change) RowsText() string {
	if c.Rows == nil {
		return ""
	}
	return c.Rows.String()
}

func changesOf(changes []*catalog.Change) []Change {
	out := make([]Change, len(changes))
	for i, c := range changes {
		out[i] = Change{
			Revision: c.Revision, Time: c.Time, By: Author{c.Principal, c.PrincipalName}, Kind: string(c.Kind), UUID: optionalText(c.UUID),
			Path: c.Path, From: c.From, Today: c.Today, Operation: c.Verb, Maintenance: c.Maintenance, Rows: rowsOf(c.Rows),
			Summary: strings.Join(c.Summary, "; "),
		}
	}
	return out
}

func (a *api) tableHistory(ctx context.Context, c *serve.Call) (*serve.Reply, error) {
	if c.Restricted(ctx, onTable(c)) {
		return nil, ledger.Refuse(ledger.KindReadRestricted, "Forbidden: the policies restrict what you may read of %s, and its history has no place for restrictions", onTable(c))
	}
	return a.changePage(ctx, c, catalog.ListChanges{Path: c.Identifier().Path(), OnlyTables: true})
}

func (a *api) listChanges(ctx context.Context, c *serve.Call) (*serve.Reply, error) {
	return a.changePage(ctx, c, catalog.ListChanges{Path: serve.SplitNamespace(c.Query.Get("path"))})
}

func (a *api) changePage(ctx context.Context, c *serve.Call, q catalog.ListChanges) (*serve.Reply, error) {
	p, err := page(c)
	if err != nil {
		return nil, err
	}
	if q.Before, err = strconv.ParseUint(cmp.Or(p.Token, "0"), 10, 64); err != nil {
		return nil, serve.BadRequest("Invalid page token: use the one of the page before")
	}
	q.Size, q.Permissions = min(cmp.Or(p.Size, defaultChanges), maxChanges), c.Permissions()
	changes, next, err := a.History.Changes(ctx, c.Read, c.Param("warehouse"), q)
	if err != nil {
		return nil, err
	}
	out := ChangeList{Changes: changesOf(changes)}
	if next != 0 {
		out.NextPageToken = strconv.FormatUint(next, 10)
	}
	return serve.JSON(0, out)
}
