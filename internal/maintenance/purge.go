package maintenance

import (
	"cmp"
	"context"
	"errors"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/catalog"
	"github.com/floeberg/floeberg/internal/storage"
	"github.com/floeberg/floeberg/internal/tasks"
)

// maxKeptLogged bounds the log lines about files that are kept.
const maxKeptLogged = 10

// Store is the part of an object store that a purge uses.
type Store interface {
	Reader
	// DeleteMany deletes objects. Missing ones are no error.
	DeleteMany(ctx context.Context, locations []string) error
}

// Purge deletes the files that a dropped table reaches, if they are in the table's own folders.
//
// A file is deleted after all files that it refers to, and the metadata file last. So an
// interrupted purge finds the remaining files, and a missing file needs no more work.
type Purge struct {
	// Stores returns the store of a warehouse. Required to run a purge.
	Stores func(ctx context.Context, warehouse string) (Store, error)
	// Batch is how many files are deleted between two checks of the lease, at most. Default 4,000.
	Batch int
	// Deleted is called with the number of files after each deletion. Optional.
	Deleted func(n int)
}

// Kind returns the kind of task that a drop with purge creates.
func (p Purge) Kind() tasks.Kind {
	return tasks.Kind{Name: state.TaskKindPurge, Run: p.run, Release: catalog.ReleasePurge}
}

func (p Purge) run(ctx context.Context, job *tasks.Job) error {
	work := job.Task.GetPurge()
	if work.GetLocation() == "" {
		return errors.New("the purge names no location")
	}
	job.Logger.Info("deleting the files of a dropped table", "location", work.Location, "metadata_location", work.MetadataLocation)
	store, err := p.Stores(ctx, job.Task.Warehouse)
	if err != nil {
		return err
	}
	t, err := ReadMetadata(ctx, store, work.MetadataLocation)
	if errors.Is(err, storage.ErrNotFound) {
		return nil // an earlier attempt deleted it as the last file
	}
	if err != nil {
		return err
	}
	// Like the reference implementation, keep data files that other tables may share.
	reach := Reach{Store: store, Folders: work.AllFolders(), SkipData: !t.OwnsFiles()}
	if reach.Expired, err = expiredFiles(job, work.TableId); err != nil {
		return err
	}
	files := &deleter{job: job, store: store, batch: cmp.Or(p.Batch, 4000), deleted: p.Deleted}
	var kept uint64
	walkErr := reach.Walk(ctx, work.MetadataLocation, t, func(f File) error {
		switch {
		case f.Missing:
			return nil
		case !f.Outside:
			return files.add(ctx, f)
		}
		kept++
		job.Progress(func(p *state.TaskProgress) { p.FilesKept = max(p.FilesKept, kept) }) // earlier attempts counted the same files
		if kept <= maxKeptLogged {
			job.Logger.Warn("kept a file of a dropped table that is outside the table's own folders", "file", f.Location)
		}
		return nil
	})
	if walkErr != nil && !errors.Is(walkErr, ErrUnreadable) {
		return walkErr
	}
	return cmp.Or(files.flush(ctx), walkErr)
}

// expiredFiles returns the files of a table's expired snapshots that have not been deleted yet.
func expiredFiles(job *tasks.Job, tableID []byte) ([]*state.ExpiredFiles, error) {
	v, err := job.View()
	if err != nil {
		return nil, err
	}
	defer v.Close()
	return v.ExpiredFiles(tableID)
}
