package apitest

import (
	"bytes"
	"context"
	"errors"
	"slices"

	"github.com/google/uuid"

	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/catalog"
	"github.com/floeberg/floeberg/internal/catalog/metadata"
	"github.com/floeberg/floeberg/internal/config"
	"github.com/floeberg/floeberg/internal/warehouse"
)

// Made returns the storage location below which tests can create warehouses at run time.
func (s *Site) Made() string { return s.Root + "/made" }

// WarehouseStores opens the stores of the warehouses in the site's state.
func (s *Site) WarehouseStores() *warehouse.Stores {
	s.T.Helper()
	stores, err := warehouse.NewStores(warehouse.StoresOptions{Latest: s.Log.State, MonotonicView: s.state, Secrets: Seals{}})
	if err != nil {
		s.T.Fatal(err)
	}
	s.T.Cleanup(func() {
		if err := stores.Close(); err != nil {
			s.T.Error(err)
		}
	})
	return stores
}

func (s *Site) state(context.Context) (*state.View, error) { return s.Log.State() }

// OwnStores makes a catalog use a separate store for each warehouse.
func (s *Site) OwnStores() func(*catalog.Options) {
	stores := s.WarehouseStores()
	return func(o *catalog.Options) {
		o.Stores = func(ctx context.Context, name string) (metadata.Store, error) { return stores.Of(ctx, name) }
	}
}

// Warehouses creates a warehouse manager on the site's shared state. Each call simulates another node.
func (s *Site) Warehouses() *warehouse.Warehouses {
	s.T.Helper()
	w, err := warehouse.New(warehouse.Options{
		Ledger: s.Ledger(), Stores: s.WarehouseStores(), Sealer: Seals{},
		Places:    warehouse.Places{Allowed: []string{s.Made()}, Kept: []string{s.Root + "/made/kept"}},
		CheckName: config.CheckWarehouseName,
		NewID:     func() [16]byte { return uuid.New() },
	})
	if err != nil {
		s.T.Fatal(err)
	}
	return w
}

// Seals is a fake encryption that lets tests see whether a secret was encrypted. A secret can be decrypted only with the
// purpose that it was encrypted with.
type Seals struct{}

var errSeal = errors.New("it was not sealed for this")

// Seal implements warehouse.Sealer.
func (Seals) Seal(_ context.Context, purpose string, plain []byte) ([]byte, error) {
	return flip(append([]byte(purpose+"\x00"), plain...)), nil
}

// Precondition implements warehouse.Sealer.
func (Seals) Precondition([]byte) (*command.Precondition, error) {
	return command.KeyAbsent([]byte{byte(state.SpaceTask)}), nil
}

// Open implements warehouse.Opener.
func (Seals) Open(_ context.Context, purpose string, sealed []byte) ([]byte, error) {
	plain, ok := bytes.CutPrefix(flip(slices.Clone(sealed)), []byte(purpose+"\x00"))
	if !ok {
		return nil, errSeal
	}
	return plain, nil
}

func flip(b []byte) []byte {
	for i := range b {
		b[i] ^= 0xA5
	}
	return b
}
