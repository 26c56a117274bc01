package journal

import (
	"bytes"
	"math/rand/v2"
)

// A disk that loses data often returns zeros. If unused space were zeros too, lost batches at the end of the journal would look
// like unused space. So unused space is filled with fillerByte, and no sector of an intact file consists of zeros.
const (
	fillerByte  = 0xA5
	sectorBytes = 512
)

var (
	filler = bytes.Repeat([]byte{fillerByte}, blockBytes)
	zeros  [sectorBytes]byte
)

// newJournal returns a random number that identifies a new journal. The number is even and not 0. An even number shows that the
// journal's unused space holds fillerByte. Earlier releases use odd numbers, and fill unused space with zeros. Those releases can
// read both kinds of journal.
func newJournal() uint64 { return rand.Uint64()&^1 | 2 }

// isFilled reports whether the unused space of a journal has the filler.
func isFilled(journal uint64) bool { return journal%2 == 0 }

// zeroSector returns the offset of the first sector that consists of zeros; -1 if there is none.
func zeroSector(blocks []byte) int {
	for at := 0; at < len(blocks); at += sectorBytes {
		if bytes.Equal(blocks[at:at+sectorBytes], zeros[:]) {
			return at
		}
	}
	return -1
}
