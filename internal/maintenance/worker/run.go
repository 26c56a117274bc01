package worker

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/storage"
)

// deleteBatch is how many files one call deletes.
const deleteBatch = 2000

// run is the state of one run on one table.
type run struct {
	*Order
	node  Node
	store *ownStore
	// lost is the error of the call that has ended the run.
	lost error
}

// table is a Table with its decoded metadata.
type table struct {
	*Table
	meta *iceberg.Table
}

// doubt is a reason to skip a job.
type doubt struct{ reason string }

func (d *doubt) Error() string { return d.reason }

func doubtf(format string, args ...any) error { return &doubt{fmt.Sprintf(format, args...)} }

// Run asks a node for its order and carries it out. A job that fails is a result, not an error.
func Run(ctx context.Context, node Node) error {
	begun, err := node(ctx, &Call{Op: OpBegin})
	if err != nil {
		return err
	}
	store, err := storage.Open(begun.Order.Root, begun.Order.Storage)
	if err != nil {
		return err
	}
	r := &run{Order: begun.Order, node: node, store: &ownStore{store: store}}
	for _, job := range r.Jobs {
		if err := r.runJob(ctx, job); err != nil {
			return errors.Join(err, store.Close())
		}
	}
	return store.Close()
}

func (r *run) runJob(ctx context.Context, job Job) error {
	result := &state.JobResult{Job: string(job), Outcome: Done}
	var err error
	switch job {
	case Compact:
		err = r.compact(ctx, result)
	case Manifests:
		err = r.mergeManifests(ctx, result)
	case Expire:
		err = r.expire(ctx, result)
	case Orphans:
		err = r.removeOrphans(ctx, result)
	default:
		err = errors.New("this worker does not know the job; upgrade it")
	}
	if err != nil {
		if result.Outcome = Failed; isDoubt(err) {
			result.Outcome = Skipped
		}
		report(result, "%v", err)
	}
	_, err = r.call(ctx, &Call{Op: OpResult, Result: result, HandOver: job == Compact && needsEngine(err)})
	return err
}

// call sends a call to the node. A refusal is a doubt.
func (r *run) call(ctx context.Context, c *Call) (reply *Reply, err error) {
	if r.lost == nil {
		reply, r.lost = r.node(ctx, c)
	}
	switch {
	case r.lost != nil:
		return nil, r.lost
	case reply.Refused != "":
		return nil, &doubt{reply.Refused}
	}
	return reply, nil
}

// step reports the run's progress to the node. It ignores an error, because the next call returns it.
func (r *run) step(ctx context.Context, format string, args ...any) {
	_, _ = r.call(ctx, &Call{Op: OpStep, Step: fmt.Sprintf(format, args...)})
}

// load reads the table, and confines the store to its folders.
func (r *run) load(ctx context.Context, op Op) (*table, error) {
	reply, err := r.call(ctx, &Call{Op: op})
	if err != nil {
		return nil, err
	}
	meta, err := iceberg.ParseTable(reply.Table.Metadata)
	if err != nil {
		return nil, err
	}
	r.store.folders = reply.Table.Folders
	return &table{reply.Table, meta}, nil
}

// delete has the node delete files. It deletes nothing in a dry run.
func (r *run) delete(ctx context.Context, locations []string) error {
	if r.DryRun {
		return nil
	}
	for batch := range slices.Chunk(locations, deleteBatch) {
		if _, err := r.call(ctx, &Call{Op: OpDelete, Files: batch}); err != nil {
			return err
		}
	}
	return nil
}

// did returns a verb in the past, or for a dry run its conditional.
func (r *run) did(past, infinitive string) string {
	if r.DryRun {
		return "would " + infinitive
	}
	return past
}

// report adds a clause to the message of a result.
func report(result *state.JobResult, format string, args ...any) {
	result.Message = strings.TrimPrefix(result.Message+"; "+fmt.Sprintf(format, args...), "; ")
}

// counted returns a number with a noun that has a regular plural.
func counted[N int | int64](n N, noun string) string {
	if n != 1 {
		noun += "s"
	}
	return strconv.FormatInt(int64(n), 10) + " " + noun
}
