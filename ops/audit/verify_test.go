package audit_test

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/floeberg/floeberg/ops/audit"
)

// Two processes write records 1 to 6 and 7 to 12. Each case tampers with that log in a different way.
func TestVerify(t *testing.T) {
	t.Parallel()
	dir, c := t.TempDir(), newClock()
	marks := [][]audit.Mark{writeLog(t, dir, c, 4), writeLog(t, dir, c, 4)}
	whole := lines(t, files(t, dir)...)
	without := func(from, to int) func([]string) []string {
		return func(all []string) []string { return slices.Delete(all, from-1, to) }
	}
	principal := regexp.MustCompile(`"principal":"p"`)
	for name, tc := range map[string]struct {
		change func([]string) []string
		// finds is the first finding that is expected if Verify gets the cluster's stored positions. offline is the first finding
		// that is expected without these positions. "" means no finding.
		finds, offline string
	}{
		"nothing": {func(all []string) []string { return all }, "", ""},
		"one altered": {func(all []string) []string {
			all[2] = principal.ReplaceAllString(all[2], `"principal":"q"`)
			return all
		}, "the record before it, 3, was altered", "the record before it, 3, was altered"},
		"one removed":          {without(3, 3), "records 3 to 3 are missing", "records 3 to 3 are missing"},
		"several removed":      {without(3, 5), "records 3 to 5 are missing", "records 3 to 5 are missing"},
		"a life's end removed": {without(5, 6), "records 5 to 6 are missing", "records 5 to 6 are missing"},
		"a life removed":       {without(7, 12), "records 7 to 12 of the process", ""},
		"the end cut off":      {without(11, 12), "records 11 to 12, after this one, are missing", ""},
		"the begin cut off":    {without(1, 3), "records 1 to 3, before this one, are missing", ""},
		"two changed places":   {func(all []string) []string { all[2], all[3] = all[3], all[2]; return all }, "records 3 to 3 are missing", "records 3 to 3 are missing"},
		"one put in twice":     {func(all []string) []string { return slices.Insert(all, 3, all[2]) }, "it follows record 3", "it follows record 3"},
		"no JSON":              {func(all []string) []string { all[2] = "gone"; return all }, "not a line of an audit log", "not a line of an audit log"},
		"an empty line":        {func(all []string) []string { return slices.Insert(all, 3, "") }, "not a line of an audit log", "not a line of an audit log"},
		"a long line":          {func(all []string) []string { return slices.Insert(all, 3, strings.Repeat("x", 3*audit.MaxLine)) }, "not a line of an audit log", "not a line of an audit log"},
		"the last one altered": {func(all []string) []string {
			all[11] = strings.Replace(all[11], `"node":"n1"`, `"node":"n1" `, 1)
			return all
		}, "differs from the one that the cluster remembers", ""},
		"all written anew":   {func(all []string) []string { return forge(t, all, "") }, "differs from the one that the cluster remembers", ""},
		"under another run":  {func(all []string) []string { return forge(t, all, "0123456789abcdef") }, "none of the records that the cluster remembers", ""},
		"nothing left of it": {func([]string) []string { return nil }, "there are no records", "there are no records"},
		"another node's put in": {func(all []string) []string {
			for i := range all {
				all[i] = strings.Replace(all[i], `"node":"n1"`, `"node":"n2"`, 1)
			}
			return all
		}, "altered", "altered"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			path := filepath.Join(t.TempDir(), "copy")
			changed := tc.change(slices.Clone(whole))
			text := strings.Join(changed, "\n")
			if len(changed) > 0 {
				text += "\n"
			}
			if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
				t.Fatal(err)
			}
			v, err := audit.Verify(t.Context(), []string{path}, heads(marks...))
			if err != nil {
				t.Fatal(err)
			}
			wantFinding(t, v, tc.finds)
			v, err = audit.Verify(t.Context(), []string{path}, nil)
			if err != nil {
				t.Fatal(err)
			}
			wantFinding(t, v, tc.offline)
			if len(changed) > 0 && len(v.Notes) == 0 {
				t.Error("nothing is said of what can't be proven offline")
			}
		})
	}
}

func wantFinding(t *testing.T, v *audit.Verification, want string) {
	t.Helper()
	if v.OK != (len(v.Findings) == 0) || v.OK != (want == "") {
		t.Fatalf("want %q: %+v", want, v)
	}
	if want != "" && !slices.ContainsFunc(v.Findings, func(f audit.Finding) bool { return strings.Contains(f.Problem, want) }) {
		t.Errorf("want %q: %+v", want, v.Findings)
	}
}

// forge rewrites a log: it alters one record and recomputes the hashes, so that the chain looks valid.
func forge(t *testing.T, all []string, run string) []string {
	t.Helper()
	prev := regexp.MustCompile(`"prev":"[0-9a-f]+"`)
	runs := regexp.MustCompile(`"run":"[0-9a-f]+"`)
	last := strings.Repeat("0", 64)
	for i := range all {
		if i == 2 {
			all[i] = strings.Replace(all[i], `"principal":"p"`, `"principal":"somebody else"`, 1)
		}
		if run != "" {
			all[i] = runs.ReplaceAllString(all[i], fmt.Sprintf(`"run":%q`, run))
		}
		all[i] = prev.ReplaceAllString(all[i], fmt.Sprintf(`"prev":%q`, last))
		h := sha256.Sum256([]byte(all[i]))
		last = hex.EncodeToString(h[:])
	}
	return all
}

// Verify detects that the file was lost between two runs of a node.
func TestALostFileIsFound(t *testing.T) {
	t.Parallel()
	dir, c := t.TempDir(), newClock()
	first := writeLog(t, dir, c, 4)
	lost := filepath.Join(t.TempDir(), "lost")
	if err := os.Rename(filepath.Join(dir, "audit.jsonl"), lost); err != nil {
		t.Fatal(err)
	}
	second := writeLog(t, dir, c, 4)
	v, err := audit.Verify(t.Context(), files(t, dir), heads(first, second))
	if err != nil {
		t.Fatal(err)
	}
	wantFinding(t, v, "records 1 to 6 of the process")
	if v, err = audit.Verify(t.Context(), append(files(t, dir), lost), nil); err != nil {
		t.Fatal(err)
	}
	wantFinding(t, v, "the previous file was missing")
}

// Verify notes that records after the last position stored in the cluster are unprotected.
func TestWhatNobodyVouchesForIsTold(t *testing.T) {
	t.Parallel()
	dir, c := t.TempDir(), newClock()
	first := writeLog(t, dir, c, 4)
	writeLog(t, dir, c, 4)
	v, err := audit.Verify(t.Context(), files(t, dir), heads(first))
	if err != nil {
		t.Fatal(err)
	}
	wantFinding(t, v, "")
	if v.Nodes[0].ProvenTo != 6 || len(v.Notes) != 2 || !strings.Contains(v.Notes[0], "records 7 to 12 are newer than") {
		t.Errorf("%+v", v)
	}
}

// Files of several nodes are verified together, in whichever order they are named.
func TestVerifySeveralNodes(t *testing.T) {
	t.Parallel()
	c := newClock()
	var paths []string
	for _, node := range []string{"n2", "n1", "n3"} {
		f := openFile(t, t.TempDir(), c)
		log, err := audit.Open(audit.Options{Node: node, Sinks: []audit.Sink{f}, Now: c.Now})
		if err != nil {
			t.Fatal(err)
		}
		if err := log.Close(t.Context()); err != nil {
			t.Fatal(err)
		}
		paths = append(paths, f.Path())
	}
	v, err := audit.Verify(t.Context(), paths, []audit.Head{})
	if err != nil || !v.OK || len(v.Nodes) != 3 || v.Records != 6 {
		t.Errorf("%+v %v", v, err)
	}
	if _, err := audit.Verify(t.Context(), []string{filepath.Join(t.TempDir(), "none")}, nil); err == nil {
		t.Error("a file that is not there was verified")
	}
}

func FuzzParseLine(f *testing.F) {
	dir, c := f.TempDir(), newClock()
	writeLog(f, dir, c, 2)
	for _, line := range lines(f, files(f, dir)...) {
		f.Add([]byte(line))
	}
	for _, text := range []string{"", "{}", "null", `{"seq":1}`, `{"seq":-1}`, `{"seq":1e99}`, "[", "\x00", `{"time":"x"}`} {
		f.Add([]byte(text))
	}
	f.Fuzz(func(t *testing.T, raw []byte) {
		line, err := audit.ParseLine(raw)
		if err == nil && (line.Seq == 0 || line.Event == "" || len(line.Prev) != 64) {
			t.Errorf("%q was taken", raw)
		}
	})
}

// TestVerifyCollectedCopy verifies the lines that a stream sink received from two successive processes of one node. The node also
// writes a file. In the stream, each process begins a new chain.
func TestVerifyCollectedCopy(t *testing.T) {
	t.Parallel()
	dir, c := t.TempDir(), newClock()
	known := []audit.Head{{Node: "n1", Sink: "file"}, {Node: "n1", Sink: "stdout"}}
	var copied bytes.Buffer
	for range 2 {
		c.advance(time.Second)
		log, err := audit.Open(audit.Options{Node: "n1", Sinks: []audit.Sink{openFile(t, dir, c), audit.NewStream("stdout", &copied)}, Now: c.Now})
		if err != nil {
			t.Fatal(err)
		}
		ensure(t, log, 3)
		if err := log.Close(t.Context()); err != nil {
			t.Fatal(err)
		}
		for i, m := range log.Marks() {
			known[i].Runs = append(known[i].Runs, audit.RunHead{Run: m.Run, First: m.First, Seq: m.Seq, Hash: m.Hash.String()})
		}
	}
	whole := bytes.SplitAfter(copied.Bytes(), []byte("\n"))
	for name, tc := range map[string]struct {
		from, to int // removed lines
		want     string
	}{
		"nothing removed":                 {0, 0, ""},
		"a record of the first process":   {2, 3, "records 3 to 3 are missing"},
		"the end of the first process":    {4, 5, "records 5 to 5, after this one, are missing"},
		"the first process":               {0, 5, "records 1 to 5 of the process"},
		"the begin of the second process": {5, 6, "it follows record 5"},
		"the end of the second process":   {9, 10, "records 5 to 5, after this one, are missing"},
	} {
		path := filepath.Join(t.TempDir(), "copy")
		if err := os.WriteFile(path, bytes.Join(slices.Delete(slices.Clone(whole), tc.from, tc.to), nil), 0o600); err != nil {
			t.Fatal(err)
		}
		v, err := audit.Verify(t.Context(), []string{path}, known)
		if err != nil {
			t.Fatal(err)
		}
		t.Run(name, func(t *testing.T) { wantFinding(t, v, tc.want) })
	}
}

// TestVerifyCollectedCopyOffline verifies the lines that a collector received from three processes. The second process crashed. The
// verification does not use the positions that the cluster has stored.
func TestVerifyCollectedCopyOffline(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		noFile, noCrash bool
		from, to        int // removed lines
		ends            string
		want            string
	}{
		"nothing removed":                     {},
		"saved on Windows":                    {ends: "\r\n"},
		"a record":                            {from: 2, to: 3, want: "records 3 to 3 are missing"},
		"the end of the first process":        {from: 3, to: 5, want: "records between 2026-01-31T12:00:01.000000002Z and 2026-01-31T12:00:01.000000004Z are missing"},
		"the end of the crashed process":      {from: 8, to: 9, want: "records between"},
		"the crashed process":                 {from: 5, to: 9, want: "records between"},
		"the begin of the last process":       {from: 9, to: 10, want: "it follows record 4"},
		"a node without a file":               {noFile: true, noCrash: true},
		"a node without a file that crashed":  {noFile: true, want: "it crashed, or its last records were removed"},
		"the end of a process of such a node": {noFile: true, noCrash: true, from: 4, to: 5, want: "it crashed, or its last records were removed"},
		"a record of such a node":             {noFile: true, noCrash: true, from: 6, to: 7, want: "records 2 to 2 are missing"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			dir, c := t.TempDir(), newClock()
			var copied bytes.Buffer
			for process := range 3 {
				c.advance(time.Second)
				sinks := []audit.Sink{audit.NewStream("stdout", &copied)}
				if !tc.noFile {
					sinks = append(sinks, openFile(t, dir, c))
				}
				log, err := audit.Open(audit.Options{Node: "n1", Sinks: sinks, Now: c.Now, OnFailure: audit.Refuse})
				if err != nil {
					t.Fatal(err)
				}
				ensure(t, log, 3)
				if process == 1 && !tc.noCrash {
					defer log.Close(t.Context())
				} else if err := log.Close(t.Context()); err != nil {
					t.Fatal(err)
				}
			}
			whole := slices.Delete(bytes.SplitAfter(copied.Bytes(), []byte("\n")), tc.from, tc.to)
			text := bytes.ReplaceAll(bytes.Join(whole, nil), []byte("\n"), []byte(cmp.Or(tc.ends, "\n")))
			path := filepath.Join(t.TempDir(), "copy")
			if err := os.WriteFile(path, text, 0o600); err != nil {
				t.Fatal(err)
			}
			v, err := audit.Verify(t.Context(), []string{path}, nil)
			if err != nil {
				t.Fatal(err)
			}
			wantFinding(t, v, tc.want)
		})
	}
}
