package login_test

import (
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/floeberg/floeberg/api/admin/access"
	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/api/middleware"
	"github.com/floeberg/floeberg/api/rest"
	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/authz/authn"
	"github.com/floeberg/floeberg/authz/identity"
	"github.com/floeberg/floeberg/authz/login"
	"github.com/floeberg/floeberg/authz/policy"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/ops/audit"
	"github.com/floeberg/floeberg/test/helpers/admintest"
	"github.com/floeberg/floeberg/test/helpers/apitest"
)

const loginIssuer = "https://id.test"

// testServer is a node with single sign-on, and its identity provider.
type testServer struct {
	*apitest.Site
	t     *testing.T
	h     http.Handler
	keys  *authn.Keys
	audit *audit.Log
	nowMs atomic.Uint64
}

func newTestServer(t *testing.T, singleSignOn bool) *testServer {
	t.Helper()
	s := &testServer{Site: apitest.NewSite(t), t: t, audit: admintest.OpenAuditLog(t, "n1")}
	s.nowMs.Store(s.Log.SteadyMs())
	s.Log.Clock = s.nowMs.Load
	c, opts := s.Catalog(), s.Options("n1")
	s.keys = s.keysFor(loginIssuer)
	logins := login.Logins{Ledger: s.Ledger(), Lifetime: time.Hour, SingleSignOn: singleSignOn}
	parts := admintest.Options(s.Site, c, policy.Options{})
	parts.Logins = logins
	routes := admintest.Routes(t, parts)
	issuer, errIssuer := authn.NewIssuer(authn.IssuerOptions{
		Node: "n1", ClusterID: func() string { return "c" }, NowMs: s.Log.NowMs,
		Local:   func(context.Context) (*state.View, error) { return s.Log.State() },
		Publish: func(context.Context, string, *state.SigningKey) error { return nil },
	})
	oauth, errOAuth := identity.NewGrants(s.keys, issuer)
	if err := errors.Join(errIssuer, errOAuth); err != nil {
		t.Fatal(err)
	}
	devices := access.DeviceLogin{Logins: logins, Rates: middleware.NewRates(middleware.RateOptions{}), Audit: s.audit, AuthFailed: func(string) {}}
	opts.Audit, opts.Open = s.audit, append(devices.Routes(), rest.Open(rest.OpenOptions{Tokens: oauth})...)
	opts.Authenticator = authn.WithTokens{Authenticator: s.keys, Tokens: authn.WithCutoffs{Tokens: s, Keys: s.keys}}
	s.h = s.Handler(opts, routes)
	return s
}

func (s *testServer) keysFor(issuers ...string) *authn.Keys {
	s.t.Helper()
	view := func(context.Context) (*state.View, error) { return s.Log.State() }
	keys, err := authn.NewKeys(authn.Options{Local: view, MonotonicView: view, Current: view, NowMs: s.Log.NowMs, Issuers: issuers})
	if err != nil {
		s.t.Fatal(err)
	}
	return keys
}

// signIn returns a fake token of the identity provider. The token has the user's name in place of a signature.
func (s *testServer) signIn(name string) string {
	return "eyJ." + base64.RawURLEncoding.EncodeToString(fmt.Appendf(nil, `{"iat":%d}`, s.Log.NowMs()/1000)) + "." + name
}

func (s *testServer) Authenticate(_ context.Context, c authn.Credentials) (authz.Principal, error) {
	name := strings.Split(c.Key, ".")[2]
	p := authz.Principal{
		ID: "oidc:" + loginIssuer + "#" + name, Name: name, VerifiedName: name + "@lake.test", Tenant: "acme", Groups: []string{"crew"}, AuthMethod: authz.AuthOIDC, Type: authz.TypeUser,
	}
	if name == "pod" {
		p.Type = authz.TypeService
	}
	return p, nil
}

func (s *testServer) pass(d time.Duration) { s.nowMs.Add(uint64(d.Milliseconds())) }

func (s *testServer) call(status int, bearer, method, path string) *httptest.ResponseRecorder {
	s.t.Helper()
	return apitest.Ask{Method: method, Path: "/management/v1" + path, As: apitest.NoKey, Header: http.Header{"Authorization": {"Bearer " + bearer}}}.Want(s.t, s.h, status)
}

var startLogin = apitest.Ask{Method: "POST", Path: client.LoginCodesPath, As: apitest.NoKey}

func pollLogin(deviceCode string) apitest.Ask {
	return apitest.Ask{Method: "POST", Path: client.LoginPollPath, As: apitest.NoKey, Body: fmt.Sprintf(`{"device_code":%q}`, deviceCode)}
}

func TestLoginRefusesUnknownInput(t *testing.T) {
	t.Parallel()
	s := newTestServer(t, true)
	deviceCode, _ := s.start()
	for _, ask := range []apitest.Ask{
		{Path: client.LoginCodesPath + "?tpyo=1"},
		{Path: client.LoginCodesPath, Body: `{"tpyo":1}`},
		{Path: client.LoginPollPath + "?tpyo=1", Body: pollLogin(deviceCode).Body},
		{Path: client.LoginPollPath, Body: `{"tpyo":1,` + pollLogin(deviceCode).Body[1:]},
	} {
		ask.Method, ask.As = "POST", apitest.NoKey
		message := apitest.ErrorOf(t, ask.Want(t, s.h, 400)).Error.Message
		if !strings.Contains(message, `"tpyo" is unknown`) {
			t.Errorf("%s %s: %s", ask.Path, ask.Body, message)
		}
	}
}

// start begins a login. It returns the device code, and the URL path for the user code.
func (s *testServer) start() (deviceCode, path string) {
	s.t.Helper()
	l := apitest.Decode[client.Login](s.t, startLogin.Want(s.t, s.h, 200))
	return l.DeviceCode, "/login/codes/" + l.UserCode
}

func (s *testServer) token(name string) string {
	s.t.Helper()
	return apitest.Decode[client.LoginToken](s.t, s.call(200, s.signIn(name), "POST", "/login/token")).Token
}

func TestLoginGivesOneTokenWithTheSamePrincipal(t *testing.T) {
	t.Parallel()
	s := newTestServer(t, true)
	device, code := s.start()
	ann, index := s.signIn("ann"), s.Log.Index()
	if w := pollLogin(device).Want(t, s.h, 200); strings.Contains(w.Body.String(), "token") || s.Log.Index() != index {
		t.Fatalf("polling a pending login gave %s and wrote %d entries", w.Body, s.Log.Index()-index)
	}
	typed := strings.ToLower(strings.ReplaceAll(code, "-", ""))
	if got := apitest.Decode[management.PendingLogin](t, s.call(200, ann, "GET", typed)); got.Source != "192.0.2.1" || !got.SameSource {
		t.Errorf("the pending login is %+v", got)
	}
	s.call(204, ann, "POST", code+"/confirm")
	s.call(404, s.signIn("bob"), "POST", code+"/confirm")

	polls := make([]*httptest.ResponseRecorder, 4)
	var all sync.WaitGroup
	for i := range polls {
		all.Go(func() { polls[i] = pollLogin(device).Of(s.h) })
	}
	all.Wait()
	if polls = slices.DeleteFunc(polls, func(w *httptest.ResponseRecorder) bool { return w.Code == 404 }); len(polls) != 1 {
		t.Fatalf("%d polls were not refused", len(polls))
	}
	s.call(404, ann, "POST", code+"/confirm")
	got, err := s.keys.Authenticate(t.Context(), authn.Credentials{Key: apitest.Decode[client.LoginToken](t, polls[0]).Token})
	want, _ := s.Authenticate(t.Context(), authn.Credentials{Key: ann})
	got.ReadSet, got.LoginHash = nil, nil
	if diff := cmp.Diff(want, got); err != nil || diff != "" {
		t.Errorf("%v (-provider +login):\n%s", err, diff)
	}
	records := admintest.FindRecords(t, s.audit, audit.Query{RequestID: polls[0].Header().Get("X-Request-Id")}, audit.Position{}, 10)
	if len(records) != 1 || records[0].Reason != "login" || records[0].Principal != want.ID {
		t.Errorf("the audit records are %+v", records)
	}
}

func TestLoginRefusesBadCodes(t *testing.T) {
	t.Parallel()
	s := newTestServer(t, true)
	ann := s.signIn("ann")
	confirmed, code := s.start()
	s.call(204, ann, "POST", code+"/confirm")
	for _, wrong := range []string{"BBBB-BBBB", "x", "%00%FF", confirmed + "A", strings.TrimPrefix(code, "/login/codes/")} {
		s.call(404, ann, "POST", "/login/codes/"+wrong+"/confirm")
		pollLogin(wrong).Want(t, s.h, 404)
	}
	pollLogin("").Want(t, s.h, 400)

	denied, code := s.start()
	s.call(204, ann, "POST", code+"/deny")
	s.call(404, ann, "POST", code+"/confirm")
	pollLogin(denied).Want(t, s.h, 403)

	pending, code := s.start()
	s.pass(login.CodeLifetime)
	pollLogin(confirmed).Want(t, s.h, 404)
	pollLogin(pending).Want(t, s.h, 404)
	s.call(404, ann, "POST", code+"/confirm")
}

func TestLoginTokenCannotExtendItself(t *testing.T) {
	t.Parallel()
	s := newTestServer(t, true)
	token := s.token("ann")
	_, code := s.start()
	for _, bearer := range []string{token, apitest.KeyOf("admin"), s.signIn("pod")} {
		s.call(403, bearer, "POST", code+"/confirm")
		s.call(403, bearer, "POST", "/login/token")
	}
	for _, form := range []string{
		"grant_type=client_credentials&client_secret=",
		"grant_type=urn:ietf:params:oauth:grant-type:token-exchange&subject_token_type=urn:ietf:params:oauth:token-type:access_token&subject_token=",
	} {
		for secret, status := range map[string]int{token: 400, apitest.KeyOf("admin"): 200} {
			w := apitest.Ask{Method: "POST", Path: "/v1/oauth/tokens", As: apitest.NoKey, Body: form + secret,
				Header: http.Header{"Content-Type": {"application/x-www-form-urlencoded"}}}.Of(s.h)
			if w.Code != status {
				t.Errorf("%s: %d %s", form, w.Code, w.Body)
			}
		}
	}
	s.pass(time.Hour - time.Second)
	s.call(200, token, "GET", "/whoami")
	s.pass(time.Second)
	s.call(401, token, "GET", "/whoami")
}

func TestConsoleLoginGetsTokensOnlyAtFirst(t *testing.T) {
	t.Parallel()
	s := newTestServer(t, true)
	r := httptest.NewRequestWithContext(authn.WithSignIn(t.Context(), authn.SignIn{}), "POST", client.LoginTokenPath, nil)
	r.Header.Set("Authorization", "Bearer "+s.signIn("ann"))
	w := httptest.NewRecorder()
	s.h.ServeHTTP(w, r)
	console := apitest.Decode[client.LoginToken](t, w).Token

	s.pass(login.CodeLifetime - time.Second)
	device, code := s.start()
	s.call(204, console, "POST", code+"/confirm")
	for _, issued := range []*httptest.ResponseRecorder{pollLogin(device).Want(t, s.h, 200), s.call(200, console, "POST", "/login/token")} {
		s.call(403, apitest.Decode[client.LoginToken](t, issued).Token, "POST", "/login/token")
	}
	s.pass(time.Second)
	_, code = s.start()
	s.call(403, console, "POST", code+"/confirm")
	s.call(403, console, "POST", "/login/token")
	s.call(200, console, "GET", "/whoami")
}

func TestLoginTokensAreRevoked(t *testing.T) {
	t.Parallel()
	s := newTestServer(t, true)
	for _, id := range []string{"oidc:" + loginIssuer + "#ann", authz.NameID(loginIssuer, "Ann@lake.test")} {
		session, first, second, bob := s.signIn("ann"), s.token("ann"), s.token("ann"), s.token("bob")
		s.call(204, first, "DELETE", "/login/token")
		s.call(401, first, "GET", "/whoami")
		s.call(200, second, "GET", "/whoami")
		device, code := s.start()
		s.call(204, session, "POST", code+"/confirm")

		l, ended := s.Ledger(), 0
		_, err := l.Transact(t.Context(), ledger.Change{}, func(_ context.Context, p *ledger.Plan) (err error) {
			ended, err = login.EndTokens(l, p, id)
			first = s.token("ann") // issued after the transaction has read the state
			return err
		})
		if err != nil || ended == 0 {
			t.Fatalf("%d tokens ended: %v", ended, err)
		}
		for _, bearer := range []string{session, first, second} {
			s.call(401, bearer, "GET", "/whoami")
		}
		pollLogin(device).Want(t, s.h, 404)
		s.call(200, bob, "GET", "/whoami")
		s.pass(time.Second)
		s.call(200, s.token("ann"), "GET", "/whoami")
	}
}

func TestLoginTokensEndWithARestore(t *testing.T) {
	t.Parallel()
	s := newTestServer(t, true)
	restored := func(context.Context) (*state.View, error) {
		v, err := s.Log.State()
		if err == nil {
			v.History.Continued = v.Revision
		}
		return v, err
	}
	keys, err := authn.NewKeys(authn.Options{Local: restored, MonotonicView: restored, Current: restored, NowMs: s.Log.NowMs, Issuers: []string{loginIssuer}})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := keys.Authenticate(t.Context(), authn.Credentials{Key: s.token("ann")}); !errors.Is(err, authn.ErrRevokedKey) {
		t.Errorf("got %v", err)
	}
}

func TestLoginRecordsAreBounded(t *testing.T) {
	t.Parallel()
	s := newTestServer(t, true)
	for range 50 {
		s.start()
	}
	startLogin.Want(t, s.h, 409)
	s.pass(login.CodeLifetime)
	s.start()

	oldest, next := s.token("ann"), s.token("ann")
	for range 99 {
		s.token("ann")
	}
	s.call(401, oldest, "GET", "/whoami")
	s.call(200, next, "GET", "/whoami")
}

func TestLoginNeedsSingleSignOn(t *testing.T) {
	t.Parallel()
	if w := startLogin.Want(t, newTestServer(t, false).h, 406); !strings.Contains(w.Body.String(), "floeberg login URL --key") {
		t.Errorf("the refusal is %s", w.Body)
	}
}

func TestLoginTokenNeedsItsIssuer(t *testing.T) {
	t.Parallel()
	s := newTestServer(t, true)
	for _, keys := range []*authn.Keys{s.keysFor(), s.keysFor("https://other.test")} {
		if _, err := keys.Authenticate(t.Context(), authn.Credentials{Key: s.token("ann")}); !errors.Is(err, authn.ErrRevokedKey) {
			t.Errorf("got %v", err)
		}
	}
}
