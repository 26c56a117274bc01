package maintenance

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/floeberg/floeberg/internal/catalog"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/internal/maintenance/worker"
)

// A preview waits up to previewWait for other previews, and may then take previewTimeout. Together they fit into a
// request's 30 seconds.
const previewWait, previewTimeout = 5 * time.Second, 20 * time.Second

// Previews reads the first rows of tables, in workers of its own. It uses no task and no setting of maintenance, and is safe for
// concurrent use.
type Previews struct {
	stores  func(ctx context.Context, warehouse string) (*Access, error)
	work    func(context.Context, worker.Node) error
	running chan struct{}
}

// NewPreviews returns a Previews that calls work to run each worker. At most atOnce workers run concurrently.
func NewPreviews(stores func(context.Context, string) (*Access, error), work func(context.Context, worker.Node) error, atOnce int) *Previews {
	return &Previews{stores: stores, work: work, running: make(chan struct{}, atOnce)}
}

// Read returns up to limit rows of a table; limit must be positive. It reads only files in the given canonical locations, and
// checks no permission.
func (p *Previews) Read(ctx context.Context, t *catalog.Table, locations []string, limit int) (*worker.Preview, error) {
	return p.read(ctx, t, locations, worker.Order{PreviewRows: limit}, "Query it with an engine instead")
}

// ReadRetention is like Read, but counts the rows that a retention rule would remove.
func (p *Previews) ReadRetention(ctx context.Context, t *catalog.Table, locations []string, order *worker.Retention) (*worker.RetentionPreview, error) {
	preview, err := p.read(ctx, t, locations, worker.Order{Retention: order}, "To set the rule without a preview, use Spark or PyIceberg")
	if err != nil {
		return nil, err
	}
	return preview.Retention, nil
}

func (p *Previews) read(ctx context.Context, t *catalog.Table, locations []string, order worker.Order, advice string) (*worker.Preview, error) {
	noPreview := func(reason string) error {
		return ledger.Refuse(ledger.KindUnprocessable, "Cannot preview the table: %s. %s", reason, advice)
	}
	access, err := p.stores(ctx, t.Warehouse)
	if err != nil {
		return nil, err
	}
	select {
	case p.running <- struct{}{}:
		defer func() { <-p.running }()
	case <-time.After(previewWait):
		return nil, ledger.Refuse(ledger.KindBusy, "This node is busy with other previews; try again")
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	limited, cancel := context.WithTimeout(ctx, previewTimeout)
	defer cancel()
	var preview *worker.Preview
	err = p.work(limited, func(_ context.Context, c *worker.Call) (*worker.Reply, error) {
		switch c.Op {
		case worker.OpBegin:
			order.Root, order.Storage = access.Root, access.Config
			order.Storage.AllowLocations = slices.Concat(access.Config.AllowLocations, t.Source.GetDirectories())
			return &worker.Reply{Order: &order}, nil
		case worker.OpLoad: // Pass the locations as AddedFolders, because a worker treats those as read-only.
			return &worker.Reply{Table: &worker.Table{Metadata: slices.Concat(t.Metadata...), AddedFolders: locations}}, nil
		case worker.OpPreview:
			preview = c.Preview
			return &worker.Reply{}, nil
		}
		return nil, fmt.Errorf("the worker has sent the unexpected operation %.40q", c.Op)
	})
	switch {
	case ctx.Err() != nil:
		return nil, ctx.Err()
	case limited.Err() != nil:
		return nil, noPreview(fmt.Sprintf("its files were not read within %s", previewTimeout))
	case errors.Is(err, worker.ErrOutOfMemory):
		return nil, noPreview("it needs more memory than a preview gets, which is half of --worker-memory-mb")
	case preview == nil:
		return nil, noPreview(fmt.Sprint(cmp.Or(err, worker.ErrDied)))
	case preview.StoreFailed:
		return nil, ledger.Refuse(ledger.KindUnavailable, "Cannot preview the table now: %s", preview.Problem)
	case preview.FileMissing: // An engine would fail too.
		return nil, ledger.Refuse(ledger.KindUnprocessable,
			"Cannot preview the table: %s. A file is missing, so the table is damaged. An owner gets the repair from floeberg table verify", preview.Problem)
	case preview.Problem != "":
		return nil, noPreview(preview.Problem)
	}
	return preview, nil
}
