package middleware_test

import (
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/gin-gonic/gin"

	"github.com/floeberg/floeberg/api/middleware"
	"github.com/floeberg/floeberg/internal/base/trace"
	"github.com/floeberg/floeberg/test/helpers/output"
)

func TestSlowRequestsAreLogged(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		var log output.Buffer
		e := engine(middleware.Identify(middleware.Proxies{}), middleware.Access(slog.New(slog.NewTextHandler(&log, nil)), middleware.Events{}, time.Second, nil))
		e.GET("/sleep/:time", func(c *gin.Context) {
			middleware.SetRoute(c, "/sleep/{time}")
			middleware.SetPrincipal(c, "p1")
			wait := trace.Begin(c.Request.Context(), trace.ObjectStore)
			took, _ := time.ParseDuration(c.Param("time"))
			time.Sleep(took)
			wait.End()
			if c.Query("waits") != "" {
				middleware.MayBeSlow(c.Request.Context())
			}
			c.Status(http.StatusTeapot)
		})
		get := func(path string) {
			r := httptest.NewRequest(http.MethodGet, path, nil)
			r.Header.Set(middleware.RequestIDHeader, "r1")
			e.ServeHTTP(httptest.NewRecorder(), r)
		}
		get("/sleep/900ms")
		get("/sleep/1h?waits=1")
		if log.String() != "" {
			t.Errorf("not slow: %s", log.String())
		}
		get("/sleep/2s")
		const want = `level=WARN msg="slow request" method=GET route=/sleep/{time} status=418 principal=p1 elapsed=2s request_id=r1 authorization=0s object_store=2s`
		if !strings.Contains(log.String(), want) {
			t.Errorf("%s, want %s", log.String(), want)
		}

		time.Sleep(time.Minute)
		for range 25 {
			go get("/sleep/1s")
		}
		time.Sleep(time.Minute)
		if lines := strings.Count(log.String(), "elapsed=1s"); lines != 10 || !strings.Contains(log.String(), `msg="more slow requests were not logged" count=15`) {
			t.Errorf("%d lines: %s", lines, log.String())
		}
	})
}
