//go:build ruleguard

// Package gorules has the ruleguard rules that `make lint` applies to new and changed lines.
package gorules

import "github.com/quasilyte/go-ruleguard/dsl"

func mixedConditions(m dsl.Matcher) {
	m.Match(`$_ && $_ || $_`, `$_ || $_ && $_`).
		Report("&& inside || without parentheses: give the condition a name")
}

// The header of an if statement may only declare or assign variables.
func effectInIfHeader(m dsl.Matcher) {
	m.Match(
		`if $init; $_ { $*_ }`,
		`if $init; $_ { $*_ } else { $*_ }`,
		`if $init; $_ { $*_ } else if $*_ { $*_ }`,
		`if $init; $_ { $*_ } else if $*_ { $*_ } else { $*_ }`,
	).
		Where(!m["init"].Text.Matches(`^\w+(, \w+)* :?=\s`)).
		Report("this if header sets a field, counts or calls: put that on a line of its own")
}

// cmp.Or evaluates all its arguments, so a later step also runs after an error.
func stepAfterError(m dsl.Matcher) {
	m.Match(`cmp.Or($_, $*_, $_($*_), $*_)`, `cmp.Or[error]($_, $*_, $_($*_), $*_)`).
		Where(m["$$"].Type.Is("error")).
		Report("cmp.Or makes this call after an error too: write if err != nil")
}
