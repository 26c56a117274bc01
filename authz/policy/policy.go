// Package policy stores the policy sets that grant permissions: one for the cluster and one for each warehouse. It
// keeps their earlier versions, compares them, and explains decisions.
package policy

import (
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/rogpeppe/go-internal/diff"

	"github.com/floeberg/floeberg/authz/cedar"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/ledger"
)

// Policies manages the policy sets of a cluster. The scope of a set is the warehouse's name,
// or "" for the cluster's set. It is safe for concurrent use.
type Policies struct {
	ledger *ledger.Ledger
	opts   Options
}

// Options configure Policies.
type Options struct {
	// ReadRestrictions allows policies with row filters and column masks. If it is false, such policies are refused, because this
	// node would not send their restrictions to clients.
	ReadRestrictions bool
	// Trino is true if the catalog treats each Trino user as a separate principal. The ids of these principals start with authz.TrinoPrefix.
	Trino bool
	// Issuers are the identity providers whose tokens this node accepts. Certificates is true if client certificates identify
	// principals. Both fields affect the warnings about a policy text, because the principals and groups from these two sources
	// can't be looked up.
	Issuers      []string
	Certificates bool
}

// New makes a Policies.
func New(l *ledger.Ledger, opts Options) (*Policies, error) {
	if l == nil {
		return nil, errors.New("policy: Ledger is missing")
	}
	return &Policies{ledger: l, opts: opts}, nil
}

// Version is a version of a policy set.
type Version struct {
	Scope string
	// Number begins at 1. The built-in set has number 0, no author and no time.
	Number uint64
	Text   string
	// SHA256 is the hash of the text, in hex.
	SHA256               string
	Created              time.Time
	AuthorID, AuthorName string
	Comment              string
	// RolledBackTo is set if a rollback created this version. It is the number of the version that the rollback restored.
	RolledBackTo *uint64
	// Forced is true if this version denies its author the permission to change policies, and the author stored it anyway with Force.
	Forced bool
	// InForce reports whether this is the current version.
	InForce bool
	Index   uint64
}

func describe(scope string, rec *state.PolicyVersion, inForce bool, index uint64) *Version {
	return &Version{
		Scope: scope, Number: rec.GetVersion(), Text: rec.GetText(), SHA256: hex.EncodeToString(rec.GetSha256()), Created: state.Time(rec.GetCreatedMs()),
		AuthorID: rec.GetAuthorId(), AuthorName: rec.GetAuthorName(), Comment: rec.GetComment(), RolledBackTo: rec.RolledBackTo,
		Forced: rec.GetForced(), InForce: inForce, Index: index,
	}
}

// Name returns the name of a scope's set for messages.
func Name(scope string) string {
	if scope == "" {
		return "the policies of the cluster"
	}
	return "the policies of warehouse " + scope
}

// builtIn returns version 0 of a scope.
func builtIn(scope string) *state.PolicyVersion {
	rec := &state.PolicyVersion{}
	if scope == "" {
		rec.Text = cedar.DefaultText
	}
	rec.Sha256 = hash(rec.Text)
	return rec
}

// head is the record of a scope's policy set, as read from one view of the state. The record has the number of the current version.
type head struct {
	scope string
	*state.PolicySet
	// revision is 0 if the set has only version 0.
	revision uint64
}

func findHead(v *state.View, scope string) (*head, error) {
	if scope != "" {
		_, _, ok, err := v.Warehouse(scope)
		if err != nil {
			return nil, ledger.Unreadable(err)
		}
		if !ok {
			return nil, ledger.NoSuchWarehouse(ledger.Brief(scope))
		}
	}
	rec, revision, _, err := v.PolicySet(scope)
	if err != nil {
		return nil, ledger.Unreadable(err)
	}
	return &head{scope: scope, PolicySet: rec, revision: revision}, nil
}

// load returns a version of the set.
func (h *head) load(v *state.View, number uint64) (*state.PolicyVersion, error) {
	if number == 0 {
		return builtIn(h.scope), nil
	}
	rec, ok, err := v.PolicyVersion(h.scope, number)
	switch {
	case err != nil:
		return nil, ledger.Unreadable(err)
	case ok:
		return rec, nil
	case number > h.GetVersion():
		return nil, ledger.Refuse(ledger.KindNoSuchPolicyVersion, "Version %d does not exist: %s are at version %d", number, Name(h.scope), h.GetVersion())
	}
	return nil, ledger.Refuse(ledger.KindNoSuchPolicyVersion, "Version %d of %s was deleted; the oldest is %d", number, Name(h.scope), h.GetOldest())
}

// open returns a view of the state, and the scope's policy set in that view. The caller must close the view.
func (p *Policies) open(ctx context.Context, read ledger.Read, scope string) (*state.View, *head, error) {
	v, err := p.ledger.View(ctx, read)
	if err != nil {
		return nil, nil, err
	}
	h, err := findHead(v, scope)
	if err != nil {
		v.Close()
		return nil, nil, err
	}
	return v, h, nil
}

// Get returns a version of a scope's set. Without a number it returns the current one.
func (p *Policies) Get(ctx context.Context, read ledger.Read, scope string, number *uint64) (*Version, error) {
	v, h, err := p.open(ctx, read, scope)
	if err != nil {
		return nil, err
	}
	defer v.Close()
	return h.get(v, number)
}

func (h *head) get(v *state.View, number *uint64) (*Version, error) {
	n := h.GetVersion()
	if number != nil {
		n = *number
	}
	rec, err := h.load(v, n)
	if err != nil {
		return nil, err
	}
	return describe(h.scope, rec, n == h.GetVersion(), v.Index), nil
}

// Difference is the difference between two versions.
type Difference struct {
	From, To *Version
	// Diff is in the format of `diff -u`; "" if the texts are equal.
	Diff string
}

// Diff compares two versions of a scope's policy set. If the parameter "to" is nil, the current version takes its place.
func (p *Policies) Diff(ctx context.Context, read ledger.Read, scope string, from uint64, to *uint64) (*Difference, error) {
	v, h, err := p.open(ctx, read, scope)
	if err != nil {
		return nil, err
	}
	defer v.Close()
	out := &Difference{}
	if out.From, err = h.get(v, &from); err != nil {
		return nil, err
	}
	if out.To, err = h.get(v, to); err != nil {
		return nil, err
	}
	text := diff.Diff(out.From.title(), []byte(out.From.Text), out.To.title(), []byte(out.To.Text))
	_, out.Diff, _ = strings.Cut(string(text), "\n") // the first line is the command
	return out, nil
}

// title returns the name of a version in a diff.
func (v *Version) title() string {
	name := "cluster"
	if v.Scope != "" {
		name = "warehouse/" + v.Scope
	}
	return fmt.Sprintf("%s version %d", name, v.Number)
}
