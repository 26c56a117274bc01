package apply

import (
	"context"
	"slices"
	"strings"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/internal/base/spelling"
)

// listedRule is a mask or filter of the files. It is idle if it covers no table or view today.
type listedRule struct {
	rule
	on   place
	idle bool
}

func coversTables(c *management.Coverage) bool {
	return c != nil && (c.Incomplete || c.Covered.Count+c.Denied.Count > 0)
}

// checkMissing looks at a section with masks or filters whose place does not exist.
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

// checkMisspelt refuses to drop a working mask or filter if its successor seems to have a typo. CI passes --yes, so a question would not do.
func (p *plan) checkMisspelt(ctx context.Context) {
	for _, dropped := range p.dropped {
		old, on := p.ruleOf(ctx, dropped), placeOf(dropped.On)
		suspect := find(p.listed, func(r *listedRule) bool { return !r.idle && r.on.covers(on) && r.sameColumn(old) })
		if suspect == nil {
			suspect = find(p.listed, func(r *listedRule) bool {
				return r.idle && r.on.warehouse == on.warehouse && (r.on.is(on) || r.sameColumn(old))
			})
		}
		if suspect == nil || !coversTables(dropped.Coverage) || (!suspect.idle && !misspellsHolder(suspect.For, old.For)) {
			continue
		}
		p.fail(suspect.at.errorf("this does not protect what the %s %s of %s does, which the files drop: check the names; "+
			"if they are right, apply a file with both, and then remove the old one there and with floeberg %[1]s drop --id %[4]s", old.Type, old, on, dropped.ID))
	}
}

// misspellsHolder reports whether a new holder takes the place of one that is spelt almost alike.
func misspellsHolder(holders, before []string) bool {
	gone := slices.DeleteFunc(slices.Clone(before), func(h string) bool { return slices.Contains(holders, h) })
	return slices.ContainsFunc(holders, func(h string) bool {
		return !slices.Contains(before, h) && slices.ContainsFunc(gone, func(old string) bool { return spelling.Distance(h, old) == 1 })
	})
}
