package catalog

import (
	"context"
	"strconv"
	"time"

	"github.com/floeberg/floeberg/internal/deletion"
	"github.com/floeberg/floeberg/internal/inherit"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/internal/storage/storepath"
)

// snapshotsPerPage is about how many snapshots fill a page in the listing of a metadata directory.
const snapshotsPerPage = 500

// discardSuperseded schedules the deletion of the metadata files that a commit removes from the table's metadata log, if the table's
// properties enable this. Each deletion must first list the directory, which takes many pages for a large table. So the files are
// deleted in batches, which limits the cost to about one page per commit.
func (p *plan) discardSuperseded(d *draft) {
	if on, _ := strconv.ParseBool(d.properties.Get(inherit.DeleteOldMetadata).Value); !on || len(d.changes.DroppedMetadata) == 0 {
		return
	}
	c, warehouse, id, name := p.core, p.wh.Name, d.record.Id, d.id
	p.OnApplied(func(ledger.Result) {
		c.files.DiscardSuperseded(warehouse, id, d.changes.DroppedMetadata, 1+d.table.NumSnapshots()/snapshotsPerPage, listingDelay(d),
			func(ctx context.Context, files []string) ([]string, bool) {
				return c.deletable(ctx, warehouse, id, name, files)
			})
	})
}

// listingDelay returns how long to delay the listing of the metadata directory, so that the commits within one second can share one
// listing. The delay is 0 unless the table is busy and has so many files that a listing costs more than a commit.
func listingDelay(d *draft) time.Duration {
	const delay, manyFiles = time.Second, 50
	busy := d.base != nil && d.table.LastUpdatedMs()-d.base.LastUpdatedMs() < delay.Milliseconds()
	if busy && d.table.NumPreviousVersions() >= manyFiles {
		return delay
	}
	return 0
}

// deletable implements metadata.Filter for a table's old metadata files. It leaves out the files that are not in the table's own directories.
func (c *core) deletable(ctx context.Context, warehouse string, id []byte, name Identifier, files []string) (_ []string, decided bool) {
	v, wh, err := c.view(ctx, ledger.Read{}, warehouse)
	if err != nil {
		return nil, false
	}
	defer v.Close()
	o, err := locate(v, warehouse, TableObject, id, name.Path())
	if err != nil || o == nil || o.dropped != nil {
		return nil, err == nil
	}
	own, err := c.trial(v, wh).folders.Own(o.asTable().record)
	if err != nil {
		return nil, false
	}
	req := deletion.Request{Warehouse: warehouse, Table: o.asTable().record, Directories: own.Locations(), ForeignCommit: c.foreignCommit(ctx, v, warehouse, o)}
	for _, file := range files {
		if canonical, err := storepath.CanonicalFile(file); err == nil && own.Contain(canonical) {
			req.Files = append(req.Files, canonical)
		}
	}
	hold, err := deletion.Check(v, req)
	return req.Files, hold == nil && err == nil
}
