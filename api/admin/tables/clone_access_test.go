package tables_test

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/google/uuid"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/api/rest"
	"github.com/floeberg/floeberg/api/rest/wire"
	"github.com/floeberg/floeberg/api/serve"
	"github.com/floeberg/floeberg/authz/policy"
	"github.com/floeberg/floeberg/cluster"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/catalog"
	"github.com/floeberg/floeberg/internal/catalog/access"
	"github.com/floeberg/floeberg/internal/catalog/planner"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/internal/storage"
	"github.com/floeberg/floeberg/internal/warehouse"
	"github.com/floeberg/floeberg/test/helpers/admintest"
	"github.com/floeberg/floeberg/test/helpers/apitest"
	"github.com/floeberg/floeberg/test/helpers/client"
	"github.com/floeberg/floeberg/test/helpers/ledgertest"
)

const (
	clonePath   = "/v1/other/namespaces/sales/tables/orders"
	ownsOther   = admintest.WarehousesPath + "/other"
	ownsDefault = admintest.WarehousesPath + "/default"
	hiddenCount = 987654321987
)

// hiddenOfClone matches the clone's counts, the names of its manifests and data files, and its credentials.
var hiddenOfClone = regexp.MustCompile(`987,?654,?321,?987|\.avro|hidden-file|vended-secret`)

// cloned has the clone sales.orders in the warehouse "other", which ann owns. She may read the source.
type cloned struct {
	fixture
	routes []serve.Route
	clone  *catalog.Table
	views  *countingLog
}

// countingLog counts the reads of the state.
type countingLog struct {
	ledgertest.Log
	reads atomic.Int64
}

func (l *countingLog) View(ctx context.Context, c cluster.Consistency, age time.Duration) (*state.View, error) {
	l.reads.Add(1)
	return l.Log.View(ctx, c, age)
}

// Of implements access.Stores, with the fixture as the issuer of credentials.
func (m *cloned) Of(context.Context, string) (*warehouse.Store, error) {
	return &warehouse.Store{Store: m.Store, ID: "one", Root: m.Root, Issuer: m, Settings: map[string]string{}}, nil
}

func (*cloned) Issue(context.Context, storage.Grant) (storage.Issued, error) {
	return storage.Issued{Settings: map[string]string{"s3.secret-access-key": "vended-secret"}, Expires: time.Now().Add(time.Hour)}, nil
}
func (*cloned) Lifetime() time.Duration { return time.Hour }
func (*cloned) Close() error            { return nil }

func newCloned(t *testing.T) *cloned {
	t.Helper()
	m := &cloned{fixture: newFixture(t)}
	table := m.foreignAt("sales/orders").commit("append", "sales/orders/hidden-file")
	summary := client.Object{"operation": "append", "total-delete-files": "0", "total-position-deletes": "0", "total-equality-deletes": "0"}
	for _, total := range []string{"total-records", "total-data-files", "total-files-size"} {
		summary[total] = fmt.Sprint(hiddenCount)
	}
	table.snapshots[0]["summary"] = summary
	m.Want(200, "", "POST", "/v1/default/namespaces/sales/register", client.Object{"name": "orders", "metadata-location": table.save()})
	m.clone = m.Clone("sales", "orders")
	m.Log.Put(t, state.MaintenanceKey(m.clone.ID), &state.TableMaintenance{Usage: &state.TableUsage{MeasuredMs: 1, Files: hiddenCount, LiveBytes: hiddenCount}})
	m.Want(200, "", "POST", ownsOther+"/grants", admintest.GrantOf("own key:ann"))
	m.Grant(200, "", "read key:ann sales")

	m.views = &countingLog{Log: m.Log}
	counted, opts := ledger.New(m.views, ledger.Options{}), m.Options("n2")
	c := m.Catalog(func(o *catalog.Options) { o.Ledger = counted })
	files := access.New(m, func() string { return "default" })
	protocol, err := rest.Routes(rest.Options{Catalog: c, History: c.History, Access: files, Planner: planner.New(m, 1<<20), IdempotencyLifetime: time.Hour})
	if err != nil {
		t.Fatal(err)
	}
	opts.Ledger, opts.Timeline, opts.ReadRestrictions = counted, c.History, true
	m.routes = append(protocol, admintest.Routes(t, admintest.Options(m.Site, c, policy.Options{ReadRestrictions: true}))...)
	m.Node = m.Handler(opts, m.routes)
	return m
}

func (m *cloned) restrict(kind, table, holder string) {
	m.T.Helper()
	rule := client.Object{"type": kind, "path": []string{"sales", table}, "column": "x", "for": []string{holder}}
	if kind == "filter" {
		rule["in"] = []string{"1"}
	}
	m.Want(200, "", "POST", ownsDefault+"/restrictions", rule)
}

func (m *cloned) revoke() {
	m.T.Helper()
	m.Want(200, "", "POST", admintest.GrantsPath+"/revoke", admintest.GrantOf("read key:ann sales"))
}

func (m *cloned) rename(as, warehouse, from, to string) {
	m.T.Helper()
	name := func(table string) client.Object { return client.Object{"namespace": []string{"sales"}, "name": table} }
	m.Want(204, as, "POST", "/v1/"+warehouse+"/tables/rename", client.Object{"source": name(from), "destination": name(to)})
}

func (m *cloned) now() string {
	m.T.Helper()
	w := apitest.Ask{Method: "GET", Path: "/management/v1/history"}.Want(m.T, m.Node, 200)
	return fmt.Sprint("r", apitest.Decode[management.History](m.T, w).NewestRevision)
}

// shown tries each route that is about a warehouse, except drops, and returns those that show a hidden value.
func (m *cloned) shown(as, then string, header http.Header) (leaks []string) {
	m.T.Helper()
	const inWarehouse, inTable = "/management/v1/warehouses/{warehouse}", "/v1/{prefix}/namespaces/{namespace}/tables/{table}"
	byID := fmt.Sprintf("?table-id=%x", m.clone.ID)
	queries := map[string][]string{
		"/management/v1/usage": {""}, "/management/v1/search": {"?q=orders"}, "/management/v1/maintenance": {""},
		inWarehouse + "/undo": {"?path=sales&to=" + then}, inTable + "/credentials": {"", byID}, inTable: {"", "?snapshots=refs"},
		inWarehouse + "/namespaces/{namespace}/tables/{table}/properties": {"?status=true"},
		inWarehouse + "/namespaces/{namespace}/tables/{table}/verify":     {"?files=true"},
		inWarehouse + "/namespaces/{namespace}/register": {
			"?name=copy&metadata_location=" + url.QueryEscape(m.clone.MetadataLocation),
			"?name=orders&overwrite=true&metadata_location=" + url.QueryEscape(m.clone.MetadataLocation),
		},
	}
	bodies := map[string]string{
		inTable: `{"requirements":[],"updates":[]}`, inTable + "/tasks": `{"plan-task":"1.0.9.e30"}`,
		"/v1/{prefix}/namespaces/{namespace}/register": fmt.Sprintf(`{"name":"orders","overwrite":true,"metadata-location":%q}`, m.clone.MetadataLocation),
	}
	reads := slices.DeleteFunc(slices.Clone(m.routes), func(r serve.Route) bool { return r.Change })
	for _, r := range append(reads, m.routes...) { // Reads come first, because a register takes a dropped clone back.
		variants, isListed := queries[r.Path]
		isOfWarehouse := strings.Contains(r.Path, "{warehouse}") || strings.Contains(r.Path, "{prefix}")
		if (!isListed && !isOfWarehouse) || r.Method == http.MethodDelete || strings.HasSuffix(r.Path, "/unregister") {
			continue
		}
		if !isListed || r.Method != http.MethodGet {
			variants = []string{""}
		}
		for _, query := range variants {
			for _, prefix := range []string{"other", "other@" + then} {
				fill := strings.NewReplacer("{prefix}", prefix, "{warehouse}", "other", "{namespace}", "sales", "{table}", "orders", "{plan-id}", "1.0.9.e30")
				a := apitest.Ask{Method: r.Method, Path: fill.Replace(r.Path) + query, As: as, Header: header.Clone()}
				if body, isSpecial := bodies[r.Path]; r.Body && isSpecial {
					a.Body = body
				} else if r.Body {
					a.Body = "{}"
				}
				if hiddenOfClone.Match(a.Of(m.Node).Body.Bytes()) {
					leaks = append(leaks, r.Method+" "+r.Path)
				}
				if !strings.Contains(r.Path, "{prefix}") {
					break
				}
			}
		}
	}
	return slices.Compact(leaks)
}

func TestNoRouteShowsACloneWithoutItsSource(t *testing.T) {
	t.Parallel()
	for name, hide := range map[string]func(*cloned) (as string, header http.Header){
		"reader":   func(*cloned) (string, http.Header) { return "ann", nil },
		"filtered": func(m *cloned) (string, http.Header) { m.restrict("filter", "orders", "key:ann"); return "ann", nil },
		"revoked":  func(m *cloned) (string, http.Header) { m.revoke(); return "ann", nil },
		"masked owner": func(m *cloned) (string, http.Header) {
			m.Grant(200, "", "own key:ann sales")
			m.restrict("mask", "orders", "key:ann")
			return "ann", http.Header{serve.CapabilitiesHeader: {"read-restrictions"}}
		},
		"masked in the console": func(m *cloned) (string, http.Header) {
			m.restrict("mask", "orders", "key:ann")
			return "ann", http.Header{management.OutlineHeader: {"true"}, "X-Iceberg-Access-Delegation": {"none"}}
		},
		"forbidden admin": func(m *cloned) (string, http.Header) {
			m.PutPolicies("default", `forbid (principal, action == Floeberg::Action::"LoadTable", resource) when { context.access == "read" };`)
			return "admin", nil
		},
		"view as": func(m *cloned) (string, http.Header) {
			m.restrict("mask", "orders", "group:analysts")
			return "admin", http.Header{wire.ViewAsHeader: {"id=id-ann&group=analysts&group=writer"}}
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			m := newCloned(t)
			then := m.now()
			m.Want(200, "ann", "GET", clonePath, nil) // fills the caches
			as, header := hide(m)
			leaks := m.shown(as, then, header)
			m.rename("ann", "other", "orders", "moved")
			leaks = append(leaks, m.shown(as, then, header)...)
			m.Want(204, "ann", "DELETE", "/v1/other/namespaces/sales/tables/moved", nil)
			leaks = append(leaks, m.shown(as, then, header)...)
			if name != "reader" {
				if len(leaks) > 0 {
					t.Errorf("hidden values in %q", leaks)
				}
				return
			}
			// The requests reach the values.
			const ends = "{table} credentials plan tasks events tables properties snapshots history changes usage undo reclaimable register"
			for _, end := range strings.Fields(ends) {
				if !slices.ContainsFunc(leaks, func(route string) bool { return strings.HasSuffix(route, "/"+end) }) {
					t.Errorf("a reader of the source finds no value in %s", end)
				}
			}
		})
	}
}

func TestCloneRefusesAndExplains(t *testing.T) {
	t.Parallel()
	m := newCloned(t)
	etag := apitest.Ask{Method: "GET", Path: clonePath, As: "ann"}.Want(t, m.Node, 200).Header().Get("ETag")
	again := apitest.Ask{Method: "GET", Path: clonePath, As: "ann", Header: http.Header{"If-None-Match": {etag}}}
	again.Want(t, m.Node, 304)
	m.restrict("mask", "orders", "key:ann")
	again.Want(t, m.Node, 403)
	const own = ownsOther + "/namespaces/sales/tables/orders"
	for _, path := range []string{clonePath + "/credentials", own + "/rows", own + "/verify", own + "/folders", own + "/reports"} {
		m.Has(m.Want(403, "ann", "GET", path, nil), "is a clone")
	}
	m.Has(m.Want(403, "ann", "POST", clonePath+"/unregister", nil), "is a clone")
	m.Has(m.Want(403, "ann", "POST", clonePath+"/sign", client.Object{"method": "GET", "uri": "http://store/lake/a"}), "is a clone")
	again.Header.Set(management.OutlineHeader, "true")
	m.Has(again.Want(t, m.Node, 200).Body.String(), `"name":"x"`, management.HiddenCounts)
	m.Has(m.Want(200, "ann", "GET", "/v1/other/namespaces/sales/tables", nil), "orders")
	m.Want(204, "ann", "DELETE", clonePath+"?purgeRequested=true", nil)
}

func TestReplayAndRegisterOfACloneNeedItsSource(t *testing.T) {
	t.Parallel()
	m := newCloned(t)
	var sent []apitest.Ask
	commit := admintest.JSON(t, client.Object{"requirements": []any{}, "updates": []client.Object{client.SetProperty("a", "b")}})
	for _, a := range []apitest.Ask{{Path: clonePath, Body: commit}, {Path: clonePath + "/unregister"}} {
		a.Method, a.As, a.Header = "POST", "ann", http.Header{"Idempotency-Key": {uuid.NewString()}}
		m.Has(a.Want(t, m.Node, 200).Body.String(), ".avro")
		sent = append(sent, a)
	}
	m.revoke()
	for _, a := range sent {
		if body := a.Want(t, m.Node, 200).Body; hiddenOfClone.Match(body.Bytes()) {
			t.Errorf("%s repeats %s", a.Path, body)
		}
	}
	register := client.Object{"name": "copy", "metadata-location": m.clone.MetadataLocation}
	m.Want(403, "ann", "POST", "/v1/other/namespaces/sales/register", register)
	m.Want(403, "ann", "POST", "/v1/other/namespaces/sales/tables", client.Object{"name": "copy", "schema": client.Schema(), "location": m.clone.Location})
	m.Want(200, "", "POST", "/v1/other/namespaces/sales/register", register)
	m.Want(403, "ann", "GET", "/v1/other/namespaces/sales/tables/copy", nil)
}

func TestCloneFollowsItsSource(t *testing.T) {
	t.Parallel()
	const tables = "/v1/default/namespaces/sales/tables"
	create := func(m *cloned, name string) {
		schema := client.Object{"type": "struct", "fields": []client.Object{{"id": 1, "name": "x", "type": "long", "required": false}}}
		m.Want(200, "", "POST", tables, client.Object{"name": name, "schema": schema})
	}
	for name, change := range map[string]func(*cloned) (latest string){
		"renamed": func(m *cloned) string { m.rename("", "default", "orders", "moved"); return "moved" },
		"rebuilt": func(m *cloned) string {
			create(m, "orders__dbt_tmp")
			m.rename("", "default", "orders", "orders__dbt_backup")
			m.rename("", "default", "orders__dbt_tmp", "orders")
			m.Want(204, "", "DELETE", tables+"/orders__dbt_backup", nil)
			return "orders"
		},
		"renamed and unregistered": func(m *cloned) string {
			m.Grant(200, "", "read key:ann sales.orders table") // The cloned name counts too once the source has left.
			m.rename("", "default", "orders", "moved")
			m.Want(200, "", "POST", tables+"/moved/unregister", nil)
			create(m, "moved")
			return "moved"
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			m := newCloned(t)
			latest := change(m)
			m.revoke()
			m.Grant(200, "", "read key:ann sales."+latest+" table")
			m.Has(m.Want(200, "ann", "GET", clonePath, nil), "vended-secret")
			m.restrict("mask", latest, "key:ann")
			m.Want(403, "ann", "GET", clonePath, nil)
		})
	}
	t.Run("another table at its location", func(t *testing.T) {
		t.Parallel()
		m := newCloned(t)
		m.Grant(200, "", "write key:bob sales") // bob can't read the clone.
		m.Want(204, "bob", "DELETE", tables+"/orders", nil)
		m.Want(200, "ann", "GET", clonePath, nil)
		m.Want(200, "bob", "POST", tables, client.Object{"name": "orders", "schema": client.Schema(), "location": m.at("sales/orders")})
		m.Has(m.Want(403, "ann", "GET", clonePath, nil), "Clone the table again")
	})
	t.Run("its warehouse is dropped", func(t *testing.T) {
		t.Parallel()
		m := newCloned(t)
		m.Want(204, "", "DELETE", tables+"/orders", nil)
		m.revoke()
		m.Log.Delete(t, state.WarehouseKey("default"))
		m.Has(m.Want(200, "", "GET", clonePath, nil), "vended-secret")
		m.Want(403, "ann", "GET", clonePath, nil)
		m.Log.Put(t, state.LocationKey(m.at("sales")), &state.LocationOwner{Id: []byte("another table")})
		m.Has(m.Want(403, "", "GET", clonePath, nil), "Clone the table again")
	})
}

func TestLoadOfAnotherTableReadsTheStateOnce(t *testing.T) {
	t.Parallel()
	m := newCloned(t)
	for _, header := range []http.Header{nil, {management.OutlineHeader: {"true"}}} {
		// A reader's credentials need no check for protected files.
		load := apitest.Ask{Method: "GET", Path: admintest.TableAt("sales.orders"), As: "ann", Header: header}
		before := m.views.reads.Load()
		m.Has(load.Want(t, m.Node, 200).Body.String(), "vended-secret")
		if n := m.views.reads.Load() - before; n != 1 {
			t.Errorf("with %v, a load reads the state %d times", header, n)
		}
	}
}
