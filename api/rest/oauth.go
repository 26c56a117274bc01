package rest

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"mime"
	"net/http"
	"net/netip"
	"net/url"
	"strconv"
	"time"

	"github.com/gin-gonic/gin"

	"github.com/floeberg/floeberg/api/middleware"
	"github.com/floeberg/floeberg/api/rest/wire"
	"github.com/floeberg/floeberg/api/serve"
	"github.com/floeberg/floeberg/authz/authn"
	"github.com/floeberg/floeberg/authz/identity"
	"github.com/floeberg/floeberg/ops/audit"
)

// Tokens issues short-lived tokens. It rejects bad credentials with identity.ErrInvalidClient or identity.ErrInvalidGrant. Any
// other error means that the credentials could not be verified.
type Tokens interface {
	// ForCredentials returns a token for an API key.
	ForCredentials(ctx context.Context, c identity.ClientCredentials) (*authn.Token, error)
	// ForToken exchanges a token for a new one; c is nil if the client sent no
	// credentials.
	ForToken(ctx context.Context, subject authn.Credentials, c *identity.ClientCredentials) (*authn.Token, error)
}

// Rates limits failed authentications by client address.
type Rates interface {
	// Suspicious reports whether an address had too many failures lately.
	Suspicious(from netip.Addr) bool
	// Failed counts a failure and returns an error if there were too many failures from the address.
	Failed(from netip.Addr) error
}

// AuditLog writes issued tokens and failed authentications to the audit log.
type AuditLog interface {
	// Add queues a record and does not block.
	Add(r audit.Record)
	// AddFailure queues a record of a failed authentication. Frequent failures are
	// combined into one record.
	AddFailure(r audit.Record)
}

// OpenOptions configure the routes without authentication.
type OpenOptions struct {
	// Tokens is nil if authentication is off.
	Tokens Tokens
	// Rates is nil if failures are not limited.
	Rates Rates
	// AuthFailed is called with the reason of each failure. Optional.
	AuthFailed func(reason string)
	// Audit is the audit log; nil writes nothing.
	Audit AuditLog
	// Logger logs why a token could not be issued. Default slog.Default().
	Logger *slog.Logger
}

// Open returns the protocol's routes that need no authentication.
func Open(opts OpenOptions) []serve.OpenRoute {
	if opts.Logger == nil {
		opts.Logger = slog.Default()
	}
	return []serve.OpenRoute{{Method: http.MethodPost, Path: "/v1/oauth/tokens", Handle: opts.tokens}}
}

const (
	// maxFormBytes limits the body of a token request. Real clients send far less.
	maxFormBytes = 64 << 10
	// grantTimeout is long enough for a token request to wait for a leader election.
	grantTimeout = 15 * time.Second

	grantCredentials = "client_credentials"
	grantExchange    = "urn:ietf:params:oauth:grant-type:token-exchange"
	typeAccessToken  = "urn:ietf:params:oauth:token-type:access_token"
	typeJWT          = "urn:ietf:params:oauth:token-type:jwt"
)

// oauthError is an error that is sent in the format of OAuth 2.
type oauthError struct {
	status      int
	code        string
	description string
	retryAfter  int
}

func (e *oauthError) Error() string { return e.code + ": " + e.description }

// invalidClient is the error for every kind of invalid credentials, so that the response reveals nothing about the cause.
var invalidClient = &oauthError{
	status: http.StatusUnauthorized, code: "invalid_client",
	description: "The credential is not valid: it must be <id>:<key> of an API key, or the key alone",
}

func badForm(description string) error {
	return &oauthError{status: http.StatusBadRequest, code: "invalid_request", description: description}
}

// tokens issues a token to a client with credentials or a valid token.
func (o OpenOptions) tokens(g *gin.Context) {
	h := g.Writer.Header()
	h.Set("Cache-Control", "no-store")
	h.Set("Pragma", "no-cache")
	t, exchanged, err := o.grant(g)
	if err != nil {
		o.writeOAuthError(g, err)
		return
	}
	middleware.SetPrincipal(g, t.Principal.ID)
	if o.Audit != nil {
		o.Audit.Add(serve.TokenRecord(g.Request.Context(), &t.Principal, grantName(exchanged)))
	}
	body := wire.OAuthToken{AccessToken: t.Text, TokenType: "bearer", ExpiresIn: int64(t.Lifetime.Seconds())}
	if exchanged {
		body.IssuedTokenType = typeAccessToken
	}
	serve.WriteJSON(g, http.StatusOK, body)
}

// grantName returns the name that the audit log uses for the OAuth grant type.
func grantName(exchanged bool) string {
	if exchanged {
		return "token_exchange"
	}
	return grantCredentials
}

func (o OpenOptions) grant(g *gin.Context) (t *authn.Token, exchanged bool, err error) {
	if o.Tokens == nil {
		return nil, false, &oauthError{
			status: http.StatusBadRequest, code: "unsupported_grant_type",
			description: "Authentication is off, so no tokens are issued: leave credential unset",
		}
	}
	form, err := readForm(g)
	if err != nil {
		return nil, false, err
	}
	client, err := credentials(g.Request, form)
	if err != nil {
		return nil, false, err
	}
	ctx, cancel := context.WithTimeout(g.Request.Context(), grantTimeout)
	defer cancel()
	switch form.Get("grant_type") {
	case grantCredentials:
		if client == nil {
			return nil, false, badForm("client_secret is missing")
		}
		client.Suspicious = o.suspicious(g)
		t, err = o.Tokens.ForCredentials(ctx, *client)
		return t, false, err
	case grantExchange:
		if err := checkExchange(form); err != nil {
			return nil, false, err
		}
		t, err = o.Tokens.ForToken(ctx, authn.Credentials{Key: form.Get("subject_token"), Suspicious: o.suspicious(g)}, client)
		return t, true, err
	case "":
		return nil, false, badForm("grant_type is missing")
	}
	return nil, false, &oauthError{
		status: http.StatusBadRequest, code: "unsupported_grant_type",
		description: "grant_type must be " + grantCredentials + " or " + grantExchange,
	}
}

func (o OpenOptions) suspicious(g *gin.Context) bool {
	return o.Rates != nil && o.Rates.Suspicious(middleware.Client(g.Request.Context()))
}

// readForm parses a form and rejects repeated parameters. It ignores unused parameters such as scope, because permissions come
// from the API key's groups.
func readForm(g *gin.Context) (url.Values, error) {
	kind, _, err := mime.ParseMediaType(g.Request.Header.Get("Content-Type"))
	if err != nil || kind != "application/x-www-form-urlencoded" {
		return nil, badForm("The body must be a form: application/x-www-form-urlencoded")
	}
	body, err := io.ReadAll(http.MaxBytesReader(g.Writer, g.Request.Body, maxFormBytes))
	if err != nil {
		return nil, badForm("The body can't be read, or is too large")
	}
	form, err := url.ParseQuery(string(body))
	if err != nil {
		return nil, badForm("The body is not a valid form")
	}
	for _, values := range form {
		if len(values) > 1 {
			return nil, badForm("A parameter is given twice")
		}
	}
	return form, nil
}

// credentials returns the client's credentials from the header or the form, or nil if there are none. It ignores a bearer token in the header,
// because such a token does not authenticate the client.
func credentials(r *http.Request, form url.Values) (*identity.ClientCredentials, error) {
	id, secret, basic := r.BasicAuth()
	if !basic {
		if form.Get("client_secret") == "" {
			return nil, nil
		}
		return &identity.ClientCredentials{ID: form.Get("client_id"), Secret: form.Get("client_secret")}, nil
	}
	if form.Has("client_secret") && form.Get("client_secret") != secret || form.Has("client_id") && form.Get("client_id") != id {
		return nil, badForm("The header and the form have different client credentials")
	}
	return &identity.ClientCredentials{ID: id, Secret: secret}, nil
}

// checkExchange rejects an exchange that involves an unsupported kind of token.
func checkExchange(form url.Values) error {
	if form.Get("subject_token") == "" {
		return badForm("subject_token is missing")
	}
	if kind := form.Get("subject_token_type"); kind != typeAccessToken && kind != typeJWT {
		return badForm("subject_token_type must be " + typeAccessToken)
	}
	if kind := form.Get("requested_token_type"); kind != "" && kind != typeAccessToken && kind != typeJWT {
		return badForm("requested_token_type must be " + typeAccessToken)
	}
	if form.Has("actor_token") {
		return badForm("Delegation is not supported: leave actor_token out")
	}
	return nil
}

// writeOAuthError sends an error response in the format of OAuth 2.
func (o OpenOptions) writeOAuthError(g *gin.Context, err error) {
	if o.AuthFailed != nil && (errors.Is(err, authn.ErrUnauthenticated) || errors.Is(err, authn.ErrUnavailable)) {
		o.AuthFailed(authn.Reason(err))
	}
	if o.Audit != nil && errors.Is(err, authn.ErrUnauthenticated) {
		o.Audit.AddFailure(serve.FailureRecord(g.Request.Context(), err))
	}
	if o.Rates != nil && errors.Is(err, authn.ErrUnauthenticated) {
		if tooOften := o.Rates.Failed(middleware.Client(g.Request.Context())); tooOften != nil {
			middleware.Fail(g, tooOften)
			return
		}
	}
	var refusal *oauthError
	switch {
	case errors.As(err, &refusal):
	case errors.Is(err, authn.ErrLoginToken):
		refusal = &oauthError{status: http.StatusBadRequest, code: "invalid_grant", description: "A login token can't be exchanged: set it as token, not as credential, and run floeberg login for a new one"}
	case errors.Is(err, identity.ErrInvalidClient):
		refusal = invalidClient
	case errors.Is(err, authn.ErrForeignToken):
		refusal = &oauthError{status: http.StatusBadRequest, code: "invalid_grant", description: "This catalog did not issue the token: renew it at its identity provider"}
	case errors.Is(err, identity.ErrInvalidGrant):
		refusal = &oauthError{status: http.StatusBadRequest, code: "invalid_grant", description: "The token is not valid, or belongs to another client"}
	default:
		refusal = &oauthError{
			status: http.StatusServiceUnavailable, code: "temporarily_unavailable", description: "No token can be issued now; try again", retryAfter: 1,
		}
		o.Logger.WarnContext(g.Request.Context(), "could not issue a token", "error", err)
	}
	middleware.SetErrorType(g, refusal.code)
	if refusal.status == http.StatusUnauthorized {
		g.Writer.Header().Set("WWW-Authenticate", `Basic realm="floeberg"`)
	}
	if refusal.retryAfter > 0 {
		g.Writer.Header().Set("Retry-After", strconv.Itoa(refusal.retryAfter))
	}
	serve.WriteJSON(g, refusal.status, wire.OAuthError{Error: refusal.code, Description: refusal.description})
}
