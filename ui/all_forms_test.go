package ui_test

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/floeberg/floeberg/api/admin"
	"github.com/floeberg/floeberg/api/serve"
	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/authz/authn"
	"github.com/floeberg/floeberg/authz/login"
	"github.com/floeberg/floeberg/ops/backup"
	"github.com/floeberg/floeberg/test/helpers/admintest"
	"github.com/floeberg/floeberg/test/helpers/apitest"
	"github.com/floeberg/floeberg/ui"
)

// signedInPerson is the user whom the API of a formSite takes for a person from the identity provider.
const signedInPerson = "writer"

type withPerson struct{ authn.Authenticator }

func (a withPerson) Authenticate(ctx context.Context, c authn.Credentials) (authz.Principal, error) {
	p, err := a.Authenticator.Authenticate(ctx, c)
	if p.Name == signedInPerson {
		p.AuthMethod, p.Type = authz.AuthOIDC, authz.TypeUser
	}
	return p, err
}

// formSite has the real API, and two consoles that stand for two nodes.
type formSite struct {
	*node
	formCase
	logins  login.Logins
	cluster admintest.FakeCluster
	backups admintest.FakeBackups
	// file and id replace FILE and ID in the input.
	file, id string
	// intercept handles the consoles' requests to the API, if it is set.
	intercept func(w http.ResponseWriter, r *http.Request, api http.Handler)
	// console selects the console for the next requests.
	console int
}

func newFormSite(t *testing.T, c formCase) *formSite {
	t.Helper()
	s := &formSite{formCase: c}
	s.as = cmp.Or(c.as, "admin")
	s.backups.Listing.Snapshots = []*backup.Manifest{{ID: "s1"}}
	s.node = newNodeWith(t, func(site *apitest.Site, o *admin.Options) {
		s.logins = login.Logins{Ledger: site.Ledger(), Lifetime: time.Hour, SingleSignOn: true}
		o.Cluster, o.Backups, o.Logins = &s.cluster, &s.backups, s.logins
	}, func(o *serve.Options) {
		o.Authenticator, o.Console = withPerson{o.Authenticator}, s.consoles
	})
	s.GiveKey("second", "admin")
	if c.prepare != nil {
		s.page += c.prepare(s)
	}
	s.input = slices.Clone(c.input)
	for i, text := range s.input {
		s.input[i] = strings.NewReplacer("FILE", s.file, "ID", s.id, "ROOT", s.Made()).Replace(text)
	}
	return s
}

func (s *formSite) consoles(api http.Handler) http.Handler {
	var consoles [2]http.Handler
	for i := range consoles {
		opts := ui.Options{SignIn: true, NodeID: fmt.Sprint("n", i), Provider: &provider{}, Logger: slog.New(slog.DiscardHandler)}
		consoles[i] = ui.New(opts)(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if s.intercept == nil {
				api.ServeHTTP(w, r)
			} else {
				s.intercept(w, r, api)
			}
		}))
	}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { consoles[s.console].ServeHTTP(w, r) })
}

var readByPost = regexp.MustCompile(`/(validate|try|preview)$`)

// onChange calls a function in place of the API for the next change.
func (s *formSite) onChange(handle func(w http.ResponseWriter, r *http.Request, api http.Handler)) {
	s.intercept = func(w http.ResponseWriter, r *http.Request, api http.Handler) {
		if r.Method == http.MethodGet || readByPost.MatchString(r.URL.Path) {
			api.ServeHTTP(w, r)
			return
		}
		s.intercept = nil
		handle(w, r, api)
	}
}

// fill opens the form and enters the input.
func (s *formSite) fill(as string) *htmlForm {
	s.t.Helper()
	if s.review == "" {
		return s.form(as, s.page, s.button).with(s.input...)
	}
	first := s.form(as, s.page, s.review).with(s.input...)
	return s.formOf(s.sendForm(as, first), first.action, s.button)
}

// progress returns a number that grows by one with each change. The operations on the cluster and on backups are not in the log. The former are
// idempotent, and the latter have their own record of Idempotency-Keys, so only distinct calls count.
func (s *formSite) progress() int {
	calls := slices.DeleteFunc(slices.Concat(s.cluster.Asked, s.backups.Asked), func(call string) bool { return strings.HasPrefix(call, "find ") })
	slices.Sort(calls)
	return int(s.Log.Index()) + len(slices.Compact(calls))
}

// wantMade checks whether the catalog has the form's change.
func (s *formSite) wantMade(want bool) {
	s.t.Helper()
	if s.proof == "" {
		return
	}
	body := apitest.Ask{Method: http.MethodGet, Path: s.proof}.Want(s.t, s.h, http.StatusOK).Body.String()
	if made := strings.Contains(body, s.has+s.lacks) == (s.has != ""); made != want {
		s.t.Errorf("the change is made: %t, want %t: %s", made, want, body)
	}
}

func (s *formSite) wantMadeOnce(before int) {
	s.t.Helper()
	s.wantMade(true)
	if got := s.progress() - before; got != max(s.changes, 1) {
		s.t.Errorf("%d changes were made", got)
	}
}

func (s *formSite) wantSuccess(w *httptest.ResponseRecorder) {
	s.t.Helper()
	if main := mainOf(w); w.Code != http.StatusOK || strings.Contains(main, `class="problem" role="alert">`) || strings.Contains(main, "Nothing was changed.") {
		s.t.Errorf("the page has status %d, and reports no success: %s", w.Code, main)
	}
}

// formAgain returns the form on the page after a refusal, or nil.
func (s *formSite) formAgain(w *httptest.ResponseRecorder, sent *htmlForm) *htmlForm {
	for _, button := range []string{"Send again", s.button, cmp.Or(s.review, s.button)} {
		if form := press(s.t, w, sent.action, button); form != nil {
			return form
		}
	}
	return nil
}

// wantKept checks that a page shows an error before a form that has the input. It returns that form.
func (s *formSite) wantKept(w *httptest.ResponseRecorder, sent *htmlForm) *htmlForm {
	s.t.Helper()
	main := mainOf(w)
	above, _, failed := strings.Cut(main, `class="problem"`)
	if !failed || strings.Contains(above, `<form class="stacked"`) || strings.Contains(main, `class="done"`) {
		s.t.Fatalf("the page does not begin with an error: %s", main)
	}
	again := s.formAgain(w, sent)
	if again == nil {
		s.t.Fatalf("the page has no form: %s", main)
	}
	for pair := range slices.Chunk(s.input, 2) {
		if got, want := again.values.Get(pair[0]), sent.values.Get(pair[0]); got != want {
			s.t.Errorf("%s is %q, but the user has entered %q", pair[0], got, want)
		}
	}
	return again
}

// sentTwice refuses the form in several ways, and then sends it twice.
func (s *formSite) sentTwice() {
	before, form := s.progress(), s.fill(s.as)
	s.wantMade(false)

	s.intercept = func(w http.ResponseWriter, r *http.Request, api http.Handler) {
		if r.Header.Get("Floeberg-Consistency") == "stale" {
			api.ServeHTTP(w, r)
			return
		}
		refuse(w, http.StatusGatewayTimeout, "TimeoutException", "no quorum") // the client would pause after a 503
	}
	form = s.wantKept(s.sendForm(s.as, form), form)

	s.intercept = nil
	if s.mistake == nil {
		s.onChange(func(w http.ResponseWriter, _ *http.Request, _ http.Handler) {
			refuse(w, http.StatusConflict, "RefusedException", "no")
		})
	}
	wrong := form.with(s.mistake...)
	form = s.wantKept(s.sendForm(s.as, wrong), wrong)
	if s.mistake != nil {
		form, before = form.with(s.mistake[0], s.input[slices.Index(s.input, s.mistake[0])+1]), s.progress() // the log may have the refusal
	}
	s.wantMade(false)

	first := s.post(s.as, form.action, form.values)
	if redirected := first.Code == http.StatusSeeOther; redirected == s.secret {
		s.t.Errorf("the status is %d: %s", first.Code, mainOf(first))
	}
	s.wantSuccess(s.follow(s.as, first))
	s.wantSuccess(s.follow(s.as, first)) // a reload
	second := s.post(s.as, form.action, form.values)
	if got, want := second.Header().Get("Location"), first.Header().Get("Location"); got != want && !s.secret {
		s.t.Errorf("the second click leads to %q, and the first to %q", got, want)
	}
	for _, s.console = range []int{0, 1} {
		s.wantSuccess(s.sendForm(s.as, form))
	}
	s.wantMadeOnce(before)
}

// sentAtOnce lets a second click pass through another node while the first is on its way to the log. The browser drops the first request.
func (s *formSite) sentAtOnce() {
	before, form := s.progress(), s.fill(s.as)
	ctx, drop := context.WithCancel(s.t.Context())
	defer drop()
	s.onChange(func(w http.ResponseWriter, r *http.Request, api http.Handler) {
		drop()
		s.console = 1
		var second sync.WaitGroup
		second.Go(func() { s.wantSuccess(s.sendForm(s.as, form)) })
		second.Wait()
		api.ServeHTTP(w, r)
	})
	first := httptest.NewRecorder()
	s.h.ServeHTTP(first, pageRequest(s.as, form.action, form.values).Request().WithContext(ctx))
	s.wantSuccess(s.follow(s.as, first))
	s.wantMadeOnce(before)
}

// responseLost makes the change, but tells the console that its outcome is unknown.
func (s *formSite) responseLost() {
	before, form := s.progress(), s.fill(s.as)
	s.onChange(func(w http.ResponseWriter, r *http.Request, api http.Handler) {
		api.ServeHTTP(httptest.NewRecorder(), r)
		refuse(w, http.StatusInternalServerError, "CommitStateUnknownException", "the outcome is unknown")
	})
	w := s.sendForm(s.as, form)
	if main := mainOf(w); !strings.Contains(main, "the outcome is unknown") && !strings.Contains(main, "it is not known") {
		s.t.Errorf("the page does not say that the outcome is unknown: %s", main)
	}
	if again := s.formAgain(w, form); again != nil { // A form with several steps may show that none is left.
		if again.values.Get("form") != form.values.Get("form") {
			before++ // It starts anew, and the log gets a record of the step that was made before.
		}
		s.wantSuccess(s.sendForm(s.as, again))
	}
	s.wantMade(true)
	if got := s.progress() - before; got > max(s.changes, 1) {
		s.t.Errorf("%d changes were made", got)
	}
}

// sentAfterAnother lets another user make the same change first.
func (s *formSite) sentAfterAnother() {
	form := s.fill(s.as)
	other := map[string]string{"admin": "second", signedInPerson: signedInPerson}[s.as]
	s.wantSuccess(s.sendForm(other, s.fill(other)))
	before := s.progress()
	w := s.sendForm(s.as, form)
	if w.Code >= http.StatusInternalServerError || s.progress()-before > max(s.changes, 1) {
		s.t.Errorf("the status is %d after %d changes: %s", w.Code, s.progress()-before, mainOf(w))
	}
	if strings.Contains(mainOf(w), `class="problem" role="alert">`) && s.input != nil {
		s.wantKept(w, form)
	}
	s.wantMade(true)
}

// Each form makes one change at most, shows the true result, and loses no input.
func TestAllForms(t *testing.T) {
	t.Parallel()
	for name, c := range formCases {
		for story, run := range map[string]func(*formSite){
			"refused and sent twice": (*formSite).sentTwice, "sent twice at once": (*formSite).sentAtOnce,
			"response lost": (*formSite).responseLost, "sent after another user": (*formSite).sentAfterAnother,
		} {
			t.Run(name+"/"+story, func(t *testing.T) {
				t.Parallel()
				run(newFormSite(t, c))
			})
		}
	}
}

func TestEachFormHasAnIDAndACase(t *testing.T) {
	t.Parallel()
	// These components only change the browser's cookies, or repeat another form.
	known := []string{"header", "signInPage", "principalsPage", "viewNotice", "unsentFormPage", "sendAgainForm"}
	exempt := len(known)
	for _, c := range formCases {
		known = append(known, strings.Fields(c.templates)...)
	}
	files, _ := filepath.Glob("*.templ")
	for _, file := range files {
		source, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		for component := range strings.SplitSeq(string(source), "\ntempl ") {
			name, _, _ := strings.Cut(component, "(")
			switch forms, i := strings.Count(component, `method="post"`), slices.Index(known, name); {
			case forms > 0 && i < 0:
				t.Errorf("%s: add the form of %s to formCases", file, name)
			case i >= exempt && strings.Count(component, "@formID()") != forms:
				t.Errorf("%s: a form of %s lacks @formID()", file, name)
			}
		}
	}
}
