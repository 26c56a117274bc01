package audit

import (
	"bytes"
	"regexp"
	"slices"
	"strings"
)

// unescaped matches texts that need no escaping in JSON.
var unescaped = regexp.MustCompile(`^[\w .:@#/|+=,-]+$`)

// requiredTexts lets a search reject records without parsing them, because parsing is most of a search's work. Each element is a
// list of alternative texts. The JSON of a matching record contains at least one text from every list.
type requiredTexts [][][]byte

func (q *Query) requiredTexts() (required requiredTexts) {
	oneOf := func(values ...string) {
		var texts [][]byte
		for _, value := range values {
			if !unescaped.MatchString(value) {
				return
			}
			texts = append(texts, []byte(value))
		}
		required = append(required, texts)
	}
	for _, value := range []string{q.RequestID, q.Tenant, q.Action, string(q.Decision)} {
		oneOf(value)
	}
	if q.KeyOwner == "" {
		oneOf(q.Caller)
	} else {
		oneOf(q.Caller, q.KeyOwner)
	}
	// A single level may be another spelling of a key's name, and several may be the parts of an email address in another letter case.
	if len(q.Resource) > 1 && !strings.Contains(strings.Join(q.Resource, "."), "@") {
		oneOf(q.Resource[len(q.Resource)-1])
	}
	return required
}

func (r requiredTexts) missingIn(line []byte) bool {
	for _, texts := range r {
		if !slices.ContainsFunc(texts, func(text []byte) bool { return containsText(line, text) }) {
			return true
		}
	}
	return false
}

// containsText reports whether a line contains a text. An email address may have any letter case.
func containsText(line, text []byte) bool {
	at := bytes.IndexByte(text, '@')
	if at < 0 {
		return bytes.Contains(line, text)
	}
	for start := 0; start+len(text) <= len(line); start++ {
		if line[start+at] == '@' && bytes.EqualFold(line[start:start+len(text)], text) {
			return true
		}
	}
	return false
}
