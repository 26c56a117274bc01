package audit

import (
	"bytes"
	"regexp"
	"slices"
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
	if len(q.Resource) > 1 { // a single level may be another spelling of a key's name
		oneOf(q.Resource[len(q.Resource)-1])
	}
	return required
}

func (r requiredTexts) missingIn(line []byte) bool {
	for _, texts := range r {
		if !slices.ContainsFunc(texts, func(text []byte) bool { return bytes.Contains(line, text) }) {
			return true
		}
	}
	return false
}
