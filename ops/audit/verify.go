package audit

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"time"
)

// maxFindings limits the findings that are listed.
const maxFindings = 1000

// Finding is a difference between the log and the records that were written.
type Finding struct {
	File string `json:"file,omitempty"`
	Line uint64 `json:"line,omitempty"`
	Node string `json:"node,omitempty"`
	// Seq is the record's number, 0 if it has none.
	Seq     uint64 `json:"seq,omitempty"`
	Problem string `json:"problem"`
}

// VerifiedNode is the result for one node's log.
type VerifiedNode struct {
	Node string `json:"node"`
	// First and Last are the numbers of the log's first and last record. ProvenTo is the number of the last record that matches a
	// hash stored in the cluster, or 0.
	First    uint64 `json:"first"`
	Last     uint64 `json:"last"`
	ProvenTo uint64 `json:"proven_to" doc:"The last record that matches the cluster's own copy of its hash."`
}

// Verification is the result of a verification.
type Verification struct {
	OK           bool           `json:"ok"`
	Files        []string       `json:"files"`
	Records      uint64         `json:"records"`
	Nodes        []VerifiedNode `json:"nodes"`
	Findings     []Finding      `json:"findings" doc:"Records that were removed, altered or moved."`
	MoreFindings uint64         `json:"more_findings" doc:"Number of further findings."`
	Notes        []string       `json:"notes" doc:"Parts of the log that could not be verified, with the reasons."`
}

// Verify reads files of audit logs, in any order, and finds removed, altered, inserted and moved records. heads holds the log
// positions that the cluster has stored. If heads is nil, Verify can't detect that records were cut off the end of a log.
func Verify(ctx context.Context, files []string, heads []Head) (*Verification, error) {
	ordered, err := sortFiles(files)
	if err != nil {
		return nil, err
	}
	v := newVerifier(heads)
	for _, path := range ordered {
		v.report.Files = append(v.report.Files, path)
		if err := v.readFile(ctx, path); err != nil {
			return nil, err
		}
	}
	return v.result(heads), nil
}

func newVerifier(heads []Head) *verifier {
	v := &verifier{
		report: &Verification{Files: []string{}, Nodes: []VerifiedNode{}, Findings: []Finding{}, Notes: []string{}},
		runs:   make(map[string]*knownRun), nodes: make(map[string]*nodeChain),
	}
	for i := range heads {
		for j := range heads[i].Runs {
			v.runs[heads[i].Runs[j].Run] = &knownRun{run: &heads[i].Runs[j], sink: heads[i].Sink}
		}
	}
	return v
}

// result completes and returns the report. It first compares the records with heads, the hash chain positions that the cluster has stored.
func (v *verifier) result(heads []Head) *Verification {
	if v.report.Records == 0 {
		v.addFinding(Finding{Problem: "there are no records"})
	}
	v.compare(heads)
	v.report.OK = len(v.report.Findings) == 0
	return v.report
}

// sortFiles sorts files by node and by the time of their first record.
func sortFiles(files []string) ([]string, error) {
	type begun struct {
		path, node string
		at         time.Time
	}
	all := make([]begun, 0, len(files))
	for _, path := range files {
		file, err := os.Open(path)
		if err != nil {
			return nil, err
		}
		b := begun{path: path}
		in := bufio.NewReader(file)
		for range 100 { // the first lines may have been altered
			raw, whole, err := readLine(in)
			if err != nil || !whole {
				break
			}
			if line, err := ParseLine(raw); err == nil {
				b.node, b.at = line.Node, line.Time
				break
			}
		}
		if err := file.Close(); err != nil {
			return nil, err
		}
		all = append(all, b)
	}
	slices.SortStableFunc(all, func(a, b begun) int {
		return cmp.Or(strings.Compare(a.node, b.node), a.at.Compare(b.at))
	})
	out := make([]string, len(all))
	for i, b := range all {
		out[i] = b.path
	}
	return out, nil
}

// readLine reads a line without its line break. whole is false for text after the last line break. If a line exceeds the maximum
// length, readLine returns only its beginning.
func readLine(in *bufio.Reader) (line []byte, whole bool, err error) {
	for {
		part, err := in.ReadSlice('\n')
		if room := MaxLine + 2 - len(line); room > 0 {
			line = append(line, part[:min(len(part), room)]...)
		}
		switch {
		case err == nil:
			if line[len(line)-1] == '\n' {
				line = line[:len(line)-1]
			}
			return line, true, nil
		case errors.Is(err, bufio.ErrBufferFull):
		case errors.Is(err, io.EOF):
			if len(line) == 0 {
				return nil, false, io.EOF
			}
			return line, false, nil
		default:
			return nil, false, err
		}
	}
}

// knownRun is one run of a node's process. The cluster has stored the position that this run reached in the hash chain.
type knownRun struct {
	run  *RunHead
	sink string
	// last is the number of the last record that the verifier has read from this run, or 0. The cluster has stored the number and the hash of
	// one record. When the verifier reads that record, it compares the hashes. If the hashes are equal, the verifier sets the field "matched".
	// Otherwise it sets the field "wrong".
	last    uint64
	matched bool
	wrong   bool
}

// nodeChain is the current position in a node's chain.
type nodeChain struct {
	report VerifiedNode
	hash   Hash
	// last is the last line that was read, and file is the file that contains it.
	last *Line
	file string
	// runs are the processes in the order of their appearance.
	runs []string
	// unlinked counts the processes that started a new chain without recording the time of the previous record.
	unlinked int
}

type verifier struct {
	report *Verification
	runs   map[string]*knownRun
	nodes  map[string]*nodeChain
}

func (v *verifier) addFinding(f Finding) {
	if len(v.report.Findings) >= maxFindings {
		v.report.MoreFindings++
		return
	}
	v.report.Findings = append(v.report.Findings, f)
}

func (v *verifier) addNote(format string, args ...any) {
	v.report.Notes = append(v.report.Notes, fmt.Sprintf(format, args...))
}

func (v *verifier) readFile(ctx context.Context, path string) error {
	file, err := os.Open(path)
	if err != nil {
		return err
	}
	defer file.Close()
	return v.read(ctx, path, bufio.NewReaderSize(file, 256<<10))
}

// read reads the lines of a file.
func (v *verifier) read(ctx context.Context, path string, in *bufio.Reader) error {
	for number := uint64(1); ; number++ {
		if err := ctx.Err(); err != nil {
			return err
		}
		raw, whole, err := readLine(in)
		switch {
		case errors.Is(err, io.EOF):
			return nil
		case err != nil:
			return fmt.Errorf("%s: %w", path, err)
		case !whole:
			v.addNote("%s ends within a line: it was being written, or the file was truncated", path)
			return nil
		}
		v.checkLine(path, number, raw)
	}
}

// checkLine checks the next line of a file.
func (v *verifier) checkLine(path string, number uint64, raw []byte) {
	at := Finding{File: path, Line: number}
	// Strip a byte order mark and a carriage return. A collector or an editor on Windows adds them, and they change no record.
	raw = bytes.TrimSuffix(bytes.TrimPrefix(raw, []byte("\ufeff")), []byte("\r"))
	line, err := ParseLine(raw)
	if err != nil {
		at.Problem = err.Error()
		v.addFinding(at)
		return
	}
	v.report.Records++
	at.Node, at.Seq = line.Node, line.Seq
	c, known := v.nodes[line.Node], v.runs[line.Run]
	switch {
	case c == nil:
		c = &nodeChain{report: VerifiedNode{Node: line.Node, First: line.Seq}}
		v.nodes[line.Node] = c
	case line.beganInNewFolder():
		v.addNote("node %s: a new log begins at %s, after record %d, because the data directory was empty", line.Node, line.Time.Format(time.RFC3339), c.last.Seq)
		c.report.First = line.Seq
	case known != nil && known.sink != fileSink && line.Seq == 1:
		// This process wrote to a sink other than a file, so it starts a new chain. The new chain can't hide lost records, because
		// the cluster has stored the last record of each process.
	case known == nil && line.beginsChain():
		at.Problem = c.checkNewChain(path, line)
	default:
		at.Problem = c.checkNextLine(line)
	}
	if at.Problem != "" {
		v.addFinding(at)
	}
	if c.last == nil || c.last.Run != line.Run {
		c.runs = append(c.runs, line.Run)
	}
	c.last, c.hash, c.file = line, hashLine(raw), path
	c.report.Last = line.Seq
	if known == nil {
		return
	}
	known.last = max(known.last, line.Seq)
	if line.Seq != known.run.Seq {
		return
	}
	if known.matched = c.hash.String() == known.run.Hash; !known.matched {
		known.wrong = true
		at.Problem = "this record differs from the one that the cluster remembers: it or an earlier one was altered, and the following ones were rewritten"
		v.addFinding(at)
	}
}

// checkNewChain checks a line that starts a new hash chain after the records of another process. It returns a description of the problem, or
// "". A new chain is normal at a log collector, where each process starts one. In a node's own file, the chain always continues.
func (c *nodeChain) checkNewChain(path string, line *Line) string {
	var begin beginContext
	_ = json.Unmarshal(line.Context, &begin) // without a file or in earlier releases there is none
	switch {
	case c.last.Time.Before(begin.After):
		return fmt.Sprintf("records between %s and %s are missing", c.last.Time.Format(time.RFC3339Nano), begin.After.Format(time.RFC3339Nano))
	case !begin.After.IsZero():
		return ""
	case c.file != path:
		return c.checkNextLine(line)
	case c.last.Event != End:
		return fmt.Sprintf("the last process has no end after record %d: it crashed, or its last records were removed. Without --offline, the cluster tells which", c.last.Seq)
	}
	c.unlinked++
	return ""
}

// checkNextLine checks that a line correctly follows the last line that was read. It returns a description of the problem, or "".
func (c *nodeChain) checkNextLine(line *Line) string {
	follows := line.Prev == c.hash.String()
	switch {
	case line.Seq == c.last.Seq+1 && follows:
		if line.Run != c.last.Run && line.Event != Begin {
			return "another process continues here without a record of its start"
		}
		return ""
	case line.beginsChain():
		return fmt.Sprintf("the log starts again here, after record %d: the previous file was missing", c.last.Seq)
	case line.Seq > c.last.Seq+1:
		return fmt.Sprintf("records %d to %d are missing", c.last.Seq+1, line.Seq-1)
	case line.Seq <= c.last.Seq:
		return fmt.Sprintf("it follows record %d: it was moved here, or records were rewritten", c.last.Seq)
	}
	return fmt.Sprintf("the record before it, %d, was altered: its hash does not match", c.last.Seq)
}
