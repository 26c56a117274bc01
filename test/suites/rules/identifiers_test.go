package rules

import (
	"go/scanner"
	"go/token"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// retiredWords lists the words that identifiers must not contain. It maps each word to the standard terms to use instead.
var retiredWords = map[string]string{
	"answer":       "response, handle or idempotency record",
	"authorities":  "CAs",
	"authority":    "CA",
	"belonging":    "cluster identity",
	"dormant":      "inapplicable",
	"doubt":        "skip error or unverified",
	"evidence":     "read set",
	"fate":         "outcome",
	"figure":       "stats or gauges",
	"floor":        "minimum",
	"gravest":      "most severe",
	"greeter":      "client",
	"handout":      "credential audit",
	"introduction": "handshake",
	"judge":        "authorizer",
	"keeper":       "key wrapper or scheduler",
	"lineage":      "schema history or term history",
	"mend":         "fix",
	"mistake":      "error",
	"moment":       "point in time",
	"obstacle":     "error",
	"patience":     "timeout",
	"program":      "binary or version",
	"proof":        "auth method, session or read index",
	"proven":       "confirmed",
	"question":     "request or prompt",
	"remains":      "tombstone",
	"rights":       "permissions",
	"ruling":       "decision",
	"sighting":     "object version",
	"survey":       "scan, listing or poll",
	"turn":         "lock",
	"upkeep":       "maintenance",
	"verdict":      "result",
	"whereabouts":  "last name",
	"witness":      "divergence detector",
}

// releasedIdentifiers may contain retired words, because these identifiers are part of the released Go API.
var releasedIdentifiers = []string{"MaxAnswer", "ReadAnswer", "Obstacle", "PolicyVerdict", "UsageFigures", "Verdict", "ProvenTo"}

// standardUses matches identifiers in which a retired word is allowed, because the word is a standard term of Iceberg, mathematics, URLs or
// X.509.
var standardUses = regexp.MustCompile(`(?i:rowLineage)|^(floorDiv|Floor|urlAuthority|AuthorityKeyId|UnknownAuthorityError)$`)

var camelCaseWord = regexp.MustCompile(`[A-Z]?[a-z]+`)

// TestIdentifiersUseStandardTerms keeps private words out of the names in the product's source.
func TestIdentifiersUseStandardTerms(t *testing.T) {
	t.Parallel()
	checked := map[string]bool{}
	sources(t, func(file, source string) {
		var s scanner.Scanner
		s.Init(token.NewFileSet().AddFile("", -1, len(source)), []byte(source), nil, 0)
		for _, kind, name := s.Scan(); kind != token.EOF; _, kind, name = s.Scan() {
			if kind != token.IDENT || checked[name] {
				continue
			}
			checked[name] = true
			if term := standardTermFor(name); term != "" {
				t.Errorf("%s has the identifier %s: use the term %s", file, name, term)
			}
		}
	})
}

// standardTermFor returns the replacement for a retired word in an identifier, or "" if there is no such word.
func standardTermFor(identifier string) string {
	if slices.Contains(releasedIdentifiers, identifier) || standardUses.MatchString(identifier) {
		return ""
	}
	for _, word := range camelCaseWord.FindAllString(identifier, -1) {
		for _, ending := range []string{"", "s", "ed", "ing"} {
			stem := strings.TrimSuffix(strings.ToLower(word), ending)
			if term, ok := retiredWords[stem]; ok {
				return term
			}
		}
	}
	return ""
}
