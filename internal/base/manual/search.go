package manual

import (
	"cmp"
	"slices"
	"strings"
)

// Hit is a section that a search has found.
type Hit struct {
	Page    *Page
	Section Section
	// Excerpt is a short piece of the section's text, without Markdown.
	Excerpt string

	rank [4]int // higher is better, and the first number counts most
}

// Reference returns PAGE#SECTION.
func (h *Hit) Reference() string { return h.Page.Name + "#" + h.Section.Anchor }

// Search finds the sections that have all words of a query, in any case, and also as parts of longer words. A section ends at its first subsection.
// Search returns the best hits up to a limit, and the number of all hits. Hits in headings come first, and then those with the words in the typed order.
func (m *Manual) Search(query string, limit int) (hits []Hit, total int) {
	words := strings.Fields(strings.ToLower(query))
	if len(words) == 0 {
		return nil, 0
	}
	phrase := strings.Join(words, " ")
	slices.Sort(words)
	words = slices.Compact(words)
	for _, page := range m.Pages() {
		for _, section := range page.Sections() {
			if rank, found := section.rank(words, phrase); found {
				hits = append(hits, Hit{Page: page, Section: section, rank: rank})
			}
		}
	}
	slices.SortStableFunc(hits, func(a, b Hit) int { return slices.Compare(b.rank[:], a.rank[:]) })
	total, hits = len(hits), hits[:min(len(hits), limit)]
	for i := range hits {
		hits[i].Excerpt = excerpt(hits[i].Section.lines, words, phrase)
	}
	return hits, total
}

// rank reports whether the section has all words, and how well it matches them.
func (s *Section) rank(words []string, phrase string) (rank [4]int, found bool) {
	text := strings.ToLower(s.Title + "\n" + strings.Join(s.lines, "\n"))
	rarest := len(text)
	for _, word := range words {
		if rarest = min(rarest, strings.Count(text, word)); rarest == 0 {
			return rank, false
		}
	}
	inHeading, phrases := countWords(s.Title, words), strings.Count(text, phrase)
	var class int
	switch {
	case inHeading == len(words) && s.Level == 1:
		class = 3
	case inHeading == len(words):
		class = 2
	case phrases > 0:
		class = 1
	}
	return [...]int{class, inHeading, phrases, rarest}, true
}

// countWords returns how many of the words a text has.
func countWords(text string, words []string) (n int) {
	text = strings.ToLower(text)
	for _, word := range words {
		if strings.Contains(text, word) {
			n++
		}
	}
	return n
}

// excerpt returns the first line that matches best, cut to the part around its first match.
func excerpt(lines, words []string, phrase string) string {
	const before, width = 4, 100 // words, bytes
	if len(lines) == 0 {
		return ""
	}
	score := func(line string) int { return countWords(line, words) + countWords(line, []string{phrase}) }
	all := strings.Fields(slices.MaxFunc(lines, func(a, b string) int { return cmp.Compare(score(a), score(b)) }))
	first := slices.IndexFunc(all, func(word string) bool { return countWords(word, words) > 0 })
	var text string
	if first > before && len(strings.Join(all[:first+1], " ")) > width/2 {
		text, all = "… ", all[first-before:]
	}
	for _, word := range all {
		if len(text) > width {
			return text + "…"
		}
		text += word + " "
	}
	return strings.TrimSpace(text)
}
