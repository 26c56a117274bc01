package apply

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/cmd/floeberg/tables"
	"github.com/floeberg/floeberg/internal/base/usertext"
	"github.com/floeberg/floeberg/internal/storage/storepath"
)

// locationProperty is the location of a namespace's new tables. The nodes add it to each namespace, so it is never pruned.
const locationProperty = "location"

func (p *plan) planNamespace(ctx context.Context, s *section) {
	before, location := len(p.steps), p.newLocation(ctx, s)
	if !p.exists(ctx, s.place) {
		if !p.willExist(ctx, s.parent()) {
			p.fail(s.at.errorf("the parent of %s does not exist: add the section %s", s, s.parent()))
		}
		if table := (place{kindTable, s.warehouse, s.path}); len(s.path) > 1 && p.exists(ctx, table) {
			p.fail(s.at.errorf("a table or view has this name: write %s, or create the namespace with floeberg namespace create", table))
		}
		body := tables.NamespaceInfo{Namespace: s.path}
		create := p.add(s.place, s.at, phaseNamespace, "create")
		if location != "" {
			create.Change, body.Properties = "create at "+location, map[string]string{locationProperty: location}
		}
		create.send = func(ctx context.Context) ([]string, error) {
			return nil, p.catalog(s.warehouse).PostCatalog(ctx, body, nil)
		}
	} else if location != "" {
		p.changeProperty(ctx, s, s.properties[locationProperty], locationProperty, &location)
	}
	p.planProperties(ctx, s)
	change := find(p.steps[before:], func(c *step) bool { return c.Status == pending })
	if change != nil && cmp.Or(p.warehouse(ctx, s.warehouse), &management.Warehouse{}).ReadOnly {
		p.fail(change.at.errorf("warehouse %s is read-only: use two applies, and set read-only = false in the first, without this change", s.warehouse))
	}
}

// newLocation returns the location in a namespace's section, or "" if there is none to set. "./" stands for the warehouse's root.
func (p *plan) newLocation(ctx context.Context, s *section) string {
	v, given := s.properties[locationProperty]
	if !given {
		return ""
	}
	store, otherRoot := settingsOf(cmp.Or(p.warehouse(ctx, s.warehouse), &management.Warehouse{})), p.hasOtherRoot(ctx, s.warehouse)
	if !otherRoot {
		maps.Copy(store, p.section(place{kindWarehouse, s.warehouse, nil}).settings)
	}
	root, _ := store["root"].(string)
	allowed, _ := store["allow-locations"].([]string)
	text, relative := strings.CutPrefix(v.text(), "./")
	if relative {
		text = root + "/" + text
	}
	location, err := storepath.Canonical(usertext.Location(text))
	switch {
	case relative && root == "":
		p.fail(v.errorf("you may not see the root of warehouse %s: write the full location", s.warehouse))
	case err != nil:
		p.fail(v.errorf("%w", err))
	case location == p.properties(ctx, s.place)[locationProperty]:
	case !relative && otherRoot:
		p.warnf("%s: the location is skipped, because this cluster's warehouse has the root %s", s, root)
	case root != "" && !slices.ContainsFunc(append([]string{root}, allowed...), func(area string) bool { return storepath.Within(area, location) }):
		p.fail(v.errorf(`the location is outside warehouse %s: write "./PATH" for one below its root, or add it to allow-locations`, s.warehouse))
	default:
		return location
	}
	return ""
}
