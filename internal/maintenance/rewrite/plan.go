package rewrite

import (
	"context"
	"hash/maphash"
	"slices"

	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/iceberg/manifest"
	"github.com/floeberg/floeberg/internal/iceberg/rows"
	"github.com/floeberg/floeberg/internal/iceberg/scan"
	"github.com/floeberg/floeberg/internal/iceberg/types"
)

// PlanOptions are the choices for PlanCompaction.
type PlanOptions struct {
	// By default, a file is refused with ErrEqualityKey if some client applies the file's equality deletes wrongly. AnyEqualityKey turns
	// this check off.
	AnyEqualityKey bool
	// If KeepAdded is set, a file without field ids is rewritten only for its deletes.
	KeepAdded bool
	// Observe is called for each manifest, and may be nil.
	Observe func(*manifest.Manifest)
}

// PlanCompaction returns the groups of data files in main that are worth rewriting, followed by the groups in which only the deletes are
// rewritten. It reads the key columns of all files to which equality deletes apply. It leaves out files that can't be rewritten, and returns
// the most severe reason as an error, together with the groups. The result left has the paths of the files that only KeepAdded keeps.
func PlanCompaction(ctx context.Context, store Store, t *iceberg.Table, options PlanOptions) (groups []Group, left []string, err error) {
	if err := CheckCompactable(t); err != nil {
		return nil, nil, err
	}
	p, err := newPlanner(ctx, store, t, options.KeepAdded)
	if p == nil || err != nil {
		return nil, nil, err
	}
	p.inspector.AnyEqualityKey = options.AnyEqualityKey
	uses := newDeleteUses()
	if err := p.walk(ctx, func(v *visited) error {
		if options.Observe != nil {
			options.Observe(v.manifest)
		}
		uses.visit(v)
		return p.visit(v)
	}); err != nil {
		return nil, nil, err
	}
	groups, err = p.groups(ctx, uses)
	return groups, leftPaths(slices.Concat(p.candidates...)), err
}

// groups divides the candidate files of each partition into compaction groups. Call it after walking the manifests.
func (p *planner) groups(ctx context.Context, uses *deleteUses) ([]Group, error) {
	if err := p.checkVectors(); err != nil {
		return nil, err
	}
	if err := p.leaveAdded(ctx, p.candidates...); err != nil { // for all partitions together, so that the reads overlap
		return nil, err
	}
	var kept error
	for _, files := range p.candidates {
		if kept = MostSevere(kept, p.planPartition(ctx, files)); isFailure(kept) {
			return nil, kept
		}
	}
	groups := slices.Concat(p.rewriting, p.keeping)
	if len(groups) == 0 && len(uses.unused(p.source)) > 0 {
		groups = []Group{p.newGroup(nil, true)}
	}
	return groups, kept
}

// planPartition adds the groups of one partition, and returns the most severe reason why a file can't be rewritten.
func (p *planner) planPartition(ctx context.Context, files []*candidate) error {
	if _, err := p.layout(files[0].File.SpecID); err != nil {
		if p.choose(slices.Clone(files)) == nil && p.chooseToKeep(files) == nil {
			return nil
		}
		return err
	}
	kept := p.matchKeys(ctx, files)
	if isFailure(kept) {
		return kept
	}
	if err := p.leaveAdded(ctx, files); err != nil { // Equality deletes can make further groups worth rewriting.
		return err
	}
	for _, group := range p.choose(slices.Clone(files)) {
		fit, err := p.inspect(ctx, group)
		if kept, fit = MostSevere(kept, err), worthRewriting(fit, minFilesLeft); fit != nil {
			p.rewriting = append(p.rewriting, p.newGroup(fit, false))
		}
	}
	fit, err := p.inspect(ctx, p.chooseToKeep(files))
	if fit != nil {
		p.keeping = append(p.keeping, p.newGroup(fit, true))
	}
	return MostSevere(kept, err)
}

// CheckCompactable returns a refusal if the table's schema or properties rule out a rewrite of its data files. It reads no file.
func CheckCompactable(t *iceberg.Table) error {
	if err := checkTable(t); err != nil {
		return err
	}
	return rows.Check(t)
}

type partitionKey struct {
	specID        int
	values, scope string
}

// candidate is a data file that is small or has deletes.
type candidate struct {
	liveFile
	// needsFooter is true if the inspector must read the file's footer, because the manifest entry has too little information.
	needsFooter bool
	// stats is a function that extracts the file's statistics from the manifest. The extraction is deferred because the statistics use less
	// memory inside the manifest. The field is nil unless the inspector needs statistics.
	stats func() []scan.Stats
	// hasEquality is true if equality deletes apply to the file. keys lists the field ids that those deletes compare.
	// matched holds the positions of the rows that they remove, or is nil.
	hasEquality bool
	keys        []int64
	matched     *rows.Positions
	// hasDropped is true if the file stores a dropped column. Only PlanErasure sets it.
	hasDropped bool
	// added is true if the file lacks field ids. It is false unless idsChecked is set.
	added, idsChecked bool
	// refused says why the file can't be rewritten. It is meaningful only after the file has been inspected.
	refused   error
	inspected bool
	// manyDeletes is true if the deletes alone make the file worth rewriting. See Input for mergesDeletes and movesDeletes.
	manyDeletes, mergesDeletes, movesDeletes bool
	grouped                                  bool
}

// planner finds the data files of a snapshot that are worth compacting, and divides them into groups.
type planner struct {
	*source
	smallBytes int64 // size below which a data file is small
	fields     []types.Field
	inspector  *rows.Inspector
	candidates [][]*candidate
	partitions map[partitionKey]int // index in candidates
	// covered maps each delete file to the total row count of the data files to which it applies.
	covered map[*scan.File]int64
	// repeated maps the hash of each path to whether the snapshot lists that path more than once.
	repeated map[uint64]bool
	seed     maphash.Seed

	// keepsAdded is true if the table has a name mapping, and its files without field ids must not be merged.
	keepsAdded bool
	// erases is true if every file with deleted data must be rewritten.
	erases  bool
	puffins puffins
	basis   string
	// rewriting collects the groups in which the data files are rewritten. The field "keeping" collects the groups in which only the deletes are
	// rewritten. matchedBytes is the memory used by the row positions that equality deletes have matched.
	rewriting, keeping []Group
	matchedBytes       int64
}

// newPlanner returns nil if main has no snapshot.
func newPlanner(ctx context.Context, store Store, t *iceberg.Table, keepAdded bool) (*planner, error) {
	s, err := openSource(ctx, store, t)
	if s == nil || err != nil {
		return nil, err
	}
	_, hasMapping := t.Property(iceberg.PropNameMapping)
	p := &planner{
		source: s, smallBytes: targetFileBytes(t) / 8, partitions: map[partitionKey]int{}, keepsAdded: keepAdded && hasMapping,
		covered: map[*scan.File]int64{}, seed: maphash.MakeSeed(), repeated: map[uint64]bool{}, basis: t.RewriteBasis(), puffins: newPuffins(),
	}
	if p.fields, err = t.Schema(nil).TopFields(); err != nil {
		return nil, err
	}
	p.inspector, err = rows.NewInspector(store, t)
	return p, err
}

func targetFileBytes(t *iceberg.Table) int64 {
	return sizeProperty(t, "write.target-file-size-bytes", 512<<20)
}

func (p *planner) isSmall(f *scan.File) bool { return f.Size < p.smallBytes }

func (p *planner) visit(v *visited) error {
	p.puffins.visit(v)
	found := p.candidatesOf(v)
	for _, f := range found {
		key := partitionKey{f.File.SpecID, string(f.File.Partition), f.Scope}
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
	// Detect now whether Replace would refuse this manifest, before any rows are rewritten in vain.
	return p.readRecords(v.listed, v.body, func(*manifest.Record) error { return nil })
}

// candidatesOf returns the data files of a manifest that are small or have deletes. It also records all data files of the manifest in
// p.repeated and p.covered.
func (p *planner) candidatesOf(v *visited) (found []*candidate) {
	m, statsFields := v.manifest, p.inspector.StatsFields()
	for at, f := range v.files {
		hash := maphash.String(p.seed, f.File.Path)
		_, seen := p.repeated[hash]
		p.repeated[hash] = seen
		for _, d := range f.Deletes {
			p.covered[d] += f.File.Records
		}
		hasEquality := p.equality.applyTo(&f)
		if !p.isSmall(&f.File) && len(f.Deletes) == 0 && !hasEquality {
			continue
		}
		c := &candidate{liveFile: f, hasEquality: hasEquality, keys: p.equality.keys(&f)}
		mayLackKey := slices.ContainsFunc(c.keys, func(id int64) bool { return !showsField(m, at, int(id)) })
		c.needsFooter = statsFields != nil || mayLackKey || !showsAllFields(m, at, p.fields)
		if statsFields != nil {
			c.stats = func() []scan.Stats { return scan.StatsOf(m, at, statsFields) }
		}
		found = append(found, c)
	}
	return found
}

// newGroup builds a group from the files. It lists each delete file only once, because many data files can share the same delete file.
func (p *planner) newGroup(files []*candidate, keepsFiles bool) Group {
	g := Group{SnapshotID: p.snapshot.ID, SequenceNumber: p.snapshot.SequenceNumber, Basis: p.basis, KeepsFiles: keepsFiles, deleteTargets: p.deleteTargets}
	indexes := map[*scan.File]int{}
	for _, f := range files {
		f.grouped = true
		in := Input{
			File: f.File, SequenceNumber: f.sequence, ManyDeletes: f.manyDeletes, Matched: f.matched,
			equality: p.equality.digest(&f.liveFile, g.SequenceNumber), mergesDeletes: f.mergesDeletes, movesDeletes: f.movesDeletes,
		}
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
