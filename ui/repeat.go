package ui

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/a-h/templ"
	"github.com/google/uuid"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/api/management"
)

// redirectLifetime is how long a node remembers the redirect of a successful form, for a second click. It is short, because the redirect
// reports a success that a later change may have taken back.
const redirectLifetime = 10 * time.Second

const (
	noQuorumText = "The form was not processed, because this node gets no response from its cluster. The cluster may have no quorum."
	unknownText  = "The cluster has not confirmed the change, so it is not known whether it was made."
	repeatedText = "This form was sent before, and its change was made. Nothing was changed a second time. To repeat the change, open the form again."
)

// handler returns a page, or an error such as a redirect.
type handler = func(*request) (templ.Component, error)

// attempt is a form that this node processes, or has just processed.
type attempt struct {
	ended chan struct{}
	// to and cookies are the response. They are set before ended is closed, and only if the form has made its change.
	to      redirect
	cookies []string
}

// submit handles a POST. A repeat of a form that reaches the same node waits for the first attempt, and gets the same redirect.
func (c *console) submit(r *request, handle handler) (templ.Component, error) {
	s := submissionOf(r.Context())
	if s.id == uuid.Nil {
		return r.redirectResult(handle(r))
	}
	key, mine := deriveID(s.digest, signInDigest(r.Request)), &attempt{ended: make(chan struct{})}
	for {
		stored, isRepeat := c.attempts.LoadOrStore(key, mine)
		if !isRepeat {
			break
		}
		first := stored.(*attempt)
		<-first.ended
		if first.to != "" {
			r.header["Set-Cookie"] = slices.Clone(first.cookies)
			return nil, first.to
		}
	}
	defer func() {
		if mine.to == "" {
			c.attempts.Delete(key)
		} else {
			time.AfterFunc(redirectLifetime, func() { c.attempts.Delete(key) })
		}
		close(mine.ended)
	}()
	page, err := r.redirectResult(r.actOnce(s, handle))
	if s.made && errors.As(err, &mine.to) {
		mine.cookies = slices.Clone(r.header["Set-Cookie"])
	}
	return page, err
}

// actOnce calls the handler unless the form has already made its change, through any node. Idempotency-Keys alone would prevent a second
// change, but most handlers read first, and would fail on the result of their own change.
func (r *request) actOnce(s *submission, handle handler) (templ.Component, error) {
	applied, err := r.hasApplied(s)
	switch {
	case applied:
		return warningsPage(r, repeatedText, nil, r.pageAbove()), nil
	case err != nil && statusOf(err) >= http.StatusInternalServerError:
		s.unknown = true
		return nil, &client.Error{Status: http.StatusServiceUnavailable, Message: noQuorumText}
	}
	page, err := handle(r)
	failed := err != nil && !errors.As(err, new(redirect))
	switch {
	case s.unknown: // The error page sends the same fields again. The handler's own form could have other hidden fields, and so other keys.
		return nil, &client.Error{Status: http.StatusInternalServerError, Message: unknownText, RequestID: r.header.Get("X-Request-Id")}
	case s.made && failed: // only a read for the next page has failed
		return warningsPage(r, "The change was made.", nil, r.pageAbove()), nil
	case s.made:
		return page, err
	}
	if applied, _ := r.hasApplied(s); applied { // Another node was faster. After an error, the handler's result stands.
		return warningsPage(r, repeatedText, nil, r.pageAbove()), nil
	}
	return page, err
}

// hasApplied reports whether the API has made the form's change. It fails soon if the cluster has no quorum.
func (r *request) hasApplied(s *submission) (bool, error) {
	ctx, cancel := context.WithTimeout(r.Context(), leaderTimeout)
	defer cancel()
	found, err := client.Call(ctx, r.api, management.OpShowIdempotencyKey.At(s.key(0).String()))
	return err == nil && found.Applied, err
}

// pageAbove returns a page near the form that still exists after the form's object was renamed or dropped.
func (r *request) pageAbove() string {
	if at := r.here(); strings.HasPrefix(r.URL.Path, catalogPath) && len(at.name) > 0 {
		return r.linkAbove(at)
	}
	for _, page := range r.navigation() {
		if page.current {
			return page.link
		}
	}
	return homePath
}
