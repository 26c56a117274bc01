package rewrite

import (
	"context"
	"encoding/json"
	"hash/maphash"
	"strings"

	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/iceberg/manifest"
	"github.com/floeberg/floeberg/internal/iceberg/rows"
	"github.com/floeberg/floeberg/internal/iceberg/scan"
)

// PlanCompaction returns the groups of data files in main that are worth rewriting. It leaves out groups that can't be
// rewritten, and returns the gravest such error together with the other groups.
func PlanCompaction(ctx context.Context, store Store, t *iceberg.Table, allowFilterChanges bool) ([]Group, error) {
	if err := checkCompactable(t); err != nil {
		return nil, err
	}
	s, err := openSource(ctx, store, t)
	if s == nil || err != nil {
		return nil, err
	}
	if err := s.checkVectors(); err != nil {
		return nil, err
	}
	p := &planner{
		source: s, target: sizeProperty(t, "write.target-file-size-bytes", 512<<20), partitions: map[partitionKey]int{},
		covered: map[*scan.File]int64{}, seed: maphash.MakeSeed(), repeated: map[uint64]bool{}, allowFilterChanges: allowFilterChanges,
	}
	if p.fields, err = t.Schema(nil).TopFields(); err != nil {
		return nil, err
	}
	if p.inspector, err = rows.NewInspector(store, t, allowFilterChanges); err != nil {
		return nil, err
	}
	if err := s.walk(ctx, p.visit); err != nil {
		return nil, err
	}
	var groups []Group
	var skipped error
	for _, files := range p.candidates {
		for _, files := range p.choose(files) {
			if err := p.check(files); err != nil {
				skipped = Gravest(skipped, err)
				continue
			}
			safe, kept := p.inspect(ctx, files)
			groups, skipped = append(groups, p.groupByColumns(safe)...), Gravest(skipped, kept)
		}
	}
	basis := t.RewriteBasis()
	for i := range groups {
		groups[i].Basis = basis
	}
	return groups, skipped
}

func checkCompactable(t *iceberg.Table) error {
	if err := checkTable(t); err != nil {
		return err
	}
	return rows.Check(t)
}

type partitionKey struct {
	specID int
	values string
}

// planner collects the data files that are small or have deletes.
type planner struct {
	*source
	allowFilterChanges bool

	target     int64 // size of a data file
	fields     []iceberg.Field
	inspector  *rows.Inspector
	candidates [][]liveFile
	partitions map[partitionKey]int // index in candidates
	// covered has the rows of all data files to which a delete file applies.
	covered map[*scan.File]int64
	// repeated has the hashes of all paths, and is true for those that the snapshot lists twice.
	repeated map[uint64]bool
	seed     maphash.Seed
}

func (p *planner) isSmall(f *liveFile) bool { return f.File.Size < p.target-p.target/4 }

func (p *planner) visit(v *visited) error {
	rewritten, m, statsFields := v.listed.Deletes, v.manifest, p.inspector.StatsFields()
	for at, f := range v.files {
		hash := maphash.String(p.seed, f.File.Path)
		_, seen := p.repeated[hash]
		p.repeated[hash] = seen
		for _, d := range f.Deletes {
			p.covered[d] += f.File.Records
		}
		if !p.isSmall(&f) && len(f.Deletes) == 0 {
			continue
		}
		f.hasAllColumns = showsAllFields(m, at, p.fields)
		if !p.allowFilterChanges {
			f.keptForNulls = p.checkNulls(v, at)
		}
		if statsFields != nil {
			f.stats = func() []scan.Stats { return scan.StatsOf(m, at, statsFields) }
		}
		key := partitionKey{f.File.SpecID, string(f.File.Partition)}
		i, ok := p.partitions[key]
		if !ok {
			i = len(p.candidates)
			p.partitions[key], p.candidates = i, append(p.candidates, nil)
		}
		p.candidates[i], rewritten = append(p.candidates[i], f), true
	}
	if layout, _ := p.layout(v.listed.SpecID); layout == nil || !rewritten {
		return nil
	}
	// If Replace would refuse this manifest, no rows should be written first.
	return p.readRecords(v.listed, v.body, func(*manifest.Record) error { return nil })
}

// check returns the reason why some files of a partition can't be rewritten, or nil.
func (p *planner) check(files []liveFile) error {
	if _, err := p.layout(files[0].File.SpecID); err != nil {
		return err
	}
	for _, f := range files {
		switch {
		case f.File.Format != "parquet":
			return refused("%s has the format %s, not Parquet", f.File.Path, f.File.Format)
		case p.repeated[maphash.String(p.seed, f.File.Path)]:
			return refused("the snapshot lists %s more than once", f.File.Path)
		case f.sequence == 0 && mayBeRoundedUp(p.spec(f.File.SpecID), f.File.Partition):
			return refused("%s was written in format version 1 and is in a partition before 1970, which old writers got wrong", f.File.Path)
		}
		for _, d := range f.Deletes {
			if d.Format != "parquet" && d.Format != "puffin" {
				return refused("%s has the format %s, not Parquet", d.Path, d.Format)
			}
		}
	}
	return nil
}

// mayBeRoundedUp reports whether a partition can have times before 1970, which Iceberg 0.10 put into the next partition.
// Scans allow for that only in files of format version 1.
func mayBeRoundedUp(spec *iceberg.PartitionSpec, partition []byte) bool {
	var values []json.RawMessage
	if json.Unmarshal(partition, &values) != nil {
		return true
	}
	for i, f := range spec.Fields {
		switch value := string(values[i]); strings.ToLower(f.Transform) {
		case "year", "month", "hour":
			if value == "0" || value[0] == '-' {
				return true
			}
		case "day":
			if value <= `"1970-01-01"` {
				return true
			}
		}
	}
	return false
}

// newGroup lists each delete file once, because many data files share it.
func newGroup(read iceberg.Snapshot, files []liveFile, absent []int) Group {
	g := Group{SnapshotID: read.ID, SequenceNumber: read.SequenceNumber, Absent: absent}
	indexes := map[*scan.File]int{}
	for _, f := range files {
		in := Input{File: f.File, SequenceNumber: f.sequence}
		for _, d := range f.Deletes {
			i, ok := indexes[d]
			if !ok {
				i = len(g.Deletes)
				indexes[d], g.Deletes = i, append(g.Deletes, *d)
			}
			in.Deletes = append(in.Deletes, i)
		}
		g.Inputs = append(g.Inputs, in)
		g.Before.add(f.File.Size)
	}
	return g
}
