package load

import (
	"context"
	"math/rand/v2"
	"net/http"
	"strings"
	"time"

	"github.com/floeberg/floeberg/test/helpers/client"
	"github.com/floeberg/floeberg/test/helpers/history"
)

// afterFailure is the pause after a failed request. It is shorter than the Retry-After of the response, so that the load
// notices at once when the cluster has recovered.
const afterFailure = 50 * time.Millisecond

// worker is one client. It sends one request at a time.
type worker struct {
	of    *Load
	c     *client.Client
	id    int
	known map[string]*client.Table // each table as this worker last saw it
}

// run sends requests until ctx ends. Three in five requests commit to a shared table or load one. The other requests create, drop or look up a
// table name.
func (w *worker) run(ctx context.Context) {
	l := w.of
	for ctx.Err() == nil {
		own, cancel := context.WithTimeout(context.WithoutCancel(ctx), requestLimit)
		table, name := l.tables[rand.IntN(len(l.tables))], l.names.any()
		choice := rand.IntN(5)
		if name == "" {
			choice %= 3
		}
		var good bool
		switch choice {
		case 0, 1:
			good = w.append(own, table)
		case 2:
			w.known[table] = w.load(own, table)
			good = w.known[table] != nil
		case 3:
			good = w.create(own, name)
		default:
			good = w.dropOrLook(own, name)
		}
		cancel()
		if pause := l.pause(good); pause > 0 {
			select {
			case <-ctx.Done():
			case <-time.After(pause):
			}
		}
	}
}

func (w *worker) load(ctx context.Context, name string) *client.Table {
	op := history.Operation{Entity: "table " + name, Kind: history.Load}
	res, _ := w.ask(ctx, op, client.Request{Method: http.MethodGet, Path: w.c.TablePath(w.of.options.Namespace, name)})
	if res == nil {
		return nil
	}
	table, err := res.Table()
	if err != nil {
		return nil // ask has recorded the failure
	}
	return table
}

// append commits a snapshot on top of the table version that this worker saw last. This version may be stale, so the worker gets conflicts as
// often as a real engine would.
func (w *worker) append(ctx context.Context, name string) bool {
	table := w.known[name]
	delete(w.known, name)
	if table == nil {
		if table = w.load(ctx, name); table == nil {
			return false
		}
	}
	id := client.NewSnapshotID()
	requirements, updates := table.Append("main", id)
	// Remove old snapshots, as maintenance does, to keep the metadata small.
	if n := len(table.Metadata.Snapshots); n > 40 {
		var old []int64
		for _, s := range table.Metadata.Snapshots[:n-20] {
			old = append(old, s.ID)
		}
		updates = append(updates, client.Object{"action": "remove-snapshots", "snapshot-ids": old})
	}
	op := history.Operation{Entity: "table " + name, Kind: history.Append, Parent: table.Metadata.Current(), ID: id}
	res, good := w.ask(ctx, op, client.CommitRequest(w.c, w.of.options.Namespace, name, requirements, updates))
	if res != nil {
		if after, err := res.Table(); err == nil {
			w.known[name] = after
		}
	}
	return good
}

func (w *worker) create(ctx context.Context, name string) bool {
	op := history.Operation{Entity: "name " + name, Kind: history.Create}
	_, good := w.ask(ctx, op, client.CreateTableRequest(w.c, w.of.options.Namespace, name))
	return good
}

func (w *worker) dropOrLook(ctx context.Context, name string) bool {
	r := client.Request{Method: http.MethodHead, Path: w.c.TablePath(w.of.options.Namespace, name)}
	op := history.Operation{Entity: "name " + name, Kind: history.Look}
	if rand.IntN(2) == 0 {
		r.Method, op.Kind = http.MethodDelete, history.Drop
	}
	_, good := w.ask(ctx, op, r)
	return good
}

// ask sends one request and records its response. The returned response is nil unless the operation succeeded. The second result is true if
// the operation succeeded, or if the catalog's state did not allow the operation, as in a conflict.
func (w *worker) ask(ctx context.Context, op history.Operation, r client.Request) (res *client.Response, good bool) {
	l := w.of
	if l.options.Keyless {
		r.Key = client.NoKey
	}
	op.Client, op.Called = w.id, time.Now()
	res, err := w.c.Do(ctx, r)
	op.Returned = time.Now()
	a := response{op: op, request: r, response: res, err: err}
	said := a.read()
	l.responses.add(a, said)
	if said.recorded {
		op.Outcome, op.Current = said.outcome, said.current
		l.History.Record(op)
		if op.Outcome == history.Unknown {
			l.names.giveUp(strings.TrimPrefix(op.Entity, "name "))
		}
	}
	if said.good && said.outcome == history.Done {
		return res, true
	}
	return nil, said.good
}
