package search

import (
	"encoding/hex"
	"strings"

	"github.com/google/uuid"
)

// identity is the UUID and the location of an entry. Both are unique, so as texts they would triple the memory of the
// index. But most locations have the form FOLDER/NAME-RANDOM, and many entries share the folder.
type identity struct {
	uuid    uuid.UUID // zero for a namespace
	folder  uint32    // the number of the text with which the location begins
	hasName bool
	random  [16]byte // zero if the location has no such part
}

func newIdentity(d *description, k *known) *identity {
	id := &identity{}
	if parsed, err := uuid.Parse(d.uuid); err == nil {
		id.uuid = parsed
	}
	folder := d.location
	if random, err := hex.DecodeString(folder[strings.LastIndexByte(folder, '-')+1:]); err == nil && len(random) == len(id.random) {
		id.random = [16]byte(random)
	}
	folder, ok := strings.CutSuffix(folder, id.randomText())
	if !ok { // upper case, or no dash
		id.random = [16]byte{}
	}
	folder, id.hasName = strings.CutSuffix(folder, d.name)
	id.folder = k.add(Match{Place: InLocation, Text: folder})
	return id
}

func (id *identity) randomText() string {
	if id.random == [16]byte{} {
		return ""
	}
	return "-" + hex.EncodeToString(id.random[:])
}

func (id *identity) location(texts []Match, name string) string {
	if !id.hasName {
		name = ""
	}
	return texts[id.folder].Text + name + id.randomText()
}

// identifies reports whether a word is long enough to be searched in locations and UUIDs. A shorter one would be
// found in most of them by chance.
func identifies(word string) bool {
	const shortestWord, shortestHex = 3, 8
	return len(word) >= shortestHex || len(word) >= shortestWord && !isHex(word)
}

func isHex(word string) bool { return strings.Trim(word, "0123456789abcdef-") == "" }

// matchIdentity returns the UUID or the location of an entry if it has a word. The path of a file in the location of
// a table or a view matches too.
func (c content) matchIdentity(id *identity, name, word string) (Match, bool) {
	if id == nil || !identifies(word) {
		return Match{}, false
	}
	hasUUID := id.uuid != uuid.Nil
	if hasUUID && isHex(word) {
		if text := id.uuid.String(); strings.Contains(text, word) {
			return Match{Place: InUUID, Text: text}, true
		}
	}
	location := id.location(c.texts, name)
	folded := fold(location)
	rest, within := strings.CutPrefix(word, folded)
	return Match{Place: InLocation, Text: location}, strings.Contains(folded, word) || hasUUID && within && strings.HasPrefix(rest, "/")
}
