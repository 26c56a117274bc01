package authz

import "strings"

// A person at an identity provider has two ids, one for each of these prefixes. An id consists of the prefix, the issuer, "#", and
// then the subject or the name.
const (
	// SubjectPrefix starts the id of a principal.
	SubjectPrefix = "oidc:"
	// NamePrefix starts an id that identifies a user by verified name, as grants do. No principal has such an id.
	NamePrefix = "name:"
)

// NameID returns the id of a verified name at an issuer.
func NameID(issuer, name string) string { return NamePrefix + issuer + "#" + FoldName(name) }

// SplitID splits an id into the issuer and the subject or name. The result ok is false if the id lacks the given prefix or the "#".
func SplitID(id, prefix string) (issuer, rest string, ok bool) {
	if id, ok = strings.CutPrefix(id, prefix); !ok {
		return "", "", false
	}
	return strings.Cut(id, "#")
}

// FoldName converts a name to lower case. It converts only ASCII letters, because Unicode's rules would turn a look-alike such as the Kelvin
// sign into "k".
func FoldName(name string) string {
	folded := []byte(name)
	for i, b := range folded {
		if 'A' <= b && b <= 'Z' {
			folded[i] = b - 'A' + 'a'
		}
	}
	return string(folded)
}

// IsPersonName reports whether a text has the form of a verified name: an email address, or any text if --oidc-name-claim is set.
func IsPersonName(text, nameClaim string) bool { return nameClaim != "" || strings.Contains(text, "@") }

// NameID returns the id of the principal's verified name, or "" if it has none.
func (p *Principal) NameID() string {
	issuer, _, ok := SplitID(p.ID, SubjectPrefix)
	if !ok || p.VerifiedName == "" {
		return ""
	}
	return NameID(issuer, p.VerifiedName)
}
