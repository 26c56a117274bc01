package journal

import (
	"bytes"
	"math/rand/v2"
)

// A disk that loses data often returns zeros, and zeros in place of the last batches would look like unused space. So
// unused space has a filler, and no sector of the file ever consists of zeros.
const (
	fillerByte  = 0xA5
	sectorBytes = 512
)

var (
	filler = bytes.Repeat([]byte{fillerByte}, blockBytes)
	zeros  [sectorBytes]byte
)

// newJournal returns the number of a new journal. It is even and not 0. Earlier releases fill their journals with
// zeros and give them odd numbers; they read both kinds.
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
