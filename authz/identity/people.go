package identity

import (
	"cmp"
	"context"
	"log/slog"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/ledger"
)

// maxUnstored limits the queue of users whose records have not been written yet.
const maxUnstored = 256

// maxFormerNames limits how many earlier names a person's record keeps.
const maxFormerNames = 20

// People records the users who sign in through an identity provider. It does not retry a failed write: a token in use is verified
// again every few minutes, and each verification records the user again.
type People struct {
	ledger   *ledger.Ledger
	logger   *slog.Logger
	unstored chan *state.Person
}

// NewPeople makes a People.
func NewPeople(l *ledger.Ledger, logger *slog.Logger) *People {
	return &People{ledger: l, logger: logger, unstored: make(chan *state.Person, maxUnstored)}
}

// Record queues a user for Run to store. It never blocks, and drops the user if the queue is full.
func (d *People) Record(p authz.Principal) {
	select {
	case d.unstored <- &state.Person{Id: p.ID, DisplayName: p.Name, VerifiedName: p.VerifiedName, Email: p.Email, Tenant: p.Tenant, Groups: slices.Sorted(slices.Values(p.Groups))}:
	default:
	}
}

// Run stores the users who are new or have changed, until the context ends.
func (d *People) Run(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case rec := <-d.unstored:
			if err := d.store(ctx, rec); err != nil && ctx.Err() == nil {
				d.logger.DebugContext(ctx, "failed to store a user who has signed in", "error", err)
			}
		}
	}
}

func (d *People) store(ctx context.Context, rec *state.Person) error {
	key := state.PersonKey(rec.GetId())
	_, err := d.ledger.Transact(ctx, ledger.Change{}.On(key), func(_ context.Context, p *ledger.Plan) error {
		old, _, err := p.View.Person(rec.GetId())
		if err != nil {
			return ledger.Unreadable(err)
		}
		next := updated(old, rec)
		p.Nothing = proto.Equal(old, next)
		if p.Nothing {
			return nil
		}
		if _, err := p.RequireUnchanged(key); err != nil {
			return err
		}
		return p.Put(key, next)
	})
	return err
}

// updated merges the data from a token (seen) into a person's stored record (old). Providers often put the name and the email address only
// into the ID token, and not into access tokens. So if the token has no email address, updated keeps the stored address. If the token has no
// verified name but the record has one, updated keeps every stored field except the email address, including the groups.
func updated(old, seen *state.Person) *state.Person {
	next := proto.CloneOf(seen)
	next.FormerNames = formerNames(old, seen.GetVerifiedName())
	if seen.GetVerifiedName() == "" && old.GetVerifiedName() != "" {
		next = proto.CloneOf(old)
	}
	next.Email = cmp.Or(seen.GetEmail(), old.GetEmail())
	return next
}

func formerNames(old *state.Person, current string) []string {
	names := append([]string{old.GetVerifiedName()}, old.GetFormerNames()...)
	names = slices.DeleteFunc(names, func(name string) bool { return name == "" || name == current })
	return names[:min(len(names), maxFormerNames)]
}
