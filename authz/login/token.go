// Package login issues and revokes the tokens of people who signed in at an identity provider. To get a token, a terminal shows a
// code, and the person confirms that code in the web console, as in RFC 8628.
package login

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/authz/authn"
	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/ledger"
)

const (
	// maxTokens limits the login tokens of one person. At the limit, a new token replaces the oldest token.
	maxTokens = 100
	// cutoffLifetime is how long a cutoff (the time at which a person's tokens were revoked) is kept. It exceeds the lifetime
	// of any login token.
	cutoffLifetime = 30 * 24 * time.Hour
)

// Logins manages codes and tokens.
type Logins struct {
	Ledger *ledger.Ledger
	// Lifetime is the lifetime of new tokens.
	Lifetime time.Duration
	// SingleSignOn is true if people can sign in to the console at a provider.
	SingleSignOn bool
}

// Token is a new token. Only its hash is stored.
type Token struct {
	Text    string
	Person  authz.Principal
	Expires time.Time
}

func (l *Logins) requireSingleSignOn() error {
	if !l.SingleSignOn {
		return ledger.Refuse(ledger.KindUnsupported,
			"This cluster has no single sign-on: use an API key with floeberg login URL --key, or ask an admin to run floeberg config set oidc-issuer=URL oidc-client-id=ID")
	}
	return nil
}

func signInFirst() error {
	return ledger.Refuse(ledger.KindKeyForbidden, "Forbidden: sign in at the identity provider first; an API key, a service or a login token can't get a login token")
}

func (l *Logins) requirePerson(by authz.Principal) error {
	if by.AuthMethod != authz.AuthOIDC || by.Type != authz.TypeUser {
		return signInFirst()
	}
	return l.requireSingleSignOn()
}

// requireSignIn prevents a login token from being renewed indefinitely. The user gets a new token only shortly after signing in at
// the identity provider.
func (l *Logins) requireSignIn(v *state.View, by authz.Principal) error {
	if by.LoginHash == nil {
		return nil
	}
	switch rec, _, _, err := v.LoginToken(by.LoginHash); {
	case err != nil:
		return ledger.Unreadable(err)
	case l.Ledger.NowIn(v) >= rec.GetIssuesUntilMs():
		return signInFirst()
	}
	return nil
}

func personOf(p authz.Principal) *state.LoginPerson {
	return &state.LoginPerson{Id: p.ID, Name: p.Name, VerifiedName: p.VerifiedName, Tenant: p.Tenant, Groups: p.Groups}
}

// Create issues a token to the caller. If the caller has just signed in to the console, the new token can itself request further
// tokens, but only for CodeLifetime.
func (l *Logins) Create(ctx context.Context, ch ledger.Change, by authz.Principal) (token *Token, err error) {
	if err := l.requirePerson(by); err != nil {
		return nil, err
	}
	var issuesFor time.Duration
	if _, console := authn.SignInOf(ctx); console {
		issuesFor = CodeLifetime
	}
	_, err = l.Ledger.Transact(ctx, ch.On(state.LoginCutoffKey(by.ID)), func(_ context.Context, p *ledger.Plan) (err error) {
		if err := l.requireSignIn(p.View, by); err != nil {
			return err
		}
		p.IdempotencyRecord = &state.IdempotencyRecord{Outcome: &state.IdempotencyRecord_Failure{Failure: &state.Failure{
			Kind:    string(ledger.KindAlreadyExists),
			Message: "An earlier request with this Idempotency-Key created a token, and only its response had the secret: create another one",
		}}}
		token, err = l.issue(p, personOf(by), issuesFor)
		return err
	})
	if err != nil {
		return nil, err
	}
	return token, nil
}

func (l *Logins) issue(p *ledger.Plan, person *state.LoginPerson, issuesFor time.Duration) (*Token, error) {
	older, err := tokensOf(p.View, person.Id)
	if err != nil {
		return nil, err
	}
	for ; len(older) >= maxTokens; older = older[1:] {
		p.Write(command.DeleteKey(older[0].Key))
	}
	rec := &state.LoginToken{Person: person, ExpiresMs: l.Ledger.NowIn(p.View) + uint64(l.Lifetime.Milliseconds())}
	if issuesFor > 0 {
		rec.IssuesUntilMs = l.Ledger.NowIn(p.View) + uint64(issuesFor.Milliseconds())
	}
	token := &Token{Text: authn.MintLoginToken(), Person: authn.LoginPrincipal(person), Expires: state.Time(rec.ExpiresMs)}
	return token, p.PutExpiring(state.LoginTokenKey(authn.HashKey(token.Text)), rec, rec.ExpiresMs)
}

type storedToken = state.Entry[*state.LoginToken]

// tokensOf returns the login tokens of the given users, the oldest first. Each of ids is a principal id or an authz.NameID.
func tokensOf(v *state.View, ids ...string) (tokens []storedToken, err error) {
	for e, err := range state.All[state.LoginToken](v, state.SpaceRange(state.SpaceLoginToken)) {
		if err != nil {
			return nil, ledger.Unreadable(err)
		}
		if p := authn.LoginPrincipal(e.Record.Person); slices.Contains(ids, p.ID) || slices.Contains(ids, p.NameID()) {
			tokens = append(tokens, e)
		}
	}
	slices.SortFunc(tokens, func(a, b storedToken) int { return cmp.Compare(a.Revision, b.Revision) })
	return tokens, nil
}

// Logout revokes the token that the caller authenticated with, and returns the log index.
func (l *Logins) Logout(ctx context.Context, ch ledger.Change, by authz.Principal) (uint64, error) {
	if by.LoginHash == nil {
		return 0, ledger.Refuse(ledger.KindKeyForbidden, "Forbidden: the request has no login token; revoke an API key with floeberg key revoke")
	}
	key := state.LoginTokenKey(by.LoginHash)
	res, err := l.Ledger.Transact(ctx, ch.On(key), func(_ context.Context, p *ledger.Plan) error {
		p.Write(command.DeleteKey(key))
		return nil
	})
	return res.Index, err
}

// EndTokens adds writes to the plan that revoke a person's login tokens and confirmed login codes. The writes also revoke all
// tokens that the identity provider has issued to the person so far. Each of ids is a principal id or an authz.NameID. EndTokens
// returns the number of revoked login tokens. The caller checks the permission.
func EndTokens(l *ledger.Ledger, p *ledger.Plan, ids ...string) (int, error) {
	ids = slices.DeleteFunc(slices.Clone(ids), func(id string) bool { return id == "" })
	tokens, err := tokensOf(p.View, ids...)
	if err != nil {
		return 0, err
	}
	for _, e := range tokens {
		p.Write(command.DeleteKey(e.Key))
	}
	// Also store a cutoff time. The cutoff revokes the tokens that are not stored in p.View, such as the identity provider's
	// tokens. It is in wall-clock time, because the times in the provider's tokens are too.
	now := l.NowIn(p.View)
	for _, id := range ids {
		if err := p.PutExpiring(state.LoginCutoffKey(id), &state.LoginCutoff{TimeMs: l.ClocksMs(now)}, now+uint64(cutoffLifetime.Milliseconds())); err != nil {
			return 0, err
		}
	}
	return len(tokens), nil
}
