package audit

import (
	"cmp"
	"regexp"
	"strconv"
)

// idForm matches the ids of API keys, of users of identity providers, and of client certificates. Users choose names freely, so a
// name that looks like an id must never be treated as one.
var idForm = regexp.MustCompile(`^(key-[0-9a-f]{16}$|oidc:.+#|cert:[a-z]+:)`)

// isName reports whether a filter's text matches a name. A name that looks like an id never matches.
func isName(text, name string) bool { return text == name && !idForm.MatchString(name) }

// Caller returns the principal's name for display, or the principal's id if there is no name. A name that looks like an id is
// quoted and followed by the real id.
func (r *Record) Caller() string {
	if r.PrincipalName != r.Principal && idForm.MatchString(r.PrincipalName) {
		return strconv.Quote(r.PrincipalName) + " (" + r.Principal + ")"
	}
	return cmp.Or(r.PrincipalName, r.Principal)
}

// matchesCaller reports whether a record is about the query's Caller.
func (q *Query) matchesCaller(r *Record) bool {
	if q.Caller == "" || q.Caller == r.Principal || q.Caller == r.KeyID || isName(q.Caller, r.PrincipalName) {
		return true
	}
	return r.KeyID == "" && q.KeyOwner != "" && q.KeyOwner == r.Principal
}
