package load

import (
	"context"
	"fmt"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"github.com/floeberg/floeberg/test/helpers/client"
	"github.com/floeberg/floeberg/test/helpers/history"
)

// Options are the settings of a load. By default it uses four tables and six names, and every
// change has an Idempotency-Key.
type Options struct {
	// Namespace holds the tables and names; the default is "load".
	Namespace string
	// Tables is the number of tables that all workers share; the default is 4.
	Tables int
	// Names is the number of table names under which the workers create and drop tables. The default is 6. If Names is negative, the workers
	// create and drop no tables.
	Names int
	// Keyless sends no Idempotency-Key, as old clients do. The outcome of a change is then
	// unknown if its connection breaks.
	Keyless bool
	// Pause is the time between two requests of a worker, except in a burst.
	Pause time.Duration
}

// requestLimit is the client's timeout for a request. No node lets a request wait that long.
const requestLimit = time.Minute

// Load runs workers and records their requests.
type Load struct {
	// History has the requests and responses.
	History history.History

	options   Options
	tables    []string
	names     names
	responses responses
	clients   atomic.Int64
	bursts    atomic.Int64
	workers   sync.WaitGroup
}

// New creates the namespace and the tables of a load.
func New(ctx context.Context, c *client.Client, o Options) (*Load, error) {
	if o.Namespace == "" {
		o.Namespace = "load"
	}
	if o.Tables == 0 {
		o.Tables = 4
	}
	if o.Names == 0 {
		o.Names = 6
	}
	l := &Load{options: o}
	l.names.reset(o.Names)
	made, err := c.CreateNamespace(ctx, nil, o.Namespace)
	if err != nil {
		return nil, err
	}
	if made.Status != http.StatusOK {
		return nil, fmt.Errorf("creating namespace %s: %s", o.Namespace, made)
	}
	for i := range o.Tables {
		name := fmt.Sprintf("t%d", i)
		made, err := c.CreateTable(ctx, o.Namespace, name)
		if err != nil {
			return nil, err
		}
		if made.Status != http.StatusOK {
			return nil, fmt.Errorf("creating table %s: %s", name, made)
		}
		l.tables = append(l.tables, name)
	}
	return l, nil
}

// Namespace returns the namespace of the tables.
func (l *Load) Namespace() string { return l.options.Namespace }

// Tables returns the names of the shared tables.
func (l *Load) Tables() []string { return l.tables }

// Go starts workers that send requests through a client until ctx ends. After ctx ends, the workers still finish their requests in flight,
// because the history needs the outcomes.
func (l *Load) Go(ctx context.Context, c *client.Client, workers int) {
	for range workers {
		w := l.worker(c)
		l.workers.Go(func() { w.run(ctx) })
	}
}

// LoadAtOnce sends n load-table requests at the same time, each from its own client.
func (l *Load) LoadAtOnce(ctx context.Context, c *client.Client, n int) {
	for i := range n {
		w := l.worker(c)
		l.workers.Go(func() {
			own, cancel := context.WithTimeout(context.WithoutCancel(ctx), requestLimit)
			defer cancel()
			w.load(own, l.tables[i%len(l.tables)])
		})
	}
}

// Wait waits until all workers have ended.
func (l *Load) Wait() { l.workers.Wait() }

// Last loads and returns every table. Call it after the workers have ended: the history of each table must end with a
// load.
func (l *Load) Last(ctx context.Context, c *client.Client) ([]*client.Table, error) {
	w := l.worker(c)
	tables := make([]*client.Table, 0, len(l.tables))
	for _, name := range l.tables {
		table := w.load(ctx, name)
		if table == nil {
			return nil, fmt.Errorf("loading %s after the test: %w", name, l.responses.last())
		}
		tables = append(tables, table)
	}
	return tables, nil
}

func (l *Load) worker(c *client.Client) *worker {
	return &worker{of: l, c: c, id: int(l.clients.Add(1)), known: map[string]*client.Table{}}
}
