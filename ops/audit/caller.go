package audit

import (
	"cmp"
	"regexp"
	"strconv"
	"strings"
)

// idForm matches the ids of API keys, of users of identity providers, and of client certificates. Users choose names freely, so a
// name that looks like an id must never be treated as one.
var idForm = regexp.MustCompile(`^(key-[0-9a-f]{16}$|oidc:.+#|cert:[a-z]+:)`)

// isName reports whether a filter's text matches a name. An email address matches in any letter case. A name that looks like an id never matches.
func isName(text, name string) bool {
	isAddress := strings.Contains(text, "@") && len(text) == len(name) // Equal lengths rule out look-alikes, such as the Kelvin sign for "k".
	same := text == name || (isAddress && strings.EqualFold(text, name))
	return same && !idForm.MatchString(name)
}

// Caller returns the principal's name for display, or the principal's id if there is no name. A name that looks like an id is
// quoted and followed by the real id.
func (r *Record) Caller() string {
	if r.PrincipalName != r.Principal && idForm.MatchString(r.PrincipalName) {
		return strconv.Quote(r.PrincipalName) + " (" + r.Principal + ")"
	}
	return cmp.Or(r.PrincipalName, r.Principal)
}

// matchesCaller reports whether the query's Caller made a record's request, or is the user whose logins the request ended.
func (q *Query) matchesCaller(r *Record) bool {
	if q.Caller == "" || q.Caller == r.Principal || q.Caller == r.KeyID || isName(q.Caller, r.PrincipalName) || isName(q.Caller, r.VerifiedName) {
		return true
	}
	if r.Mode == Logins && r.To != nil && r.To.isUser(q.Caller) {
		return true
	}
	return r.KeyID == "" && q.KeyOwner != "" && q.KeyOwner == r.Principal
}
