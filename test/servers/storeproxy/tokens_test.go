package storeproxy_test

import (
	"io"
	"net/http"
	"net/http/httptest"
	"regexp"
	"testing"
	"time"

	"github.com/floeberg/floeberg/test/servers/storeproxy"
)

func TestExpire(t *testing.T) {
	t.Parallel()
	store := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_, _ = io.WriteString(w, "<SessionToken>token</SessionToken><Expiration>2100-01-01T00:00:00Z</Expiration>")
	}))
	defer store.Close()
	p := storeproxy.Start(t, store.URL)
	do := func(method, path string) (int, string) {
		r, err := http.NewRequestWithContext(t.Context(), method, p.Endpoint+path, nil)
		if err != nil {
			t.Fatal(err)
		}
		r.Header.Set("X-Amz-Security-Token", "token")
		response, err := http.DefaultClient.Do(r)
		if err != nil {
			t.Fatal(err)
		}
		defer response.Body.Close()
		body, err := io.ReadAll(response.Body)
		if err != nil {
			t.Fatal(err)
		}
		return response.StatusCode, string(body)
	}
	for _, tc := range []struct {
		life time.Duration
		want int
	}{{time.Hour, http.StatusOK}, {time.Nanosecond, http.StatusBadRequest}} {
		p.Expire(tc.life)
		begun := time.Now()
		_, issued := do(http.MethodPost, "/")
		end, err := time.Parse(time.RFC3339, regexp.MustCompile(`<Expiration>(.*)</Expiration>`).FindStringSubmatch(issued)[1])
		if err != nil || end.Before(begun.Add(tc.life)) || end.After(time.Now().Add(tc.life)) {
			t.Errorf("credentials of %s end at %s, %v", tc.life, end, err)
		}
		if status, _ := do(http.MethodGet, "/lake/file"); status != tc.want {
			t.Errorf("with credentials of %s: %d, want %d", tc.life, status, tc.want)
		}
	}
}
