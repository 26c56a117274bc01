package rule

import (
	"cmp"
	"context"
	"slices"

	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/iceberg/types"
)

// addDefinerViews adds to r's coverage the definer views that read a restricted object, directly or through other definer views. A definer
// view runs as its creator. The search covers the whole warehouse. If the caller may not load a view, the view is counted but not named.
func (s *coverageScan) addDefinerViews(ctx context.Context, r *Rule) {
	c := r.Coverage
	if len(c.restricted) == 0 {
		return
	}
	search := s.newCoverageScan(s.view, s.named) // a separate scan, so that it has its own work limits
	var views []authz.Resource
	namedBy := map[string][]int{}
	search.walk(ctx, authz.Resource{Kind: authz.KindWarehouse, Warehouse: r.On.Warehouse}, false, func(on authz.Resource) {
		view := s.parseView(on)
		if view == nil {
			c.Incomplete = true
			return
		}
		if runsAsOwner(view) {
			for _, name := range view.NamesInQuery() {
				namedBy[name] = append(namedBy[name], len(views))
			}
			views = append(views, on)
		}
	})
	s.err, c.Incomplete = cmp.Or(s.err, search.err), c.Incomplete || search.steps > maxSteps

	reads := make([]bool, len(views))
	for queue := slices.Clone(c.restricted); len(queue) > 0; queue = queue[1:] {
		for _, i := range namedBy[types.FoldName(nameOf(queue[0]))] {
			if !reads[i] && !views[i].Is(queue[0]) {
				reads[i], queue = true, append(queue, views[i])
			}
		}
	}
	found := &c.BypassingViews
	if r.Record.DeniesDefinerViews() {
		found = &c.StoppedViews
	}
	for i, on := range views {
		switch {
		case !reads[i]:
		case s.May(authz.ActionLoadView, on):
			found.add(nameOf(on), s.named)
		default:
			found.Count++
		}
	}
}

// parseView returns nil if the view can't be read.
func (s *coverageScan) parseView(on authz.Resource) *iceberg.View {
	rec, _, _, err := s.view.View(on.Warehouse, on.Namespace, on.Name)
	if err != nil {
		return nil
	}
	view, err := iceberg.ParseView(rec.GetMetadata())
	if err != nil {
		return nil
	}
	return view
}

func runsAsOwner(view *iceberg.View) bool {
	_, has := view.Property(viewOwnerProperty)
	return has
}
