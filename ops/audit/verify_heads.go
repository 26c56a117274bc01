package audit

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"
)

// compare compares the records with the positions that the cluster remembers.
func (v *verifier) compare(heads []Head) {
	for _, node := range slices.Sorted(maps.Keys(v.nodes)) {
		c := v.nodes[node]
		if heads == nil {
			v.addNote("node %s: without the positions that the cluster remembers, records removed after %d or a completely rewritten log can't be detected", node, c.last.Seq)
			if c.report.First > 1 {
				v.addNote("node %s: records 1 to %d are not in these files", node, c.report.First-1)
			}
			if c.unlinked > 0 {
				v.addNote("node %s: the first records of %d processes don't name the record before them: other processes may have been removed there", node, c.unlinked)
			}
		}
		v.findLastConfirmed(c)
		v.report.Nodes = append(v.report.Nodes, c.report)
	}
	for i := range heads {
		v.compareHead(&heads[i])
	}
}

// findLastConfirmed finds the last record that matches a position stored in the cluster. Such a match also confirms the records
// of all earlier processes, because they precede it in the hash chain.
func (v *verifier) findLastConfirmed(c *nodeChain) {
	for i := len(c.runs) - 1; i >= 0; i-- {
		if known := v.runs[c.runs[i]]; known != nil && known.matched {
			c.report.ProvenTo = known.run.Seq
			break
		}
	}
}

// compareHead checks the files against h. The cluster has stored in h how far one node has written to one sink. compareHead reports the
// records that are missing from the files.
func (v *verifier) compareHead(h *Head) {
	c := v.nodes[h.Node]
	if c == nil {
		v.addNote("node %s, %s: none of its records are in these files", h.Node, h.Sink)
		return
	}
	ours := slices.ContainsFunc(h.Runs, func(r RunHead) bool { return v.runs[r.Run].last > 0 })
	if !ours {
		copied := slices.ContainsFunc(c.runs, func(run string) bool { return v.runs[run] != nil }) // from another sink
		if h.Sink == fileSink && !copied {
			v.addFinding(Finding{Node: h.Node, Problem: "none of the records that the cluster remembers are in these files: the log was rewritten, or these are other files"})
		} else {
			v.addNote("node %s: the records that it wrote to %s are not in these files", h.Node, h.Sink)
		}
		return
	}
	if h.Kept > 0 && c.report.First > h.Kept {
		v.addFinding(Finding{Node: h.Node, Seq: c.report.First, Problem: fmt.Sprintf("records %d to %d, before this one, are missing: the settings did not allow their deletion", h.Kept, c.report.First-1)})
	}
	emptied := uint64(0) // the number of records that were in a data folder before it was emptied
	for i := range h.Runs {
		known := v.runs[h.Runs[i].Run]
		switch r := known.run; {
		case r.Emptied && known.last == 0:
			emptied += r.Seq - r.First + 1
		case known.matched || known.wrong || r.Seq < h.Kept || r.Seq < c.report.First && h.Kept == 0:
		case known.last == 0:
			v.addFinding(Finding{Node: h.Node, Seq: r.First, Problem: fmt.Sprintf("records %d to %d of the process %s, which the cluster remembers, are missing", r.First, r.Seq, r.Run)})
		case known.last < r.Seq:
			v.addFinding(Finding{Node: h.Node, Seq: known.last, Problem: fmt.Sprintf("records %d to %d, after this one, are missing: the cluster remembers the process %s up to there", known.last+1, r.Seq, r.Run)})
		default:
			v.addFinding(Finding{Node: h.Node, Seq: r.Seq, Problem: "this record, which the cluster remembers, is missing"})
		}
	}
	if emptied > 0 && h.Began != nil {
		v.addNote("node %s: a new log began at %s, because the data directory was empty. At least %d earlier records are not in these files: if nobody emptied the directory on purpose, find out who did",
			h.Node, h.Began.Format(time.RFC3339), emptied)
	}
	v.noteUnconfirmed(c)
}

// noteUnconfirmed adds notes about records that the cluster does not confirm yet.
func (v *verifier) noteUnconfirmed(c *nodeChain) {
	if c.report.Last > c.report.ProvenTo {
		v.addNote("node %s: records %d to %d are newer than the last one that the cluster remembers: later ones may have been removed without trace", c.report.Node, c.report.ProvenTo+1, c.report.Last)
	}
	var unknown []string
	for _, run := range c.runs {
		if v.runs[run] == nil {
			unknown = append(unknown, run)
		}
	}
	if len(unknown) > 0 {
		v.addNote("node %s: the cluster does not know the processes %s: they ended too soon, or never existed", c.report.Node, strings.Join(unknown, ", "))
	}
}
