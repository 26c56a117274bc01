package maintenance

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/floeberg/floeberg/internal/catalog"
	"github.com/floeberg/floeberg/internal/catalog/metadata"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/internal/storage"
)

// outageLasts is how long a store counts as down after a failed probe. During that time, scheduled runs fail immediately.
const outageLasts = 30 * time.Second

var errStoreDown = errors.New("the warehouse's store is down")

// probeStore returns errStoreDown if a warehouse's store is down. The probe requests an object that does not exist. A request for an existing
// object could mislead, because a working store can respond with 503 if the object is damaged.
func probeStore(ctx context.Context, l *ledger.Ledger, c *catalog.Catalog, warehouse string) error {
	var store metadata.Store
	var root string
	err := readIn(ctx, l, c, ledger.Read{}, warehouse, func(tx *catalog.Tx) (err error) {
		root = tx.Warehouse.Root
		store, err = tx.Store(ctx)
		return err
	})
	if err == nil {
		_, err = store.Get(ctx, root+"/.floeberg-missing", 1)
	}
	if errors.Is(err, storage.ErrUnavailable) {
		return fmt.Errorf("%w: %w", errStoreDown, err)
	}
	return nil
}

// outages remembers which warehouses' stores are down, so that their tables don't occupy the workers with timeouts. It is safe for
// concurrent use.
type outages struct {
	byWarehouse sync.Map
}

type outage struct {
	err  error
	seen time.Time
}

// record stores a result of probeStore.
func (o *outages) record(warehouse string, err error) {
	o.byWarehouse.Store(warehouse, outage{err, time.Now()})
}

// recent returns the error of a probe that has just failed, or nil.
func (o *outages) recent(warehouse string) error {
	value, _ := o.byWarehouse.Load(warehouse)
	if last, ok := value.(outage); ok && time.Since(last.seen) < outageLasts {
		return last.err
	}
	return nil
}
