package warehouse

import (
	"cmp"
	"context"
	"slices"

	"github.com/floeberg/floeberg/internal/storage"
)

// Choose selects the delegation mode for a client. The parameter asked lists the modes that the client accepts. A client declines
// all modes with DelegateNothing. If asked is empty, the warehouse's default applies.
func (s *Store) Choose(asked ...Delegation) Delegation {
	usual := cmp.Or(s.Clients.Delegation, DelegateCredentials)
	if len(asked) == 0 {
		asked = []Delegation{usual}
	}
	signs := slices.Contains(asked, DelegateSigning) ||
		// Clients request vended credentials by default, but the store may be unable to vend any. If the warehouse's default mode is remote
		// signing, allow signing as a fallback, even if the client has not requested signing.
		usual == DelegateSigning && !slices.Contains(asked, DelegateNothing)
	switch {
	case s.Issuer != nil && slices.Contains(asked, DelegateCredentials):
		return DelegateCredentials
	case signs && schemeOf(s.Root) == "s3":
		return DelegateSigning
	}
	return DelegateNothing
}

// ClientAccess describes how a client can access a table's files. It assumes that the client is configured with only the catalog's address and
// an API key.
type ClientAccess string

// The kinds of access.
const (
	AccessTemporary ClientAccess = "temporary-credentials"
	AccessShared    ClientAccess = "store-credentials"
	AccessSigned    ClientAccess = "signed-requests"
	AccessNone      ClientAccess = "none"
)

// ClientAccess returns the access that this node gives to a warehouse's clients by default. The result note explains any limitation
// and how to fix it. ClientAccess makes no request to the store.
func (w *Warehouses) ClientAccess(ctx context.Context, wh *Info) (access ClientAccess, note string) {
	// Wait for the local state, because a follower acknowledges a change of the warehouse before it has applied that change.
	if err := w.ledger.WaitApplied(ctx, wh.Index); err != nil {
		return AccessNone, "this node is behind the log; ask another node"
	}
	store, err := w.opts.Stores.Of(ctx, wh.Name)
	if err != nil {
		return AccessNone, "this node can't open the store; floeberg cluster status names the cause"
	}
	access, note = store.clientAccess()
	if w.opts.Stores.Unusable(wh.Name) && access != AccessNone {
		note = "but the store or its STS failed the last check; floeberg cluster status names the cause"
	}
	return access, note
}

func (s *Store) clientAccess() (access ClientAccess, note string) {
	const own = "clients need their own, because "
	way, scheme := s.Choose(), schemeOf(s.Root)
	switch {
	case scheme == schemeFile:
		return AccessNone, "clients must be able to read and write the directory themselves"
	case way == DelegateSigning && s.Issuer != nil:
		return AccessSigned, "clients that ask for credentials get those instead"
	case way == DelegateSigning:
		return AccessSigned, ""
	case s.Issuer == nil && scheme == "s3":
		return AccessNone, own + "no STS is configured. Configure one, or update the warehouse with --delegation remote-signing"
	case s.Issuer == nil:
		return AccessNone, own + "the nodes use a SAS token or no credentials, and can't make temporary ones from that"
	case way == DelegateNothing:
		return AccessNone, "clients get credentials only if they ask for them, because the delegation is " + string(s.Clients.Delegation)
	case s.Issuer.Lifetime() == 0 && s.Config.IsReadOnly():
		return AccessNone, own + "a restore drill does not share the store's credentials, which can write"
	case s.Issuer.Lifetime() == 0:
		return AccessShared, "they don't expire, and reach all files that the nodes reach"
	}
	switch storage.IssuingOf(s.Issuer) {
	case storage.IssuingFails:
		return AccessNone, own + "the store has refused to make temporary ones; the node's log has the cause"
	case storage.IssuingUntried:
		return AccessTemporary, "if the store makes them; no client has asked this node yet"
	default:
		return AccessTemporary, ""
	}
}
