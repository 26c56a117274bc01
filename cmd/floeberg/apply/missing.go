package apply

import (
	"context"
	"slices"
	"strings"
)

// checkMissing handles a section that has masks or filters, but describes a place that does not exist. It normally adds a warning. If an
// object with a similar name exists, the section is probably mistyped, so checkMissing fails the plan.
func (p *plan) checkMissing(ctx context.Context, s *section) {
	similar := p.willExist(ctx, place{kindNamespace, s.warehouse, s.path})
	if s.kind == kindTable && p.exists(ctx, s.parent()) {
		similar = similar || slices.ContainsFunc(p.tables(ctx, s.parent()), func(t place) bool { return strings.EqualFold(t.String(), s.String()) })
	}
	if similar {
		p.fail(s.at.errorf("%s does not exist, but a namespace has this name, or a table has it in another letter case: correct the section", s))
	}
	p.warnf("%s does not exist, so its masks and filters protect nothing now: check that it was not renamed", s)
}

// checkWildcards refuses a section if the section's name contains a wildcard character and no object has exactly that name. An empty section
// for a table is always accepted, so that users can remove existing permissions on such a name.
func (p *plan) checkWildcards(ctx context.Context, s *section) {
	createsNamespace := s.kind == kindNamespace && !s.dropped
	if !createsNamespace && len(s.grants)+len(s.restrictions) == 0 {
		return
	}
	for on := s.place; len(on.path) > 0; on = on.parent() {
		name := on.path[len(on.path)-1]
		if strings.ContainsAny(name, "*?%") && !p.exists(ctx, on) {
			p.fail(s.at.errorf("%q matches nothing, because names have no wildcards: "+
				"write a section for each name, or for their namespace; if this is the exact name, create the object first", name))
		}
	}
}
