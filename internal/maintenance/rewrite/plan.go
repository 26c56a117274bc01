package rewrite

import (
	"context"
	"hash/maphash"
	"slices"

	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/iceberg/manifest"
	"github.com/floeberg/floeberg/internal/iceberg/rows"
	"github.com/floeberg/floeberg/internal/iceberg/scan"
)

// PlanCompaction returns the groups of data files in main that are worth rewriting. It leaves out files that can't be
// rewritten, and returns the gravest such error together with the groups. anyEqualityKey turns ErrEqualityKey off.
func PlanCompaction(ctx context.Context, store Store, t *iceberg.Table, anyEqualityKey bool) ([]Group, error) {
	if err := checkCompactable(t); err != nil {
		return nil, err
	}
	p, err := newPlanner(ctx, store, t)
	if p == nil || err != nil {
		return nil, err
	}
	p.inspector.AnyEqualityKey = anyEqualityKey
	if err := p.walk(ctx, p.visit); err != nil {
		return nil, err
	}
	if err := p.checkVectors(); err != nil {
		return nil, err
	}
	var groups []Group
	var kept error
	for _, files := range p.candidates {
		for _, files := range p.choose(files) {
			if _, err := p.layout(files[0].File.SpecID); err != nil {
				kept = Gravest(kept, err)
				continue
			}
			fit, err := p.inspect(ctx, files)
			if kept, fit = Gravest(kept, err), worthRewriting(fit, minFilesLeft); fit != nil {
				groups = append(groups, newGroup(p.snapshot, fit))
			}
		}
	}
	basis := t.RewriteBasis()
	for i := range groups {
		groups[i].Basis, groups[i].evidence = basis, p.evidence
	}
	return groups, kept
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

// candidate is a data file that is small or has deletes.
type candidate struct {
	liveFile
	// needsFooter is false if the manifest entry is enough for the inspector.
	needsFooter bool
	// stats is nil unless the inspector needs the statistics. They take less memory in their manifest.
	stats       func() []scan.Stats
	manyDeletes bool
}

// planner collects the candidates of a snapshot.
type planner struct {
	*source
	target     int64 // size of a data file
	fields     []iceberg.Field
	inspector  *rows.Inspector
	candidates [][]*candidate
	partitions map[partitionKey]int // index in candidates
	// covered has the rows of all data files to which a delete file applies.
	covered map[*scan.File]int64
	// repeated has the hashes of all paths, and is true for those that the snapshot lists twice.
	repeated map[uint64]bool
	seed     maphash.Seed
}

// newPlanner returns nil if main has no snapshot.
func newPlanner(ctx context.Context, store Store, t *iceberg.Table) (*planner, error) {
	s, err := openSource(ctx, store, t)
	if s == nil || err != nil {
		return nil, err
	}
	p := &planner{
		source: s, target: sizeProperty(t, "write.target-file-size-bytes", 512<<20), partitions: map[partitionKey]int{},
		covered: map[*scan.File]int64{}, seed: maphash.MakeSeed(), repeated: map[uint64]bool{},
	}
	if p.fields, err = t.Schema(nil).TopFields(); err != nil {
		return nil, err
	}
	p.inspector, err = rows.NewInspector(store, t)
	return p, err
}

func (p *planner) isSmall(f *scan.File) bool { return f.Size < p.target-p.target/4 }

func (p *planner) visit(v *visited) error {
	found := p.candidatesOf(v)
	for _, f := range found {
		key := partitionKey{f.File.SpecID, string(f.File.Partition)}
		i, ok := p.partitions[key]
		if !ok {
			i = len(p.candidates)
			p.partitions[key], p.candidates = i, append(p.candidates, nil)
		}
		p.candidates[i] = append(p.candidates[i], f)
	}
	if layout, _ := p.layout(v.listed.SpecID); layout == nil || found == nil && !v.listed.Deletes {
		return nil
	}
	// If Replace would refuse this manifest, no rows should be written first.
	return p.readRecords(v.listed, v.body, func(*manifest.Record) error { return nil })
}

// candidatesOf counts the files of a manifest, and returns its candidates.
func (p *planner) candidatesOf(v *visited) (found []*candidate) {
	m, statsFields := v.manifest, p.inspector.StatsFields()
	for at, f := range v.files {
		hash := maphash.String(p.seed, f.File.Path)
		_, seen := p.repeated[hash]
		p.repeated[hash] = seen
		for _, d := range f.Deletes {
			p.covered[d] += f.File.Records
		}
		if !p.isSmall(&f.File) && len(f.Deletes) == 0 {
			continue
		}
		mayLackKey := slices.ContainsFunc(rows.EqualityKeys(f.Deletes), func(id int64) bool { return !showsField(m, at, int(id)) })
		c := &candidate{liveFile: f, needsFooter: statsFields != nil || mayLackKey || !showsAllFields(m, at, p.fields)}
		if statsFields != nil {
			c.stats = func() []scan.Stats { return scan.StatsOf(m, at, statsFields) }
		}
		found = append(found, c)
	}
	return found
}

// newGroup lists each delete file once, because many data files share it.
func newGroup(read iceberg.Snapshot, files []*candidate) Group {
	g := Group{SnapshotID: read.ID, SequenceNumber: read.SequenceNumber}
	indexes := map[*scan.File]int{}
	for _, f := range files {
		in := Input{File: f.File, SequenceNumber: f.sequence, ManyDeletes: f.manyDeletes}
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
