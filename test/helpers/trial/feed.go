package trial

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/floeberg/floeberg/internal/base/backoff"
	"github.com/floeberg/floeberg/test/helpers/client"
)

// Follow starts a consumer of the change feed. The consumer polls the nodes in turn. It lists the load's tables once at the start, and then
// tracks their snapshots from the events alone.
//
// Call the returned function after Verify. The function waits for the last event, and compares the consumer's copy of the tables with the
// catalog. It also asks each running node for the tables as of the consumer's start, and checks that the names match the consumer's first
// listing.
func (tr *Trial) Follow() (verify func()) {
	tr.t.Helper()
	c := &consumer{client: tr.cluster.Client(), namespace: tr.Load.Namespace(), seen: map[string]bool{}}
	var config struct{ Overrides struct{ Prefix string } }
	tr.must(fetch(Context(tr.t), c.client, client.Get("/v1/config?warehouse=default@0s"), &config))
	first, err := c.tablesIn(Context(tr.t), c.client, config.Overrides.Prefix)
	tr.must(err)
	c.prefix, c.tables = config.Overrides.Prefix, maps.Clone(first)
	ended := make(chan error, 1)
	go func() { ended <- c.follow(tr.running) }()
	return func() {
		tr.t.Helper()
		tr.must(<-ended)
		ctx := Context(tr.t)
		for more := true; more; {
			events, err := c.next(ctx, "0s")
			tr.must(errors.Join(err, c.apply(events)))
			more = len(events) > 0
		}
		last, err := c.tablesIn(ctx, c.client, "default")
		tr.must(err)
		if diff := cmp.Diff(last, c.tables); diff != "" || len(c.seen) == 0 {
			tr.t.Errorf("after %d events (-catalog +consumer):\n%s", len(c.seen), diff)
		}
		for i, n := range tr.cluster.Nodes {
			if !n.Running() {
				continue
			}
			// Compare only the table names, because later commits have expired some of the shared tables' snapshots.
			names, err := c.namesIn(ctx, tr.cluster.At(i), config.Overrides.Prefix)
			if tr.must(err); !slices.Equal(names, slices.Sorted(maps.Keys(first))) {
				tr.t.Errorf("%s lists %q for the first moment, which had %v", n.ID, names, first)
			}
		}
		tr.t.Logf("the consumer got %d events, each once and in order", len(c.seen))
	}
}

type consumer struct {
	client            *client.Client
	namespace, prefix string
	token             string
	seen              map[string]bool
	revision          uint64
	// tables has the ids of the snapshots of each table, the oldest first.
	tables map[string][]int64
}

type event struct {
	ID        string `json:"event-id"`
	Revision  uint64 `json:"x-revision"`
	Operation struct {
		Type       string `json:"operation-type"`
		Identifier struct{ Name string }
		Updates    []struct {
			Snapshot *client.Snapshot
			Removed  []int64 `json:"snapshot-ids"`
		}
	}
}

var errRefused = errors.New("refused")

// fetch decodes the response to a request. The error is errRefused if another attempt would not help.
func fetch(ctx context.Context, c *client.Client, r client.Request, into any) error {
	switch res, err := c.Do(ctx, r); {
	case err != nil:
		return err
	case res.Status == http.StatusOK:
		return res.Decode(into)
	case res.Status == http.StatusServiceUnavailable:
		return errors.New(res.String())
	default:
		return fmt.Errorf("%s: %w: %s", r.Path, errRefused, res)
	}
}

func (c *consumer) follow(ctx context.Context) error {
	for ctx.Err() == nil {
		attempt, cancel := context.WithTimeout(ctx, 2*time.Second) // a paused node does not respond
		events, err := c.next(attempt, "500ms")
		cancel()
		if errors.Is(err, errRefused) {
			return err
		}
		if err := c.apply(events); err != nil {
			return err
		}
		if err != nil {
			backoff.Sleep(ctx, 10*time.Millisecond)
		}
	}
	return nil
}

func (c *consumer) next(ctx context.Context, wait string) ([]event, error) {
	var page struct {
		Events []event
		Token  string `json:"continuation-token"`
	}
	query := client.Object{"continuation-token": c.token, "page-size": 20, "catalog-objects-by-name": [][]string{{c.namespace}}}
	if err := fetch(ctx, c.client, client.Request{Method: http.MethodPost, Path: "/v1/" + c.prefix + "/events?wait=" + wait, Body: query}, &page); err != nil {
		return nil, err
	}
	c.prefix, c.token = "default", page.Token
	return page.Events, nil
}

// apply applies events to the consumer's copy of the tables. It fails if an event is inconsistent with the earlier events.
func (c *consumer) apply(events []event) error {
	for _, e := range events {
		name := e.Operation.Identifier.Name
		snapshots, exists := c.tables[name]
		if c.seen[e.ID] || e.Revision < c.revision || exists == (e.Operation.Type == "create-table") {
			return fmt.Errorf("the event %+v is doubled or out of order, after revision %d", e, c.revision)
		}
		c.seen[e.ID], c.revision, snapshots = true, e.Revision, append([]int64{}, snapshots...)
		for _, u := range e.Operation.Updates {
			if u.Snapshot != nil {
				if len(snapshots) > 0 && u.Snapshot.ParentID != snapshots[len(snapshots)-1] {
					return fmt.Errorf("the consumer has missed the parent of snapshot %d of %s", u.Snapshot.ID, name)
				}
				snapshots = append(snapshots, u.Snapshot.ID)
			}
			snapshots = slices.DeleteFunc(snapshots, func(id int64) bool { return slices.Contains(u.Removed, id) })
		}
		if c.tables[name] = snapshots; e.Operation.Type == "drop-table" {
			delete(c.tables, name)
		}
	}
	return nil
}

func (c *consumer) namesIn(ctx context.Context, at *client.Client, prefix string) (names []string, err error) {
	var list struct{ Identifiers []struct{ Name string } }
	err = fetch(ctx, at, client.Get("/v1/"+prefix+"/namespaces/"+c.namespace+"/tables"), &list)
	for _, id := range list.Identifiers {
		names = append(names, id.Name)
	}
	return names, err
}

func (c *consumer) tablesIn(ctx context.Context, at *client.Client, prefix string) (map[string][]int64, error) {
	names, err := c.namesIn(ctx, at, prefix)
	tables := map[string][]int64{}
	for _, name := range names {
		var table client.Table
		err = errors.Join(err, fetch(ctx, at, client.Get("/v1/"+prefix+"/namespaces/"+c.namespace+"/tables/"+name), &table))
		tables[name] = []int64{}
		for _, s := range table.Metadata.Snapshots {
			tables[name] = append(tables[name], s.ID)
		}
	}
	return tables, err
}
