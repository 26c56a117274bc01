package management

import (
	"context"
	"slices"
	"strings"
	"time"

	"cmp"
	"fmt"

	"github.com/floeberg/floeberg/api/jsonbody"
	"github.com/floeberg/floeberg/api/serve"
	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/authz/grant"
	"github.com/floeberg/floeberg/authz/rule"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/catalog"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/iceberg/types"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/ops/audit"
)

// The types of restrictions.
const (
	TypeMask   = "mask"
	TypeFilter = "filter"
)

// ChangeRestriction is a request to create or to drop a column mask or a row filter.
type ChangeRestriction struct {
	Type   string   `json:"type" schema:"enum: [mask, filter]"`
	Path   []string `json:"path" schema:"minItems: 1" doc:"The levels of the name of a namespace, table or view."`
	Kind   string   `json:"kind,omitempty" schema:"enum: ['', namespace, table, view]" doc:"Needed if a namespace and a table or view have this name."`
	ID     string   `json:"id,omitempty" doc:"Selects the restriction to drop."`
	Column string   `json:"column,omitempty" doc:"The column's full path with dots, in any letter case. Required without an id."`
	With   string   `json:"with,omitempty" doc:"The action of a mask, such as show-last-4. Default replace-with-null."`
	In     []string `json:"in,omitempty" doc:"The values of the rows that a filter shows."`
	For    []string `json:"for,omitempty" doc:"The restricted holders, written as for grants. Default everyone."`
	Except []string `json:"except,omitempty" doc:"The exempt holders."`
}

// Restriction is a column mask or a row filter on a name and on all below it.
type Restriction struct {
	ID        string        `json:"id" doc:"Unique among the restrictions on one name."`
	Type      string        `json:"type" schema:"enum: [mask, filter]"`
	On        GrantPlace    `json:"on"`
	Missing   bool          `json:"missing" doc:"No object has this name now. The restriction applies to the next one."`
	Column    string        `json:"column"`
	With      string        `json:"with,omitempty"`
	In        []string      `json:"in,omitempty"`
	For       []GrantHolder `json:"for" doc:"Empty means everyone."`
	Except    []GrantHolder `json:"except"`
	Tenant    string        `json:"tenant,omitempty" doc:"An exempt group exempts only its members in this tenant."`
	Summary   string        `json:"summary" doc:"The restriction as text for people."`
	CreatedAt time.Time     `json:"created_at"`
	By        Author        `json:"by"`
	Coverage  *Coverage     `json:"coverage,omitempty" doc:"Missing after a drop."`
}

// Coverage is the effect of a restriction on the tables and views that the caller may load.
type Coverage struct {
	Covered    NameSample `json:"covered" doc:"They have or had the column."`
	Uncovered  NameSample `json:"uncovered" doc:"They never had the column."`
	Denied     NameSample `json:"denied" doc:"The restriction does not fit them, so restricted users can't read them. The cause follows each name."`
	OwnerViews NameSample `json:"owner_views" doc:"The uncovered views that Trino runs as their owner."`
	Keys       NameSample `json:"keys" doc:"The API keys that lose direct access. Without the permission ListKeys, only those with grants of their own are named."`
	Incomplete bool       `json:"incomplete" doc:"Some objects or keys were not checked."`
}

// NameSample counts objects and names up to ten.
type NameSample struct {
	Count int      `json:"count"`
	Names []string `json:"names,omitempty"`
}

func (s NameSample) text() string {
	switch text := strings.Join(s.Names, ", "); {
	case s.Count == len(s.Names):
		return cmp.Or(text, "none")
	case text == "":
		return fmt.Sprintf("%d (an administrator sees the names)", s.Count)
	default:
		return fmt.Sprintf("%s and %d more", text, s.Count-len(s.Names))
	}
}

// CoverageLine is a part of a Coverage as text for people.
type CoverageLine struct{ Label, Text string }

// Lines returns the covered objects and the other parts that are not empty. The coverage may be nil.
func (c *Coverage) Lines() (lines []CoverageLine) {
	if c == nil {
		return nil
	}
	add := func(label string, s NameSample) {
		if s.Count > 0 || lines == nil {
			lines = append(lines, CoverageLine{label, s.text()})
		}
	}
	add("covered", c.Covered)
	add("not covered (no such column)", c.Uncovered)
	add("not covered, and run as their owner", c.OwnerViews)
	add("unreadable for restricted users", c.Denied)
	add("keys that lose direct access", c.Keys)
	if c.Incomplete {
		lines = append(lines, CoverageLine{"incomplete", "some objects or keys were not checked; list a smaller namespace or a table"})
	}
	return lines
}

// RestrictionChange is a restriction that was created or dropped.
type RestrictionChange struct {
	Restriction Restriction `json:"restriction"`
	Unchanged   bool        `json:"unchanged" doc:"The restriction existed before."`
	Warnings    []string    `json:"warnings"`
}

// RestrictionList is a page of masks and filters.
type RestrictionList struct {
	Restrictions  []Restriction `json:"restrictions"`
	Warnings      []string      `json:"warnings"`
	NextPageToken string        `json:"next_page_token,omitempty" doc:"Token of the next page. Missing on the last page."`
}

// rules returns the masks and filters as the caller may see them.
func (a *api) rules(ctx context.Context, c *serve.Call) *rule.Rules {
	return &rule.Rules{
		Grants: a.Grants, By: c.Principal,
		May:   func(action authz.Action, on authz.Resource) bool { return c.May(ctx, action, on) },
		Loads: func(p authz.Principal, on authz.Resource) bool { return c.OtherMay(ctx, p, on.Kind.LoadAction(), on) },
		TableLineage: func(on authz.Resource) (*types.Lineage, error) {
			t, err := a.Catalog.LoadTable(ctx, on.Warehouse, catalog.Identifier{Namespace: on.Namespace, Name: on.Name}, catalog.LoadOptions{Read: localState, RefsOnly: true})
			if err != nil {
				return nil, err
			}
			return iceberg.ReadLineage(t.Metadata...)
		},
	}
}

func isRestrictionType(text string) bool { return text == TypeMask || text == TypeFilter }

// restrictionTarget names the request's path as a namespace, until the handler has found the object.
func restrictionTarget(c *serve.Call) []serve.Target {
	body := lenientBody[ChangeRestriction](c)
	if len(body.Path) == 0 || !isRestrictionType(body.Type) {
		return nil
	}
	return []serve.Target{{
		Object: c.AuditResource(named(c, catalog.NamespaceObject, body.Path)), Mode: audit.Mode(body.Type),
		To: &audit.Resource{Kind: audit.KindColumn, Name: ledger.Brief(body.Column)},
	}}
}

func (a *api) changeRestriction(drops bool) serve.Handler {
	return func(ctx context.Context, c *serve.Call) (*serve.Reply, error) {
		var body ChangeRestriction
		switch err := jsonbody.Decode(c.Body, &body); {
		case err != nil:
			return nil, err
		case !isRestrictionType(body.Type):
			return nil, jsonbody.Fault("type", "must be mask or filter, not %q", ledger.Brief(body.Type))
		case len(body.Path) == 0:
			return nil, jsonbody.Fault("path", "must name a namespace, table or view")
		}
		rules := a.rules(ctx, c)
		change := rules.Create
		readings, err := a.readings(ctx, c, ledger.Read{}, body.Path, body.Kind, "")
		if err == nil && drops {
			change, err = rules.Drop, rules.MarkHeld(ctx, localState, readings)
		}
		if err != nil {
			return nil, err
		}
		on, err := chooseReading(ctx, c, readings, drops)
		if err != nil {
			return nil, err
		}
		c.Target().Object = c.AuditResource(on)
		if err := c.Authorize(ctx, authz.ActionManageGrants, on); err != nil {
			return nil, err
		}
		res, err := change(ctx, c.Change(), rule.Change{
			Type: body.Type, On: on, ID: body.ID, Column: body.Column, Mask: body.With, Values: body.In, For: body.For, Except: body.Except,
		})
		if err != nil {
			return nil, err
		}
		// The values of a filter are table data, which the audit log never has.
		column := res.Rule.Record.Column
		c.Target().To = &audit.Resource{Kind: audit.KindColumn, Name: column, Rule: strings.TrimPrefix(res.Rule.Summary(false), column+" ")}
		return serve.JSON(res.Index, RestrictionChange{shownRestriction(&res.Rule), res.Unchanged, append([]string{}, res.Warnings...)})
	}
}

func (a *api) listRestrictions(ctx context.Context, c *serve.Call) (*serve.Reply, error) {
	p, err := page(c)
	if err != nil {
		return nil, err
	}
	ofType := c.Query.Get("type")
	if ofType != "" && !isRestrictionType(ofType) {
		return nil, serve.BadRequest("Invalid type: it must be mask or filter, not %q", ledger.Brief(ofType))
	}
	readings, err := a.readings(ctx, c, c.Read, serve.SplitNamespace(c.Query.Get("path")), c.Query.Get("kind"), "")
	if err != nil {
		return nil, err
	}
	if _, err := a.Catalog.Warehouse(ctx, localState, c.Param("warehouse")); err != nil {
		return nil, err
	}
	var asked []authz.Resource
	out, owns := RestrictionList{Restrictions: []Restriction{}, Warnings: []string{}}, false
	for _, r := range readings {
		asked, owns = append(asked, r.Resource), c.Sees(ctx, authz.ActionShowGrants, r.Resource) || owns
	}
	if !slices.ContainsFunc(readings, func(r grant.Reading) bool { return seesGranted(ctx, c, r.Place) }) {
		out.Warnings = append(out.Warnings, "no namespace, table or view that you may see has this name")
	} else if !owns {
		out.Warnings = append(out.Warnings, "the list has only the masks and filters on names that you own; others may apply")
	}
	list, err := a.rules(ctx, c).List(ctx, c.Read, asked, ofType, p)
	if err != nil {
		return nil, err
	}
	for i := range list.Rules {
		out.Restrictions = append(out.Restrictions, shownRestriction(&list.Rules[i]))
	}
	out.NextPageToken = list.Next
	return serve.JSON(list.Index, out)
}

func shownRestriction(r *rule.Rule) Restriction {
	holders := func(all []grant.Holder) []GrantHolder {
		out := []GrantHolder{}
		for _, h := range all {
			out = append(out, GrantHolder(h))
		}
		return out
	}
	rec := r.Record
	out := Restriction{
		ID: r.ID, Type: r.Type, On: grantPlace(r.On.Resource), Missing: !r.On.Exists, Column: rec.Column, With: rec.Mask, In: rec.Values,
		For: holders(r.For), Except: holders(r.Except), Tenant: rec.Tenant, Summary: r.Summary(true),
		CreatedAt: state.Time(rec.CreatedMs), By: Author{rec.AuthorId, rec.AuthorName},
	}
	if c := r.Coverage; c != nil {
		out.Coverage = &Coverage{NameSample(c.Covered), NameSample(c.Uncovered), NameSample(c.Denied), NameSample(c.OwnerViews), NameSample(c.Keys), c.Incomplete}
	}
	return out
}
