package ui

import (
	"context"
	"crypto/sha256"
	"fmt"
	"net/http"
	"net/url"
	"strings"

	"github.com/google/uuid"
)

const (
	// formField is the hidden field with the id of a form.
	formField = "form"
	// secretField is the only field with a secret. No page contains its value.
	secretField = "secret_access_key"
	// shownSuffix ends the name of a hidden field with the value that another field had when the form was shown.
	shownSuffix = "_shown"
)

// submission is a submitted form, and what has become of its changes.
type submission struct {
	fields url.Values
	// id is uuid.Nil if the form has none. digest identifies the form together with its address and its input.
	id, digest uuid.UUID
	// changes counts the changes that the handler has sent to the API. lastKey is the Idempotency-Key of the last one.
	changes int
	lastKey string
	// made is true once the API has made a change. unknown is true if an error leaves open whether the form has had its effect.
	made, unknown bool
}

type submissionKey struct{}

// withSubmission returns a copy of a POST request that has a submission in its context. The copy is not cancelled when the browser drops the
// request, as it does at a second click. It lacks the parameter "done", which is about an earlier change.
func withSubmission(r *http.Request) *http.Request {
	s := &submission{fields: r.PostForm}
	r = r.Clone(context.WithValue(context.WithoutCancel(r.Context()), submissionKey{}, s))
	query := r.URL.Query()
	query.Del("done")
	r.Form.Del("done")
	r.URL.RawQuery = query.Encode()
	if id, err := uuid.Parse(r.PostFormValue(formField)); err == nil {
		s.id, s.digest = id, deriveID(id, r.URL.RequestURI()+"\n"+r.PostForm.Encode())
	}
	return r
}

// submissionOf returns nil unless the request is a POST.
func submissionOf(ctx context.Context) *submission {
	s, _ := ctx.Value(submissionKey{}).(*submission)
	return s
}

func deriveID(from uuid.UUID, text string) uuid.UUID {
	const version = 8 // a UUID with a custom hash
	return uuid.NewHash(sha256.New(), from, []byte(text), version)
}

// key returns the Idempotency-Key of one of the form's changes, counted from 0. Each node derives the same keys for a repeat of the form.
func (s *submission) key(change int) uuid.UUID { return deriveID(s.digest, fmt.Sprint(change)) }

// nextKey returns the Idempotency-Key for the handler's next change.
func (s *submission) nextKey() uuid.UUID {
	key := s.key(s.changes)
	s.changes, s.lastKey = s.changes+1, key.String()
	return key
}

// stepKey returns the Idempotency-Key for a change of the named object that does not complete the form. Such a change must not get the
// form's own key, or a repeat would report a half-made form as made.
func (r *request) stepKey(object string) uuid.UUID {
	if s := submissionOf(r.Context()); s.id != uuid.Nil {
		return deriveID(s.digest, "step "+object)
	}
	return uuid.New()
}

// recordStatus records the status of an API request, if that request is one of the form's changes. Only 500 means an unknown outcome.
func (s *submission) recordStatus(r *http.Request, status int) {
	if key := r.Header.Get("Idempotency-Key"); key != "" && key == s.lastKey {
		s.made, s.unknown = s.made || status < http.StatusMultipleChoices, status == http.StatusInternalServerError
	}
}

// nextFormID returns the id for a form on the page. It is a new UUIDv7, which contains its creation time. But if the submitted form may have had its
// effect, the id stays, so that the user can safely send the form again.
func nextFormID(ctx context.Context) string {
	if s := submissionOf(ctx); s != nil && s.unknown {
		return s.id.String()
	}
	return uuid.Must(uuid.NewV7()).String()
}

// entered returns the value for a field: the user's input after a POST, and otherwise the stored value. A field that has @shown and that the
// user did not change also gets the stored value, because somebody else may have changed that.
func entered(ctx context.Context, name, stored string) string {
	if s := submissionOf(ctx); s != nil && s.fields.Has(name) && !s.isUnchanged(name) {
		return s.value(name)
	}
	return stored
}

// ticked is like entered for a checkbox, which browsers send only if it is ticked.
func ticked(ctx context.Context, name string, stored bool) bool {
	if s := submissionOf(ctx); s != nil && !s.isUnchanged(name) {
		return s.value(name) != ""
	}
	return stored
}

// checkboxValue returns the value that a browser submits for a checkbox.
func checkboxValue(checked bool) string {
	if checked {
		return "yes"
	}
	return ""
}

// value returns a submitted value. Browsers send each line break as \r\n.
func (s *submission) value(name string) string { return unixLines(s.fields.Get(name)) }

func unixLines(text string) string {
	return strings.NewReplacer("\r\n", "\n", "\r", "\n").Replace(text)
}

// isUnchanged reports whether a field that has @shown still has the value that the form showed.
func (s *submission) isUnchanged(name string) bool {
	return s.fields.Has(name+shownSuffix) && s.value(name) == s.value(name+shownSuffix)
}

// edited reports whether the user has changed a field that has @shown. It returns an error if somebody else has meanwhile stored a third value.
func (r *request) edited(name, label, stored string) (bool, error) {
	s := submissionOf(r.Context())
	value, before, stored := s.value(name), s.value(name+shownSuffix), unixLines(stored)
	if value != before && stored != before && stored != value && s.fields.Has(name+shownSuffix) {
		const conflict = "Nothing was saved, because somebody else has changed “%s” to “%s”. To replace that, save again."
		return true, inputError(fmt.Sprintf(conflict, label, clipped(stored)))
	}
	return value != before, nil
}

// inputError is the console's own reason to refuse a form, in whole sentences.
type inputError string

func (e inputError) Error() string { return string(e) }
