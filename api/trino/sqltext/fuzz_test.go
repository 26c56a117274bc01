package sqltext_test

import (
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/floeberg/floeberg/api/trino/sqltext"
	"github.com/floeberg/floeberg/authz/restriction"
	"github.com/floeberg/floeberg/internal/iceberg"
)

// quoted matches the strings and the quoted names of Trino's grammar.
var quoted = regexp.MustCompile(`'(?:[^']|'')*'|"(?:[^"]|"")*"`)

// tokens returns SQL with a ? for each quoted part, and the texts of these parts.
func tokens(sql string) (code string, texts []string) {
	code = quoted.ReplaceAllStringFunc(sql, func(part string) string {
		texts = append(texts, strings.ReplaceAll(part[1:len(part)-1], part[:1]+part[:1], part[:1]))
		return "?"
	})
	return code, texts
}

// FuzzText checks that names and values arrive unchanged, and never alter the surrounding SQL.
func FuzzText(f *testing.F) {
	for _, seed := range []string{"a", `"`, "'", `x" OR true --`, "') OR ('' = '", `\'`, "%s %[1]d", "/*", "İ😀\n\x00"} {
		f.Add(seed, seed, seed)
	}
	f.Fuzz(func(t *testing.T, name, value, columnType string) {
		if name == "" || strings.HasPrefix(name, "$") || !utf8.ValidString(name) || !utf8.ValidString(value) {
			return
		}
		inJSON := func(text string) []byte {
			raw, _ := json.Marshal(text)
			return raw
		}
		schemas, err := iceberg.ReadSchemaHistory(fmt.Appendf(nil,
			`{"current-schema-id":0,"schemas":[{"type":"struct","schema-id":0,"fields":[{"id":1,"name":%s,"type":"string","required":false}]}]}`, inJSON(name)))
		if err != nil {
			t.Fatal(err)
		}
		r, err := restriction.Parse(new(fmt.Sprintf(`{"type":"eq","term":%s,"value":%s}`, inJSON(name), inJSON(value))), new(fmt.Sprintf(`{%s:"sha-256-global"}`, inJSON(name))))
		if err != nil {
			t.Fatal(err)
		}
		translated, err := sqltext.Translate(restriction.Set{&r}, schemas)
		if err != nil {
			t.Fatal(err)
		}
		if code, texts := tokens(translated.Filters[0]); code != "(? = ?)" || !slices.Equal(texts, []string{name, value}) {
			t.Errorf("filter: %s", translated.Filters[0])
		}
		masks, err := translated.Masks([]sqltext.Column{{Name: strings.ToLower(name), Type: columnType}})
		if err != nil {
			t.Fatal(err)
		}
		if code, texts := tokens(masks[0]); code != "lower(to_hex(sha256(to_utf8(?))))" || !slices.Equal(texts, []string{name}) {
			t.Errorf("mask: %s", masks[0])
		}
	})
}
