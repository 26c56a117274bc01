//go:build engines || long_grants

package conformance_test

import (
	"cmp"
	"fmt"
	"maps"
	"math/rand/v2"
	"net/http"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"

	"github.com/floeberg/floeberg/test/helpers/client"
	"github.com/floeberg/floeberg/test/helpers/cluster"
	"github.com/floeberg/floeberg/test/helpers/long"
	"github.com/floeberg/floeberg/test/servers/minioserver"
)

var grantedNamespaces = []string{"a", "a.b", "a.b.c", "a.bb", "d"}

// TestRandomGrants makes random grants, revocations, policies, masks, filters, renames and drops, on random nodes and by
// random principals. After each change, every node must let every principal list, load and get credentials exactly as the
// model predicts.
func TestRandomGrants(t *testing.T) {
	long.Only(t)
	t.Parallel()
	seed, err := strconv.ParseUint(cmp.Or(os.Getenv("GRANTS_SEED"), "1"), 10, 64)
	if err != nil {
		t.Fatal("GRANTS_SEED:", err)
	}
	store := minioserver.Start(t, "lake")
	r := &grantsRun{
		t: t, random: rand.New(rand.NewPCG(seed, 0)), store: store, model: grantsModel{entries: map[string]string{}},
		writes: map[string]bool{}, counts: map[string]int{},
		cluster: cluster.Start(t, cluster.Options{
			Warehouse: "s3://lake/warehouse",
			S3:        &cluster.S3{Endpoint: store.Endpoint, Region: store.Region, AccessKey: store.AccessKey, SecretKey: store.SecretKey},
			Args:      []string{"--s3-sts-endpoint", store.Endpoint},
		}),
	}
	r.prepare()
	for range long.Size(40, 600) {
		r.step()
		if r.random.IntN(2) == 0 {
			r.changeRestriction()
		}
		for _, p := range r.principals {
			for _, node := range r.random.Perm(len(r.cluster.Nodes)) {
				r.check(p, node)
			}
		}
	}
	t.Log(r.counts)
	for _, seen := range []string{"mask", "filter", "restricted table", "hidden table", "credentials to read", "credentials to write"} {
		if r.counts[seen] == 0 {
			t.Errorf("the run had no case of %q", seen)
		}
	}
}

type grantee struct {
	name, key string
	holders   []string
}

type grantsRun struct {
	t          *testing.T
	random     *rand.Rand
	cluster    *cluster.Cluster
	store      *minioserver.Server
	model      grantsModel
	principals []grantee
	// steps logs the steps so far, for the failure message.
	steps []string
	// writes caches whether the store accepts a write. Each map key is the id of the temporary credentials, followed by the table's directory.
	writes map[string]bool
	counts map[string]int
}

var grantsAdmin = grantee{name: "admin", key: cluster.Key}

func drawOne[T any](r *grantsRun, choices []T) T { return choices[r.random.IntN(len(choices))] }

func (r *grantsRun) fatalf(format string, args ...any) {
	r.t.Helper()
	r.t.Fatalf("%s\nsteps:\n%s\nmodel: %+v", fmt.Sprintf(format, args...), strings.Join(r.steps, "\n"), r.model)
}

// ask sends a request, which must succeed if allowed is set and be denied otherwise. It decodes a successful response.
func (r *grantsRun) ask(p grantee, node int, allowed bool, method, path string, body, into any) {
	r.t.Helper()
	c := r.cluster.At(node).With(func(o *client.Options) { o.Token = p.key })
	res, err := c.Do(r.t.Context(), client.Request{Method: method, Path: path, Body: body})
	switch {
	case err != nil:
		r.fatalf("%s %s: %v", method, path, err)
	case allowed && res.Status >= 300, !allowed && res.Status != http.StatusForbidden && res.Status != http.StatusNotFound:
		r.fatalf("%s on node %d: %s %s is allowed: %t, but got %s", p.name, node, method, path, allowed, res)
	case allowed && into != nil:
		if err := res.Decode(into); err != nil {
			r.fatalf("%s %s: %v", method, path, err)
		}
	}
}

func pathOfNamespace(name string) string {
	return "/v1/default/namespaces/" + strings.ReplaceAll(name, ".", "%1F")
}

func levelsOf(name string) []string {
	return strings.FieldsFunc(name, func(c rune) bool { return c == '.' })
}

func (r *grantsRun) pathOfEntry(name string) string {
	parent, last := splitName(name)
	return pathOfNamespace(parent) + "/" + r.model.entries[name] + "/" + last
}

func (r *grantsRun) newKey(name string, groups ...string) grantee {
	var made struct{ Key string }
	r.ask(grantsAdmin, 0, true, "POST", "/management/v1/keys", client.Object{"name": name, "groups": groups}, &made)
	p := grantee{name: name, key: made.Key, holders: []string{"key:" + name}}
	for _, group := range groups {
		p.holders = append(p.holders, "group:"+group)
	}
	return p
}

func (r *grantsRun) prepare() {
	r.principals = []grantee{r.newKey("k0", "g0"), r.newKey("k1", "g0", "g1"), r.newKey("k2", "g2")}
	for _, name := range grantedNamespaces {
		r.ask(grantsAdmin, 0, true, "POST", "/v1/default/namespaces", client.Object{"namespace": levelsOf(name)}, nil)
		r.create(grantsAdmin, name+".t", "tables")
	}
}

func (r *grantsRun) may(p grantee, level int, name string) bool {
	return p.holders == nil || r.model.level(p.holders, name) >= level
}

// operates reports whether the principal p may remove every mask and filter that applies to p on the named table or view.
func (r *grantsRun) operates(p grantee, name string) bool {
	return !slices.ContainsFunc(r.model.restricting(p.holders, name), func(one heldRestriction) bool { return !r.may(p, mayOwn, one.name) })
}

// mayRemove reports whether a principal may drop or rename an entry.
func (r *grantsRun) mayRemove(p grantee, name string) bool {
	return r.may(p, mayWrite, name) && r.operates(p, name)
}

// change sends a change to a random node, and reports whether it was made.
func (r *grantsRun) change(p grantee, allowed bool, kind, method, path string, body any) bool {
	r.t.Helper()
	r.steps = append(r.steps, fmt.Sprintf("%s: %s %s %v: %t", p.name, method, path, body, allowed))
	r.ask(p, r.random.IntN(len(r.cluster.Nodes)), allowed, method, path, body, nil)
	if !allowed {
		kind = "denied " + kind
	}
	r.counts[kind]++
	return allowed
}

func (r *grantsRun) create(p grantee, name, kind string) {
	parent, last := splitName(name)
	body := client.Object{"name": last, "schema": client.Schema()}
	if kind == "views" {
		body["view-version"] = viewVersion(0)
	}
	if r.change(p, r.may(p, mayWrite, parent) && r.operates(p, name), "create", "POST", pathOfNamespace(parent)+"/"+kind, body) {
		r.model.entries[name] = kind
		if kind == "tables" {
			r.addRows(name)
		}
	}
}

func viewVersion(schemaID int) client.Object {
	return client.Object{
		"version-id": 1, "timestamp-ms": time.Now().UnixMilli(), "schema-id": schemaID, "summary": client.Object{}, "default-namespace": []string{"a"},
		"representations": []client.Object{{"type": "sql", "sql": "select 1", "dialect": "spark"}},
	}
}

// addRows gives a table a snapshot with a row count and a partition value, unless the admin is restricted on that table.
func (r *grantsRun) addRows(name string) {
	snapshot := client.Object{
		"snapshot-id": 1, "sequence-number": 1, "timestamp-ms": time.Now().UnixMilli(),
		"summary": client.Object{"operation": "append", "added-records": rowCount, "total-records": rowCount, "partitions.data=SECRET": "added-records=1"},
	}
	if len(r.model.restricting(nil, name)) == 0 {
		var loaded struct{ Metadata struct{ Location string } }
		r.ask(grantsAdmin, 0, true, "GET", r.pathOfEntry(name), nil, &loaded)
		snapshot["manifest-list"] = loaded.Metadata.Location + "/metadata/snap.avro"
		updates := []client.Object{{"action": "add-snapshot", "snapshot": snapshot}, client.SetRef("main", 1)}
		r.ask(grantsAdmin, 0, true, "POST", r.pathOfEntry(name), client.Object{"requirements": []client.Object{}, "updates": updates}, nil)
	}
}

const rowCount = "987654321987"

// checkOutline checks that a restricted reader can see that a table exists, but receives no data value, file or
// credential. Under a row filter, the reader must not receive counts either.
func (r *grantsRun) checkOutline(p grantee, node int, name string) {
	hidden := []string{"SECRET", ".avro", "metadata.json", "s3.access-key-id"}
	if slices.ContainsFunc(r.model.restricting(p.holders, name), func(one heldRestriction) bool { return one.kind == "filter" }) {
		hidden = append(hidden, rowCount)
	}
	managed := "/management/v1/warehouses/default" + strings.TrimPrefix(r.pathOfEntry(name), "/v1/default")
	c := r.cluster.At(node).With(func(o *client.Options) { o.Token = p.key })
	for _, path := range []string{r.pathOfEntry(name), managed + "/snapshots", managed + "/history", managed + "/properties"} {
		res, err := c.Do(r.t.Context(), client.Request{Method: "GET", Path: path, Header: http.Header{"Floeberg-Outline": {"true"}}})
		if err != nil || res.Status != http.StatusOK || slices.ContainsFunc(hidden, func(text string) bool { return strings.Contains(string(res.Body), text) }) {
			r.fatalf("%s on node %d: %s must succeed without %q: %v %s", p.name, node, path, hidden, err, res)
		}
	}
	r.ask(p, node, r.operates(p, name), "GET", managed+"/origin", nil, nil)
	r.ask(p, node, false, "GET", managed+"/rows", nil, nil)
}

func (r *grantsRun) changeGrant(p grantee, g heldGrant, kind, route string) bool {
	body := client.Object{"level": grantLevels[g.level], "holder": g.holder, "path": levelsOf(g.name)}
	return r.change(p, r.may(p, mayOwn, g.name), kind, "POST", "/management/v1/warehouses/default/"+route, body)
}

// changeRestriction creates or drops a mask or a filter.
func (r *grantsRun) changeRestriction() {
	const route = "/management/v1/warehouses/default/restrictions"
	m, p := &r.model, drawOne(r, []grantee{grantsAdmin, grantsAdmin, drawOne(r, r.principals)})
	if at := r.random.IntN(5); at < len(m.restrictions) {
		old := m.restrictions[at]
		if r.change(p, r.may(p, mayOwn, old.name), "drop "+old.kind, "POST", route+"/drop", client.Object{"type": old.kind, "path": levelsOf(old.name), "id": old.id}) {
			m.restrictions = slices.Delete(m.restrictions, at, at+1)
		}
		return
	}
	one := heldRestriction{
		kind: drawOne(r, []string{"mask", "filter"}), name: drawOne(r, slices.Concat(grantedNamespaces, slices.Sorted(maps.Keys(m.entries)))),
		column: drawOne(r, []string{"DATA", "DATA", "absent"}), holder: drawOne(r, drawOne(r, r.principals).holders), except: r.random.IntN(2) == 0,
	}
	body := client.Object{"type": one.kind, "path": levelsOf(one.name), "column": one.column, map[bool]string{false: "for", true: "except"}[one.except]: []string{one.holder}}
	body["future_column"] = one.column == "absent"
	if one.kind == "filter" {
		body["in"] = []string{"EU"}
	}
	var made struct{ Restriction struct{ ID string } }
	r.steps = append(r.steps, fmt.Sprintf("%s: restrict %v", p.name, body))
	r.ask(p, r.random.IntN(len(r.cluster.Nodes)), r.may(p, mayOwn, one.name), "POST", route, body, &made)
	if one.id = made.Restriction.ID; one.id != "" && !slices.Contains(m.restrictions, one) {
		m.restrictions = append(m.restrictions, one)
		r.counts[one.kind]++
	}
}

func (r *grantsRun) step() {
	m, p := &r.model, drawOne(r, append([]grantee{grantsAdmin, grantsAdmin, grantsAdmin}, r.principals...))
	entries := slices.Sorted(maps.Keys(m.entries))
	name := drawOne(r, grantedNamespaces) + "." + drawOne(r, []string{"t", "tt"})
	switch draw := r.random.IntN(10); {
	case draw < 6 && r.random.IntN(10) >= len(m.grants):
		g := heldGrant{drawOne(r, drawOne(r, r.principals).holders), drawOne(r, slices.Concat([]string{""}, grantedNamespaces, entries)), 1 + r.random.IntN(mayOwn)}
		if r.changeGrant(p, g, "grant", "grants") && !slices.Contains(m.grants, g) {
			m.grants = append(m.grants, g)
		}
	case draw < 6:
		if at := r.random.IntN(len(m.grants)); r.changeGrant(p, m.grants[at], "revoke", "grants/revoke") {
			m.grants = slices.Delete(m.grants, at, at+1)
		}
	case draw < 7:
		m.rules = nil
		for range r.random.IntN(3) {
			m.rules = append(m.rules, groupRule{fmt.Sprint("group:g", r.random.IntN(3)), drawOne(r, grantedNamespaces), r.random.IntN(3) > 0})
		}
		r.change(grantsAdmin, true, "policies", "PUT", "/management/v1/policies", client.Object{"text": m.policies()})
	case m.entries[name] != "":
		if r.change(p, r.mayRemove(p, name), "drop", "DELETE", r.pathOfEntry(name), nil) {
			delete(m.entries, name)
		}
	case draw < 8 || len(entries) < 3:
		r.create(p, name, drawOne(r, []string{"tables", "tables", "views"}))
	default:
		r.rename(p, drawOne(r, entries), name)
	}
}

func renameBody(from, to string) client.Object {
	identifier := func(name string) client.Object {
		parent, last := splitName(name)
		return client.Object{"namespace": levelsOf(parent), "name": last}
	}
	return client.Object{"source": identifier(from), "destination": identifier(to)}
}

func (r *grantsRun) rename(p grantee, from, to string) {
	parent, _ := splitName(to)
	kind, allowed := r.model.entries[from], r.mayRemove(p, from) && r.may(p, mayWrite, parent)
	if earlier, _ := splitName(from); earlier != parent && r.may(p, mayOwn, to) {
		allowed = allowed && r.may(p, mayOwn, from)
	}
	path, body := "/v1/default/"+kind+"/rename", renameBody(from, to)
	if allowed && r.model.lifts(from, to) {
		c := r.cluster.At(r.random.IntN(len(r.cluster.Nodes))).With(func(o *client.Options) { o.Token = p.key })
		if res, err := c.Do(r.t.Context(), client.Request{Method: "POST", Path: path, Body: body}); err != nil || res.Status != http.StatusBadRequest {
			r.fatalf("%s: renaming %s to %s lifts a restriction, but got %v %s", p.name, from, to, err, res)
		}
		r.counts["lifting rename"]++
	} else if r.change(p, allowed, "rename", "POST", path, body) {
		delete(r.model.entries, from)
		r.model.entries[to] = kind
	}
}

// check compares a node's responses to a principal with the model's predictions, in a random order.
func (r *grantsRun) check(p grantee, node int) {
	checks := []func(){func() { r.ask(p, node, r.model.finds(p.holders, ""), "GET", "/v1/config?warehouse=default", nil, nil) }}
	for _, place := range append([]string{""}, grantedNamespaces...) {
		checks = append(checks, func() { r.checkNamespaces(p, node, place) })
		if place != "" {
			checks = append(checks, func() { r.checkEntries(p, node, place, "tables") }, func() { r.checkEntries(p, node, place, "views") })
		}
	}
	for _, name := range slices.Sorted(maps.Keys(r.model.entries)) {
		checks = append(checks, func() { r.checkLoad(p, node, name) })
	}
	for _, i := range r.random.Perm(len(checks)) {
		checks[i]()
	}
}

func (r *grantsRun) checkNamespaces(p grantee, node int, place string) {
	var list struct{ Namespaces [][]string }
	finds := r.model.finds(p.holders, place)
	r.ask(p, node, finds, "GET", "/v1/default/namespaces?parent="+strings.ReplaceAll(place, ".", "%1F"), nil, &list)
	var got, want []string
	for _, levels := range list.Namespaces {
		got = append(got, strings.Join(levels, "."))
	}
	for _, name := range grantedNamespaces {
		if parent, _ := splitName(name); finds && parent == place && r.model.finds(p.holders, name) {
			want = append(want, name)
		}
	}
	if !slices.Equal(got, want) {
		r.fatalf("%s on node %d: %q has the namespaces %q, want %q", p.name, node, place, got, want)
	}
}

func (r *grantsRun) checkEntries(p grantee, node int, place, kind string) {
	var list struct{ Identifiers []struct{ Name string } }
	r.ask(p, node, r.model.finds(p.holders, place), "GET", pathOfNamespace(place)+"/"+kind, nil, &list)
	var got, want []string
	for _, id := range list.Identifiers {
		got = append(got, id.Name)
	}
	for _, name := range slices.Sorted(maps.Keys(r.model.entries)) {
		if parent, last := splitName(name); parent == place && r.model.entries[name] == kind && r.may(p, mayRead, name) {
			want = append(want, last)
		}
	}
	if !slices.Equal(got, want) {
		r.fatalf("%s on node %d: %q has the %s %q, want %q", p.name, node, place, kind, got, want)
	}
}

func (r *grantsRun) checkLoad(p grantee, node int, name string) {
	var loaded struct {
		File     string `json:"metadata-location"`
		Metadata struct{ Location string }
		Config   map[string]string
	}
	reads, denial := r.may(p, mayRead, name), "hidden table"
	if reads && r.model.entries[name] == "tables" && len(r.model.restricting(p.holders, name)) > 0 {
		reads, denial = false, "restricted table"
		r.checkOutline(p, node, name)
	}
	r.ask(p, node, reads, "GET", r.pathOfEntry(name), nil, &loaded)
	if r.model.entries[name] == "views" {
		return
	}
	if !reads {
		r.counts[denial]++
		r.ask(p, node, false, "GET", r.pathOfEntry(name)+"/credentials", nil, nil)
		return
	}
	writes := r.tryCredentials(loaded.Config, loaded.Metadata.Location, loaded.File)
	if writes != r.may(p, mayWrite, name) {
		r.fatalf("%s on node %d: the credentials of %s can write: %t", p.name, node, name, writes)
	}
	r.counts[map[bool]string{false: "credentials to read", true: "credentials to write"}[writes]]++
}

// tryCredentials reports whether temporary credentials can write to a table's directory. It also checks that the credentials can read that
// directory, and can't list any other directory.
func (r *grantsRun) tryCredentials(config map[string]string, folder, file string) bool {
	id, ctx := config["s3.access-key-id"], r.t.Context()
	if writes, tried := r.writes[id+folder]; tried {
		return writes
	}
	store, err := minio.New(strings.TrimPrefix(r.store.Endpoint, "http://"), &minio.Options{
		Region: r.store.Region, Creds: credentials.NewStaticV4(id, config["s3.secret-access-key"], config["s3.session-token"]),
	})
	if err == nil {
		_, err = store.StatObject(ctx, "lake", strings.TrimPrefix(file, "s3://lake/"), minio.StatObjectOptions{})
	}
	if err != nil {
		r.fatalf("reading %s: %v", file, err)
	}
	for object := range store.ListObjects(ctx, "lake", minio.ListObjectsOptions{Prefix: "warehouse/"}) {
		if object.Err == nil {
			r.fatalf("the credentials of %s list %s", folder, object.Key)
		}
	}
	_, err = store.PutObject(ctx, "lake", strings.TrimPrefix(folder, "s3://lake/")+"/data/x", strings.NewReader("x"), 1, minio.PutObjectOptions{})
	if err != nil && minio.ToErrorResponse(err).StatusCode != http.StatusForbidden {
		r.fatalf("writing to %s: %v", folder, err)
	}
	r.writes[id+folder] = err == nil
	return err == nil
}
