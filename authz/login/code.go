package login

import (
	"context"
	"crypto/rand"
	"crypto/subtle"
	"encoding/binary"
	"strings"
	"time"

	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/authz/authn"
	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/ledger"
)

// CodeLifetime is the time that a person has to confirm a code.
const CodeLifetime = 10 * time.Minute

// Anybody can start a login, so these limits bound the number of login records. Together with CodeLifetime, they also bound the
// rate of writes.
const (
	maxCodes           = 1000
	maxCodesPerNetwork = 50
)

// userCodeOf derives the short user code from the device code's hash, so that either code finds the same record. The
// user code has no vowels, so it can't spell words.
func userCodeOf(hash []byte) string {
	const letters = "BCDFGHJKLMNPQRSTVWXZ"
	n := binary.BigEndian.Uint64(hash)
	var code [8]byte
	for i := range code {
		code[i], n = letters[n%uint64(len(letters))], n/uint64(len(letters))
	}
	return FormatCode(string(code[:]))
}

// FormatCode converts a typed code to the form XXXX-XXXX. It ignores dashes and spaces. Unless exactly eight characters remain, it returns "".
func FormatCode(typed string) string {
	code := strings.ToUpper(strings.NewReplacer("-", "", " ", "").Replace(typed))
	if len(code) != 8 {
		return ""
	}
	return code[:4] + "-" + code[4:]
}

func noSuchCode() error {
	return ledger.Refuse(ledger.KindNoSuchKey, "The login code is wrong, expired or already used: run floeberg login again")
}

// Start begins a login. The parameter source is the client's IP address. The parameter network is the client's network: each network may have
// only maxCodesPerNetwork unexpired logins. The client keeps the device code secret, and shows the user code to the person.
func (l *Logins) Start(ctx context.Context, source, network string) (deviceCode, userCode string, err error) {
	if err := l.requireSingleSignOn(); err != nil {
		return "", "", err
	}
	_, err = l.Ledger.Transact(ctx, ledger.Change{}.On(state.LoginCodeKey("")), func(_ context.Context, p *ledger.Plan) error {
		now := l.Ledger.NowIn(p.View)
		if err := checkLimits(p.View, network, now); err != nil {
			return err
		}
		deviceCode = rand.Text()
		rec := &state.LoginCode{Hash: authn.HashKey(deviceCode), Source: source, Network: network, CreatedMs: now, ExpiresMs: now + uint64(CodeLifetime.Milliseconds())}
		userCode = userCodeOf(rec.Hash)
		p.Require(command.KeyAbsent(state.LoginCodeKey(userCode)))
		return p.PutExpiring(state.LoginCodeKey(userCode), rec, rec.ExpiresMs)
	})
	return deviceCode, userCode, err
}

func checkLimits(v *state.View, network string, nowMs uint64) error {
	var all, own int
	for e, err := range state.All[state.LoginCode](v, state.SpaceRange(state.SpaceLoginCode)) {
		if err != nil {
			return ledger.Unreadable(err)
		}
		if e.Record.ExpiresMs <= nowMs {
			continue
		}
		all++
		if e.Record.Network == network {
			own++
		}
	}
	if all >= maxCodes || own >= maxCodesPerNetwork {
		return ledger.Refuse(ledger.KindKeyRefused, "Refused: too many logins are pending; retry in 10 minutes, or get a token on the console's Connect page")
	}
	return nil
}

// readCode returns a login that has not expired, and its revision.
func (l *Logins) readCode(v *state.View, userCode string) (*state.LoginCode, uint64, error) {
	rec, revision, ok, err := v.LoginCode(userCode)
	switch {
	case err != nil:
		return nil, 0, ledger.Unreadable(err)
	case !ok || rec.ExpiresMs <= l.Ledger.NowIn(v):
		return nil, 0, noSuchCode()
	}
	return rec, revision, nil
}

// readPending returns the login for a user code, and its revision. It fails if the login has expired, or was already
// confirmed or denied.
func (l *Logins) readPending(v *state.View, userCode string) (*state.LoginCode, uint64, error) {
	rec, revision, err := l.readCode(v, userCode)
	if rec.GetPerson() != nil || rec.GetDenied() {
		return nil, 0, noSuchCode()
	}
	return rec, revision, err
}

// Pending returns a login that the caller can confirm.
func (l *Logins) Pending(ctx context.Context, read ledger.Read, by authz.Principal, userCode string) (*state.LoginCode, error) {
	if err := l.requirePerson(by); err != nil {
		return nil, err
	}
	v, err := l.Ledger.View(ctx, read)
	if err != nil {
		return nil, err
	}
	defer v.Close()
	if err := l.requireSignIn(v, by); err != nil {
		return nil, err
	}
	rec, _, err := l.readPending(v, userCode)
	return rec, err
}

// Decide confirms a login as the caller, or denies it. It returns the log index.
func (l *Logins) Decide(ctx context.Context, ch ledger.Change, by authz.Principal, userCode string, confirm bool) (uint64, error) {
	if err := l.requirePerson(by); err != nil {
		return 0, err
	}
	key := state.LoginCodeKey(userCode)
	res, err := l.Ledger.Transact(ctx, ch.On(key), func(_ context.Context, p *ledger.Plan) error {
		if err := l.requireSignIn(p.View, by); err != nil {
			return err
		}
		rec, revision, err := l.readPending(p.View, userCode)
		if err != nil {
			return err
		}
		rec.Denied = !confirm
		if confirm {
			rec.Person = personOf(by)
		}
		p.Require(command.KeyUnchanged(key, revision))
		return p.PutExpiring(key, rec, rec.ExpiresMs)
	})
	return res.Index, err
}

// Poll exchanges the device code of a confirmed login for a token, once. It returns nil while the login is pending.
func (l *Logins) Poll(ctx context.Context, deviceCode string) (token *Token, err error) {
	if err := l.requireSingleSignOn(); err != nil {
		return nil, err
	}
	hash := authn.HashKey(deviceCode)
	userCode := userCodeOf(hash)
	key := state.LoginCodeKey(userCode)
	_, err = l.Ledger.Transact(ctx, ledger.Change{}.On(key), func(_ context.Context, p *ledger.Plan) error {
		rec, revision, err := l.readCode(p.View, userCode)
		switch {
		case err != nil:
			return err
		case subtle.ConstantTimeCompare(rec.Hash, hash) != 1:
			return noSuchCode()
		case rec.Denied:
			return ledger.Refuse(ledger.KindKeyForbidden, "Forbidden: the login was denied in the console")
		case rec.Person == nil:
			p.Nothing = true
			return nil
		}
		if err := requireNoCutoff(p, rec.Person, revision); err != nil {
			return err
		}
		p.Require(command.KeyUnchanged(key, revision))
		p.Write(command.DeleteKey(key))
		issued, err := l.issue(p, rec.Person, 0)
		p.OnApplied(func(ledger.Result) { token = issued })
		return err
	})
	return token, err
}

// requireNoCutoff rejects a login code if the person's tokens have been revoked since the code was confirmed.
func requireNoCutoff(p *ledger.Plan, person *state.LoginPerson, confirmed uint64) error {
	cutoff, err := authn.ReadCutoff(p.View, authn.LoginPrincipal(person))
	switch {
	case err != nil:
		return ledger.Unreadable(err)
	case confirmed <= cutoff.Revision:
		return noSuchCode()
	}
	for _, e := range cutoff.ReadSet {
		p.Require(command.KeyUnchanged(e.Key, e.Revision))
	}
	return nil
}
