package operate

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"io"
	"net/http"
	"runtime/pprof"
	"runtime/trace"
	"strconv"
	"time"

	"github.com/floeberg/floeberg/api/admin/internal/route"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/api/serve"
	"github.com/floeberg/floeberg/internal/ledger"
)

const (
	profileType = "application/octet-stream"
	// maxProfileSeconds is below the time limit for writing a response.
	maxProfileSeconds = 240
)

// listProfiles and showProfile use the same paths and parameters as net/http/pprof. They don't use that package's handlers, because those
// handlers also expose the process's command line, which may contain secrets.
func listProfiles(_ context.Context, _ *serve.Call, _ route.NoBody) (*route.Reply[json.RawMessage], error) {
	names := []string{"profile", "trace"}
	for _, p := range pprof.Profiles() {
		names = append(names, p.Name())
	}
	return route.RawJSON(map[string][]string{"profiles": names})
}

func showProfile(_ context.Context, c *serve.Call, _ route.NoBody) (*route.Reply[[]byte], error) {
	number := func(parameter, usual string) int {
		n, _ := strconv.Atoi(cmp.Or(c.Query.Get(parameter), usual)) // an invalid number counts as 0
		return n
	}
	switch c.Param("profile") {
	case "profile":
		return recordProfile(c, number("seconds", "30"), pprof.StartCPUProfile, pprof.StopCPUProfile)
	case "trace":
		return recordProfile(c, number("seconds", "1"), trace.Start, trace.Stop)
	}
	p := pprof.Lookup(c.Param("profile"))
	if p == nil {
		return nil, serve.BadRequest("No such profile: %s lists them", management.OpListProfiles.Declaration.Path)
	}
	var out bytes.Buffer
	err := p.WriteTo(&out, number("debug", "0"))
	return &route.Reply[[]byte]{Status: http.StatusOK, Body: [][]byte{out.Bytes()}, ContentType: profileType}, err
}

// recordProfile returns a reply that records a profile for the given seconds, or until the client disconnects. The recording happens while
// the reply is streamed, and not in the handler, because writing a response has a longer timeout than a handler.
func recordProfile(c *serve.Call, seconds int, start func(io.Writer) error, stop func()) (*route.Reply[[]byte], error) {
	if seconds < 1 || seconds > maxProfileSeconds {
		return nil, serve.BadRequest("Invalid query: seconds must be from 1 to %d", maxProfileSeconds)
	}
	return &route.Reply[[]byte]{Status: http.StatusOK, ContentType: profileType, Stream: func(w io.Writer) error {
		if err := start(w); err != nil {
			return ledger.RefuseBecause(ledger.KindBusy, err, "Another profile of this kind is being recorded; try again")
		}
		defer stop()
		select {
		case <-time.After(time.Duration(seconds) * time.Second):
		case <-c.Request.Context().Done():
		}
		return nil
	}}, nil
}
