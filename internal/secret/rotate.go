package secret

import (
	"context"
	"crypto/cipher"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/ledger"
)

// Rotation is the result of Rotate.
type Rotation struct {
	// DataKey is the id of the new data key. ClusterKey is the name of the secret key that wraps the new data key.
	DataKey, ClusterKey string
	// Secrets is how many secrets are encrypted with the new data key.
	Secrets int
	// Left is how many secrets this node could not decrypt; they are unchanged.
	Left int
	// Forgotten are the deleted data keys; no secret used them any more.
	Forgotten []string
	// Index is the last log entry that the result reflects.
	Index uint64
}

// Rotate creates a data key and wraps it with this node's secret key. It then encrypts all secrets with the new data key, and
// deletes the data keys that are no longer used. If a rotation is interrupted, the leader completes it. Each further call of Rotate
// creates another data key.
//
// Rotate refuses if a node lacks the secret key, or if this node can't decrypt all secrets. force skips both checks.
func (b *Encrypter) Rotate(ctx context.Context, force bool) (*Rotation, error) {
	if len(b.ring) == 0 {
		return nil, ErrNoKey
	}
	b.rotating.Lock()
	defer b.rotating.Unlock()
	if !force {
		if err := b.checkDataKeys(ctx); err != nil {
			return nil, err
		}
	}
	rec, err := b.newDataKey(ctx)
	if err != nil {
		return nil, err
	}
	if !force {
		if err := b.checkNodes(ctx, rec); err != nil {
			return nil, err
		}
	}
	if err := b.activate(ctx, rec); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrUnavailable, err)
	}
	id := keyID(rec.GetId())
	b.opts.Logger.Info("activated a new data key", "data_key", id.String(), "cluster_key", rec.GetClusterKey())
	out := &Rotation{DataKey: id.String(), ClusterKey: rec.GetClusterKey()}
	if err := b.reencryptAll(ctx, out); err != nil {
		return nil, fmt.Errorf("%w: the new data key is active, but some secrets still use an old one; the leader will complete the rotation: %w", ErrUnavailable, err)
	}
	return out, nil
}

// checkDataKeys refuses if this node can't unwrap all data keys of the state.
func (b *Encrypter) checkDataKeys(ctx context.Context) error {
	known, err := b.currentDataKeys(ctx)
	if err != nil {
		return fmt.Errorf("%w: %w", ErrUnavailable, err)
	}
	for _, rec := range known.Keys {
		id, err := readID(rec.GetId())
		if err != nil {
			return err
		}
		if _, err := b.waitForDataKey(ctx, id); err != nil {
			return fmt.Errorf("%w: secrets under data key %s, wrapped by %s, would not be rotated: %w; give this node that secret key too, "+
				"as --secret-key-previous, or use force if the secret key is lost", ErrRefused, id, rec.GetClusterKey(), err)
		}
	}
	return nil
}

// checkNodes returns an error if any node can't unwrap the data key in rec, or does not respond.
func (b *Encrypter) checkNodes(ctx context.Context, rec *state.DataKey) error {
	var behind []string
	for _, a := range b.askAll(ctx, request{Try: &trial{ClusterKey: rec.GetClusterKey(), Wrapped: rec.GetWrapped()}}) {
		switch {
		case a.Err != nil:
			behind = append(behind, fmt.Sprintf("%s does not respond (%v)", a.Node, a.Err))
		case a.Response.Problem != "":
			behind = append(behind, fmt.Sprintf("%s can't unwrap keys of %s (%s)", a.Node, rec.GetClusterKey(), a.Response.Problem))
		}
	}
	if len(behind) == 0 {
		return nil
	}
	return fmt.Errorf("%w: nothing was changed, because these nodes could no longer read the secrets: %s; give every node the secret key, or use force", ErrRefused, strings.Join(behind, "; "))
}

// activate stores a data key as the active one, in place of the current one.
func (b *Encrypter) activate(ctx context.Context, rec *state.DataKey) error {
	writes, err := putDataKey(rec)
	if err != nil {
		return err
	}
	for {
		known, err := b.currentDataKeys(ctx)
		if err != nil {
			return err
		}
		tx := &command.Transaction{Writes: slices.Clone(writes)}
		if known.Seals == nil {
			all := state.DataKeysThatSeal()
			tx.Preconditions = []*command.Precondition{command.RangeEmpty(all.Start, all.End)}
		} else {
			key := state.DataKeySealsKey(known.Seals)
			tx.Preconditions = []*command.Precondition{command.KeyPresent(key)}
			tx.Writes = append(tx.Writes, command.DeleteKey(key))
		}
		// If another rotation came first, this one is retried after it.
		if revision, err := b.opts.Ledger.Apply(ctx, tx); revision > 0 || err != nil {
			b.pollSoon()
			return err
		}
	}
}

// reencryptAll encrypts all secrets with the active data key and deletes unused data keys. It is idempotent and may run on
// several nodes at once: a secret is replaced only if the value that contains the secret is unchanged since it was read.
func (b *Encrypter) reencryptAll(ctx context.Context, out *Rotation) error {
	for {
		r, err := b.planRotation(ctx)
		if errors.Is(err, errStateChanged) {
			continue
		}
		if err != nil {
			return err
		}
		out.Secrets, out.Left, out.Index = r.uses[r.seals], r.left, r.index
		if len(r.changes) == 0 {
			return b.forgetUnused(ctx, r, out)
		}
		for _, tx := range r.changes {
			// If the transaction is rejected, another writer has changed the secret first. The next iteration reads the new value and plans again.
			if _, err := b.opts.Ledger.Apply(ctx, tx); err != nil {
				return err
			}
		}
	}
}

// errStateChanged is returned if another rotation completes while planRotation is running.
var errStateChanged = errors.New("the state has changed")

// rotationPlan lists the secrets to encrypt again, as found in one state.
type rotationPlan struct {
	known *state.DataKeys
	seals keyID
	// uses counts the secrets of each data key.
	uses map[keyID]int
	// changes has one transaction for each secret to encrypt again.
	changes []*command.Transaction
	// left counts the secrets that this node can't decrypt.
	left  int
	index uint64
}

func (b *Encrypter) planRotation(ctx context.Context) (*rotationPlan, error) {
	v, err := b.opts.Ledger.View(ctx, ledger.Read{})
	if err != nil {
		return nil, err
	}
	defer v.Close()
	// Wait until the local state has caught up with the view v, because the plan's data keys are later read from the local state.
	if err := b.opts.Ledger.WaitApplied(ctx, v.Index); err != nil {
		return nil, err
	}
	r := &rotationPlan{uses: make(map[keyID]int), index: v.Index}
	if r.known, err = v.DataKeys(); err != nil {
		return nil, err
	}
	if r.known.Seals == nil {
		return nil, errors.New("there is no active data key")
	}
	if r.seals, err = readID(r.known.Seals); err != nil {
		return nil, err
	}
	for _, o := range b.opts.Owners {
		if err := o.Sealed(v, func(rec Record) error { return b.planRecord(ctx, r, rec) }); err != nil {
			return nil, err
		}
	}
	return r, nil
}

// planRecord adds a transaction to r that encrypts a secret with the active data key, unless the secret already uses that key.
func (b *Encrypter) planRecord(ctx context.Context, r *rotationPlan, rec Record) error {
	id, err := sealedBy(rec.Sealed)
	if err != nil {
		return fmt.Errorf("%s: %w", rec.Purpose, err)
	}
	r.uses[id]++
	if id == r.seals {
		return nil
	}
	plain, err := b.decryptRecord(ctx, r.known, id, rec)
	switch {
	case err == nil:
		return b.planReplacement(ctx, r, rec, plain)
	case ctx.Err() != nil, errors.Is(err, errStateChanged):
		return err
	}
	r.left++
	b.opts.Logger.Warn("failed to decrypt a secret; it keeps its old data key", "purpose", rec.Purpose, "data_key", id.String(), "error", err)
	return nil
}

func (b *Encrypter) decryptRecord(ctx context.Context, known *state.DataKeys, id keyID, rec Record) ([]byte, error) {
	if _, ok := known.Find(id[:]); !ok {
		return nil, fmt.Errorf("%w: its data key does not exist", ErrDamaged)
	}
	key, err := b.plannedKey(ctx, id)
	if err != nil {
		return nil, err
	}
	return openWith(key, rec.Purpose, rec.Sealed)
}

// plannedKey waits for a data key that the plan needs, or returns errStateChanged if the
// key was deleted meanwhile.
func (b *Encrypter) plannedKey(ctx context.Context, id keyID) (cipher.AEAD, error) {
	return b.waitForKey(ctx, func() (cipher.AEAD, error) {
		key, err := b.key(id)
		if key != nil || err != nil {
			return key, err
		}
		now, err := b.dataKeys()
		if err != nil {
			return nil, err
		}
		if _, ok := now.Find(id[:]); !ok {
			return nil, errStateChanged
		}
		return nil, nil
	})
}

func (b *Encrypter) planReplacement(ctx context.Context, r *rotationPlan, rec Record, plain []byte) error {
	key, err := b.plannedKey(ctx, r.seals)
	if err != nil {
		return err
	}
	writes, err := rec.Put(sealWith(r.seals, key, rec.Purpose, plain))
	if err != nil {
		return err
	}
	r.changes = append(r.changes, &command.Transaction{
		Preconditions: []*command.Precondition{command.KeyUnchanged(rec.Key, rec.Revision), command.KeyPresent(state.DataKeySealsKey(r.seals[:]))},
		Writes:        writes,
	})
	return nil
}

// forgetUnused deletes the data keys that no secret uses. Precondition ensures that no new secret is stored with one of these keys meanwhile.
func (b *Encrypter) forgetUnused(ctx context.Context, r *rotationPlan, out *Rotation) error {
	for _, kind := range r.known.Kinds {
		if !slices.ContainsFunc(b.opts.Owners, func(o Owner) bool { return o.Kind() == kind }) {
			b.opts.Logger.Info("kept unused data keys: a newer version stores secrets of an unknown kind", "kind", kind)
			return nil
		}
	}
	for _, rec := range r.known.Keys {
		id, err := readID(rec.GetId())
		if err != nil {
			return err
		}
		if id == r.seals || r.uses[id] > 0 {
			continue
		}
		revision, err := b.opts.Ledger.Apply(ctx, &command.Transaction{
			Preconditions: []*command.Precondition{command.KeyPresent(state.DataKeyKey(id[:])), command.KeyAbsent(state.DataKeySealsKey(id[:]))},
			Writes:        []*command.Write{command.DeleteKey(state.DataKeyKey(id[:]))},
		})
		if err != nil {
			return err
		}
		if revision > 0 {
			b.opts.Logger.Info("deleted an unused data key", "data_key", id.String())
		}
		out.Forgotten = append(out.Forgotten, id.String())
	}
	return nil
}

// waitForDataKey waits until this node has unwrapped a data key.
func (b *Encrypter) waitForDataKey(ctx context.Context, id keyID) (cipher.AEAD, error) {
	return b.waitForKey(ctx, func() (cipher.AEAD, error) { return b.key(id) })
}

// resumeTimeout bounds one attempt to complete a rotation.
const resumeTimeout = 30 * time.Second

// resumeRotation completes an interrupted rotation.
func (b *Encrypter) resumeRotation(ctx context.Context) {
	if !b.rotating.TryLock() {
		return
	}
	defer b.rotating.Unlock()
	if time.Now().Before(b.unfinished.again) {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, resumeTimeout)
	defer cancel()
	out := &Rotation{}
	err := b.reencryptAll(ctx, out)
	if b.closing.Err() != nil {
		return
	}
	if err == nil && out.Left > 0 {
		err = fmt.Errorf("this node can't decrypt %d secrets", out.Left)
	}
	if err == nil {
		b.unfinished = attempt{}
		return
	}
	if b.unfinished.failed(err, &b.opts) {
		b.opts.Logger.Warn("failed to complete a rotation of the data key; retrying", "error", err)
	}
}
