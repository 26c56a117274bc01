package warehouse

import (
	"cmp"
	"context"
	"maps"

	"github.com/floeberg/floeberg/internal/storage"
)

// Connection holds the information about a warehouse that is needed to configure an engine. It contains no secrets.
type Connection struct {
	// Scheme is the URL scheme of the warehouse's root, such as "s3".
	Scheme string
	// Credentials is the kind of store credentials that clients can get: AccessTemporary, AccessShared or AccessNone.
	Credentials ClientAccess
	Delegation  Delegation
	// Settings merges the warehouse's defaults, the store's settings and the overrides. An empty value means that the client chooses that
	// setting itself.
	Settings map[string]string
}

// Connection returns how engines reach the files of a warehouse. It makes no request to the store.
func (w *Warehouses) Connection(ctx context.Context, wh *Info) (*Connection, error) {
	if err := w.ledger.WaitApplied(ctx, wh.Index); err != nil {
		return nil, err
	}
	s, err := w.opts.Stores.Of(ctx, wh.Name)
	if err != nil {
		return nil, err
	}
	out := &Connection{
		Scheme: schemeOf(s.Root), Credentials: AccessTemporary,
		Delegation: cmp.Or(s.Clients.Delegation, DelegateCredentials), Settings: map[string]string{},
	}
	switch {
	case s.Issuer == nil || storage.IssuingOf(s.Issuer) == storage.IssuingFails:
		out.Credentials = AccessNone
	case s.Issuer.Lifetime() == 0:
		out.Credentials = AccessShared
	}
	maps.Copy(out.Settings, s.Clients.Defaults)
	maps.Copy(out.Settings, s.Settings)
	for key, value := range s.Clients.Overrides {
		out.Settings[key] = cmp.Or(value, s.Clients.Defaults[key])
	}
	return out, nil
}
