package ui

import (
	"context"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"time"

	"github.com/a-h/templ"
)

const (
	resultCookie   = "floeberg_result"
	resultLifetime = 10 * time.Minute
)

// changeResult is a page that confirms a change with texts that no later read of the API could give, such as its warnings.
type changeResult struct {
	r        *request
	Done     string
	Warnings []string
	// Next is the page on which the user continues.
	Next string
}

// warningsPage confirms a change about which the API may have warned. After a POST, the browser reaches the page by a redirect.
func warningsPage(r *request, done string, warnings []string, next string) templ.Component {
	return &changeResult{r, done, warnings, next}
}

// Render implements templ.Component.
func (c *changeResult) Render(ctx context.Context, w io.Writer) error {
	return changeResultPage(c).Render(ctx, w)
}

// redirectResult takes the return values of a handler, and replaces a changeResult by a redirect to it. The texts travel in a cookie, because a
// link from a stranger could put any text into a URL. If they are too long for a cookie, the page stays.
func (r *request) redirectResult(page templ.Component, err error) (templ.Component, error) {
	result, ok := page.(*changeResult)
	if !ok || err != nil {
		return page, err
	}
	data, _ := json.Marshal(result) // strings can always be encoded
	cookie := newCookie(r.Request, resultCookie, base64.RawURLEncoding.EncodeToString(data), homePath)
	next, err := url.Parse(result.Next)
	if err != nil || len(cookie.Value) > maxCookie {
		return page, nil //nolint:nilerr // the change was made, and the page says so
	}
	cookie.MaxAge = int(resultLifetime.Seconds())
	r.header.Add("Set-Cookie", cookie.String())
	query := next.Query()
	query.Set("result", resultDigest(cookie))
	next.RawQuery = query.Encode()
	return nil, redirect(next.String())
}

func resultDigest(cookie *http.Cookie) string {
	return fmt.Sprintf("%.6x", sha256.Sum256([]byte(cookie.Value)))
}

// redirectedResult returns the result that the page's URL refers to. It returns nil if there is none, or if its cookie is gone.
func (r *request) redirectedResult() *changeResult {
	cookie, err := r.Cookie(resultCookie)
	if err != nil || r.FormValue("result") != resultDigest(cookie) {
		return nil
	}
	result := &changeResult{r: r}
	data, err := base64.RawURLEncoding.DecodeString(cookie.Value)
	if err != nil || json.Unmarshal(data, result) != nil {
		return nil
	}
	result.Next = pageOf(result.Next)
	return result
}
