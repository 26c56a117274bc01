package config

import (
	"errors"
	"fmt"
	"regexp"
	"strings"
)

// parseGroups parses a comma-separated list of NAME=GROUP.
func parseGroups(field func(*Config) *map[string][]string, example string) func(*Config, string) error {
	return func(c *Config, value string) error {
		out := make(map[string][]string)
		before := ""
		for _, item := range splitQuoted(value) {
			// An LDAP name such as CN=Crew,DC=example needs quotes. Without them, each of its parts would be read as a separate NAME=GROUP item.
			if ldapStart.MatchString(before) && ldapNext.MatchString(item) {
				return errors.New(`expected double quotes around a name with commas, such as "CN=Crew,DC=example"=reader`)
			}
			before = item
			// Split at the last "=", because a name may contain any character, including "=". For example, Keycloak's group names are paths.
			at := strings.LastIndexByte(item, '=')
			if at >= 1 && strings.Contains(item[at+1:], " ") {
				return fmt.Errorf(`expected NAME=GROUP without spaces around "=" or in GROUP, such as %s`, example)
			}
			if at < 1 || at == len(item)-1 || oneWord(item[at+1:]) != nil {
				return fmt.Errorf("expected NAME=GROUP, such as %s", example)
			}
			name, group := item[:at], item[at+1:]
			out[name] = append(out[name], group)
		}
		*field(c) = out
		return nil
	}
}

var (
	ldapStart = regexp.MustCompile(`^(?i)(cn|ou)=[^=]*$`)
	ldapNext  = regexp.MustCompile(`^(?i)(cn|ou|dc|o)=`)
	// listItem matches an item of a list: an optional part in double quotes, and then the rest up to the next comma.
	listItem = regexp.MustCompile(`\s*(?:"((?:[^"]|"")*)")?([^,]*),?`)
)

// splitQuoted is splitList for items that may begin with a part in double quotes. That part can
// have commas, and a quote in it is doubled.
func splitQuoted(value string) []string {
	var items []string
	for _, parts := range listItem.FindAllStringSubmatch(value, -1) {
		if item := strings.TrimSpace(strings.ReplaceAll(parts[1], `""`, `"`) + parts[2]); item != "" {
			items = append(items, item)
		}
	}
	return items
}

// quoteItem quotes an item if necessary, so that splitQuoted reads it back unchanged.
func quoteItem(item string) string {
	if !strings.ContainsAny(item, `,"`) {
		return item
	}
	return `"` + strings.ReplaceAll(item, `"`, `""`) + `"`
}
