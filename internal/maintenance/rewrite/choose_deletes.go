package rewrite

import (
	"slices"

	"github.com/floeberg/floeberg/internal/iceberg/manifest"
	"github.com/floeberg/floeberg/internal/iceberg/scan"
)

// The position delete files of a data file are merged if there are at least minDeleteFiles of them.
const minDeleteFiles = 5

// chooseToKeep selects data files from one partition. A selected file stays as it is, and only its deletes are rewritten. chooseToKeep skips
// files that are already in a group.
func (p *planner) chooseToKeep(files []*candidate) (chosen []*candidate) {
	files = slices.DeleteFunc(slices.Clone(files), func(f *candidate) bool { return f.grouped })
	// A shared delete file can be removed only if each of its data files gets a delete file of its own.
	leaving, writes := map[*scan.File]bool{}, false
	for _, f := range files {
		f.movesDeletes = slices.ContainsFunc(f.Deletes, func(d *scan.File) bool { return p.puffins.scattered[d.Path] })
		many := len(f.Deletes) >= minDeleteFiles
		writes = writes || many || f.movesDeletes || f.matched != nil
		for _, d := range f.Deletes {
			leaving[d] = leaving[d] || many
		}
	}
	// Convert all position delete files to deletion vectors. If any stayed, Spark could use them to create a second vector for the
	// same data file.
	toVectors := writes && p.table.FormatVersion() > 2
	for _, f := range files {
		f.mergesDeletes = f.matched != nil || f.movesDeletes ||
			slices.ContainsFunc(f.Deletes, func(d *scan.File) bool { return leaving[d] || toVectors && d.Format != "puffin" })
		if f.hasEquality || f.mergesDeletes {
			chosen = append(chosen, f)
		}
	}
	return chosen
}

// puffins finds each Puffin file that has its deletion vectors spread over several manifests. A Spark DELETE across two partition specs writes
// such a file. If DuckDB 1.5 reads the vectors of one Puffin file out of order, it confuses them. New manifests can change that order, so
// compaction moves each of these vectors to a separate file.
type puffins struct {
	first     map[string]*manifest.Listed
	scattered map[string]bool
}

func newPuffins() puffins {
	return puffins{first: map[string]*manifest.Listed{}, scattered: map[string]bool{}}
}

func (p puffins) visit(v *visited) {
	for i := 0; v.listed.Deletes && i < v.manifest.Len(); i++ {
		switch key := keyAt(v.manifest, i); {
		case key.size < 0:
		case p.first[key.path] == nil:
			p.first[key.path] = v.listed
		case p.first[key.path] != v.listed:
			p.scattered[key.path] = true
		}
	}
}
