package secret

import (
	"context"
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/test/helpers/ledgertest"
)

// testLog is the shared log as one node sees it.
type testLog struct {
	ledgertest.Log
	follows bool
}

func newTestLog(t *testing.T) testLog {
	t.Helper()
	return testLog{Log: ledgertest.NewLog(t)}
}

// newKey creates a key file, and returns the key's URL and name.
func newKey(t *testing.T) (address, name string) {
	t.Helper()
	text, name := NewKey()
	return "file://" + keyFile(t, text), name
}

func keyFile(t *testing.T, text string) string {
	t.Helper()
	file := filepath.Join(t.TempDir(), "secret.key")
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return file
}

// notes is a fake owner of secrets. It stores each secret under a separate key in the state.
type notes struct{ kind string }

// noteSpace is a keyspace that the product does not use.
const noteSpace = state.Space(0xEE)

func (n notes) key(name string) []byte { return append([]byte{byte(noteSpace)}, n.kind+"/"+name...) }

func (n notes) Kind() string { return n.kind }

func (n notes) Sealed(v *state.View, see func(Record) error) error {
	var failed error
	err := v.Scan(state.SpaceRange(noteSpace), func(key []byte, value state.Value) bool {
		purpose := string(key[1:])
		if kindOf(purpose) != n.kind {
			return true
		}
		at := []byte(string(key))
		failed = see(Record{
			Key: at, Revision: value.Revision, Purpose: purpose, Sealed: []byte(string(value.Data)),
			Put: func(sealed []byte) ([]*command.Write, error) {
				return []*command.Write{command.PutValue(at, sealed)}, nil
			},
		})
		return failed == nil
	})
	return errors.Join(err, failed)
}

// keep encrypts a secret and stores it in the state. It retries if the data key has changed meanwhile.
func (n notes) keep(ctx context.Context, b *Encrypter, log testLog, name, plain string) error {
	for {
		sealed, err := b.Seal(ctx, n.kind+"/"+name, []byte(plain))
		if err != nil {
			return err
		}
		still, err := b.Precondition(sealed)
		if err != nil {
			return err
		}
		res, err := log.Propose(ctx, &command.Transaction{
			Preconditions: []*command.Precondition{still}, Writes: []*command.Write{command.PutValue(n.key(name), sealed)},
		})
		if err != nil || res.Outcome == command.Applied {
			return err
		}
	}
}

// read decrypts a secret from the state.
func (n notes) read(ctx context.Context, b *Encrypter, log testLog, name string) (string, error) {
	v, err := log.State()
	if err != nil {
		return "", err
	}
	defer v.Close()
	value, ok, err := v.Get(n.key(name))
	if err != nil || !ok {
		return "", errors.Join(err, errors.New("there is no such note"))
	}
	plain, err := b.Open(ctx, n.kind+"/"+name, value.Data)
	return string(plain), err
}

var ownNotes = notes{"note"}

// options returns Encrypter options with a short retry delay.
func options(log testLog, key string, previous ...string) Options {
	return Options{
		Ledger: ledger.New(log, ledger.Options{}), Leads: func() bool { return !log.follows },
		Node: "n1", Key: key, Previous: previous, Owners: []Owner{ownNotes},
		Logger: slog.New(slog.DiscardHandler), Poll: 20 * time.Millisecond, RetryFirst: 5 * time.Millisecond, RetryMost: 20 * time.Millisecond,
	}
}

func newEncrypter(t *testing.T, opts Options) *Encrypter {
	t.Helper()
	b, err := New(opts)
	if err != nil {
		t.Fatal(err)
	}
	closes(t, b)
	return b
}

func closes(t *testing.T, b *Encrypter) {
	t.Cleanup(func() {
		if err := b.Close(context.Background()); err != nil {
			t.Error(err)
		}
	})
}

func known(t *testing.T, log testLog) *state.DataKeys {
	t.Helper()
	v, err := log.State()
	if err != nil {
		t.Fatal(err)
	}
	defer v.Close()
	keys, err := v.DataKeys()
	if err != nil {
		t.Fatal(err)
	}
	return keys
}

func is(t *testing.T, what string, err, want error) {
	t.Helper()
	if !errors.Is(err, want) {
		t.Errorf("%s: got %v, want %v", what, err, want)
	}
}

// quotes reports whether a text contains a part of a secret.
func quotes(text, secret string) bool {
	secret = strings.TrimSpace(secret)
	for i := 0; i+8 <= len(secret); i++ {
		if strings.Contains(text, secret[i:i+8]) {
			return true
		}
	}
	return false
}
