package secret

import (
	"context"
	"crypto/rand"
	"crypto/subtle"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
)

// proposeTimeout bounds transactions of the background loop.
const proposeTimeout = 5 * time.Second

// newDataKey creates a data key, but does not store it in the state. As a test, newDataKey unwraps the key once, because the node
// may have permission to encrypt but lack permission to decrypt.
func (b *Encrypter) newDataKey(ctx context.Context) (*state.DataKey, error) {
	key, id := make([]byte, keyBytes), keyID{}
	_, _ = rand.Read(key) // never fails
	_, _ = rand.Read(id[:])
	by := b.ring[0]
	wrapped, err := by.wrap(ctx, key)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrUnavailable, err)
	}
	back, err := by.unwrap(ctx, wrapped)
	if err == nil && subtle.ConstantTimeCompare(key, back) != 1 {
		err = errors.New(by.name + ": unwrapping returned another key than was wrapped")
	}
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrUnavailable, err)
	}
	return &state.DataKey{Id: id[:], Wrapped: wrapped, ClusterKey: by.name, CreatedMs: b.opts.Ledger.NowMs()}, nil
}

// putDataKey returns the writes that store a data key as the active one.
func putDataKey(rec *state.DataKey) ([]*command.Write, error) {
	data, err := state.Encode(rec)
	if err != nil {
		return nil, err
	}
	return []*command.Write{
		command.PutValue(state.DataKeyKey(rec.GetId()), data), command.PutValue(state.DataKeySealsKey(rec.GetId()), nil),
	}, nil
}

// ensureDataKey creates the first data key if there is none. It also adds the kind of each Owner to the state's list of secret
// kinds. ensureDataKey does nothing unless this node is the leader or has a request that waits for a data key.
func (b *Encrypter) ensureDataKey(ctx context.Context, known *state.DataKeys) {
	var kinds []string
	for _, o := range b.opts.Owners {
		if !slices.Contains(known.Kinds, o.Kind()) {
			kinds = append(kinds, o.Kind())
		}
	}
	b.mu.Lock()
	if known.Seals != nil && len(kinds) == 0 {
		b.creating = nil
	} else if b.creating == nil && b.opts.Leads() {
		b.creating = &attempt{}
	}
	due := b.creating
	b.mu.Unlock()
	if due == nil || time.Now().Before(due.again) {
		return
	}
	err := b.createMissing(ctx, known, kinds)
	if err == nil || ctx.Err() != nil {
		return
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	if due.failed(err, &b.opts) {
		b.opts.Logger.Warn("failed to create the first data key; retrying", "error", err)
	}
}

// createMissing stores the missing kinds of secrets and the first data key. If another node wins the race, the
// transaction is rejected, and the next poll finds that node's data key.
func (b *Encrypter) createMissing(ctx context.Context, known *state.DataKeys, kinds []string) error {
	tx := &command.Transaction{}
	for _, kind := range kinds {
		key := state.SealedKindKey(kind)
		tx.Preconditions = append(tx.Preconditions, command.KeyAbsent(key))
		tx.Writes = append(tx.Writes, command.PutValue(key, nil))
	}
	var rec *state.DataKey
	if known.Seals == nil {
		var err error
		if rec, err = b.newDataKey(ctx); err != nil {
			return err
		}
		writes, err := putDataKey(rec)
		if err != nil {
			return err
		}
		all := state.DataKeysThatSeal()
		tx.Preconditions = append(tx.Preconditions, command.RangeEmpty(all.Start, all.End))
		tx.Writes = append(tx.Writes, writes...)
	}
	ctx, cancel := context.WithTimeout(ctx, proposeTimeout)
	defer cancel()
	revision, err := b.opts.Ledger.Apply(ctx, tx)
	if err != nil {
		return fmt.Errorf("%w: %w", ErrUnavailable, err)
	}
	if revision > 0 && rec != nil {
		b.opts.Logger.Info("created the first data key", "data_key", keyID(rec.GetId()).String(), "cluster_key", rec.GetClusterKey())
	}
	b.pollSoon()
	return nil
}
