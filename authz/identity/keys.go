// Package identity creates, lists, updates, rotates and revokes API keys. The keys are part of the replicated state, so a change
// takes effect at the same log index on every node.
package identity

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/fsm/calendar"
	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/ledger"
)

// Status is the status of a key.
type Status string

// The statuses.
const (
	// Active means that the key is valid.
	Active Status = "active"
	// Rotated means that the key was replaced. It stays valid for a transition period; see Rotation.Overlap.
	Rotated Status = "rotated"
	// Expired means that the key's lifetime is over.
	Expired Status = "expired"
	// Revoked means that the key was revoked.
	Revoked Status = "revoked"
)

// Key describes an API key without its secret, which is not stored.
type Key struct {
	ID   string
	Name string
	// Principal is the id of the key's principal. Rotation keeps it.
	Principal string
	Groups    []string
	Tenant    string
	Status    Status
	Created   time.Time
	// Creator is nil if no creator is recorded, or if the caller may not know about the creator's tenant.
	Creator *Creator
	// Expires is zero if the key never expires.
	Expires time.Time
	// ExpiresSoon is true if the key is due for rotation.
	ExpiresSoon bool
	// Renewable is true if the key has expired, and can still be rotated.
	Renewable bool
	// Revoked is zero if the key was not revoked.
	Revoked time.Time
	// LastUsed lags behind the key's last use by at most an hour; see Uses. It is zero if the key was never used.
	LastUsed time.Time
	// Index is the log index of the state that this description reflects.
	Index uint64
}

// List is a page of keys, sorted by id.
type List struct {
	Keys  []Key
	Next  string // "" on the last page
	Index uint64
}

// Minted is a new key with its secret.
type Minted struct {
	Key
	Secret string
	// Warnings are for the caller.
	Warnings []string
	// Replaced is the old key that this key replaces. It is nil unless a rotation created this key.
	Replaced *Key
}

// Keys manages the cluster's API keys. It is safe for concurrent use.
type Keys struct {
	ledger *ledger.Ledger
	mint   func() string
}

// NewKeys makes a Keys. mint generates secrets.
func NewKeys(l *ledger.Ledger, mint func() string) (*Keys, error) {
	if l == nil || mint == nil {
		return nil, errors.New("identity: a ledger and a mint are required")
	}
	return &Keys{ledger: l, mint: mint}, nil
}

// List returns keys sorted by id, including recently expired and revoked keys. A principal with a tenant sees only that tenant's keys.
func (k *Keys) List(ctx context.Context, read ledger.Read, by authz.Principal, page ledger.Page) (*List, error) {
	v, err := k.ledger.View(ctx, read)
	if err != nil {
		return nil, err
	}
	defer v.Close()
	return k.list(v, by, page, func(string) bool { return true })
}

// list returns a page of the keys whose ids are wanted.
func (k *Keys) list(v *state.View, by authz.Principal, page ledger.Page, wanted func(id string) bool) (list *List, err error) {
	list = &List{Keys: []Key{}, Index: v.Index}
	list.Next, err = ledger.ScanPage(v, state.KeyIDs(), page, func(key []byte, _ state.Value) (func(), error) {
		id, err := state.KeyID(key)
		if err != nil || !wanted(id) {
			return nil, err
		}
		f, err := find(v, by, id)
		if ledger.KindOf(err) == ledger.KindNoSuchKey {
			return nil, nil
		}
		if err != nil {
			return nil, err
		}
		return func() { list.Keys = append(list.Keys, f.describe(by, k.now(v), v.Index)) }, nil
	})
	if err != nil {
		return nil, err
	}
	return list, nil
}

// Get returns a key by its id.
func (k *Keys) Get(ctx context.Context, read ledger.Read, by authz.Principal, id string) (*Key, error) {
	v, err := k.ledger.View(ctx, read)
	if err != nil {
		return nil, err
	}
	defer v.Close()
	f, err := find(v, by, id)
	if err != nil {
		return nil, err
	}
	key := f.describe(by, k.now(v), v.Index)
	return &key, nil
}

// now returns the replicated time, or the time of v if that is later.
func (k *Keys) now(v *state.View) uint64 { return max(k.ledger.NowMs(), v.TimeMs) }

// stored is an API key as it is stored in the replicated state.
type stored struct {
	*state.APIKey
	hash []byte // of the secret
	use  *state.KeyUse
	// revision is the revision of the key's record. entry is the revision of the index entry that maps the key's id to that record.
	revision, entry uint64
}

// find finds a key by its id. A principal with a tenant finds only that tenant's keys.
func find(v *state.View, by authz.Principal, id string) (*stored, error) {
	entry, entryRevision, ok, err := v.KeyEntry(id)
	if err != nil {
		return nil, ledger.Unreadable(err)
	}
	if !ok {
		return nil, noSuchKey(id)
	}
	rec, revision, ok, err := v.APIKey(entry.Hash)
	if err != nil {
		return nil, ledger.Unreadable(err)
	}
	if !ok || rec.Id != id || !by.Knows(rec.Tenant) {
		return nil, noSuchKey(id)
	}
	use, _, _, err := v.KeyUse(id)
	if err != nil {
		return nil, ledger.Unreadable(err)
	}
	return &stored{APIKey: rec, hash: entry.Hash, use: use, revision: revision, entry: entryRevision}, nil
}

func noSuchKey(id string) error {
	return ledger.Refuse(ledger.KindNoSuchKey, "API key does not exist: %s; floeberg key list shows the names and ids", ledger.Brief(id))
}

// put adds to the plan the writes that store the key, and an event of the given kind.
func (s *stored) put(p *ledger.Plan, event string) error {
	writes, err := s.writes(p.View.Calendar)
	if err != nil {
		return err
	}
	p.Write(writes...)
	p.Event(&state.Event{Kind: event, Name: s.Id})
	if s.use.GetUsedMs() == 0 {
		return nil
	}
	return p.PutExpiring(state.KeyUseKey(s.Id), s.use, s.KeptUntilMs())
}

// writes returns three writes. They store the key's record, the index entry for the key's id, and the marker state.KeysChangedKey. Every
// change of an API key rewrites that marker.
func (s *stored) writes(dates calendar.Calendar) ([]*command.Write, error) {
	data, err := state.Encode(s.APIKey)
	if err != nil {
		return nil, err
	}
	entry, err := state.Encode(&state.KeyEntry{Hash: s.hash})
	if err != nil {
		return nil, err
	}
	return []*command.Write{
		command.PutExpiring(state.APIKeyKey(s.hash), data, dates.Steady(s.KeptUntilMs())),
		command.PutExpiring(state.KeyIDKey(s.Id), entry, dates.Steady(s.KeptUntilMs())),
		command.PutValue(state.KeysChangedKey(), nil),
	}, nil
}

func (s *stored) describe(by authz.Principal, nowMs, index uint64) Key {
	k := Key{
		ID: s.Id, Name: s.Name, Principal: s.PrincipalID(), Groups: slices.Clone(s.Groups), Tenant: s.Tenant,
		Status: Active, Created: state.Time(s.CreatedMs), Expires: state.Time(s.ExpiresMs), Revoked: state.Time(s.RevokedMs),
		LastUsed: state.Time(s.use.GetUsedMs()), ExpiresSoon: expiresSoon(s.APIKey, nowMs), Index: index,
	}
	if c := visibleCreator(s.APIKey, by); c != nil {
		k.Creator = &Creator{Principal: c.Principal, Name: c.Name, KeyID: c.KeyId}
	}
	switch {
	case s.RevokedMs != 0:
		k.Status = Revoked
	case !IsValid(s.APIKey, nowMs):
		k.Status, k.Renewable = Expired, s.RotatedMs == 0
	case s.RotatedMs != 0:
		k.Status = Rotated
	}
	return k
}

// IsValid reports whether a key is valid at a time.
func IsValid(rec *state.APIKey, nowMs uint64) bool {
	return rec.RevokedMs == 0 && (rec.ExpiresMs == 0 || nowMs < rec.ExpiresMs)
}
