package search

import (
	"bytes"
	"encoding/hex"
	"strings"

	"github.com/google/uuid"
)

// identity stores the UUID and the location of an entry compactly. Both are unique, so storing them as ordinary texts would triple the
// memory of the index. Most locations have the form DIRECTORY/NAME-RANDOM, so the directory is stored only once for many entries.
type identity struct {
	uuid   uuid.UUID // zero for a namespace
	folder uint32    // the number of the text with which the location begins
	// nameBytes is the length of the NAME part of the location, after folding. It is 0 if the location has no NAME part.
	nameBytes uint32
	random    [16]byte // zero if the location has no such part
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
	folder, ok := strings.CutSuffix(folder, string(id.appendRandom(nil)))
	if !ok { // upper case, or no dash
		id.random = [16]byte{}
	}
	if name := fold(d.name); name != "" && strings.HasSuffix(folder, d.name) {
		folder, id.nameBytes = strings.TrimSuffix(folder, d.name), uint32(len(name))
	}
	id.folder = k.add(Match{Place: InLocation, Text: folder})
	return id
}

func (id *identity) appendRandom(dst []byte) []byte {
	if id.random == [16]byte{} {
		return dst
	}
	return hex.AppendEncode(append(dst, '-'), id.random[:])
}

// identifies reports whether a word is long enough to be searched in locations and UUIDs. A shorter word would
// match most locations and UUIDs by chance.
func identifies(word string) bool {
	const shortestWord, shortestHex = 3, 8
	return len(word) >= shortestHex || len(word) >= shortestWord && !isHex(word)
}

func isHex(word string) bool { return strings.Trim(word, "0123456789abcdef-") == "" }

// identityPlace returns InUUID if an entry's UUID contains the word, InLocation if its location does, and otherwise "". The word
// also matches if it is the path of a file inside the location of a table or a view. A search calls identityPlace for each entry.
func (c content) identityPlace(e *entry, word string) Place {
	id := e.identity
	if id == nil || !identifies(word) {
		return ""
	}
	hasUUID := id.uuid != uuid.Nil
	if hasUUID && isHex(word) && strings.Contains(id.uuid.String(), word) {
		return InUUID
	}
	location := append(make([]byte, 0, 256), c.texts[id.folder].folded...)
	location = id.appendRandom(append(location, e.path[max(0, len(e.path)-int(id.nameBytes)):]...))
	namesFile := hasUUID && bytes.HasPrefix([]byte(word), append(location, '/'))
	if namesFile || bytes.Contains(location, []byte(word)) {
		return InLocation
	}
	return ""
}

// matchIdentity returns a Match for an entry's UUID or location, if one of them contains the word.
func (c content) matchIdentity(e *entry, name, word string) (Match, bool) {
	id, in := e.identity, c.identityPlace(e, word)
	switch {
	case in == "":
		return Match{}, false
	case in == InUUID:
		return Match{Place: in, Text: id.uuid.String()}, true
	case id.nameBytes == 0:
		name = ""
	}
	return Match{Place: in, Text: c.texts[id.folder].Text + name + string(id.appendRandom(nil))}, true
}
