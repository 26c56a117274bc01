package operate_test

import (
	"compress/gzip"
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/test/helpers/admintest"
	"github.com/floeberg/floeberg/test/helpers/apitest"
)

// Not parallel: a process can record only one profile of a kind.
func TestProfiles(t *testing.T) {
	_, h := admintest.NewNode(t)
	const path = "/debug/pprof/"
	for _, as := range []string{"reader", "writer", "auditor"} {
		apitest.Ask{Method: "GET", Path: path + "heap", As: as}.WantError(t, h, 403, "ForbiddenException")
	}
	apitest.Ask{Method: "GET", Path: path + "heap", As: apitest.NoKey}.WantError(t, h, 401, "NotAuthorizedException")
	for _, bad := range []string{"cmdline", "profile?seconds=0", "trace?seconds=241", "profile?seconds=x"} {
		apitest.Ask{Method: "GET", Path: path + bad, As: "admin"}.WantError(t, h, 400, "BadRequestException")
	}
	if list := (apitest.Ask{Method: "GET", Path: path, As: "admin"}).Want(t, h, 200).Body.String(); !strings.Contains(list, `"trace"`) || !strings.Contains(list, `"goroutine"`) {
		t.Error(list)
	}
	for _, name := range []string{"heap", "goroutine", "allocs", "profile?seconds=1"} {
		r := apitest.Ask{Method: "GET", Path: path + name, As: "admin", Header: http.Header{"Accept-Encoding": {"identity"}}}.Want(t, h, 200)
		profile, err := gzip.NewReader(r.Body)
		if err == nil {
			_, err = io.Copy(io.Discard, profile)
		}
		if err != nil || r.Header().Get("Content-Type") != "application/octet-stream" {
			t.Errorf("%s: %v, %v", name, err, r.Header())
		}
	}
	if trace := (apitest.Ask{Method: "GET", Path: path + "trace?seconds=1", As: "admin", Header: http.Header{"Accept-Encoding": {"identity"}}}).Want(t, h, 200); !strings.HasPrefix(trace.Body.String(), "go 1.") {
		t.Errorf("%.20q", trace.Body)
	}
	if text := (apitest.Ask{Method: "GET", Path: path + "goroutine?debug=2", As: "admin"}).Want(t, h, 200).Body.String(); !strings.Contains(text, "TestProfiles") {
		t.Errorf("%.100s", text)
	}
}
