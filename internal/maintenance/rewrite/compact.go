package rewrite

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/google/uuid"

	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/iceberg/rows"
	"github.com/floeberg/floeberg/internal/iceberg/scan"
)

// Group is a set of data files that are rewritten together. They all belong to the same partition and partition spec.
type Group struct {
	// KeepsFiles is true if the data files are not rewritten, and only their deletes are rewritten. Such a group may
	// have no inputs.
	KeepsFiles bool
	// SnapshotID and SequenceNumber belong to the snapshot that was read.
	SnapshotID, SequenceNumber int64
	// Basis is a digest of the format version, the schema and the name mapping with which the inputs were read. See iceberg.Table.RewriteBasis.
	Basis  string
	Inputs []Input
	// Deletes lists the position delete files that apply to any input. A group returned by Group.Without may also list
	// files that no longer apply.
	Deletes []scan.File
	// Before is the number and total size of the input files.
	Before Count
	// Admit becomes rows.Input.Admit of each input. It may be nil.
	Admit func(ctx context.Context, bytes float64) error

	// deleteTargets is the plan's cache of the position delete files. If it is nil, Replace reads those files again.
	deleteTargets *deleteTargets
}

// Input is a data file of a group.
type Input struct {
	File scan.File
	// SequenceNumber is the data sequence number.
	SequenceNumber int64
	// Deletes lists the delete files that apply to this data file, as indexes into Group.Deletes.
	Deletes []int
	// ManyDeletes is true if the deletes alone make the file worth rewriting.
	ManyDeletes bool
	// Matched has the rows that equality deletes remove, or is nil.
	Matched *rows.Positions

	// equality is a digest of the equality deletes that apply to the data file.
	equality uint64
	// mergesDeletes is true if the data file is not rewritten, and its deletes are merged into one delete file.
	// movesDeletes is true if that delete file must be newly written.
	mergesDeletes, movesDeletes bool
}

// Without returns a copy of the group without the file that Compact has refused. If the refused file is a delete file, the copy omits the data
// files to which that delete file applies. The second result is false if the refusal is not about a single file, or if the remaining inputs
// are not worth rewriting.
func (g Group) Without(refusal error) (Group, bool) {
	var cause *rows.FileError
	if !errors.Is(refusal, ErrRefused) || !errors.As(refusal, &cause) {
		return g, false
	}
	isAffected := func(in Input) bool {
		return in.File.Path == cause.File.Path || slices.ContainsFunc(in.Deletes, func(i int) bool { return g.Deletes[i].Path == cause.File.Path })
	}
	at := slices.IndexFunc(g.Inputs, isAffected)
	if at < 0 {
		return g, false
	}
	// Move the unread files to the front, so that all failed attempts together read each file only once.
	if g.Inputs = slices.DeleteFunc(slices.Concat(g.Inputs[at:], g.Inputs[:at]), isAffected); !g.KeepsFiles {
		g.Inputs = worthRewriting(g.Inputs, minFilesLeft)
	}
	g.Before = Count{}
	for _, in := range g.Inputs {
		g.Before.add(in.File.Size)
	}
	return g, len(g.Inputs) > 0
}

// Compacted is a group whose rows or deletes were written to new files that are not committed yet.
type Compacted struct {
	Group Group
	// Outputs has the new data files. There are none if all rows were deleted.
	Outputs []rows.Output
	// Deletes has the new delete files of a group that keeps its files.
	Deletes []rows.DeleteOutput
	// Paths has the locations of Outputs and Deletes.
	Paths []string
	// RowsDeleted counts the rows of the inputs that delete files have removed.
	RowsDeleted int64
}

// Compact rewrites a group's data files, or only the group's deletes if g.KeepsFiles is set. It writes the new files into the given directory.
// The parameter t must be the table version from which the group was planned. The parameter parallelism is the number of concurrent Compact
// calls, which share the memory and disk space for sorting.
func Compact(ctx context.Context, store Store, t *iceberg.Table, g Group, folder string, parallelism int) (c *Compacted, err error) {
	if err := CheckCompactable(t); err != nil {
		return nil, err
	}
	c = &Compacted{Group: g}
	unique, files := uuid.NewString(), 0
	newPath := func(suffix string) func() string {
		return func() string {
			files++
			return fmt.Sprintf("%s/%s-%05d%s", strings.TrimSuffix(folder, "/"), unique, files, suffix)
		}
	}
	if g.KeepsFiles {
		if c.Deletes, err = rows.MergeDeletes(ctx, store, t, g.rowInputs(), newPath("-deletes")); err != nil {
			return nil, err
		}
		for _, out := range c.Deletes {
			c.Paths = append(c.Paths, out.Path)
		}
		return c, nil
	}
	result, err := rows.Rewrite(ctx, store, t, g.rowInputs(), sortSpace(int64(parallelism)), newPath(".parquet"))
	if err != nil {
		return nil, err
	}
	c.Outputs, c.RowsDeleted = result.Files, result.RowsDeleted
	for _, out := range result.Files {
		c.Paths = append(c.Paths, out.Path)
	}
	if err := c.checkRows(); err != nil {
		return nil, err
	}
	return c, nil
}

// rowInputs returns the inputs that have to be read.
func (g *Group) rowInputs() (inputs []rows.Input) {
	for _, in := range g.Inputs {
		if g.KeepsFiles && !in.mergesDeletes {
			continue
		}
		task := scan.Task{File: in.File}
		for _, d := range in.Deletes {
			task.Deletes = append(task.Deletes, &g.Deletes[d])
		}
		inputs = append(inputs, rows.Input{Task: task, SequenceNumber: in.SequenceNumber, Matched: in.Matched, MovesDeletes: in.movesDeletes, Admit: g.Admit})
	}
	return inputs
}

// hasMatches reports whether equality deletes remove rows of the inputs.
func (g *Group) hasMatches() bool {
	return slices.ContainsFunc(g.Inputs, func(in Input) bool { return in.Matched != nil })
}

// checkRows checks that the row count of the inputs equals the number of rows written plus the number deleted.
func (c *Compacted) checkRows() error {
	if c.Group.KeepsFiles {
		return nil
	}
	var read, written int64
	for _, in := range c.Group.Inputs {
		read += in.File.Records
	}
	for _, out := range c.Outputs {
		written += out.Records
	}
	if read != written+c.RowsDeleted || c.RowsDeleted > 0 && len(c.Group.Deletes) == 0 && !c.Group.hasMatches() {
		return refused("the manifests count %d rows in a group of files, but %d were written and %d deleted", read, written, c.RowsDeleted)
	}
	return nil
}
