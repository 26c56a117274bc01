package metadata

import (
	"context"
	"log/slog"
	"time"

	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/base/parallel"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/ledger"
)

const (
	// maxPartsAtOnce bounds the total size of the parts that one transaction stores for a new table. The parts of a larger table are
	// uploaded first (see Upload). The limit is needed because every node holds several copies of a log entry in memory, and because a
	// large entry blocks the log while it is sent.
	maxPartsAtOnce = 4 << 20
	// uploadChunk is the size of one transaction of an upload.
	uploadChunk = 1 << 20
	// uploadsAtOnce is how many chunks of an upload are proposed at once.
	uploadsAtOnce = 4
	// uploadLease is how long an upload may take. After that, the next upload on any node deletes the expired upload.
	uploadLease = 30 * time.Minute
)

// Upload writes the parts of a large table into the state before the transaction that creates the table. Until then nothing refers to
// the parts, so two keys track the upload. One key records that the parts exist. The other key has an expiry time, and shows that the
// upload is still running.
type Upload struct {
	ledger *ledger.Ledger
	logger *slog.Logger
	guards []ledger.Guard // of the request

	id      []byte // the future table's
	pending bool   // the state may contain parts that belong to no table
}

// NewUpload returns the upload of one request.
func NewUpload(l *ledger.Ledger, logger *slog.Logger, guards []ledger.Guard) *Upload {
	return &Upload{ledger: l, logger: logger, guards: guards}
}

// ID returns the table id under which parts were uploaded, or nil. Each later attempt to create the table must use the same id.
func (u *Upload) ID() []byte { return u.id }

// WriteParts plans the writes of a new table's metadata. For a large table, it first uploads the parts. Later attempts reuse that
// upload.
func (u *Upload) WriteParts(ctx context.Context, p *ledger.Plan, id []byte, t *iceberg.Table, parts []iceberg.Part) error {
	if partsSize(parts) > maxPartsAtOnce {
		if u.id == nil {
			if err := u.run(ctx, parts, id); err != nil {
				return err
			}
		}
		u.finish(p)
		parts = nil
	}
	WriteParts(p, id, t, iceberg.Changes{Put: parts})
	return nil
}

// Keep makes Discard do nothing. Call it if the outcome of the table's creation is unknown, because the table may then exist and need the
// parts.
func (u *Upload) Keep() { u.pending = false }

// run uploads the parts under the id that the table will have.
func (u *Upload) run(ctx context.Context, parts []iceberg.Part, id []byte) error {
	u.deleteAbandoned(ctx)
	u.id, u.pending = id, true
	expires := u.ledger.SteadyMs() + uint64(uploadLease.Milliseconds())
	err := u.propose(ctx, &command.Transaction{Writes: []*command.Write{
		command.PutValue(state.UploadKey(u.id), nil),
		command.PutExpiring(state.UploadLeaseKey(u.id), nil, expires),
	}})
	if err != nil {
		return err
	}
	return u.send(ctx, parts)
}

// send uploads several chunks at once. Their order does not matter.
func (u *Upload) send(ctx context.Context, parts []iceberg.Part) error {
	var chunks []*command.Transaction
	for len(parts) > 0 {
		tx := &command.Transaction{Preconditions: []*command.Precondition{command.KeyPresent(state.UploadLeaseKey(u.id))}}
		for size := 0; len(parts) > 0 && size < uploadChunk; parts = parts[1:] {
			tx.Writes = append(tx.Writes, command.PutValue(state.PartKey(u.id, uint8(parts[0].List), parts[0].Ordinal), parts[0].JSON))
			size += len(parts[0].JSON)
		}
		chunks = append(chunks, tx)
	}
	return parallel.Each(ctx, parallel.AtOnce(uploadsAtOnce), chunks, func(ctx context.Context, _ int, tx *command.Transaction) error {
		if err := ctx.Err(); err != nil {
			return ledger.RefuseBecause(ledger.KindUnavailable, err, "The table can't be written to the log in time; nothing was changed, try again")
		}
		return u.propose(ctx, tx)
	})
}

// propose proposes one transaction of the upload. Readers don't see uploaded parts. So even if the outcome is unknown, the error can
// say that nothing was changed.
func (u *Upload) propose(ctx context.Context, tx *command.Transaction) error {
	for _, g := range u.guards {
		tx.Preconditions = append(tx.Preconditions, g.Precondition())
	}
	_, err := u.ledger.Propose(ctx, tx)
	if err != nil && ledger.KindOf(err) != ledger.KindBusy {
		return ledger.RefuseBecause(ledger.KindUnavailable, err, "The table can't be written to the log; nothing was changed, try again")
	}
	return err
}

// finish adds the precondition and the writes that hand the uploaded parts over to the table.
func (u *Upload) finish(p *ledger.Plan) {
	p.Require(command.KeyPresent(state.UploadLeaseKey(u.id)))
	p.Write(command.DeleteKey(state.UploadKey(u.id)), command.DeleteKey(state.UploadLeaseKey(u.id)))
	p.OnApplied(func(ledger.Result) { u.pending = false })
}

// Discard deletes the parts if the table was certainly not created.
func (u *Upload) Discard(ctx context.Context) {
	if u.pending {
		// The request's context may have ended.
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), cleanupTimeout)
		defer cancel()
		u.delete(ctx, u.id)
	}
}

// deleteAbandoned deletes uploads whose node stopped or lost the leader.
func (u *Upload) deleteAbandoned(ctx context.Context) {
	abandoned, err := u.findAbandoned(ctx)
	if err != nil {
		u.logger.WarnContext(ctx, "can't look for abandoned uploads; the next upload will", "error", err)
		return
	}
	for _, id := range abandoned {
		u.delete(ctx, id, command.KeyAbsent(state.UploadLeaseKey(id)))
	}
}

func (u *Upload) findAbandoned(ctx context.Context) (abandoned [][]byte, err error) {
	v, err := u.ledger.View(ctx, ledger.Read{})
	if err != nil {
		return nil, err
	}
	defer v.Close()
	var ids [][]byte
	err = v.Scan(state.SpaceRange(state.SpaceUpload), func(key []byte, _ state.Value) bool {
		if id, ok := state.UploadID(key); ok {
			ids = append(ids, id)
		}
		return true
	})
	if err != nil {
		return nil, err
	}
	for _, id := range ids {
		_, running, err := v.Get(state.UploadLeaseKey(id))
		if err != nil {
			return nil, err
		}
		if !running {
			abandoned = append(abandoned, id)
		}
	}
	return abandoned, nil
}

// delete deletes an upload. If that fails, the next upload deletes it.
func (u *Upload) delete(ctx context.Context, id []byte, conditions ...*command.Precondition) {
	parts := state.PartsOf(id)
	_, err := u.ledger.Propose(ctx, &command.Transaction{
		Preconditions: append(conditions, command.KeyPresent(state.UploadKey(id))),
		Writes: []*command.Write{
			command.DeleteKey(state.UploadKey(id)), command.DeleteKey(state.UploadLeaseKey(id)),
			command.DeleteKeys(parts.Start, parts.End),
		},
	})
	if err != nil && ledger.KindOf(err) != ledger.KindCommitFailed { // Another node may have deleted it.
		u.logger.WarnContext(ctx, "parts of a table that was not created stay in the state; the next upload deletes them", "error", err)
	}
}
