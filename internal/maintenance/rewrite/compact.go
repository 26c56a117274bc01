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

// Group has whole data files of one partition of one spec, which are rewritten together.
type Group struct {
	// SnapshotID and SequenceNumber belong to the snapshot that was read.
	SnapshotID, SequenceNumber int64
	// Basis is the RewriteBasis of the table that was read.
	Basis  string
	Inputs []Input
	// Deletes has all delete files that apply to any input, and after Without also others.
	Deletes []scan.File
	// Before counts the inputs.
	Before Count

	// evidence comes from the plan. Without it, Replace reads the files again.
	evidence *evidence
}

// Input is a data file of a group.
type Input struct {
	File scan.File
	// SequenceNumber is the data sequence number.
	SequenceNumber int64
	// Deletes has the indexes in Group.Deletes of the files that apply.
	Deletes []int
	// ManyDeletes is true if the deletes alone make the file worth rewriting.
	ManyDeletes bool
}

// Without returns the group without the file that Compact has refused, and without the inputs to which that file applies.
// It returns false if no single file is the cause, or if the other inputs are not worth rewriting.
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
	// The files that were not read yet come first. So all failed attempts together read each file once.
	g.Inputs = worthRewriting(slices.DeleteFunc(slices.Concat(g.Inputs[at:], g.Inputs[:at]), isAffected), minFilesLeft)
	g.Before = Count{}
	for _, in := range g.Inputs {
		g.Before.add(in.File.Size)
	}
	return g, g.Inputs != nil
}

// Compacted is a group whose rows are in new files, which no snapshot has yet.
type Compacted struct {
	Group Group
	// Outputs has the new data files, Paths their locations and After their count. There are none if all rows were deleted.
	Outputs []rows.Output
	Paths   []string
	After   Count
	// RowsDeleted counts the rows of the inputs that delete files have removed.
	RowsDeleted int64
}

// Compact writes the rows of a group into new files in folder. The table must be that of the plan.
func Compact(ctx context.Context, store Store, t *iceberg.Table, g Group, folder string) (*Compacted, error) {
	if err := checkCompactable(t); err != nil {
		return nil, err
	}
	inputs := make([]rows.Input, len(g.Inputs))
	for i, in := range g.Inputs {
		inputs[i] = rows.Input{Task: scan.Task{File: in.File}, SequenceNumber: in.SequenceNumber}
		for _, d := range in.Deletes {
			inputs[i].Task.Deletes = append(inputs[i].Task.Deletes, &g.Deletes[d])
		}
	}
	unique, files := uuid.NewString(), 0
	result, err := rows.Rewrite(ctx, store, t, inputs, sortSpace(), func() string {
		files++
		return fmt.Sprintf("%s/%s-%05d.parquet", strings.TrimSuffix(folder, "/"), unique, files)
	})
	if err != nil {
		return nil, err
	}
	c := &Compacted{Group: g, Outputs: result.Files, RowsDeleted: result.RowsDeleted}
	for _, out := range result.Files {
		c.Paths = append(c.Paths, out.Path)
		c.After.add(out.Size)
	}
	if err := c.checkRows(); err != nil {
		return nil, err
	}
	return c, nil
}

// checkRows checks that each row of the inputs is either in an output or deleted.
func (c *Compacted) checkRows() error {
	var read, written int64
	for _, in := range c.Group.Inputs {
		read += in.File.Records
	}
	for _, out := range c.Outputs {
		written += out.Records
	}
	if read != written+c.RowsDeleted || c.RowsDeleted > 0 && len(c.Group.Deletes) == 0 {
		return refused("the manifests count %d rows in a group of files, but %d were written and %d deleted", read, written, c.RowsDeleted)
	}
	return nil
}
