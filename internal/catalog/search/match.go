package search

import (
	"slices"
	"strings"
)

// The ranks of hits, best first.
const (
	nameIsWord byte = iota + 1
	nameHasWords
	otherPlaces
)

// found is an entry that has all words.
type found struct {
	place
	texts []uint32
}

// find returns the entries that have all words, best first.
func (c content) find(words []string, warehouse string) []found {
	in := make([][]bool, len(words)) // which texts have the word
	for i, word := range words {
		in[i] = make([]bool, len(c.texts))
		for n, m := range c.texts {
			in[i][n] = strings.Contains(fold(m.Text), word)
		}
	}
	var out []found
	for _, e := range c.entries {
		hit, err := parseKey(e.key)
		if err != nil || warehouse != "" && hit.Warehouse != warehouse {
			continue
		}
		if rank := rank(fold(strings.Join(hit.Path(), ".")), e.texts, words, in); rank > 0 {
			out = append(out, found{place{rank, e.key}, e.texts})
		}
	}
	slices.SortStableFunc(out, func(a, b found) int { return a.compare(b.place) })
	return out
}

// rank returns how well an entry fits, or 0 if it lacks a word.
func rank(path string, texts []uint32, words []string, in [][]bool) byte {
	best := nameHasWords
	for i, word := range words {
		switch {
		case strings.HasSuffix("."+path, "."+word):
			best = nameIsWord
		case strings.Contains(path, word):
		case !slices.ContainsFunc(texts, func(n uint32) bool { return in[i][n] }):
			return 0
		case best == nameHasWords:
			best = otherPlaces
		}
	}
	return best
}

// hit returns a found entry with the texts that have a word.
func (c content) hit(f found, words []string) (*Hit, error) {
	hit, err := parseKey(f.key)
	if err != nil {
		return nil, err
	}
	for _, n := range f.texts {
		m := c.texts[n]
		if len(hit.Matches) < maxMatches && slices.ContainsFunc(words, func(word string) bool { return strings.Contains(fold(m.Text), word) }) {
			hit.Matches = append(hit.Matches, m)
		}
	}
	return hit, nil
}
