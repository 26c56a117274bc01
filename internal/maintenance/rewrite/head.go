package rewrite

import (
	"context"
	"slices"

	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/iceberg/manifest"
	"github.com/floeberg/floeberg/internal/iceberg/rows"
	"github.com/floeberg/floeberg/internal/iceberg/scan"
)

// ReadHead returns the first rows of main, in the order of the manifests. It writes nothing. Like an engine's scan, and unlike a compaction,
// it trusts the manifests to say which deletes apply to a data file. There is one exception: it also opens position delete files of other
// partition specs, and refuses a data file that they name.
func ReadHead(ctx context.Context, store Store, t *iceberg.Table, maxRows, maxBytes int) (*rows.Head, error) {
	if err := checkTable(t); err != nil {
		return nil, err
	}
	head, err := rows.NewHead(store, t, maxRows, maxBytes)
	if err != nil {
		return nil, err
	}
	s, err := openSource(ctx, store, t)
	if err == nil && s != nil {
		err = s.fillHead(ctx, head)
	}
	if err != nil {
		return nil, err
	}
	return head, nil
}

func (s *source) fillHead(ctx context.Context, head *rows.Head) error {
	plan, err := scan.New(s.table, scan.Request{})
	if err != nil {
		return refusal(err, "table")
	}
	ofDeletes, err := s.walkDeletes(ctx, func(*visited) error { return nil })
	if err != nil {
		return err
	}
	deletes, err := plan.Deletes(ofDeletes)
	if err != nil {
		return refusal(err, "delete files")
	}
	_, unverified, err := plan.UnverifiedDeletes(ofDeletes)
	if err != nil {
		return refusal(err, "delete files")
	}
	keys, err := rows.NewKeyCache(s.store, s.table, keyBytes())
	if err != nil {
		return err
	}
	equality := sequenceDeletes(unverified.Equality)
	addManifest := func(l *manifest.Listed, body []byte) error {
		m, err := readManifest(l, body)
		if err != nil {
			return err
		}
		others, err := s.indexOtherSpecs(ctx, l.SpecID, unverified.Positions)
		if err != nil {
			return err
		}
		for task, err := range plan.Files(m, deletes) {
			if err != nil {
				return err
			}
			if err := s.checkOtherSpecs(&task.File, others); err != nil {
				return err
			}
			if err := s.addToHead(ctx, head, task, keys, equality); err != nil || head.Full() {
				return err
			}
		}
		return nil
	}
	for one := range slices.Chunk(s.manifestsOf(false), 1) {
		if err := s.fetch(ctx, one, addManifest); err != nil || head.Full() {
			return err
		}
	}
	return nil
}

// indexOtherSpecs indexes the position delete files that belong to partition specs other than specID and name no single data file. A
// scan does not apply them to the data files of specID.
func (s *source) indexOtherSpecs(ctx context.Context, specID int, positions []scan.PositionFile) (*positionIndex, error) {
	others := slices.DeleteFunc(slices.Clone(positions), func(d scan.PositionFile) bool {
		return d.SpecID == specID || d.ReferencedFile != ""
	})
	return s.deleteTargets.indexPositions(ctx, s.store, others)
}

// checkOtherSpecs refuses a data file if position deletes of another partition spec name it.
// DuckDB writes such deletes after a change of partitioning.
func (s *source) checkOtherSpecs(data *scan.File, others *positionIndex) error {
	f := liveFile{Task: scan.Task{File: *data}}
	if others.apply(s, &f); len(f.Deletes) > 0 {
		return refused("the delete file %s has rows of %s under another partition spec; "+
			"most engines still show these rows, until you repeat the delete with a client other than DuckDB", f.Deletes[0].Path, data.Path)
	}
	return f.kept
}

// deleteID identifies a delete file in a partition.
type deleteID struct {
	path, partition string
	specID          int
}

func deleteIDOf(f *scan.File) deleteID { return deleteID{f.Path, string(f.Partition), f.SpecID} }

// sequenceDeletes returns the sequence number and the scope of each equality delete file, which the tasks of a scan
// lack. A file that is listed twice gets the higher number.
func sequenceDeletes(files []scan.EqualityFile) map[deleteID]rows.Sequenced {
	all := make(map[deleteID]rows.Sequenced, len(files))
	for _, f := range files {
		id := deleteIDOf(f.File)
		all[id] = rows.Sequenced{File: f.File, SequenceNumber: max(f.Sequence, all[id].SequenceNumber), Scope: f.Scope}
	}
	return all
}

func (s *source) addToHead(ctx context.Context, head *rows.Head, task scan.Task, keys *rows.KeyCache, sequenced map[deleteID]rows.Sequenced) (err error) {
	if err := s.checkDropped(s.spec(task.File.SpecID)); err != nil {
		return err
	}
	in := rows.Input{Task: scan.Task{File: task.File}}
	equality := make([]rows.Sequenced, 0, len(task.Deletes))
	for _, d := range task.Deletes {
		if d.Content == scan.EqualityDeletes {
			equality = append(equality, sequenced[deleteIDOf(d)])
		} else {
			in.Task.Deletes = append(in.Task.Deletes, d)
		}
	}
	if len(equality) > 0 {
		if in.Matched, err = keys.Match(ctx, &task.File, equality); err != nil {
			return err
		}
	}
	if in.Matched != nil && int64(in.Matched.GetCardinality()) == task.File.Records {
		return nil
	}
	return head.Add(ctx, in)
}
