package engine

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/floeberg/floeberg/internal/base/backoff"
)

const (
	// pageTimeout bounds a request for the state of a query, to which Trino responds within seconds.
	pageTimeout = time.Minute
	// busyRetries is how often in a row a request is repeated while a proxy or the coordinator is busy.
	busyRetries = 30
)

var errBusy = errors.New("it is too busy to respond")

// trinoPage is a response of Trino's client protocol.
type trinoPage struct {
	NextURI string `json:"nextUri"`
	ID      string `json:"id"`
	Error   *struct {
		Name    string `json:"errorName"`
		Message string `json:"message"`
	} `json:"error"`
}

// misreadByTrino describes how Trino would misinterpret a table's name even if it is quoted. It returns "" if the name
// is safe.
func misreadByTrino(t Table) string {
	switch full := strings.Join(t.Namespace, ".") + "." + t.Name; {
	case full != strings.ToLower(full):
		return fmt.Sprintf("reads the name %q as %q", full, strings.ToLower(full))
	case strings.Contains(strings.Join(t.Namespace, ""), "."):
		return "reads a dot in a namespace as the start of another level"
	case strings.ContainsAny(t.Name, "$@"):
		return `reserves "$" and "@" in the names of tables`
	}
	return ""
}

// runOnTrino submits the optimize statement, and polls its result pages until it ends. Trino applies the table's sort
// order without being asked.
func (e *Engine) runOnTrino(ctx context.Context, client *http.Client, t Table) error {
	statement := fmt.Sprintf("ALTER TABLE %s.%s.%s EXECUTE optimize", quote(e.catalog, `"`), quote(strings.Join(t.Namespace, "."), `"`), quote(t.Name, `"`))
	method, path := http.MethodPost, "/v1/statement"
	for busy := 0; ; {
		page, err := e.askTrino(ctx, client, method, path, statement)
		if errors.Is(err, errBusy) && busy < busyRetries && backoff.Sleep(ctx, time.Second) {
			busy++
			continue
		}
		switch {
		case err != nil && method == http.MethodGet:
			cancelling, cancel := context.WithTimeout(context.WithoutCancel(ctx), connectTimeout)
			defer cancel()
			_, _ = e.askTrino(cancelling, client, http.MethodDelete, path, "") // if this fails, Trino abandons the query by itself
			return err
		case err != nil:
			return err
		case page.Error != nil && page.Error.Name == "NOT_SUPPORTED": // Trino 476 returns this for format version 3.
			return fmt.Errorf("this version %w; upgrade Trino, or set --maintenance-engine to Spark; query %s: %s", ErrUnsupported, page.ID, page.Error.Message)
		case page.Error != nil:
			return fmt.Errorf("query %s: %s", page.ID, page.Error.Message)
		case page.NextURI == "":
			return nil
		}
		// Use only the path and query of the next URI, so that the password is never sent to another host.
		next, err := url.Parse(page.NextURI)
		if err != nil {
			return err
		}
		method, path, statement, busy = http.MethodGet, "/"+strings.TrimPrefix(next.RequestURI(), "/"), "", 0
	}
}

func (e *Engine) askTrino(ctx context.Context, client *http.Client, method, path, body string) (*trinoPage, error) {
	ctx, cancel := context.WithTimeout(ctx, pageTimeout)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, method, e.base.String()+path, strings.NewReader(body))
	if err != nil {
		return nil, err
	}
	req.Header.Set("X-Trino-User", e.user)
	req.Header.Set("X-Trino-Source", defaultName)
	if e.sendsSecret() {
		req.SetBasicAuth(e.user, e.Secret)
	}
	res, err := client.Do(req)
	if err != nil {
		return nil, err
	}
	defer res.Body.Close()
	switch res.StatusCode {
	case http.StatusOK:
	case http.StatusTooManyRequests, http.StatusBadGateway, http.StatusServiceUnavailable, http.StatusGatewayTimeout:
		return nil, errBusy
	default:
		return nil, fmt.Errorf("it responded with %s", res.Status)
	}
	page := &trinoPage{}
	if err := json.NewDecoder(io.LimitReader(res.Body, maxResponseBytes)).Decode(page); err != nil || page.ID == "" {
		return nil, errors.New("the response is not from Trino")
	}
	return page, nil
}
