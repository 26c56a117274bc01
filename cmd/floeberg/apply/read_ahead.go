package apply

import (
	"context"
	"errors"
	"maps"
	"net/http"
	"slices"
	"strings"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/cmd/floeberg/cli"
)

// readAhead fills the cache of l by calling read for several items at once. Each call gets its own live, because a live is not safe
// for concurrent use.
func readAhead[T any](ctx context.Context, l *live, items []T, read func(context.Context, *live, T)) {
	if l.err != nil {
		return
	}
	caches, err := cli.ReadEach(ctx, items, func(ctx context.Context, item T) (map[string]any, error) {
		own := &live{client: l.client, cache: map[string]any{}, inherited: l.cache}
		read(ctx, own, item)
		return own.cache, own.err
	})
	l.fail(err)
	for _, cache := range caches {
		maps.Copy(l.cache, cache)
	}
}

// readSectionsAhead fills the cache for the sections of namespaces and tables, with several requests at once. It reads only what the
// plan needs, because the caller may lack the permission for anything else.
func (p *plan) readSectionsAhead(ctx context.Context) {
	var sections []*section
	for _, s := range p.sections {
		if len(s.path) > 0 && p.hasWarehouse(ctx, s.warehouse) {
			sections = append(sections, s)
		}
	}
	readAhead(ctx, &p.live, sections, p.readSection)
	readAhead(ctx, &p.live, p.holdersToResolve(sections), readHolderGrants)
	readAhead(ctx, &p.live, p.namespacesToList(ctx, sections), func(ctx context.Context, l *live, in place) {
		if l.exists(ctx, in) {
			l.tables(ctx, in)
		}
	})
}

func (p *plan) readSection(ctx context.Context, l *live, s *section) {
	if s.kind == kindNamespace {
		l.properties(ctx, s.place)
	}
	if p.claimant(s.place) == s {
		l.grants(ctx, s.place)
		l.restrictions(ctx, s.place)
	}
}

// claimedGrant is a grant in the section top, or in a section that top claims.
type claimedGrant struct {
	grant
	top *section
}

// holdersToResolve returns the first grant of each key and user below each outermost section.
func (p *plan) holdersToResolve(sections []*section) (all []claimedGrant) {
	seen := map[string]bool{}
	for _, s := range sections {
		top := p.claimant(s.place)
		for _, g := range s.grants {
			if key := top.String() + g.holder; !seen[key] && !strings.HasPrefix(g.holder, authz.HolderGroup) {
				all, seen[key] = append(all, claimedGrant{g, top}), true
			}
		}
	}
	return all
}

func readHolderGrants(ctx context.Context, l *live, g claimedGrant) {
	_, err := l.grantsOf(ctx, g.top.place, g.holder)
	// The nodes may refuse the name of an ended key, so resolveHolder decides about a refusal.
	refusal, responded := errors.AsType[*client.Error](err)
	refused := responded && refusal.Status < http.StatusInternalServerError && !client.IsRateLimited(err)
	if err != nil && !refused {
		l.fail(g.at.errorf("%w", err))
	}
}

// namespacesToList returns the namespaces in which the plan must check that a table exists. Such a table has masks or filters in its
// section, or gets its first grant.
func (p *plan) namespacesToList(ctx context.Context, sections []*section) (namespaces []place) {
	granted := map[string]bool{}
	for _, s := range sections { // A section's claimant comes before the section.
		if p.claimant(s.place) == s {
			for _, g := range p.grants(ctx, s.place) {
				granted[placeOf(g.On).String()] = true
			}
		}
		getsFirstGrant := len(s.grants) > 0 && !granted[s.String()]
		if s.kind == kindTable && (getsFirstGrant || len(s.restrictions) > 0) {
			namespaces = append(namespaces, s.parent())
		}
	}
	slices.SortFunc(namespaces, place.compare)
	return slices.CompactFunc(namespaces, place.is)
}
