// Package demo fills a new cluster with the catalog of a small online shop. It acts like an engine: it writes files into the
// warehouse's local directory, and commits them through the API.
package demo

import (
	"context"
	"fmt"
	"time"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/api/management"
)

type object = map[string]any

// The names of the people's keys.
const (
	admin   = "admin"
	owner   = "olivia"
	analyst = "anna"
)

// Keys are the API keys of the demo's people.
type Keys struct {
	Owner   string `json:"owner"`
	Analyst string `json:"analyst"`
}

type loader struct {
	addresses []string
	now       time.Time
	secrets   map[string]string         // by the key's name
	clients   map[string]*client.Client // by the key's name
}

// Load fills the default warehouse of a new cluster. After Load has returned, workers compact one table and measure all tables.
func Load(ctx context.Context, addresses []string, adminKey string) (*Keys, error) {
	l := &loader{addresses: addresses, now: time.Now(), secrets: map[string]string{}, clients: map[string]*client.Client{}}
	defer func() {
		for _, c := range l.clients {
			c.Close()
		}
	}()
	if err := l.connect(admin, adminKey); err != nil {
		return nil, err
	}
	for _, step := range []func(context.Context) error{l.createNamespaces, l.createKeys, l.writeTables, l.createView, l.createMask, l.startTasks} {
		if err := step(ctx); err != nil {
			return nil, err
		}
	}
	return &Keys{Owner: l.secrets[owner], Analyst: l.secrets[analyst]}, nil
}

func (l *loader) connect(name, secret string) error {
	c, err := client.New(client.Options{Addresses: l.addresses, Key: secret})
	if err == nil {
		l.secrets[name], l.clients[name] = secret, c
	}
	return err
}

func (l *loader) createNamespaces(ctx context.Context) error {
	for name, comment := range namespaces {
		// The retention is long, because the default would expire most of the demo's snapshots.
		retention := fmt.Sprint((90 * oneDay).Milliseconds())
		properties := object{"comment": comment, "owner": "data-platform", "history.expire.max-snapshot-age-ms": retention}
		if err := l.clients[admin].PostCatalog(ctx, object{"namespace": []string{name}, "properties": properties}, nil); err != nil {
			return err
		}
	}
	return nil
}

func (l *loader) createKeys(ctx context.Context) error {
	for _, k := range []struct {
		name, group, holder string
		levels              map[string]string // by namespace
	}{
		{owner, "data-platform", "group:data-platform", map[string]string{"shop": "own", "web": "own", "reports": "own"}},
		{analyst, "analysts", "group:analysts", map[string]string{"shop": "read", "reports": "read"}},
		{"airflow", "pipelines", "key:airflow", map[string]string{"shop": "write"}},
		{"tracker", "pipelines", "key:tracker", map[string]string{"web": "write"}},
		{"dbt", "pipelines", "key:dbt", map[string]string{"shop": "read", "reports": "write"}},
	} {
		created, err := client.Send(ctx, l.clients[admin], management.OpCreateKey, management.CreateKey{Name: k.name, Groups: []string{k.group}})
		if err != nil {
			return err
		}
		if err := l.connect(k.name, created.Key); err != nil {
			return err
		}
		for namespace, level := range k.levels {
			grant := management.ChangeGrant{Level: level, Holder: k.holder, Path: []string{namespace}}
			if _, err := client.Send(ctx, l.clients[admin], management.OpGrant, grant); err != nil {
				return err
			}
		}
	}
	return nil
}

// writeTables creates the tables, and commits to all of them one simulated day at a time. The catalog's history thus interleaves the changes
// of different tables.
func (l *loader) writeTables(ctx context.Context) error {
	var writers []*writer
	for _, t := range tables() {
		w, err := createTable(ctx, l.clients[t.key], t)
		if err != nil {
			return fmt.Errorf("creating %s: %w", t.name, err)
		}
		writers = append(writers, w)
	}
	for day := range days {
		at := l.now.Add(time.Duration(day+1-days) * oneDay)
		date := at.Add(-maxAge - oneDay).Truncate(oneDay)
		for _, w := range writers {
			if err := w.writeDay(ctx, day, date, at.Add(-w.age)); err != nil {
				return fmt.Errorf("writing %s: %w", w.name, err)
			}
		}
	}
	return l.clients[owner].Drop(ctx, client.KindTable, client.Name{"web", "legacy_clicks"}, false)
}

func (l *loader) createView(ctx context.Context) error {
	const query = "SELECT order_id, amount\nFROM shop.orders\nWHERE amount >= 200"
	return l.clients["dbt"].PostCatalog(ctx, object{
		"name": "large_orders", "properties": object{"comment": "Orders of 200 euros or more"},
		"schema": schemaOf([]column{{name: "order_id", kind: "long", comment: "Order number"}, {name: "amount", kind: money, comment: "Total in euros"}}),
		"view-version": object{
			"version-id": 1, "schema-id": 0, "timestamp-ms": l.now.UnixMilli(), "summary": object{}, "default-namespace": []string{"reports"},
			"representations": []object{{"type": "sql", "dialect": "spark", "sql": query}, {"type": "sql", "dialect": "trino", "sql": query}},
		},
	}, []string{"reports"}, "views")
}

// createMask creates a column mask that applies only to the analysts. With a mask for everyone, the catalog would refuse to
// serve the table to the admin's PyIceberg and DuckDB.
func (l *loader) createMask(ctx context.Context) error {
	_, err := client.Send(ctx, l.clients[owner], management.OpCreateRestriction, management.ChangeRestriction{
		Type: management.TypeMask, Path: []string{"shop", "customers"}, Column: "email", For: []string{"group:analysts"},
	})
	return err
}

// startTasks switches maintenance on and starts the demo's tasks. It comes last, because a compaction would conflict with the demo's commits.
// It does not wait for the tasks, because nodes with little memory have no worker.
func (l *loader) startTasks(ctx context.Context) error {
	warehouse, err := l.clients[admin].Warehouse(ctx)
	if err != nil {
		return err
	}
	_, err = client.Send(ctx, l.clients[admin], management.OpUpdateWarehouse.In(warehouse), management.UpdateWarehouse{Maintenance: new("all")})
	if err != nil {
		return err
	}
	if _, err := client.Send(ctx, l.clients[admin], management.OpMeasureUsage, management.MeasureUsage{}); err != nil {
		return err
	}
	_, err = client.Send(ctx, l.clients[owner], management.OpMaintainTable.Of([]string{"web", "page_views"}), management.MaintainTable{})
	return err
}
