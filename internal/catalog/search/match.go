package search

import (
	"slices"
	"strings"
)

// The ranks of hits, best first.
const (
	nameIsWord byte = iota + 1
	nameHasWords
	textsHaveWords
	identityHasWord
)

// catalogPrefix begins a table's name in a query, if the engine has the settings of "floeberg connect".
const catalogPrefix = "floeberg."

// wordsOf returns the folded words of a query. It removes the punctuation around a word, such as that of the label "tier: gold"
// or of the Python tuple ("shop", "orders").
func wordsOf(query string) []string {
	words := strings.Fields(fold(query))
	for i, word := range words {
		if bare := strings.Trim(word, "(),:;"); bare != "" {
			words[i] = bare
		}
	}
	return words
}

// pathHas reports whether the entry's path contains a word. A word with catalogPrefix also matches the beginning of the path.
func (e *entry) pathHas(word string) bool {
	name, qualified := strings.CutPrefix(word, catalogPrefix)
	return strings.Contains(e.path, word) || (qualified && name != "" && strings.HasPrefix(e.path, name))
}

// found is an entry that contains all words of the query.
type found struct {
	place
	entry *entry
}

// find returns the entries that have all words, best first.
func (c content) find(words []string) []found {
	in := make([]uint8, len(c.texts)) // bit i is set if the text has word i; maxWords is 8
	for n, m := range c.texts {
		for i, word := range words {
			if strings.Contains(m.folded, word) {
				in[n] |= 1 << i
			}
		}
	}
	var out []found
	for i := range c.entries {
		e := &c.entries[i]
		if rank := c.rank(e, words, in); rank > 0 {
			out = append(out, found{place{rank, e.key}, e})
		}
	}
	slices.SortFunc(out, func(a, b found) int { return a.compare(b.place) })
	return out
}

// rank returns how well an entry matches the words of a query; a lower rank is better. If the entry lacks one of the words, rank returns 0.
func (c content) rank(e *entry, words []string, in []uint8) byte {
	path, worst, exact := e.path, nameHasWords, false
	for i, word := range words {
		switch {
		case e.pathHas(word):
			exact = exact || path == word || path == strings.TrimPrefix(word, catalogPrefix) || strings.HasSuffix(path, "."+word)
		case slices.ContainsFunc(e.texts, func(n uint32) bool { return in[n]&(1<<i) != 0 }):
			worst = max(worst, textsHaveWords)
		case c.identityPlace(e, word) != "":
			worst = identityHasWord
		default:
			return 0
		}
	}
	if exact {
		return nameIsWord
	}
	return worst
}

// addMatches adds to a hit the texts that contain a word of the query. It adds the location or the UUID only for a word that matches
// no other text, because a location usually repeats the name.
func (c content) addMatches(hit *Hit, e *entry, words []string) {
	missing := slices.DeleteFunc(slices.Clone(words), e.pathHas)
	var first, more []Match // first has a match for each word, so that the limit cuts the others
	for _, n := range e.texts {
		m := c.texts[n].Match
		has := hasWord(m.Text)
		if !slices.ContainsFunc(words, has) {
			continue
		}
		if m.Place == InComment {
			m.Text = excerpt(m.Text, words)
		}
		if slices.ContainsFunc(missing, has) {
			first, missing = append(first, m), slices.DeleteFunc(missing, has)
		} else if len(more) < maxMatches {
			more = append(more, m)
		}
	}
	for _, word := range missing {
		if m, ok := c.matchIdentity(e, hit.Name, word); ok && !slices.Contains(first, m) {
			first = append(first, m)
		}
	}
	hit.Matches = slices.Concat(first, more)
	hit.Matches = hit.Matches[:min(len(hit.Matches), maxMatches)]
}

// hasWord returns a function that reports whether a text has a word of the query.
func hasWord(text string) func(word string) bool {
	folded := fold(text)
	return func(word string) bool { return strings.Contains(folded, word) }
}

// excerpt cuts a long comment to the part around its first match with a word of the query.
func excerpt(comment string, words []string) string {
	const before, length = 4, 16 // words
	all := strings.Fields(comment)
	if len(all) <= length {
		return comment
	}
	at := slices.IndexFunc(all, func(text string) bool { return slices.ContainsFunc(words, hasWord(text)) })
	start := min(max(at-before, 0), len(all)-length)
	text := strings.Join(all[start:start+length], " ")
	if start > 0 {
		text = "… " + text
	}
	if start+length < len(all) {
		text += " …"
	}
	return text
}
