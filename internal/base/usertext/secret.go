package usertext

import "strings"

// NamesSecret reports whether the name of a setting or property suggests that its value is a credential.
func NamesSecret(key string) bool {
	key = strings.ToLower(key)
	for _, part := range []string{"secret", "password", "token", "credential", "account-key", "shared-key", "private-key"} {
		if strings.Contains(key, part) && !strings.HasSuffix(key, "-uri") && !strings.HasSuffix(key, "-enabled") {
			return true
		}
	}
	return false
}
