package metadata

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"time"
)

// These limits bound the files that wait in memory for deletion. If a file does not fit, or if the node restarts, snapshot expiry
// deletes the file later.
const maxBacklogs, maxBacklogFiles = 256, 256

// Filter selects the files that may be deleted now. If the result decided is false, all files wait until a later commit.
type Filter func(ctx context.Context, files []string) (allowed []string, decided bool)

// backlogs has the superseded metadata files that wait for their deletion, by table id.
type backlogs struct {
	mu     sync.Mutex
	tables map[string]*backlog
}

type backlog struct {
	files []string
	// fresh counts the files added since the Filter last ran. queued is true while a run of the Filter is scheduled but has not begun.
	fresh  int
	queued bool
}

// DiscardSuperseded deletes old metadata files of a table in the background. It waits until at least batch files
// have accumulated and the delay has passed, and then deletes the files that filter allows.
func (f *Files) DiscardSuperseded(warehouse string, tableID []byte, files []string, batch int, delay time.Duration, filter Filter) {
	id := string(tableID)
	check := func(ctx context.Context) {
		var files []string
		f.superseded.update(id, func(b *backlog) { files, *b = b.files, backlog{} })
		if allowed, decided := filter(ctx, files); decided {
			f.Discard(warehouse, allowed...)
		} else {
			f.superseded.update(id, func(b *backlog) { b.files = slices.Concat(files[:min(len(files), maxBacklogFiles)], b.files) })
		}
	}
	f.superseded.update(id, func(b *backlog) {
		b.files, b.fresh = append(b.files, files...), b.fresh+len(files)
		if !b.queued && b.fresh >= batch {
			b.queued = true
			f.janitor.enqueueAfter(delay, check, func() { f.superseded.update(id, func(b *backlog) { b.queued = false }) })
		}
	})
}

func (all *backlogs) update(id string, change func(*backlog)) {
	all.mu.Lock()
	defer all.mu.Unlock()
	b := cmp.Or(all.tables[id], &backlog{})
	if change(b); len(b.files) == 0 {
		delete(all.tables, id)
		return
	}
	all.tables[id] = b
	for other, b := range all.tables {
		if len(all.tables) <= maxBacklogs {
			return
		}
		if !b.queued {
			delete(all.tables, other)
		}
	}
}
