package worker

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/base/wording"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/storage"
	"github.com/floeberg/floeberg/internal/storage/provider"
)

// deleteBatch is how many files one call deletes.
const deleteBatch = 2000

// worker is the state of a worker during one run.
type worker struct {
	*Order
	node  Node
	store *ownStore
	// cache is the store below the field store.
	cache *manifestCache
	// parallelism is the number of large groups that a compaction rewrites at once.
	parallelism int
	// lost is the error from a failed call to the node. Once it is set, the run is over.
	lost error
	// rewritten is true once the rewrite for an erasure is complete.
	rewritten bool
	// orphans are the files that the last search has found.
	orphans []storage.Object
}

func newWorker(order *Order, node Node, cache *manifestCache, parallelism int) *worker {
	return &worker{Order: order, node: node, store: &ownStore{store: cache}, cache: cache, parallelism: parallelism}
}

// table is a Table with its decoded metadata.
type table struct {
	*Table
	meta *iceberg.Table
}

// skipError is a reason to skip a part of a maintenance run, such as compaction or snapshot expiry.
type skipError struct{ code, reason string }

func (d *skipError) Error() string { return d.reason }

func skipOtherf(format string, args ...any) error { return skipErrorf(CodeOther, format, args...) }

func skipErrorf(code, format string, args ...any) error {
	return &skipError{code, fmt.Sprintf(format, args...)}
}

// codeOf returns the result code for a part that has ended with err. Errors other than a skipError come from reading
// and writing files.
func codeOf(err error) string {
	if d, ok := errors.AsType[*skipError](err); ok {
		return d.code
	}
	if errors.Is(err, errOvertaken) {
		return CodeOther
	}
	return CodeFile
}

// Run asks a node for an Order, which describes a maintenance run, and carries out that run. If a part of the run fails, Run reports the
// failure to the node and does not return it.
func Run(ctx context.Context, node Node) error { return RunParallel(ctx, node, 1) }

// RunParallel asks a node for its order and carries it out, like Run. A compaction rewrites up to parallelism large groups of
// files at once. parallelism must be positive.
func RunParallel(ctx context.Context, node Node, parallelism int) error {
	begun, err := node(ctx, &Call{Op: OpBegin})
	if err != nil {
		return err
	}
	config := begun.Order.Storage
	config.NoLinks = true                                // A symbolic link could bypass ownStore and expose another table's rows.
	config.Patient, config.MaxQueued = true, math.MaxInt // The worker's memory already limits the reads ahead.
	store, err := provider.Open(begun.Order.Root, config)
	if err != nil {
		return err
	}
	if begun.Order.Measure && len(begun.Order.Parts) == 0 {
		return errors.Join(measureInLanes(ctx, begun.Order, node, store), store.Close())
	}
	w := newWorker(begun.Order, node, newManifestCache(store, cacheBytes()), parallelism)
	if w.PreviewRows > 0 || w.Retention != nil && len(w.Parts) == 0 {
		return errors.Join(w.sendPreview(ctx), store.Close())
	}
	firstCleanup := slices.IndexFunc(w.Parts, Part.IsCleanup)
	for i, part := range w.Parts {
		if i == firstCleanup { // A manifest may have been lost during a long compaction, and a part that deletes must notice that.
			w.cache.empty()
		}
		if err := w.runPart(ctx, part); err != nil {
			return errors.Join(err, store.Close())
		}
		w.Parts = w.Parts[1:] // As on the node, the first part is the current one.
	}
	w.verifyErasure(ctx)
	return errors.Join(w.measureTables(ctx), store.Close())
}

func (w *worker) runPart(ctx context.Context, part Part) error {
	result := &state.JobResult{Job: string(part), Outcome: Done, Code: CodeOther}
	var err error
	switch part {
	case Retain:
		err = w.retain(ctx, result)
	case Compact:
		err = w.compact(ctx, result)
	case Manifests:
		err = w.mergeManifests(ctx, result)
	case Expire:
		err = w.expire(ctx, result)
	case Orphans:
		err = w.removeOrphans(ctx, result)
	default:
		err = errors.New("this worker does not know the part; upgrade it")
	}
	if err != nil {
		switch {
		case !isSkipError(err):
			result.Outcome = Failed
		case result.FilesBefore > 0:
			result.Outcome = Partial
		default:
			result.Outcome = Skipped
		}
		result.Code = codeOf(err)
		report(result, "%v", err)
	}
	_, err = w.call(ctx, &Call{Op: OpResult, Result: result, HandOver: part == Compact && needsEngine(err)})
	return err
}

// call sends c to the node. If the node refuses the call, the error is a skipError.
func (w *worker) call(ctx context.Context, c *Call) (reply *Reply, err error) {
	if w.lost == nil {
		reply, w.lost = w.node(ctx, c)
	}
	switch {
	case w.lost != nil:
		return nil, w.lost
	case reply.Refused != "":
		return nil, &skipError{reply.RefusedCode, reply.Refused}
	}
	return reply, nil
}

// step reports the run's progress to the node. It ignores an error, because the next call to the node returns the same error.
func (w *worker) step(ctx context.Context, format string, args ...any) {
	_, _ = w.call(ctx, &Call{Op: OpStep, Step: fmt.Sprintf(format, args...)})
}

// load fetches the table from the node, and confines w.store to the table's directories.
func (w *worker) load(ctx context.Context, op Op) (*table, error) {
	reply, err := w.call(ctx, &Call{Op: op})
	if err != nil {
		return nil, err
	}
	meta, err := iceberg.ParseTable(reply.Table.Metadata)
	if err != nil {
		return nil, err
	}
	w.store.folders, w.store.readable = reply.Table.Folders, slices.Concat(reply.Table.Folders, reply.Table.AddedFolders)
	return &table{reply.Table, meta}, nil
}

// delete asks the node to delete files. It deletes nothing in a dry run.
func (w *worker) delete(ctx context.Context, locations []string) error {
	if w.DryRun {
		return nil
	}
	w.cache.evict(locations)
	for batch := range slices.Chunk(locations, deleteBatch) {
		if _, err := w.call(ctx, &Call{Op: OpDelete, Files: batch}); err != nil {
			return err
		}
	}
	return nil
}

// claimed returns the locations that another table may need, and mentions them in result. It does not name the other table, because
// that table may be hidden from the caller.
func (w *worker) claimed(ctx context.Context, locations []string, result *state.JobResult) (map[string]bool, error) {
	claimed := map[string]bool{}
	for batch := range slices.Chunk(locations, deleteBatch) {
		reply, err := w.call(ctx, &Call{Op: OpClaimed, Files: batch})
		if err != nil {
			return nil, err
		}
		for _, location := range reply.Files {
			claimed[location] = true
		}
	}
	if len(claimed) > 0 {
		report(result, "kept %s that another table may need", wording.Counted(len(claimed), "file"))
	}
	return claimed, nil
}

// did returns the past tense of a verb, or "would" with its infinitive in a dry run.
func (w *worker) did(past, infinitive string) string {
	if w.DryRun {
		return "would " + infinitive
	}
	return past
}

// report adds a clause to the message of a result.
func report(result *state.JobResult, format string, args ...any) {
	result.Message = strings.TrimPrefix(result.Message+"; "+fmt.Sprintf(format, args...), "; ")
}
