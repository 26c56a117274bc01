package serve

import (
	"fmt"
	"net/http"
	"strings"

	"github.com/gin-gonic/gin"

	"github.com/floeberg/floeberg/api/middleware"
)

// registerProbes registers the routes that need no authentication: a supervisor has no
// key.
func (s *server) registerProbes(engine *gin.Engine) {
	for _, method := range []string{http.MethodGet, http.MethodHead} {
		engine.Handle(method, "/health", setRoute("/health"), func(g *gin.Context) {
			WriteJSON(g, http.StatusOK, status{Status: "up"})
		})
		engine.Handle(method, "/ready", setRoute("/ready"), s.ready)
	}
	if s.opts.Metrics != nil {
		engine.GET("/metrics", setRoute("/metrics"), gin.WrapH(s.opts.Metrics))
	}
	if s.opts.Console != nil {
		engine.Any("/ui/*page", setRoute("/ui/"), middleware.RequireSlot, gin.WrapH(s.opts.Console(engine)))
	}
	for _, r := range s.opts.Open {
		engine.Handle(r.Method, r.Path, setRoute(r.Path), middleware.RequireSlot, r.Handle)
	}
}

// unknownPath answers a path without a route. A browser at / gets the console.
func (s *server) unknownPath(g *gin.Context) {
	r := g.Request
	browser := r.Method == http.MethodGet && strings.Contains(r.Header.Get("Accept"), "text/html")
	if s.opts.Console != nil && browser && (r.URL.Path == "/" || r.URL.Path == "/ui") {
		public, _ := s.opts.Proxies.Public(r) // the console shows the error
		g.Redirect(http.StatusSeeOther, public.Path+"/ui/")
		return
	}
	middleware.Fail(g, errNoRoute)
}

type status struct {
	Status string `json:"status"`
	// Warnings are no reason to send requests elsewhere.
	Warnings []string `json:"warnings,omitempty"`
}

func (s *server) ready(g *gin.Context) {
	ready := s.opts.Ready
	if purposes, given := g.GetQueryArray("for"); given {
		if len(purposes) != 1 || purposes[0] != "reads" {
			middleware.Fail(g, BadRequest("Invalid query: parameter for must be reads, or left out to check for all requests"))
			return
		}
		ready = s.opts.ReadyForReads
	}
	if err := ready(); err != nil {
		middleware.Fail(g, fmt.Errorf("%w: %w", errNotReady, err))
		return
	}
	if ip, given := g.GetQuery("member"); given && (s.opts.HasMember == nil || !s.opts.HasMember(ip)) {
		middleware.Fail(g, fmt.Errorf("%w: the address in the parameter member belongs to no member of the cluster", errNotReady))
		return
	}
	WriteJSON(g, http.StatusOK, status{Status: "ready", Warnings: s.opts.Warnings()})
}
