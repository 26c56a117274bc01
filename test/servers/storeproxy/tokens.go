package storeproxy

import (
	"bytes"
	"io"
	"net/http"
	"regexp"
	"strconv"
	"sync"
	"time"
)

// tokens are the session tokens that a store's Security Token Service issued through the proxy.
type tokens struct {
	mu   sync.Mutex
	life time.Duration
	ends map[string]time.Time
}

// Expire gives new temporary credentials a shorter lifetime than stores allow. The proxy rewrites the expiry in the
// response of the store's Security Token Service, and refuses requests with expired credentials.
func (p *Proxy) Expire(life time.Duration) {
	p.tokens.mu.Lock()
	defer p.tokens.mu.Unlock()
	p.tokens.life, p.tokens.ends = life, map[string]time.Time{}
}

// Expired returns how many credentials have expired.
func (p *Proxy) Expired() int {
	p.tokens.mu.Lock()
	defer p.tokens.mu.Unlock()
	n := 0
	for _, end := range p.tokens.ends {
		if time.Now().After(end) {
			n++
		}
	}
	return n
}

func (t *tokens) expired(r *http.Request) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	end, ok := t.ends[r.Header.Get("X-Amz-Security-Token")]
	return ok && time.Now().After(end)
}

var (
	issuedToken = regexp.MustCompile(`<SessionToken>([^<]+)</SessionToken>`)
	issuedEnd   = regexp.MustCompile(`<Expiration>[^<]+</Expiration>`)
)

// shorten changes the expiry of the credentials in a response.
func (t *tokens) shorten(r *http.Request, response *http.Response) error {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.life == 0 || r.Method != http.MethodPost || r.URL.Path != "/" {
		return nil
	}
	body, err := io.ReadAll(response.Body)
	if err != nil {
		return err
	}
	if token := issuedToken.FindSubmatch(body); token != nil {
		end := time.Now().Add(t.life)
		t.ends[string(token[1])] = end
		body = issuedEnd.ReplaceAll(body, []byte("<Expiration>"+end.UTC().Format(time.RFC3339Nano)+"</Expiration>"))
	}
	response.Header.Set("Content-Length", strconv.Itoa(len(body)))
	response.Body = io.NopCloser(bytes.NewReader(body))
	return nil
}
