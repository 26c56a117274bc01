package storage

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/floeberg/floeberg/internal/storage/storepath"
)

// versioned is a backend that can report the old versions that its store keeps.
type versioned interface {
	OldestNoncurrent(ctx context.Context, location string) (*Object, error)
	KeepsOldVersions(ctx context.Context, location string) bool
}

// ErrVersionsUnknown means that a store may keep deleted objects, but does not report them.
var ErrVersionsUnknown = errors.New("old object versions and soft delete are not checked")

// OldestNoncurrent implements Store. Its errors are not passed to Config.Observe, because nodes are not required to have the
// permission for these requests.
func (f *router) OldestNoncurrent(ctx context.Context, location string) (*Object, error) {
	canonical, m, err := f.resolve(location)
	if err != nil {
		return nil, err
	}
	if strings.HasPrefix(canonical, storepath.SchemeFile+":") {
		return nil, nil
	}
	s, ok := m.backend.(versioned)
	if !ok {
		return nil, fmt.Errorf("%w in this kind of store", ErrVersionsUnknown)
	}
	return s.OldestNoncurrent(ctx, canonical)
}

// KeepsOldVersions implements Store. Its errors are not passed to Config.Observe, because nodes are not required to have the
// permission for these requests.
func (f *router) KeepsOldVersions(ctx context.Context, location string) bool {
	canonical, m, err := f.resolve(location)
	if err != nil {
		return false
	}
	s, ok := m.backend.(versioned)
	return ok && s.KeepsOldVersions(ctx, canonical)
}
