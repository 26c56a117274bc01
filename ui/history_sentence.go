package ui

import (
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/api/management"
)

// maxPhrases limits the parts of a commit that its sentence names.
const maxPhrases = 3

// operationVerbs has the operations whose summary only has technical details.
var operationVerbs = map[string]string{
	"create": "created", "register": "registered", "unregister": "unregistered", "rebuild": "rebuilt", "drop": "dropped",
	"undrop": "restored", "undo": "undid changes of", "label": "changed the labels of",
}

// wording rewrites a part of a change's summary. The preposition leads to the name of the object.
type wording struct {
	pattern             *regexp.Regexp
	phrase, preposition string
}

var wordings = sync.OnceValue(func() (all []wording) {
	for _, w := range [][3]string{
		{`\w+ \+(\d+) rows`, "added $1 rows", "to"},
		{`\w+ -(\d+) rows`, "deleted $1 rows", "from"},
		{`\w+ \+(\d+) rows -(\d+) rows`, "replaced $2 rows with $1 rows", "in"},
		// The number of deletes can differ from the number of deleted rows.
		{`\w+, (\d+ \w+ deletes.*)`, "deleted rows ($1)", "from"},
		{`\w+ ([+-]\d+ rows.*)`, "changed rows ($1)", "in"},
		{`append`, "added rows", "to"},
		{`delete`, "deleted rows", "from"},
		{`overwrite|snapshot`, "changed rows", "in"},
		{`files rewritten \(compact\w*\)`, "compacted files", "of"},
		{`files rewritten \(.*\)`, "rewrote files", "of"},
		{`snapshots expired: (\d+)`, "expired $1 snapshots", "of"},
		{`schema \d+ \(\+([^,]+)\)`, "added the column $1", "to"},
		{`schema \d+ \(-([^,]+)\)`, "dropped the column $1", "from"},
		{`schema \d+ \(~([^,]+)\)`, "changed the column $1", "of"},
		{`schema \d+(.*)`, "changed the schema$1", "of"},
		{`partition spec \d+`, "changed the partitioning", "of"},
		{`sort order \d+`, "changed the sort order", "of"},
		{`format version (\d+)`, "set format version $1", "on"},
		{`version \d+`, "changed the definition", "of"},
		{`location .*`, "changed the location", "of"},
		{`(set|unset) (.*)`, "$1 $2", "on"},
		{`branch main at snapshot .*`, "changed the current snapshot", "of"},
		{`(branch|tag) (.*) at snapshot .*`, "set the $1 $2", "on"},
		{`no (branch|tag) (.*)`, "removed the $1 $2", "from"},
		{`(partition-)?statistics of .*`, "updated the statistics", "of"},
	} {
		all = append(all, wording{regexp.MustCompile(`^(?:` + w[0] + `)$`), w[1], w[2]})
	}
	return all
})

var countInPhrase = regexp.MustCompile(`\b\d{1,18} (row|snapshot|\w+ delete)s\b`)

// predicateOf returns the words between the author of a change and the name of its object, such as "added 1,200 rows to".
// It uses only the summary, from which the API has removed the counts that the user may not see.
func predicateOf(c *management.Change) string {
	switch verb := operationVerbs[c.Operation]; {
	case c.Operation == "rename":
		return "renamed the " + c.Kind + " " + clipped(client.Name(c.From).String()) + " to"
	case c.Operation == "drop" && c.Summary == "with purge":
		return "dropped and purged the " + c.Kind
	case verb != "":
		return verb + " the " + c.Kind
	case c.Summary == "":
		return "changed the " + c.Kind
	}
	parts := strings.Split(c.Summary, "; ")
	if len(parts) == 1 {
		phrase, preposition := phraseOf(parts[0])
		return phrase + " " + preposition
	}
	var phrases []string
	for _, part := range parts[:min(len(parts), maxPhrases)] {
		phrase, _ := phraseOf(part)
		phrases = append(phrases, phrase)
	}
	if len(parts) > maxPhrases {
		phrases = append(phrases, "made "+counted(len(parts)-maxPhrases, "more change"))
	}
	last := len(phrases) - 1
	return strings.Join(phrases[:last], ", ") + " and " + phrases[last] + " in"
}

func phraseOf(part string) (phrase, preposition string) {
	i := slices.IndexFunc(wordings(), func(w wording) bool { return w.pattern.MatchString(part) })
	if i < 0 {
		return "made a change (" + shortened(part) + ")", "to"
	}
	w := wordings()[i]
	return shortened(countInPhrase.ReplaceAllStringFunc(w.pattern.ReplaceAllString(part, w.phrase), func(count string) string {
		digits, nouns, _ := strings.Cut(count, " ")
		n, _ := strconv.ParseUint(digits, 10, 64) // the pattern allows only a number
		return counted(n, strings.TrimSuffix(nouns, "s"))
	})), w.preposition
}

// rowsAfter returns the number of rows after a change, or "" if it has none.
func rowsAfter(c *management.Change) string {
	switch {
	case c.Rows == nil:
		return ""
	case c.Rows.Exact:
		return grouped(uint64(c.Rows.Count))
	}
	return "about " + grouped(uint64(c.Rows.Count))
}
