package authn_test

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	"pgregory.net/rapid"

	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/authz/authn"
	"github.com/floeberg/floeberg/fsm/state"
	_ "github.com/floeberg/floeberg/test/helpers/seed"
)

// fakeState is a node's state. It counts its open views.
type fakeState struct {
	mu     sync.Mutex
	values map[string]state.Value
	timeMs uint64
	err    error
	open   atomic.Int64
	asked  atomic.Int64
	inside atomic.Int64
	most   atomic.Int64  // the largest number of concurrent waiters
	hold   chan struct{} // if not nil, views block until it is closed
}

type reader map[string]state.Value

func (r reader) Get(key []byte) (state.Value, bool, error) {
	v, ok := r[string(key)]
	return v, ok, nil
}

func (r reader) Scan(state.KeyRange, func([]byte, state.Value) bool) error { return nil }

func (n *fakeState) put(t *testing.T, key string, revision uint64, rec *state.APIKey) {
	t.Helper()
	data, err := state.Encode(rec)
	if err != nil {
		t.Fatal(err)
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.values == nil {
		n.values = map[string]state.Value{}
	}
	n.values[string(state.APIKeyKey(authn.HashKey(key)))] = state.Value{Data: data, Revision: revision}
}

func (n *fakeState) remove(key string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	delete(n.values, string(state.APIKeyKey(authn.HashKey(key))))
}

func (n *fakeState) view(ctx context.Context) (*state.View, error) {
	n.asked.Add(1)
	if n.hold != nil {
		if inside := n.inside.Add(1); inside > n.most.Load() {
			n.most.Store(inside)
		}
		defer n.inside.Add(-1)
		select {
		case <-n.hold:
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.err != nil {
		return nil, n.err
	}
	copied := make(reader, len(n.values))
	for k, v := range n.values {
		copied[k] = v
	}
	n.open.Add(1)
	return state.NewView(copied, 1, n.timeMs, func() { n.open.Add(-1) }), nil
}

func newKeys(t *testing.T, local, current *fakeState, fix ...func(*authn.Options)) *authn.Keys {
	t.Helper()
	opts := authn.Options{Local: local.view, MonotonicView: local.view, Current: current.view, NowMs: func() uint64 { return 1000 }}
	for _, f := range fix {
		f(&opts)
	}
	keys, err := authn.NewKeys(opts)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if n := local.open.Load() + current.open.Load(); n != 0 {
			t.Errorf("%d views were not closed", n)
		}
	})
	return keys
}

const secret = "a secret, long enough to be one"

func TestKeyOfThisNode(t *testing.T) {
	t.Parallel()
	local, current := &fakeState{}, &fakeState{}
	local.put(t, secret, 7, &state.APIKey{Id: "key-1", Name: "etl", Tenant: "acme", Groups: []string{"writer"}})
	keys := newKeys(t, local, current)
	p, err := keys.Authenticate(t.Context(), authn.Credentials{Key: secret})
	if err != nil {
		t.Fatal(err)
	}
	want := authz.Principal{
		ID: "key-1", Name: "etl", Tenant: "acme", Groups: []string{"writer"}, KeyID: "key-1", AuthMethod: authz.AuthKey, Type: authz.TypeService,
		ReadSet: []authz.KeyRevision{{Key: state.APIKeyKey(authn.HashKey(secret)), Revision: 7}},
	}
	if diff := cmp.Diff(want, p); diff != "" {
		t.Error(diff)
	}
	if current.asked.Load() != 0 {
		t.Error("the leader was asked for a key that this node has")
	}
}

func TestKeyMadeElsewhereIsGoodAtOnce(t *testing.T) {
	t.Parallel()
	local, current := &fakeState{}, &fakeState{}
	current.put(t, secret, 7, &state.APIKey{Id: "key-1"})
	p, err := newKeys(t, local, current).Authenticate(t.Context(), authn.Credentials{Key: secret})
	if err != nil || p.ID != "key-1" {
		t.Errorf("got %+v, %v", p, err)
	}
}

func TestRefusals(t *testing.T) {
	t.Parallel()
	down := errors.New("no leader")
	long := make([]byte, authn.MaxKeyBytes+1)
	cases := []struct {
		name           string
		creds          authn.Credentials
		expires        uint64
		localTime      uint64
		currentErr     error
		localErr       error
		want           error
		reason         string
		wantNotAuthned bool
	}{
		{name: "nothing", want: authn.ErrMissing, reason: "missing", wantNotAuthned: true},
		{name: "unreadable", creds: authn.Credentials{Malformed: true}, want: authn.ErrMalformed, reason: "malformed", wantNotAuthned: true},
		{name: "endless", creds: authn.Credentials{Key: string(long)}, want: authn.ErrMalformed, reason: "malformed", wantNotAuthned: true},
		{name: "unknown", creds: authn.Credentials{Key: "wrong"}, want: authn.ErrUnknownKey, reason: "unknown", wantNotAuthned: true},
		{name: "unknown, and no leader", creds: authn.Credentials{Key: "wrong"}, currentErr: down, want: authn.ErrUnavailable, reason: "unavailable"},
		{name: "closed", creds: authn.Credentials{Key: secret}, localErr: down, want: authn.ErrUnavailable, reason: "unavailable"},
		{name: "expired", creds: authn.Credentials{Key: secret}, expires: 1000, want: authn.ErrExpiredKey, reason: "expired", wantNotAuthned: true},
		{name: "expired by the log", creds: authn.Credentials{Key: secret}, expires: 1500, localTime: 1500, want: authn.ErrExpiredKey, reason: "expired", wantNotAuthned: true},
		{name: "good", creds: authn.Credentials{Key: secret}, expires: 1001},
		{name: "good without a leader", creds: authn.Credentials{Key: secret}, currentErr: down},
	}
	for _, tc := range cases {
		t.Run(tc.name, func(t *testing.T) {
			t.Parallel()
			local, current := &fakeState{timeMs: tc.localTime, err: tc.localErr}, &fakeState{err: tc.currentErr}
			local.put(t, secret, 1, &state.APIKey{Id: "key-1", ExpiresMs: tc.expires})
			_, err := newKeys(t, local, current).Authenticate(t.Context(), tc.creds)
			if !errors.Is(err, tc.want) {
				t.Fatalf("got %v, want %v", err, tc.want)
			}
			if errors.Is(err, authn.ErrUnauthenticated) != tc.wantNotAuthned {
				t.Errorf("%v: unauthenticated is %t", err, !tc.wantNotAuthned)
			}
			if err != nil && authn.Reason(err) != tc.reason {
				t.Errorf("reason %q, want %q", authn.Reason(err), tc.reason)
			}
		})
	}
}

// On a node that has just started, the wall clock ends a key, even if its session is cached. Uses are still recorded in replicated time.
func TestExpiryTimeAheadOfReplicatedTime(t *testing.T) {
	t.Parallel()
	local := &fakeState{}
	local.put(t, secret, 1, &state.APIKey{Id: "key-1", ExpiresMs: 3000})
	var wallMs, usedMs uint64 = 2999, 0
	keys := newKeys(t, local, &fakeState{}, func(o *authn.Options) {
		o.ExpiryTimeMs = func() uint64 { return wallMs }
		o.Used = func(_ string, nowMs uint64) { usedMs = nowMs }
		o.Local = func(ctx context.Context) (*state.View, error) {
			v, err := local.view(ctx)
			v.PermissionsVersion = 1
			return v, err
		}
	})
	_, err := keys.Authenticate(t.Context(), authn.Credentials{Key: secret})
	if err != nil || usedMs != 1000 {
		t.Fatalf("before the expiry: %v, used at %d", err, usedMs)
	}
	wallMs++
	_, err = keys.Authenticate(t.Context(), authn.Credentials{Key: secret})
	if !errors.Is(err, authn.ErrExpiredKey) {
		t.Errorf("at the expiry: %v", err)
	}
}

// An authenticator that caches sessions returns the same results as one without a cache, after any sequence of changes.
func TestCachedSessions(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(r *rapid.T) {
		n, now := &fakeState{}, uint64(1000)
		with := func(permissions func() uint64) *authn.Keys {
			view := func(ctx context.Context) (*state.View, error) {
				v, err := n.view(ctx)
				v.PermissionsVersion = permissions()
				return v, err
			}
			keys, err := authn.NewKeys(authn.Options{Local: view, MonotonicView: view, Current: view, NowMs: func() uint64 { return now }})
			if err != nil {
				r.Fatal(err)
			}
			return keys
		}
		revision := uint64(1)
		cached, uncached := with(func() uint64 { return revision }), with(func() uint64 { return 0 })
		for range 30 {
			key := rapid.SampledFrom([]string{"the first secret", "the second secret"}).Draw(r, "key")
			switch rapid.IntRange(0, 6).Draw(r, "step") {
			case 0:
				revision++
				n.put(t, key, revision, &state.APIKey{
					Id: key, Groups: []string{rapid.SampledFrom([]string{"g", "h"}).Draw(r, "group")},
					RevokedMs: rapid.SampledFrom([]uint64{0, 0, 1}).Draw(r, "revoked"), ExpiresMs: rapid.SampledFrom([]uint64{0, now, now + 1, now + 2}).Draw(r, "expires"),
				})
			case 1:
				revision++
				n.remove(key)
			case 2:
				now++
			case 3:
				n.timeMs = now + 1
			}
			got, err := cached.Authenticate(r.Context(), authn.Credentials{Key: key})
			want, wantErr := uncached.Authenticate(r.Context(), authn.Credentials{Key: key})
			diff := cmp.Diff(want, got, cmpopts.IgnoreFields(authz.KeyRevision{}, "PermissionsVersion"))
			if diff != "" || (err == nil) != (wantErr == nil) || authn.Reason(err) != authn.Reason(wantErr) {
				r.Fatalf("%v, want %v (-without cache +with)\n%s", err, wantErr, diff)
			}
		}
	})
}

func TestUnknownKeysCanNotKeepTheLeaderBusy(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		local, current := &fakeState{}, &fakeState{hold: make(chan struct{})}
		keys := newKeys(t, local, current, func(o *authn.Options) {
			o.MaxConfirmations, o.ConfirmTimeout = 2, 50*time.Millisecond
		})
		var wg sync.WaitGroup
		for range 20 {
			wg.Go(func() {
				if _, err := keys.Authenticate(t.Context(), authn.Credentials{Key: "wrong"}); !errors.Is(err, authn.ErrUnavailable) {
					t.Errorf("got %v", err)
				}
			})
		}
		wg.Wait()
		if n := current.most.Load(); n < 1 || n > 2 {
			t.Errorf("%d questions to the leader at one time", n)
		}
		// Once the leader responds, authentication works again.
		close(current.hold)
		if _, err := keys.Authenticate(t.Context(), authn.Credentials{Key: "wrong"}); !errors.Is(err, authn.ErrUnknownKey) {
			t.Errorf("got %v", err)
		}
	})
}

func TestRecheck(t *testing.T) {
	t.Parallel()
	local := &fakeState{}
	local.put(t, secret, 7, &state.APIKey{Id: "key-1"})
	keys := newKeys(t, local, &fakeState{})
	p, err := keys.Authenticate(t.Context(), authn.Credentials{Key: secret})
	if err != nil {
		t.Fatal(err)
	}
	if err := keys.Recheck(t.Context(), p); err != nil {
		t.Errorf("nothing changed: %v", err)
	}
	local.put(t, secret, 8, &state.APIKey{Id: "key-1"})
	if err := keys.Recheck(t.Context(), p); !errors.Is(err, authn.ErrChanged) {
		t.Errorf("changed: %v", err)
	}
	local.remove(secret)
	if err := keys.Recheck(t.Context(), p); !errors.Is(err, authn.ErrChanged) {
		t.Errorf("revoked: %v", err)
	}
	local.err = errors.New("closed")
	if err := keys.Recheck(t.Context(), p); !errors.Is(err, authn.ErrUnavailable) {
		t.Errorf("unreadable: %v", err)
	}
}

// A read may return a state that is newer than the node's applied state. Recheck must use that newer state.
func TestRecheckGoesByWhatWasShown(t *testing.T) {
	t.Parallel()
	local, shown := &fakeState{}, &fakeState{}
	local.put(t, secret, 7, &state.APIKey{Id: "key-1"})
	shown.put(t, secret, 7, &state.APIKey{Id: "key-1"})
	keys := newKeys(t, local, &fakeState{}, func(o *authn.Options) { o.MonotonicView = shown.view })
	p, err := keys.Authenticate(t.Context(), authn.Credentials{Key: secret})
	if err != nil {
		t.Fatal(err)
	}
	if err := keys.Recheck(t.Context(), p); err != nil {
		t.Errorf("nothing changed: %v", err)
	}
	shown.remove(secret)
	if err := keys.Recheck(t.Context(), p); !errors.Is(err, authn.ErrChanged) {
		t.Errorf("revoked, and not applied here yet: %v", err)
	}
	if n := shown.open.Load(); n != 0 {
		t.Errorf("%d views were not closed", n)
	}
}

func TestOff(t *testing.T) {
	t.Parallel()
	p, err := authn.Off{}.Authenticate(t.Context(), authn.Credentials{Malformed: true})
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(authz.Principal{ID: "anonymous", Name: "anonymous", Groups: []string{"admin"}, AuthMethod: authz.AuthNone, Type: authz.TypeUser}, p); diff != "" {
		t.Error(diff)
	}
	if err := (authn.Off{}).Recheck(t.Context(), p); err != nil {
		t.Error(err)
	}
}

func TestNewKeysWantsItsParts(t *testing.T) {
	t.Parallel()
	if _, err := authn.NewKeys(authn.Options{}); err == nil {
		t.Error("an authenticator without a state was made")
	}
}
