package authn

import "strings"

// loginPrefix starts every login token.
const loginPrefix = "fbl_"

// MintLoginToken generates a person's token from 256 random bits.
func MintLoginToken() string { return loginPrefix + strings.TrimPrefix(MintKey(), KeyPrefix) }

// IsLoginToken reports whether text has the form of a token from "floeberg login".
func IsLoginToken(text string) bool {
	secret, ok := strings.CutPrefix(text, loginPrefix)
	return ok && LooksMinted(KeyPrefix+secret)
}
