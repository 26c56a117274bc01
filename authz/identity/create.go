package identity

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/authz/authn"
	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/ledger"
)

// NewKey is a request for a new key.
type NewKey struct {
	Name   string
	Groups []string
	Tenant string
	// Lifetime is how long the key is valid; 0 means forever.
	Lifetime time.Duration
	// Force accepts groups whose names look like a typing error.
	Force bool
}

// Create creates a key with a new principal.
//
// A retry with the same Idempotency-Key creates no second key. The retry is refused, because the secret is not stored and can't be
// returned again. The error contains the id of the key that was created.
func (k *Keys) Create(ctx context.Context, ch ledger.Change, by authz.Principal, q NewKey) (*Minted, error) {
	groups, warnings, err := checkNew(q)
	if err != nil {
		return nil, err
	}
	if err := checkPermissions(by, groups, q.Tenant); err != nil {
		return nil, err
	}
	secret := k.mint()
	made := &Minted{Secret: secret}
	_, err = k.ledger.Transact(ctx, ch.On(state.KeysChangedKey()), func(_ context.Context, p *ledger.Plan) error {
		now := k.now(p.View)
		rec := &state.APIKey{
			Id: authn.KeyID(secret), Name: q.Name, Groups: groups, Tenant: q.Tenant, CreatedMs: now, ExpiresMs: endOf(now, q.Lifetime), Creator: creatorRecord(by),
		}
		taken, err := nameWarnings(p.View, by, rec, now)
		if err != nil {
			return err
		}
		made.Warnings = slices.Concat(taken, warnings)
		if len(groups) == 0 {
			holder := plainName(q.Name, secret)
			if len(taken) > 0 {
				holder = rec.Id
			}
			made.Warnings = append(made.Warnings, "the key has no permissions yet; give it some with: floeberg grant read NAMESPACE --to key:"+holder)
		}
		key, err := add(p, secret, rec)
		if err != nil {
			return err
		}
		p.OnApplied(func(res ledger.Result) { made.Key = key.describe(by, now, res.Index) })
		return nil
	})
	if err != nil {
		return nil, err
	}
	return made, nil
}

// nameWarnings returns a warning if the new key rec has the same name as a key of another principal. Users might expect a grant to
// that name to apply to both keys, but the grant belongs to only one of them.
func nameWarnings(v *state.View, by authz.Principal, rec *state.APIKey, nowMs uint64) ([]string, error) {
	all, err := VisibleKeys(v, by)
	others := matching(all, nowMs, func(k *state.APIKey) bool { return k.Name == rec.Name && k.PrincipalID() != rec.PrincipalID() })
	if len(others) == 0 {
		return nil, err
	}
	other := others[0]
	text := fmt.Sprintf("%s has the name %q too, and its grants don't apply to the new key", other.Id, rec.Name)
	switch {
	case other.RevokedMs != 0:
		text = "the revoked key " + text
	case !IsValid(other, nowMs):
		text = "the expired key " + text + "; to keep them, revoke the new key and run floeberg key rotate " + other.Id
	default:
		text = "the key " + text + "; commands now need an id instead of this name"
	}
	return []string{text}, err
}

// add adds a new key to a plan, with the idempotency record for retries of the request.
func add(p *ledger.Plan, secret string, rec *state.APIKey) (*stored, error) {
	if err := checkCount(p.View); err != nil {
		return nil, err
	}
	key := &stored{APIKey: rec, hash: authn.HashKey(secret)}
	p.Require(command.KeyAbsent(state.APIKeyKey(key.hash)), command.KeyAbsent(state.KeyIDKey(rec.Id)))
	p.IdempotencyRecord = &state.IdempotencyRecord{Outcome: &state.IdempotencyRecord_Failure{Failure: &state.Failure{
		Kind: string(ledger.KindAlreadyExists),
		Message: fmt.Sprintf("An earlier request with this Idempotency-Key created API key %s, and only its response had the secret: "+
			"rotate the key to get a new secret, or revoke it", rec.Id),
	}}}
	return key, key.put(p, "key.create")
}

// checkCount refuses a new key if there are too many.
func checkCount(v *state.View) error {
	n := 0
	err := v.Scan(state.KeyIDs(), func([]byte, state.Value) bool {
		n++
		return n < maxKeys
	})
	if err != nil {
		return ledger.Unreadable(err)
	}
	if n >= maxKeys {
		return ledger.Refuse(ledger.KindKeyRefused,
			"Refused: there are %d API keys, which is the limit; ended keys are deleted after %d days", n, int(state.APIKeyKept/(24*time.Hour)))
	}
	return nil
}

func endOf(nowMs uint64, lifetime time.Duration) uint64 {
	if lifetime == 0 {
		return 0
	}
	return nowMs + uint64(lifetime.Milliseconds())
}

// checkNew checks a request and returns its groups without duplicates.
func checkNew(q NewKey) (groups, warnings []string, err error) {
	if err := checkName(q.Name); err != nil {
		return nil, nil, err
	}
	if q.Tenant != "" {
		if err := checkWord("tenant", q.Tenant); err != nil {
			return nil, nil, err
		}
	}
	if err := checkLifetime(q.Lifetime); err != nil {
		return nil, nil, err
	}
	if len(q.Groups) > maxGroups {
		return nil, nil, tooManyGroups(q.Groups)
	}
	return checkGroups(q.Groups, nil, q.Force)
}

// checkGroups validates the groups for a key, and returns them without duplicates. The argument old lists the groups that the key
// already has. These groups are not checked for typos.
func checkGroups(given, old []string, force bool) (groups, warnings []string, err error) {
	for _, group := range given {
		if slices.Contains(groups, group) {
			continue
		}
		if err := checkWord("group", group); err != nil {
			return nil, nil, err
		}
		groups = append(groups, group)
		if slices.Contains(authz.BuiltInGroups, group) || slices.Contains(old, group) {
			continue
		}
		if similar := SimilarGroup(group); similar != "" && !force {
			return nil, nil, invalid("group %q is not built in; did you mean %q? If not, repeat the request with force", group, similar)
		}
		warnings = append(warnings, fmt.Sprintf("group %s is not built in: it has only the permissions that grants and policies give it", group))
	}
	if len(groups) > maxGroups {
		return nil, nil, tooManyGroups(groups)
	}
	return groups, warnings, nil
}

func tooManyGroups(groups []string) error {
	return invalid("a key can have at most %d groups, not %d", maxGroups, len(groups))
}

// plainName returns a key's name for use in a command line. It returns the key's id instead if the name needs shell quotes or
// looks like an id.
func plainName(name, secret string) string {
	if checkWord("name", name) != nil || strings.Contains(name, " ") || authn.IsID(name) {
		return authn.KeyID(secret)
	}
	return name
}
