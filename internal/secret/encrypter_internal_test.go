package secret

import (
	"context"
	"errors"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/test/helpers/await"
	"github.com/floeberg/floeberg/test/helpers/healthtest"
)

func TestSealAndOpen(t *testing.T) {
	t.Parallel()
	log := newTestLog(t)
	key, name := newKey(t)
	b := newEncrypter(t, options(log, key))
	if err := ownNotes.keep(t.Context(), b, log, "a", "the secret"); err != nil {
		t.Fatal(err)
	}
	// Another node can decrypt the secret, and so can this node after a restart.
	for _, other := range []*Encrypter{b, newEncrypter(t, options(testLog{log.Log, true}, key)), newEncrypter(t, options(log, key))} {
		if got, err := ownNotes.read(t.Context(), other, log, "a"); err != nil || got != "the secret" {
			t.Errorf("got %q, %v", got, err)
		}
	}
	keys := known(t, log)
	if len(keys.Keys) != 1 || keys.Keys[0].GetClusterKey() != name || string(keys.Seals) != string(keys.Keys[0].GetId()) {
		t.Errorf("data keys: %v", keys)
	}
	s, err := b.Status(t.Context())
	if err != nil || len(s.DataKeys) != 1 || s.DataKeys[0].Secrets != 1 || !s.DataKeys[0].Seals || s.DataKeys[0].ClusterKey != name {
		t.Errorf("status %+v, %v", s, err)
	}
	if len(s.Nodes) != 1 || s.Nodes[0].ClusterKey != name || s.Nodes[0].Open != 1 || s.Nodes[0].Closed != 0 || s.Nodes[0].Problem != "" {
		t.Errorf("nodes %+v", s.Nodes)
	}
	if hint, problems := healthtest.Public(b.Problems()), b.Problems(); hint != "" || len(problems) != 0 {
		t.Errorf("hint %q, problems %q", hint, problems)
	}
	_, err = b.Seal(t.Context(), "other/a", nil)
	if err == nil || !strings.Contains(err.Error(), `no Owner is registered for kind "other"`) {
		t.Errorf("of a kind that a rotation would not find: %v", err)
	}
	_, err = b.Open(t.Context(), "note/a", []byte("x"))
	is(t, "what is not sealed", err, ErrDamaged)
}

// A follower creates the first data key only if a caller is waiting for that key.
func TestFirstDataKey(t *testing.T) {
	t.Parallel()
	log := newTestLog(t)
	log.follows = true
	key, _ := newKey(t)
	b := newEncrypter(t, options(log, key))
	<-b.nextPoll()
	if keys := known(t, log); len(keys.Keys) != 0 {
		t.Errorf("a follower made one unasked: %v", keys)
	}
	if err := ownNotes.keep(t.Context(), b, log, "a", "the secret"); err != nil {
		t.Fatal(err)
	}
	if keys := known(t, log); len(keys.Keys) != 1 || len(keys.Kinds) != 1 {
		t.Errorf("data keys: %v", keys)
	}
}

func TestWithoutKey(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		log := newTestLog(t)
		none := newEncrypter(t, options(log, ""))
		_, err := none.Seal(t.Context(), "note/a", []byte("x"))
		is(t, "to seal", err, ErrNoKey)
		_, err = none.Rotate(t.Context(), true)
		is(t, "to rotate", err, ErrNoKey)
		if hint, problems := healthtest.Public(none.Problems()), none.Problems(); hint != "" || len(problems) != 0 {
			t.Errorf("a cluster without secrets needs none: %q %q", hint, problems)
		}
		key, _ := newKey(t)
		b := newEncrypter(t, options(log, key))
		if err := ownNotes.keep(t.Context(), b, log, "a", "the secret"); err != nil {
			t.Fatal(err)
		}
		_, err = ownNotes.read(t.Context(), none, log, "a")
		is(t, "to open", err, ErrNoKey)
		await.True(t, "the node to say what it lacks", func() bool { return healthtest.Public(none.Problems()) != "" })
		if problems := none.Problems(); len(problems) != 1 || !strings.Contains(problems[0].Message, "node n1") || !strings.Contains(problems[0].Message, "--secret-key") {
			t.Errorf("problems %q", problems)
		}
	})
}

// A node with the wrong secret key reports the problem, decrypts nothing and changes nothing.
func TestWrongKey(t *testing.T) {
	t.Parallel()
	log := newTestLog(t)
	key, name := newKey(t)
	b := newEncrypter(t, options(log, key))
	if err := ownNotes.keep(t.Context(), b, log, "a", "the secret"); err != nil {
		t.Fatal(err)
	}
	before, _ := log.Machine().Checksum()
	other, otherName := newKey(t)
	wrong := newEncrypter(t, options(log, other))
	_, err := ownNotes.read(t.Context(), wrong, log, "a")
	is(t, "to open", err, ErrWrongKey)
	if !strings.Contains(err.Error(), name) || !strings.Contains(err.Error(), otherName) {
		t.Errorf("it does not say which key is needed and which is there: %v", err)
	}
	_, err = wrong.Seal(t.Context(), "note/b", []byte("x"))
	is(t, "to seal", err, ErrWrongKey)
	_, err = wrong.Rotate(t.Context(), false)
	is(t, "to rotate", err, ErrRefused)
	if hint := healthtest.Public(wrong.Problems()); !strings.Contains(hint, "differs from the cluster's") || strings.Contains(hint, "local:") {
		t.Errorf("hint %q", hint)
	}
	if after, _ := log.Machine().Checksum(); after != before {
		t.Error("it changed the state")
	}
	if got, err := ownNotes.read(t.Context(), b, log, "a"); err != nil || got != "the secret" {
		t.Errorf("got %q, %v", got, err)
	}
}

// remoteKeyWrapper simulates a key in a key management service.
type remoteKeyWrapper struct {
	keyWrapper
	down  atomic.Bool
	asked atomic.Int64
}

var errDown = errors.New("connection refused")

func (k *remoteKeyWrapper) encrypt(ctx context.Context, plain []byte) ([]byte, error) {
	k.asked.Add(1)
	if k.down.Load() {
		return nil, errDown
	}
	return k.keyWrapper.encrypt(ctx, plain)
}

func (k *remoteKeyWrapper) decrypt(ctx context.Context, wrapped []byte) ([]byte, error) {
	k.asked.Add(1)
	if k.down.Load() {
		return nil, errDown
	}
	return k.keyWrapper.decrypt(ctx, wrapped)
}

func ringOf(k keyWrapper) keyring {
	return keyring{{name: "test://key", scheme: "test", keyWrapper: k}}
}

// startWith starts an Encrypter that uses the given key wrapper.
func startWith(t *testing.T, log testLog, k keyWrapper) *Encrypter {
	t.Helper()
	opts := options(log, "")
	opts.setDefaults()
	b := start(opts, ringOf(k))
	closes(t, b)
	return b
}

// A node starts while the key management service is down, reports the problem, and recovers when the service returns.
// Once it has the data keys, it no longer needs the service.
func TestServiceIsDown(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		log := newTestLog(t)
		local, err := newLocalKeyWrapper(make([]byte, keyBytes))
		if err != nil {
			t.Fatal(err)
		}
		s := &remoteKeyWrapper{keyWrapper: local}
		s.down.Store(true)
		b := startWith(t, log, s)
		await.True(t, "the first attempt", func() bool { return healthtest.Public(b.Problems()) != "" })
		_, err = b.Seal(t.Context(), "note/a", []byte("x"))
		is(t, "to seal", err, ErrUnavailable)
		is(t, "its reason", err, errDown)
		if problems := b.Problems(); len(problems) != 1 || !strings.Contains(problems[0].Message, errDown.Error()) {
			t.Errorf("problems %q", problems)
		}
		if strings.Contains(healthtest.Public(b.Problems()), errDown.Error()) {
			t.Errorf("everybody is told too much: %q", healthtest.Public(b.Problems()))
		}
		s.down.Store(false)
		await.True(t, "another attempt", func() bool { return healthtest.Public(b.Problems()) == "" })
		if err := ownNotes.keep(t.Context(), b, log, "a", "the secret"); err != nil {
			t.Fatal(err)
		}

		// Start another node while the service is down again.
		later := &remoteKeyWrapper{keyWrapper: local}
		later.down.Store(true)
		second := startWith(t, log, later)
		await.True(t, "the attempt to open", func() bool { return healthtest.Public(second.Problems()) != "" })
		_, err = ownNotes.read(t.Context(), second, log, "a")
		is(t, "to open", err, ErrUnavailable)
		later.down.Store(false)
		await.True(t, "another attempt to open", func() bool { return healthtest.Public(second.Problems()) == "" })
		before := later.asked.Load()
		for range 100 {
			if got, err := ownNotes.read(t.Context(), second, log, "a"); err != nil || got != "the secret" {
				t.Fatalf("got %q, %v", got, err)
			}
		}
		if after := later.asked.Load(); after != before {
			t.Errorf("the service was asked %d times for secrets", after-before)
		}
	})
}

// writeOnly is a key that can encrypt but not decrypt.
type writeOnly struct{}

func (writeOnly) encrypt(context.Context, []byte) ([]byte, error) { return []byte("wrapped"), nil }

func (writeOnly) decrypt(context.Context, []byte) ([]byte, error) {
	return nil, errors.New("no right to decrypt")
}

// A key that can wrap but not unwrap is detected before any secret is encrypted with it.
func TestMintIsTried(t *testing.T) {
	t.Parallel()
	log := newTestLog(t)
	b := startWith(t, log, writeOnly{})
	_, err := b.Seal(t.Context(), "note/a", []byte("x"))
	is(t, "to seal", err, ErrUnavailable)
	if !strings.Contains(err.Error(), "no right to decrypt") {
		t.Errorf("it does not say why: %v", err)
	}
	if keys := known(t, log); len(keys.Keys) != 0 {
		t.Errorf("data keys: %v", keys)
	}
}

// A secret can't be stored if its data key is no longer the active one.
func TestPrecondition(t *testing.T) {
	t.Parallel()
	log := newTestLog(t)
	key, _ := newKey(t)
	b := newEncrypter(t, options(log, key))
	sealed, err := b.Seal(t.Context(), "note/a", []byte("x"))
	if err != nil {
		t.Fatal(err)
	}
	still, err := b.Precondition(sealed)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := b.Rotate(t.Context(), false); err != nil {
		t.Fatal(err)
	}
	res, err := log.Propose(t.Context(), &command.Transaction{
		Preconditions: []*command.Precondition{still}, Writes: []*command.Write{command.PutValue(ownNotes.key("a"), sealed)},
	})
	if err != nil || res.Outcome != command.Rejected {
		t.Errorf("%v, %v", res, err)
	}
	_, err = b.Precondition([]byte("x"))
	is(t, "of what is not sealed", err, ErrDamaged)
}
