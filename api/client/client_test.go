package client_test

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/test/helpers/port"
)

// script is a server that sends its responses in order, and then repeats the last one.
type script struct {
	*httptest.Server
	mu        sync.Mutex
	responses []http.HandlerFunc
	asked     []*http.Request
	bodies    []string
}

func serve(t *testing.T, responses ...http.HandlerFunc) *script {
	t.Helper()
	s := &script{responses: responses}
	s.Server = httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, err := io.ReadAll(r.Body)
		if err != nil {
			t.Error(err)
		}
		s.mu.Lock()
		s.asked, s.bodies = append(s.asked, r), append(s.bodies, string(body))
		response := s.responses[0]
		if len(s.responses) > 1 {
			s.responses = s.responses[1:]
		}
		s.mu.Unlock()
		response(w, r)
	}))
	t.Cleanup(s.Close)
	return s
}

func (s *script) requests() []*http.Request {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.asked
}

func respond(status int, body string) http.HandlerFunc {
	return func(w http.ResponseWriter, _ *http.Request) {
		w.WriteHeader(status)
		_, _ = io.WriteString(w, body)
	}
}

func refuse(status int, errorType, message, retryAfter string) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		if retryAfter != "" {
			w.Header().Set("Retry-After", retryAfter)
		}
		text, _ := json.Marshal(message)
		respond(status, fmt.Sprintf(`{"error":{"message":%s,"type":%q,"code":%d}}`, text, errorType, status))(w, r)
	}
}

// hangUp closes the connection without a response.
func hangUp(w http.ResponseWriter, _ *http.Request) { panic(http.ErrAbortHandler) }

// dead is an address at which nobody listens.
func dead(t *testing.T) string {
	t.Helper()
	return "http://" + port.Address(t)
}

func newClient(t *testing.T, addresses ...string) *client.Client {
	t.Helper()
	c, err := client.New(client.Options{Addresses: addresses, Key: "secret", Timeout: 20 * time.Second})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Close)
	return c
}

var unavailable = refuse(503, "ServiceUnavailableException", "no leader", "1")

func TestReadsGoToTheNextNode(t *testing.T) {
	t.Parallel()
	for name, first := range map[string]http.HandlerFunc{
		"no leader":         unavailable,
		"no Retry-After":    respond(503, "upstream"),
		"too many requests": respond(429, "slow down"),
		"broken connection": hangUp,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			one, two := serve(t, first), serve(t, respond(200, `{"x":1}`))
			c := newClient(t, dead(t), one.URL, two.URL)
			for range 2 {
				var got map[string]int
				if err := c.Get(t.Context(), "/p", nil, &got); err != nil || got["x"] != 1 {
					t.Fatalf("%v, %v", got, err)
				}
			}
			if len(one.requests()) != 1 || len(two.requests()) != 2 {
				t.Errorf("%d and %d requests: the node that answered is not asked first", len(one.requests()), len(two.requests()))
			}
		})
	}
}

// During an election, a client with only one node waits for the delay that the node asks for, and then retries that node.
func TestWaitsAsTold(t *testing.T) {
	t.Parallel()
	s := serve(t, unavailable, refuse(429, "SlowDownException", "slow", "1"), respond(200, `{}`))
	begun := time.Now()
	if err := newClient(t, s.URL).Post(t.Context(), "/p", nil, nil); err != nil {
		t.Fatal(err)
	}
	if took := time.Since(begun); took < 2*time.Second {
		t.Errorf("two pauses of a second took %s", took)
	}
	asked := s.requests()
	key := asked[0].Header.Get("Idempotency-Key")
	for _, r := range asked {
		if r.Header.Get("Idempotency-Key") != key || len(key) != 36 || r.Header.Get("Authorization") != "Bearer secret" {
			t.Errorf("%v", r.Header)
		}
	}
}

func TestAChangeIsNeverSentTwiceInDoubt(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		first http.HandlerFunc
		says  string
	}{
		"broken connection":       {hangUp, "may have been made"},
		"no Retry-After":          {refuse(503, "X", "who knows", ""), "who knows"},
		"outcome unknown":         {refuse(500, "CommitStateUnknownException", "not known", ""), "not known"},
		"a proxy's word":          {respond(502, "<html>bad\ngateway"), "<html>bad gateway"},
		"a refusal is no failure": {refuse(409, "CommitFailedException", "too late", ""), "too late"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			one, two := serve(t, tc.first), serve(t, respond(200, `{}`))
			err := newClient(t, one.URL, two.URL).Post(t.Context(), "/p", map[string]int{"a": 1}, nil)
			if err == nil || !strings.Contains(err.Error(), tc.says) {
				t.Errorf("got %v", err)
			}
			if len(one.requests()) != 1 || len(two.requests()) != 0 {
				t.Errorf("%d and %d requests", len(one.requests()), len(two.requests()))
			}
		})
	}
	// A retry is safe if the request was not sent, or if the node guarantees that it had no effect.
	one, two := serve(t, unavailable), serve(t, respond(200, `{}`))
	if err := newClient(t, dead(t), one.URL, two.URL).Post(t.Context(), "/p", map[string]int{"a": 1}, nil); err != nil {
		t.Fatal(err)
	}
	if a, b := one.requests()[0].Header, two.requests()[0].Header; a.Get("Idempotency-Key") != b.Get("Idempotency-Key") {
		t.Errorf("%v, %v", a, b)
	}
	if diff := cmp.Diff([]string{`{"a":1}`}, two.bodies); diff != "" {
		t.Error(diff)
	}
}

func TestErrorsAreOneLine(t *testing.T) {
	t.Parallel()
	gone := dead(t)
	for name, tc := range map[string]struct {
		response http.HandlerFunc
		says     string
	}{
		"refusal":      {refuse(404, "NoSuchTableException", "Table does not exist: a.t", ""), "Table does not exist: a.t"},
		"steering":     {refuse(400, "BadRequestException", "a\r\nb\x1b[2J", ""), "a  b [2J"},
		"key":          {refuse(401, "NotAuthorizedException", "Not authorized", ""), "FLOEBERG_KEY"},
		"defect":       {refuse(500, "InternalServerError", "Internal error", ""), "500 InternalServerError from"},
		"no catalog":   {respond(404, "page not found\n"), "does not respond like a catalog: 404 page not found"},
		"elsewhere":    {func(w http.ResponseWriter, r *http.Request) { http.Redirect(w, r, gone, http.StatusTemporaryRedirect) }, "307"},
		"no JSON":      {respond(200, "hello"), "can't be read"},
		"a large page": {respond(404, strings.Repeat("x", 10000)), "…"},
	} {
		var got map[string]any
		err := newClient(t, serve(t, tc.response).URL).Get(t.Context(), "/p", nil, &got)
		if err == nil || !strings.Contains(err.Error(), tc.says) || strings.ContainsAny(err.Error(), "\n\r\x1b") || len(err.Error()) > 500 {
			t.Errorf("%s: %v", name, err)
		}
	}
	two := dead(t)
	err := newClient(t, gone, two).Get(t.Context(), "/p", nil, nil)
	if err == nil || !strings.Contains(err.Error(), gone) || !strings.Contains(err.Error(), two) {
		t.Errorf("it does not say who was asked: %v", err)
	}
}

// After a timeout, the client reports the node's last error, which is more useful than the timeout itself.
func TestTimeout(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := inMemory(t, time.Second)
		if err := c.Get(t.Context(), "/p", nil, nil); err == nil || !strings.Contains(err.Error(), "no response in time") {
			t.Errorf("got %v", err)
		}
		if err := c.Post(t.Context(), "/p", nil, nil); err == nil || !strings.Contains(err.Error(), "may have been made") {
			t.Errorf("got %v", err)
		}
		// The node asks for a retry in a second, which is after the timeout.
		busy := inMemory(t, 900*time.Millisecond, unavailable)
		if err := busy.Get(t.Context(), "/p", nil, nil); err == nil || !strings.Contains(err.Error(), "no leader") {
			t.Errorf("got %v", err)
		}
		// The node reports that it has no leader, and then hangs on the retry.
		for _, method := range []string{http.MethodGet, http.MethodPost} {
			c := inMemory(t, 1500*time.Millisecond, unavailable)
			var err error
			says := []string{"no response in time", "no leader"}
			if method == http.MethodGet {
				err = c.Get(t.Context(), "/p", nil, nil)
			} else {
				err = c.Post(t.Context(), "/p", nil, nil)
				says = append(says, "may have been made")
			}
			for _, what := range says {
				if err == nil || !strings.Contains(err.Error(), what) {
					t.Errorf("%s: %v does not say %q", method, err, what)
				}
			}
		}
	})
}

// inMemory returns a client for virtual time. Its node sends the responses in order, and then hangs.
func inMemory(t *testing.T, timeout time.Duration, responses ...http.HandlerFunc) *client.Client {
	t.Helper()
	c, err := client.New(client.Options{Addresses: []string{"http://127.0.0.1:1"}, Timeout: timeout, Transport: &recorded{responses}})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Close)
	return c
}

type recorded struct{ responses []http.HandlerFunc }

func (n *recorded) RoundTrip(r *http.Request) (*http.Response, error) {
	if len(n.responses) == 0 {
		<-r.Context().Done()
		return nil, r.Context().Err()
	}
	w := httptest.NewRecorder()
	n.responses[0](w, r)
	n.responses = n.responses[1:]
	res := w.Result()
	res.Request = r
	return res, nil
}

func TestAddresses(t *testing.T) {
	t.Parallel()
	for _, bad := range []string{"", "ftp://x", "http://", "http://a?b=c", "http://user:pass@a", "http://a#b", "http://a b"} {
		if _, err := client.New(client.Options{Addresses: []string{bad}}); err == nil || !strings.Contains(err.Error(), "127.0.0.1:8181") {
			t.Errorf("%q: %v", bad, err)
		}
	}
	if _, err := client.New(client.Options{}); err == nil {
		t.Error("no address is enough")
	}
	s := serve(t, respond(200, `{}`))
	for _, good := range []string{s.URL + "/", " " + s.URL, strings.TrimPrefix(s.URL, "http://"), s.URL + "/below/"} {
		if err := newClient(t, good).Get(t.Context(), "/p", nil, nil); err != nil {
			t.Errorf("%q: %v", good, err)
		}
	}
	if last := s.requests()[3].URL.Path; last != "/below/p" {
		t.Errorf("asked for %s", last)
	}
}
