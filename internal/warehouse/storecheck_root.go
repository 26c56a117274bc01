package warehouse

import (
	"context"
	"errors"

	"github.com/floeberg/floeberg/fsm/state"
)

// ErrNoVending is returned if the settings of a store provide no vended credentials.
var ErrNoVending = errors.New("the settings provide no vended credentials; S3 needs s3-sts-endpoint or s3-sts-role")

// CheckWrites checks that the nodes can write, read and delete below one root of a warehouse.
func (s *Stores) CheckWrites(ctx context.Context, rec *state.Warehouse, root string) error {
	store, err := s.open(ctx, rec, checkTimeouts)
	if err != nil {
		return err
	}
	defer store.Close()
	check := &storeCheck{stores: s, newID: randomID}
	return check.probe(ctx, store, root, false)
}

// CheckVending checks the credentials that clients get for one root of a warehouse. It tries only those from an STS.
func (s *Stores) CheckVending(ctx context.Context, rec *state.Warehouse, root string) error {
	store, err := s.open(ctx, rec, checkTimeouts)
	if err != nil {
		return err
	}
	defer store.Close()
	if store.Issuer == nil {
		return ErrNoVending
	}
	usesSTS := schemeOf(rec.GetRoot()) == "s3" && schemeOf(root) == "s3" && store.Issuer.Lifetime() > 0
	if !usesSTS {
		return nil
	}
	check := &storeCheck{stores: s, newID: randomID}
	return check.probeIssued(ctx, store, root)
}
