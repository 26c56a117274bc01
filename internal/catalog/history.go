package catalog

import (
	"cmp"
	"context"
	"sync/atomic"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/ledger"
)

// History lists past changes, undoes them, and restores dropped objects. It also removes old history to stay within the retention limits. It
// is safe for concurrent use.
type History struct {
	*core
	index   *historyIndex
	backups backupHorizon
	// endFailure is the error of this node's last attempt to start the purges that are due.
	endFailure atomic.Pointer[error]
	// migrated is the state's History.Continued at the last success of MigrateDrops on this node, or nil.
	migrated atomic.Pointer[uint64]
}

// viewOf is like the method view, for a request that needs history. In the returned state.View, history begins at the oldest point in
// time that is retained for this warehouse.
func (h *History) viewOf(ctx context.Context, read ledger.Read, warehouse string) (*state.View, *WarehouseInfo, error) {
	v, wh, err := h.view(ctx, read, warehouse)
	if err != nil {
		return nil, nil, err
	}
	in, err := ledger.InWarehouse(v, wh.Name)
	if err = cmp.Or(err, ledger.RequireHistory(v)); err != nil {
		v.Close()
		return nil, nil, err
	}
	return in, wh, nil
}
