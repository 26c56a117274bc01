package apply

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/api/management"
)

const keyPrefix = "key:"

func isNoSuchKey(err error) bool {
	refusal, ok := errors.AsType[*client.Error](err)
	return ok && refusal.Type == "NoSuchKeyException"
}

// namesKey reports whether a holder from a TOML file refers to the given stored API key. The file may use the key's name or its id.
func namesKey(holder string, stored management.GrantHolder) bool {
	return strings.HasPrefix(holder, keyPrefix) && (holder == stored.String() || holder == exactHolder(stored))
}

// isUnlistedKey reports whether a holder is an API key that is not among the valid keys. It returns false if the caller may not list keys.
func (l *live) isUnlistedKey(ctx context.Context, holder string) bool {
	name, isKey := strings.CutPrefix(holder, keyPrefix)
	if !isKey || l.validKeys(ctx) == nil {
		return false
	}
	return !slices.ContainsFunc(l.validKeys(ctx), func(k management.Key) bool { return name == k.Name || name == k.ID || name == k.Principal })
}

// checkKey fails the plan if holder is an API key that is expired, revoked or unknown.
func (p *plan) checkKey(ctx context.Context, at value, holder string) {
	if p.isUnlistedKey(ctx, holder) {
		p.refuseKey(at, holder)
	}
}

func (p *plan) refuseKey(at value, holder string) {
	p.fail(at.errorf("API key %s does not exist or has ended: create it with floeberg key create, or remove it here", strings.TrimPrefix(holder, keyPrefix)))
}

func (p *plan) warnEnded(at value, holder string) {
	p.warnf("%v", at.errorf("API key %s has ended: remove it here, or create it again", strings.TrimPrefix(holder, keyPrefix)))
}

// endedGrantees returns the expired or revoked API keys that match a holder from a file. It considers only keys that have a grant on, above or
// below the given place. Each result has the form KIND:ID (see exactHolder). The function searches the grants instead of the list of keys,
// because a grant remains after the key's record is deleted.
func (l *live) endedGrantees(ctx context.Context, on place, holder string) []string {
	exact := map[string]bool{}
	for _, g := range l.grants(ctx, on) {
		if g.Ended && namesKey(holder, g.Holder) {
			exact[exactHolder(g.Holder)] = true
		}
	}
	return sortedKeys(exact)
}

// endedKeys returns the API keys among a rule's holders that are expired, revoked or unknown.
func (l *live) endedKeys(ctx context.Context, on place, r rule) (ended []string) {
	for _, holder := range slices.Concat(r.For, r.Except) {
		hasEnded := l.isUnlistedKey(ctx, holder)
		if strings.HasPrefix(holder, keyPrefix) && l.validKeys(ctx) == nil {
			hasEnded = l.previewHolder(ctx, on, r, holder) == ""
		}
		if hasEnded {
			ended = append(ended, holder)
		}
	}
	return ended
}

// previewHolder asks a node to resolve one holder of a rule. It returns the holder as KIND:ID (see exactHolder), or "" if the
// holder is an invalid key.
func (l *live) previewHolder(ctx context.Context, on place, r rule, holder string) string {
	if l.isUnlistedKey(ctx, holder) {
		return ""
	}
	return cached(l, "exact holder "+holder, func() (string, error) {
		r.For, r.Except = []string{holder}, nil
		preview, err := l.preview(ctx, on, r)
		if isNoSuchKey(err) {
			return "", nil
		}
		if err != nil {
			return "", r.at.errorf("%w", err)
		}
		return exactHolder(preview.Restriction.For[0]), nil
	})
}

// matchesByHolder reports whether a rule equals a stored one. It resolves each holder separately, and compares expired and
// revoked keys by name.
func (l *live) matchesByHolder(ctx context.Context, on place, r rule, old management.Restriction) bool {
	sameHolders := func(written []string, stored []management.GrantHolder) bool {
		matched := map[int]bool{}
		for _, holder := range written {
			exact := l.previewHolder(ctx, on, r, holder)
			i := slices.IndexFunc(stored, func(h management.GrantHolder) bool {
				if exact == "" {
					return namesKey(holder, h)
				}
				return exact == exactHolder(h)
			})
			if i < 0 {
				return false
			}
			matched[i] = true
		}
		return len(matched) == len(stored)
	}
	sameEffect := on.is(placeOf(old.On)) && r.sameColumn(l.ruleOf(ctx, old)) && r.With == old.With && slices.Equal(r.In, old.In)
	return sameEffect && sameHolders(r.For, old.For) && sameHolders(r.Except, old.Except)
}
