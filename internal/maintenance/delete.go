package maintenance

import (
	"context"
	"slices"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/base/parallel"
	"github.com/floeberg/floeberg/internal/deletion"
	"github.com/floeberg/floeberg/internal/maintenance/reach"
	"github.com/floeberg/floeberg/internal/tasks"
)

// callFiles is how many files are deleted by one call to the store.
const callFiles = 500

// deleter deletes files in batches, as long as the lease of its task lasts. Before deleting a file, it deletes all earlier queued files that
// have a lower height. The height is a file's level in the table's tree of files, so data files are deleted before their manifests.
type deleter struct {
	attempt *tasks.Attempt
	store   Store
	// spare is a function that removes from a batch the files that other tables need. The function allow then uses package deletion
	// to check that the remaining files may be deleted.
	spare   func(ctx context.Context, height int, files []string) ([]string, error)
	allow   func(ctx context.Context, files []string) error
	batch   int
	deleted func(n int) // may be nil

	waiting [][]string // by height
	count   int        // of the waiting files
}

// add deletes a file, now or with a later flush.
func (d *deleter) add(ctx context.Context, f reach.File) error {
	for len(d.waiting) <= f.Height {
		d.waiting = append(d.waiting, nil)
	}
	d.waiting[f.Height] = append(d.waiting[f.Height], f.Location)
	if d.count++; d.count < d.batch {
		return nil
	}
	return d.flush(ctx)
}

// flush deletes the waiting files, starting with the lowest height.
func (d *deleter) flush(ctx context.Context) error {
	for height, locations := range d.waiting {
		if len(locations) == 0 {
			continue
		}
		locations, err := d.spare(ctx, height, locations)
		if err == nil && len(locations) > 0 {
			err = d.attempt.Guard(ctx, func(ctx context.Context) error { return d.deleteAll(ctx, locations) })
		}
		if err != nil {
			return err
		}
	}
	d.waiting, d.count = nil, 0
	return nil
}

// deleteAll deletes files with several calls at once.
func (d *deleter) deleteAll(ctx context.Context, locations []string) error {
	if err := d.allow(ctx, locations); err != nil {
		return err
	}
	chunks := slices.Collect(slices.Chunk(locations, callFiles))
	return parallel.All(ctx, parallel.AtOnce(len(chunks)), chunks, func(ctx context.Context, chunk []string) error {
		if err := d.store.DeleteMany(ctx, chunk); err != nil {
			return err
		}
		d.attempt.Progress(func(p *state.TaskProgress) { p.FilesDeleted += uint64(len(chunk)) })
		if d.deleted != nil {
			d.deleted(len(chunk))
		}
		return nil
	})
}

// requireNoHold returns a refusal if a deletion.Hold blocks the deletion.
func requireNoHold(v *state.View, req deletion.Request) error {
	hold, err := deletion.Check(v, req)
	if hold != nil {
		return skipAs(hold.Code, hold.Reason)
	}
	return err
}
