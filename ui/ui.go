// Package ui serves the web console under /ui/. Its pages show responses of the API to the signed-in
// user. It has no other access to the data. It also serves the manual, to everyone.
package ui

import (
	"bytes"
	"context"
	"errors"
	"io"
	"io/fs"
	"log/slog"
	"net/http"
	"net/url"
	"os"
	"strings"
	"sync"

	"github.com/a-h/templ"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/api/middleware"
	"github.com/floeberg/floeberg/internal/base/manual"
)

// Options configure the console.
type Options struct {
	// SignIn is false if the node runs without authentication.
	SignIn bool
	// NodeID is the node that renders the pages. Required.
	NodeID string
	// Provider is the identity provider at which people can sign in; nil if there is none.
	Provider Provider
	// CA returns the private CA of the HTTPS certificate as PEM, or nil. Optional.
	CA func() []byte
	// Manual has the files of the manual. Optional.
	Manual fs.FS
	// Proxies determine the address at which browsers reach the console.
	Proxies middleware.Proxies
	Logger  *slog.Logger
}

// console has the options and the API that all pages use.
type console struct {
	Options
	api    http.Handler
	manual *manual.Manual
	// attempts has an *attempt for each form that this node processes or has just processed.
	attempts sync.Map
}

// New returns a function that makes the console for an API.
func New(opts Options) func(api http.Handler) http.Handler {
	return func(api http.Handler) http.Handler {
		c := &console{Options: opts, api: api, manual: manual.New(opts.Manual)}
		mux := http.NewServeMux()
		mux.HandleFunc("GET "+homePath+"{$}", c.page(c.home))
		mux.HandleFunc("GET "+accountPath, c.page(c.account))
		mux.HandleFunc("GET "+signInPath, c.showSignIn)
		mux.HandleFunc("POST "+signInPath, c.signIn)
		mux.HandleFunc("POST "+signOutPath, c.signOut)
		if opts.Provider != nil {
			mux.HandleFunc("GET "+providerPath, c.beginAtProvider)
			mux.HandleFunc("GET "+returnPath, c.finishAtProvider)
			mux.HandleFunc(loginPath, c.page(c.login))
			mux.HandleFunc("POST "+tokenPath, c.page(c.createToken))
		}
		mux.HandleFunc("GET "+clusterPath, c.page(c.cluster))
		mux.HandleFunc("GET "+catalogPath, c.page(c.catalog))
		mux.HandleFunc("GET "+tablePath, c.page(c.table))
		mux.HandleFunc("GET "+viewPath, c.page(c.view))
		mux.HandleFunc(catalogPath+"/new", c.page(c.newNamespace))
		mux.HandleFunc(catalogPath+"/register", c.page(c.register))
		mux.HandleFunc(droppedPath, c.page(c.dropped))
		mux.HandleFunc("GET "+eventsPath, c.page(c.events))
		mux.HandleFunc(undoPath, c.page(c.undo))
		mux.HandleFunc(tablePath+"/undo", c.page(c.undo))
		for _, kind := range kinds {
			mux.HandleFunc(kind.path+"/drop", c.page(c.drop))
			mux.HandleFunc(kind.path+"/grant", c.page(c.grant))
			mux.HandleFunc(kind.path+"/revoke", c.page(c.revoke))
			mux.HandleFunc(kind.path+"/readers", c.page(c.readers))
			mux.HandleFunc(kind.path+"/restrictions", c.page(c.restrictions))
			mux.HandleFunc(kind.path+"/restrictions/drop", c.page(c.dropRestriction))
			if kind.rename != "" {
				mux.HandleFunc(kind.path+"/rename", c.page(c.rename))
				mux.HandleFunc(kind.path+"/labels", c.page(c.labels))
			}
			mux.HandleFunc(kind.path+"/properties", c.page(c.properties))
		}
		mux.HandleFunc("GET "+warehousesPath, c.page(c.warehouses))
		mux.HandleFunc(warehousePath, c.page(c.warehouse))
		mux.HandleFunc(switchPath, c.page(c.switchMaintenance))
		mux.HandleFunc(usagePath, c.page(c.usage))
		mux.HandleFunc(reclaimPath, c.page(c.reclaim))
		mux.HandleFunc(newWarehousePath, c.page(c.newWarehouse))
		mux.HandleFunc("GET "+backupsPath, c.page(c.backups))
		mux.HandleFunc("POST "+backupsPath, c.page(c.startBackup))
		mux.HandleFunc("GET "+auditPath, c.page(c.audit))
		mux.HandleFunc("GET "+searchPath, c.page(c.search))
		mux.HandleFunc("GET "+connectPath, c.page(c.connect))
		mux.HandleFunc("GET "+caPath, c.downloadCA)
		mux.HandleFunc("GET "+tasksPath, c.page(c.tasks))
		mux.HandleFunc("GET "+maintenancePath, c.page(c.maintenance))
		mux.HandleFunc(maintainPath, c.page(c.maintain))
		mux.HandleFunc("GET "+policiesPath, c.page(c.policies))
		mux.HandleFunc("GET "+policySetPath, c.page(c.policySet))
		mux.HandleFunc("GET "+policyDiffPath, c.page(c.policyDiff))
		mux.HandleFunc("GET "+policyEditPath, c.page(c.editPolicies))
		mux.HandleFunc("POST "+policyEditPath, c.page(c.putPolicies))
		mux.HandleFunc("GET "+viewAsPath, c.page(c.principals))
		mux.HandleFunc("POST "+viewAsPath, c.page(c.viewAs))
		mux.HandleFunc("GET "+peoplePath, c.page(c.people))
		mux.HandleFunc("GET "+personPath, c.page(c.person))
		mux.HandleFunc(offboardPath, c.page(c.offboard))
		mux.HandleFunc("GET "+keysPath, c.page(c.keys))
		mux.HandleFunc(newKeyPath, c.page(c.newKey))
		mux.HandleFunc(keyGroupsPath, c.page(c.keyGroups))
		for _, change := range changes {
			mux.HandleFunc("GET "+change.path(), c.page(change.confirm))
			mux.HandleFunc("POST "+change.path(), c.page(change.make))
		}
		mux.HandleFunc("GET "+manualPath+"{name...}", c.showManual)
		mux.HandleFunc("GET "+strings.TrimSuffix(manualPath, "/"), toManual)
		mux.HandleFunc("GET "+staticPath+"{file}", static)
		mux.HandleFunc(homePath, c.noPage)
		return secured(c.located(mux))
	}
}

// policy is the Content-Security-Policy. It allows only the console's own files.
const policy = "default-src 'none'; style-src 'self'; script-src 'self'; img-src 'self'; form-action 'self'; base-uri 'none'; frame-ancestors 'none'; connect-src 'self'"

func secured(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		h := w.Header()
		h.Set("Content-Security-Policy", policy)
		h.Set("X-Content-Type-Options", "nosniff")
		h.Set("X-Frame-Options", "DENY")
		// Don't use no-referrer: browsers would then send forms with "Origin: null", which CrossOriginProtection refuses over plain HTTP. The
		// policy same-origin also hides the referrer from other sites.
		h.Set("Referrer-Policy", "same-origin")
		h.Set("Cache-Control", "no-store")
		next.ServeHTTP(w, r)
	})
}

// request is a request for a page by a signed-in user.
type request struct {
	*http.Request
	console *console
	// api is this node's API with the user's key.
	api *client.Client
	// slowAPI is an API client whose reads may take up to slowReadTimeout. Use it only after the template has rendered @loading.
	slowAPI *client.Client
	header  http.Header // the headers of the response
	// signedIn is true if the browser has a key in its cookie, so that the user can sign out.
	signedIn bool
	// permissions and warehouses cache responses of the API for the duration of this request.
	permissions []*permissions
	warehouses  []string
	// clone is nil unless loadTable has found that the page's table is a clone.
	clone *management.Clone
}

// redirect is an error that sends the browser to another page.
type redirect string

func (r redirect) Error() string { return "see " + string(r) }

var errNoPage = errors.New("There is no page at this address.") //nolint:staticcheck // shown as a sentence

// page returns the handler of a page for signed-in users.
func (c *console) page(handle handler) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		key := keyOf(r)
		r.Body = http.MaxBytesReader(w, r.Body, maxForm)
		unparsed := r.ParseForm()
		if r.Method == http.MethodPost {
			r = withSubmission(r)
		}
		page := &request{Request: r, console: c, header: w.Header(), signedIn: key != ""}
		if key == "" && c.SignIn && !hasCertificate(r) {
			c.toSignIn(w, r, false)
			return
		}
		var err error
		if page.api, err = c.client(w, r, key, readTimeout); err == nil {
			page.slowAPI, err = c.client(w, r, key, slowReadTimeout)
		}
		if err != nil {
			http.Error(w, err.Error(), http.StatusInternalServerError)
			return
		}
		if tooLarge := (*http.MaxBytesError)(nil); errors.As(unparsed, &tooLarge) {
			c.render(w, r, http.StatusRequestEntityTooLarge, problem(page, errTooLarge))
			return
		}
		body, err := c.respond(page, handle)
		var to redirect
		switch {
		case err == nil:
			c.render(w, r, http.StatusOK, body)
		case errors.As(err, &to):
			seeOther(w, r, string(to))
		case statusOf(err) == http.StatusUnauthorized:
			c.toSignIn(w, r, true)
		default:
			c.render(w, r, statusOf(err), problem(page, err))
		}
	}
}

// respond returns the response to a request for a page.
func (c *console) respond(r *request, handle handler) (templ.Component, error) {
	if r.Method == http.MethodPost {
		return c.submit(r, handle)
	}
	if result := r.redirectedResult(); result != nil {
		return result, nil
	}
	return handle(r)
}

// noPage handles an unknown path. A browser gets an error page. Any other client gets the API's error, because that client may be using an API
// base URL that ends in /ui by mistake.
func (c *console) noPage(w http.ResponseWriter, r *http.Request) {
	if strings.Contains(r.Header.Get("Accept"), "text/html") {
		c.page(func(*request) (templ.Component, error) { return nil, errNoPage })(w, r)
		return
	}
	r = r.Clone(r.Context())
	r.URL = &url.URL{Path: "/"}
	c.api.ServeHTTP(w, r)
}

// statusOf returns the status of a page that shows an error.
func statusOf(err error) int {
	var refusal *client.Error
	switch {
	case errors.As(err, &refusal):
		return refusal.Status
	case errors.Is(err, errNoPage):
		return http.StatusNotFound
	case errors.Is(err, os.ErrInvalid): // the URL has an empty name or id
		return http.StatusNotFound
	}
	return http.StatusBadGateway
}

// render buffers a page and then writes it, so that a rendering error doesn't leave half a page. Only sendNow sends a
// part of the page earlier.
func (c *console) render(w http.ResponseWriter, r *http.Request, status int, body templ.Component) {
	page := &pageWriter{w: w, status: status}
	err := body.Render(context.WithValue(r.Context(), pageWriterKey{}, page), page)
	if err == nil {
		page.send()
		return
	}
	if !errors.Is(err, context.Canceled) { // the browser has left the page
		c.Logger.WarnContext(r.Context(), "console page can't be rendered", "path", r.URL.Path, "error", err)
	}
	if !page.begun {
		http.Error(w, "This page can't be shown.", http.StatusInternalServerError)
	}
}

// pageWriter buffers the text of a page until it is sent. It must not be an http.Flusher: templ would flush half of a
// page after an error.
type pageWriter struct {
	bytes.Buffer
	w      http.ResponseWriter
	status int
	begun  bool // the header is sent
}

type pageWriterKey struct{}

func (p *pageWriter) send() {
	if !p.begun {
		p.begun = true
		p.w.Header().Set("Content-Type", "text/html; charset=utf-8")
		p.w.WriteHeader(p.status)
	}
	_, _ = p.w.Write(showControls(p.Bytes())) // the browser may be gone
	p.Reset()
}

// sendNow sends the page so far, so that the browser paints it while the rest is rendered.
var sendNow = templ.ComponentFunc(func(ctx context.Context, w io.Writer) error {
	if err := templ.Flush().Render(ctx, w); err != nil { // empties templ's own buffer
		return err
	}
	if page, ok := ctx.Value(pageWriterKey{}).(*pageWriter); ok {
		page.send()
		_ = http.NewResponseController(page.w).Flush() // the browser may be gone
	}
	return nil
})
