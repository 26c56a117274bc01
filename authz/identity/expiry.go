package identity

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/base/health"
)

const (
	// expiryNotice is the longest warning period: warnings begin at most this long before a key expires.
	expiryNotice = 30 * 24 * time.Hour
	// temporaryLifetime is the longest lifetime of a temporary key, such as the key for one CI run. Such keys are meant to
	// expire, so they cause no warning.
	temporaryLifetime = 24 * time.Hour
)

// expiresSoon reports whether a key is due for rotation. The warning period is at most a third of the key's lifetime, so that a
// freshly rotated key is not due again at once.
func expiresSoon(rec *state.APIKey, nowMs uint64) bool {
	lifetime, left := state.Time(rec.ExpiresMs).Sub(state.Time(rec.CreatedMs)), state.Time(rec.ExpiresMs).Sub(state.Time(nowMs))
	return willExpire(rec, nowMs) && lifetime > temporaryLifetime && left < min(expiryNotice, lifetime/3)
}

// willExpire reports whether a valid key has an expiry and no successor.
func willExpire(rec *state.APIKey, nowMs uint64) bool {
	return rec.ExpiresMs != 0 && rec.RotatedMs == 0 && IsValid(rec, nowMs)
}

// Expiring returns the active keys that have an expiry time, the earliest first. It reads this node's local state.
func (k *Keys) Expiring() (keys []Key, _ error) {
	v, err := k.ledger.Local()
	if err != nil {
		return nil, err
	}
	defer v.Close()
	now := k.now(v)
	all, err := VisibleKeys(v, authz.Principal{})
	for _, rec := range all {
		if willExpire(rec, now) {
			keys = append(keys, (&stored{APIKey: rec}).describe(authz.Principal{}, now, v.Index))
		}
	}
	slices.SortFunc(keys, func(a, b Key) int { return cmp.Or(a.Expires.Compare(b.Expires), cmp.Compare(a.ID, b.ID)) })
	return keys, err
}

var kindKeyExpires = health.Register(health.Kind{
	Code: "key-expires", Severity: health.Warning, Alert: "FloebergKeyExpires",
	Summary: "An API key expires soon",
	Runbook: "authentication.md#keys-that-expire",
})

// ExpiryProblems is a health.Check for keys that expire soon.
func (k *Keys) ExpiryProblems(context.Context) ([]health.Problem, error) {
	keys, err := k.Expiring()
	if err != nil {
		return nil, err
	}
	keys = slices.DeleteFunc(keys, func(key Key) bool { return !key.ExpiresSoon })
	var problems []health.Problem
	for _, key := range keys[:min(len(keys), maxNamed)] {
		problems = append(problems, kindKeyExpires.Problemf("API key %s expires at %s: run floeberg key rotate %s, or revoke it if it is no longer needed",
			key.Name, key.Expires.Format(time.RFC3339), key.ID))
	}
	if len(keys) > maxNamed {
		problems = append(problems, kindKeyExpires.Problemf("%d more API keys expire soon: see floeberg key list", len(keys)-maxNamed))
	}
	return problems, nil
}

// ValidPrincipals returns the id of each principal that has a valid key. It covers all tenants.
func ValidPrincipals(v *state.View, nowMs uint64) (map[string]bool, error) {
	all, err := VisibleKeys(v, authz.Principal{})
	valid := map[string]bool{}
	for _, rec := range all {
		if IsValid(rec, nowMs) {
			valid[rec.PrincipalID()] = true
		}
	}
	return valid, err
}
