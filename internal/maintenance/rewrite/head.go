package rewrite

import (
	"context"
	"slices"

	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/iceberg/manifest"
	"github.com/floeberg/floeberg/internal/iceberg/rows"
	"github.com/floeberg/floeberg/internal/iceberg/scan"
)

// ReadHead returns the first rows of main, in the order of the manifests. It writes nothing. Like an engine's scan, and unlike
// a compaction, it finds the deletes of a data file by the manifests. Of the other delete files, it opens only those of other partition specs.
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
	_, doubted, err := plan.DoubtedDeletes(ofDeletes)
	if err != nil {
		return refusal(err, "delete files")
	}
	addManifest := func(l *manifest.Listed, body []byte) error {
		m, err := readManifest(l, body)
		if err != nil {
			return err
		}
		others, err := s.indexOtherSpecs(ctx, l.SpecID, doubted.Positions)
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
			if err := s.addToHead(ctx, head, task); err != nil || head.Full() {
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

// indexOtherSpecs indexes the position deletes that no scan applies to the data files of a partition spec.
func (s *source) indexOtherSpecs(ctx context.Context, specID int, positions []scan.PositionFile) (*positionIndex, error) {
	others := slices.DeleteFunc(slices.Clone(positions), func(d scan.PositionFile) bool {
		return d.SpecID == specID || d.ReferencedFile != ""
	})
	return s.evidence.indexPositions(ctx, s.store, others)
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

func (s *source) addToHead(ctx context.Context, head *rows.Head, task scan.Task) (err error) {
	if err := s.checkDropped(s.spec(task.File.SpecID)); err != nil {
		return err
	}
	in := rows.Input{Task: scan.Task{File: task.File}}
	var equality []rows.Sequenced
	for _, d := range task.Deletes {
		if d.Content == scan.EqualityDeletes {
			// The scan has compared the sequence numbers, so any above that of the data file will do.
			equality = append(equality, rows.Sequenced{File: d, SequenceNumber: in.SequenceNumber + 1})
		} else {
			in.Task.Deletes = append(in.Task.Deletes, d)
		}
	}
	if equality != nil {
		if in.Matched, err = s.matchFile(ctx, &task.File, equality); err != nil {
			return err
		}
	}
	return head.Add(ctx, in)
}

// matchFile returns the rows that equality deletes remove from a data file, or a refusal if clients disagree on them.
func (s *source) matchFile(ctx context.Context, data *scan.File, deletes []rows.Sequenced) (*rows.Positions, error) {
	inspector, err := rows.NewInspector(s.store, s.table)
	if err != nil {
		return nil, err
	}
	for _, d := range deletes {
		if err := inspector.CheckKeys(d.File.EqualityIDs); err != nil {
			return nil, err
		}
	}
	matches, err := rows.MatchKeys(ctx, s.store, s.table, []rows.Sequenced{{File: data}}, deletes, keyBytes())
	if err != nil {
		return nil, err
	}
	return matches[0].Deleted, matches[0].Refused
}
