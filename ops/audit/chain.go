package audit

import (
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"strconv"
	"time"
)

// Hash is the SHA-256 of a line without its line break.
type Hash [sha256.Size]byte

// String returns the hash in hexadecimal, as it appears in the lines of the audit log.
func (h Hash) String() string { return hex.EncodeToString(h[:]) }

func hashLine(line []byte) Hash { return sha256.Sum256(line) }

// ParseHash parses a hash in hexadecimal, as it appears in the lines of the audit log.
func ParseHash(text string) (Hash, error) {
	var h Hash
	raw, err := hex.DecodeString(text)
	if err != nil || len(raw) != len(h) {
		return h, errors.New("a hash is 64 hexadecimal digits")
	}
	copy(h[:], raw)
	return h, nil
}

// Line is a record as it is stored in a hash chain. It adds the record's number, the process that wrote the record, and the hash
// of the previous line.
type Line struct {
	Seq  uint64 `json:"seq"`
	Run  string `json:"run"`
	Prev string `json:"prev"`
	Record
}

// ErrLine is returned when bytes are not a line of an audit log.
var ErrLine = errors.New("audit: not a line of an audit log")

// ParseLine parses a line without its line break.
func ParseLine(raw []byte) (*Line, error) {
	if len(raw) > MaxLine {
		return nil, fmt.Errorf("%w: it has more than %d bytes", ErrLine, MaxLine)
	}
	line := &Line{}
	if err := json.Unmarshal(raw, line); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrLine, err)
	}
	switch _, err := ParseHash(line.Prev); {
	case err != nil:
		return nil, fmt.Errorf("%w: prev: %w", ErrLine, err)
	case line.Seq == 0:
		return nil, fmt.Errorf("%w: it has no seq", ErrLine)
	case len(line.Run) != 2*runBytes:
		return nil, fmt.Errorf("%w: it has no run", ErrLine)
	case line.Event == "" || line.Time.IsZero():
		return nil, fmt.Errorf("%w: it has no event or no time", ErrLine)
	}
	return line, nil
}

// newFolder is the Context of a process's first record if the process started with an empty data directory.
const newFolder = `{"data_folder":"new"}`

// beginContext is the Context of a process's first record if the audit file already has earlier records.
type beginContext struct {
	// After is the time of the last of the earlier records.
	After time.Time `json:"after"`
}

// beginsChain reports whether a process begins a chain of its own with this line.
func (l *Line) beginsChain() bool {
	return l.Seq == 1 && l.Event == Begin && l.Prev == (Hash{}).String()
}

// beganInNewFolder reports whether a log begins with this line because the node's data folder was empty.
func (l *Line) beganInNewFolder() bool {
	return l.beginsChain() && string(l.Context) == newFolder
}

const runBytes = 8

// chain links the lines that a process writes to one sink. If the sink keeps earlier lines, the lines of successive processes
// form one chain: the numbers continue, and the first line of a process holds the hash of the previous process's last line.
type chain struct {
	run  string
	seq  uint64
	prev Hash
}

func newChain() (chain, error) {
	var id [runBytes]byte
	if _, err := rand.Read(id[:]); err != nil {
		return chain{}, err
	}
	return chain{run: hex.EncodeToString(id[:])}, nil
}

// link appends a record to lines as the next line of the chain, including the line break. The parameter record must come from appendRecord.
func (c *chain) link(lines, record []byte) []byte {
	start := len(lines)
	c.seq++
	lines = strconv.AppendUint(append(lines, `{"seq":`...), c.seq, 10)
	lines = append(append(append(lines, `,"run":"`...), c.run...), `","prev":"`...)
	lines = append(hex.AppendEncode(lines, c.prev[:]), `",`...)
	lines = append(lines, record...)
	c.prev = hashLine(lines[start:])
	return append(lines, '\n')
}
