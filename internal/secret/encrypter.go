package secret

import (
	"cmp"
	"context"
	"crypto/cipher"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"time"

	"golang.org/x/crypto/chacha20poly1305"

	"github.com/floeberg/floeberg/cluster"
	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/base/background"
	"github.com/floeberg/floeberg/internal/base/backoff"
	"github.com/floeberg/floeberg/internal/base/peers"
	"github.com/floeberg/floeberg/internal/base/tick"
	"github.com/floeberg/floeberg/internal/ledger"
)

// Options configure an Encrypter.
type Options struct {
	// Ledger and Leads are required. Leads reports whether this node is the leader.
	Ledger *ledger.Ledger
	Leads  func() bool
	Logger *slog.Logger
	// Node is this node's id.
	Node string
	// Key is the URL of the secret key; "" if this node has none.
	Key string
	// Previous are the URLs of earlier secret keys.
	Previous []string
	// Cloud is this node's identity at key management services.
	Cloud Cloud
	// Owners are the components that store encrypted secrets.
	Owners []Owner
	// Peers sends requests to Encrypter.Handle on each node. By default, the Encrypter knows only this node.
	Peers peers.Peers

	// Poll is how often the state is checked for new data keys. Default 1 s.
	Poll time.Duration
	// KeyTimeout is how long Seal and Open wait for a data key. Default 5 s.
	KeyTimeout time.Duration
	// RetryFirst is the first pause after a failure to unwrap a data key or to complete a rotation; default 1 s. The
	// pause doubles up to RetryMost; default 1 min.
	RetryFirst, RetryMost time.Duration
}

func (o *Options) setDefaults() {
	o.Poll = cmp.Or(o.Poll, time.Second)
	o.KeyTimeout = cmp.Or(o.KeyTimeout, 5*time.Second)
	o.RetryFirst = cmp.Or(o.RetryFirst, time.Second)
	o.RetryMost = cmp.Or(o.RetryMost, time.Minute)
	o.Logger = cmp.Or(o.Logger, slog.Default())
}

// minPollPause is the shortest pause between two polls, however many callers ask for one.
const minPollPause = 10 * time.Millisecond

// Encrypter encrypts secrets, so that only nodes with the secret key can read them. New starts it and Close stops it. It is safe
// for concurrent use.
type Encrypter struct {
	opts Options
	ring keyring

	kick    chan struct{}
	closing context.Context
	close   context.CancelFunc
	done    sync.WaitGroup

	mu       sync.Mutex
	open     map[keyID]cipher.AEAD
	shut     map[keyID]*attempt
	creating *attempt      // retry state for creating the first data key; nil if no creation is pending
	polled   chan struct{} // closed at the end of the next poll

	rotating   sync.Mutex // held during a rotation
	unfinished attempt    // retry state for completing an interrupted rotation
	checkAt    time.Time  // the next check of the secret keys; only the polling loop uses it
}

// attempt is the retry state of an operation: its last error, and when to try again.
type attempt struct {
	err    error
	again  time.Time
	pauses backoff.Pauses
}

// failed records another failure and reports whether the error is a new one.
func (a *attempt) failed(err error, o *Options) (isNew bool) {
	isNew = a.err == nil || a.err.Error() != err.Error()
	a.err = err
	a.pauses.First, a.pauses.Longest = o.RetryFirst, o.RetryMost
	a.again = time.Now().Add(a.pauses.Next())
	return isNew
}

// New creates and starts an Encrypter. It does not contact the key management service
// yet, so a node starts even if the service is down.
func New(opts Options) (*Encrypter, error) {
	opts.setDefaults()
	switch {
	case opts.Ledger == nil || opts.Leads == nil:
		return nil, errors.New("secret: Ledger or Leads is missing")
	case opts.Node == "":
		return nil, errors.New("secret: Node is missing")
	}
	ring, err := openKeyring(opts.Key, opts.Previous, opts.Cloud)
	if err != nil {
		return nil, err
	}
	return start(opts, ring), nil
}

func start(opts Options, ring keyring) *Encrypter {
	b := &Encrypter{
		opts: opts, ring: ring, kick: make(chan struct{}, 1),
		open: make(map[keyID]cipher.AEAD), shut: make(map[keyID]*attempt), polled: make(chan struct{}),
	}
	if opts.Peers == nil {
		b.opts.Peers = single{b}
	}
	b.closing, b.close = context.WithCancel(context.Background())
	b.done.Go(func() { background.Run(b.closing, opts.Logger, b.loop) })
	return b
}

// Close stops the Encrypter. Call it once.
func (b *Encrypter) Close(context.Context) error {
	b.close()
	b.done.Wait()
	return nil
}

// Seal encrypts a secret for a purpose. Open needs the same purpose to decrypt the secret. A purpose consists of the secret's kind
// (see Owner) and its subject, such as "warehouse/prod/credentials". The transaction that stores the secret must include
// Precondition, and each retry of that transaction must call Seal again.
func (b *Encrypter) Seal(ctx context.Context, purpose string, plain []byte) ([]byte, error) {
	kind := kindOf(purpose)
	if !slices.ContainsFunc(b.opts.Owners, func(o Owner) bool { return o.Kind() == kind }) {
		return nil, fmt.Errorf("secret: no Owner is registered for kind %q", kind)
	}
	if len(b.ring) == 0 {
		return nil, ErrNoKey
	}
	var id keyID
	key, err := b.waitForKey(ctx, func() (cipher.AEAD, error) {
		known, err := b.dataKeys()
		if err != nil || known.Seals == nil || !slices.Contains(known.Kinds, kind) {
			return nil, errors.Join(err, b.creationError())
		}
		if id, err = readID(known.Seals); err != nil {
			return nil, err
		}
		return b.key(id)
	})
	if err != nil {
		return nil, err
	}
	return sealWith(id, key, purpose, plain), nil
}

// Open decrypts a secret that Seal encrypted for the same purpose.
func (b *Encrypter) Open(ctx context.Context, purpose string, sealed []byte) ([]byte, error) {
	id, err := sealedBy(sealed)
	if err != nil {
		return nil, err
	}
	if len(b.ring) == 0 {
		return nil, ErrNoKey
	}
	key, err := b.waitForDataKey(ctx, id)
	if err != nil {
		return nil, err
	}
	return openWith(key, purpose, sealed)
}

// Precondition returns the precondition for storing a new secret: the data key that encrypted the secret must still be active.
// Otherwise a rotation could miss the secret, and delete that data key.
func (b *Encrypter) Precondition(sealed []byte) (*command.Precondition, error) {
	id, err := sealedBy(sealed)
	if err != nil {
		return nil, err
	}
	return command.KeyPresent(state.DataKeySealsKey(id[:])), nil
}

// waitForKey calls the function find after each poll, until find returns a key or an error. If find returns nil for both,
// waitForKey waits for the next poll, which may unwrap the key.
func (b *Encrypter) waitForKey(ctx context.Context, find func() (cipher.AEAD, error)) (cipher.AEAD, error) {
	ctx, cancel := context.WithTimeout(ctx, b.opts.KeyTimeout)
	defer cancel()
	for {
		polled := b.nextPoll()
		key, err := find()
		if key != nil || err != nil {
			return key, err
		}
		b.pollSoon()
		select {
		case <-polled:
		case <-b.closing.Done():
			return nil, fmt.Errorf("%w: this node is stopping", ErrUnavailable)
		case <-ctx.Done():
			return nil, fmt.Errorf("%w: this node has not unwrapped the data key yet", ErrUnavailable)
		}
	}
}

func (b *Encrypter) nextPoll() <-chan struct{} {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.polled
}

// key returns the unwrapped data key with the given id. If the last attempt to unwrap the key failed, it returns that error. It
// returns nil, nil if this node has not seen the key yet.
func (b *Encrypter) key(id keyID) (cipher.AEAD, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if key, ok := b.open[id]; ok {
		return key, nil
	}
	if a, ok := b.shut[id]; ok {
		return nil, a.err
	}
	return nil, nil
}

// creationError returns why the first data key could not be created; nil if its creation is in progress.
func (b *Encrypter) creationError() error {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.creating == nil {
		b.creating = &attempt{}
	}
	return b.creating.err
}

// currentDataKeys returns the data keys from a linearizable read.
func (b *Encrypter) currentDataKeys(ctx context.Context) (*state.DataKeys, error) {
	v, err := b.opts.Ledger.View(ctx, ledger.Read{})
	if err != nil {
		return nil, err
	}
	defer v.Close()
	return v.DataKeys()
}

// dataKeys returns the data keys in this node's state.
func (b *Encrypter) dataKeys() (*state.DataKeys, error) {
	v, err := b.opts.Ledger.Local()
	if err != nil {
		return nil, err
	}
	defer v.Close()
	return v.DataKeys()
}

// pollSoon wakes the polling loop.
func (b *Encrypter) pollSoon() {
	select {
	case b.kick <- struct{}{}:
	default:
	}
}

func (b *Encrypter) loop(ctx context.Context) {
	for {
		b.poll(ctx)
		b.mu.Lock()
		close(b.polled)
		b.polled = make(chan struct{})
		b.mu.Unlock()
		if !b.pause(minPollPause, nil) || !b.pause(tick.Next(b.opts.Poll), b.kick) {
			return
		}
	}
}

// pause waits until d has passed or kick receives a value. If the Encrypter is closed first, pause returns false.
func (b *Encrypter) pause(d time.Duration, kick <-chan struct{}) bool {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-timer.C:
	case <-kick:
	case <-b.closing.Done():
		return false
	}
	return true
}

// poll unwraps new data keys, creates a data key if there is none, and completes an interrupted rotation.
func (b *Encrypter) poll(ctx context.Context) {
	known, err := b.dataKeys()
	if err != nil {
		if ctx.Err() == nil && !errors.Is(err, cluster.ErrRemoved) {
			b.opts.Logger.Warn("failed to read the data keys from the state", "error", err)
		}
		return
	}
	b.forgetOthers(known)
	for _, rec := range known.Keys {
		b.unwrap(ctx, rec)
	}
	if len(b.ring) == 0 {
		return
	}
	b.ensureDataKey(ctx, known)
	b.checkKeys(ctx, known)
	if len(known.Keys) > 1 && b.opts.Leads() {
		// Use a separate goroutine, because the rotation waits for further polls.
		b.done.Go(func() {
			defer background.Recover(b.opts.Logger, nil)
			b.resumeRotation(ctx)
		})
	}
}

// checkInterval is how often the secret keys are checked, unless a Vault token needs renewal sooner.
const checkInterval = time.Hour

// checkKeys reloads and tests the secret keys, so that a lost key is noticed before the next restart. If a secret key is in Vault, checkKeys
// also renews this node's Vault token.
func (b *Encrypter) checkKeys(ctx context.Context, known *state.DataKeys) {
	if _, shut := b.Counts(); shut > 0 || known.Seals == nil || time.Now().Before(b.checkAt) {
		return
	}
	next := checkInterval
	ring, err := openKeyring(b.opts.Key, b.opts.Previous, b.opts.Cloud)
	for _, rec := range known.Keys {
		if err == nil {
			_, err = ring.unwrap(ctx, rec.GetClusterKey(), rec.GetWrapped())
		}
	}
	if err == nil {
		_, err = b.newDataKey(ctx)
	}
	for _, k := range ring {
		if vault, ok := k.keyWrapper.(vaultKeyWrapper); ok && err == nil {
			next, err = vault.renew(ctx)
		}
	}
	b.checkAt = time.Now().Add(next)
	if err != nil && ctx.Err() == nil {
		b.opts.Logger.Warn("failed to use the secret key; after a restart, this node may not decrypt the cluster's secrets", "error", err)
	}
}

// forgetOthers removes from memory the data keys that are no longer in the state.
func (b *Encrypter) forgetOthers(known *state.DataKeys) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for id := range b.open {
		if _, ok := known.Find(id[:]); !ok {
			delete(b.open, id)
		}
	}
	for id := range b.shut {
		if _, ok := known.Find(id[:]); !ok {
			delete(b.shut, id)
		}
	}
}

// unwrap decrypts a data key with the secret key, and keeps the decrypted data key in memory.
func (b *Encrypter) unwrap(ctx context.Context, rec *state.DataKey) {
	id, err := readID(rec.GetId())
	if err != nil {
		b.opts.Logger.Error("the state holds a malformed data key", "error", err)
		return
	}
	b.mu.Lock()
	_, open := b.open[id]
	before, shut := b.shut[id]
	b.mu.Unlock()
	if open || shut && time.Now().Before(before.again) {
		return
	}
	key, err := b.unwrapKey(ctx, rec.GetClusterKey(), rec.GetWrapped())
	if ctx.Err() != nil {
		return
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	if err == nil {
		b.open[id] = key
		delete(b.shut, id)
		b.opts.Logger.Info("unwrapped a data key; this node can decrypt the cluster's secrets", "data_key", id.String(), "cluster_key", rec.GetClusterKey())
		return
	}
	if !shut {
		before = &attempt{}
		b.shut[id] = before
	}
	if before.failed(err, &b.opts) {
		b.opts.Logger.Error("failed to unwrap a data key; this node can't decrypt the cluster's secrets", "data_key", id.String(), "cluster_key", rec.GetClusterKey(), "error", err)
	}
}

func (b *Encrypter) unwrapKey(ctx context.Context, name string, wrapped []byte) (cipher.AEAD, error) {
	key, err := b.ring.unwrap(ctx, name, wrapped)
	if err != nil {
		return nil, err
	}
	return chacha20poly1305.NewX(key)
}
