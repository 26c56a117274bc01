package catalog

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/catalog/metadata"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/test/helpers/client"
	"github.com/floeberg/floeberg/test/helpers/permit"
)

// gateSite is a site with one table or view, which the tests of the gate change on each route.
type gateSite struct {
	*site
	c      *Catalog
	id     Identifier
	isView bool
	may    gateCaller
	// ctx returns the context of a request.
	ctx func() context.Context
}

func newGateSite(t *testing.T, name string) *gateSite {
	t.Helper()
	s := newSite(t)
	g := &gateSite{site: s, c: s.node(), id: ident("ns", name), ctx: t.Context}
	mustNamespace(t, g.c, "ns")
	return g
}

// gateCaller may do everything, unless it is restricted.
type gateCaller struct {
	permit.Writer
	restricted, trustedEngine bool
}

func (gateCaller) Sees(ObjectVersion) (Visibility, error)              { return Whole, nil }
func (gateCaller) Prefilter(string) Prefilter                          { return Unfiltered }
func (gateCaller) TopNamespaces(string) ([]string, bool, error)        { return nil, true, nil }
func (gateCaller) Loads(ObjectVersion) (bool, error)                   { return true, nil }
func (gateCaller) UndoDenial(*UndoStep) (string, error)                { return "", nil }
func (gateCaller) PoliciesUseLabels(*state.View, string) (bool, error) { return true, nil }
func (c gateCaller) MayOwnViews(bool) (bool, error)                    { return !c.restricted, nil }
func (c gateCaller) IsTrustedEngine() bool                             { return c.trustedEngine }

func (c gateCaller) RequireRetentionChange(string, []string) error {
	if c.restricted {
		return ledger.Refuse(ledger.KindInvalid, "not an owner")
	}
	return nil
}

func (c gateCaller) RequireDeadlineExtension(warehouse string, path []string) error {
	return c.RequireRetentionChange(warehouse, path)
}

func (c gateCaller) RequireUsable(_ []string, _ bool, columns func() ([]string, error)) error {
	names, err := columns()
	if c.restricted && slices.Contains(names, "secret") {
		return ledger.Refuse(ledger.KindReadRestricted, "locked out")
	}
	return err
}

func walkNothing(context.Context, metadata.Store, []string, []iceberg.Snapshot, func(string) bool, func(string)) (string, error) {
	return "", nil
}

func (g *gateSite) must(err error) {
	g.t.Helper()
	if err != nil {
		g.t.Fatal(err)
	}
}

func (g *gateSite) change() ledger.Change { return ledger.Change{Permissions: g.may} }

// list joins updates to a JSON array.
func (g *gateSite) list(updates ...string) string {
	given := slices.DeleteFunc(slices.Clone(updates), func(u string) bool { return u == "" })
	client.WriteManifestList(g.root + "/t/1.avro")
	return "[" + strings.ReplaceAll(strings.Join(given, ","), "ROOT", g.root) + "]"
}

func setting(key, value string) string {
	return fmt.Sprintf(`{"action":"set-properties","updates":{%q:%q}}`, key, value)
}

func removing(key string) string {
	return fmt.Sprintf(`{"action":"remove-properties","removals":[%q]}`, key)
}

// dateColumns returns a schema whose field ids count from 1.
func dateColumns(names ...string) string {
	var fields []string
	for i, name := range names {
		fields = append(fields, fmt.Sprintf(`{"id":%d,"name":%q,"required":false,"type":"date"}`, i+1, name))
	}
	return `{"type":"struct","schema-id":0,"fields":[` + strings.Join(fields, ",") + `]}`
}

func tableColumns(names ...string) string {
	return `{"action":"add-schema","schema":` + dateColumns(names...) + `},{"action":"set-current-schema","schema-id":-1}`
}

func viewColumns(names ...string) string {
	version := strings.Replace(string(viewVersion("select "+strings.Join(names, ", "))), `"schema-id":0`, `"schema-id":-1`, 1)
	return `{"action":"add-schema","schema":` + dateColumns(names...) + `},{"action":"add-view-version","view-version":` + version +
		`},{"action":"set-current-view-version","view-version-id":-1}`
}

// newTable returns the commit that creates a table with the columns day and data, and then applies the updates.
func (g *gateSite) newTable(updates ...string) CommitTable {
	first := []string{
		`{"action":"assign-uuid","uuid":"6e2f2cd3-7c1f-4bb7-a3c0-5b1d2d9a4c11"},{"action":"set-location","location":"ROOT/t"}`,
		tableColumns("day", "data"),
		`{"action":"add-spec","spec":{"spec-id":0,"fields":[{"field-id":1000,"name":"by_year","source-id":1,"transform":"year"}]}}`,
		`{"action":"set-default-spec","spec-id":-1}`,
		`{"action":"add-sort-order","sort-order":{"order-id":0,"fields":[]}},{"action":"set-default-sort-order","sort-order-id":-1}`,
	}
	return commit(g.t, g.id, `[{"type":"assert-create"}]`, g.list(slices.Concat(first, updates)...))
}

func (g *gateSite) createTable(updates ...string) error {
	_, err := g.c.CommitTable(g.ctx(), g.change(), "", g.newTable(updates...))
	return err
}

func (g *gateSite) commitTable(updates string) error {
	_, err := g.c.CommitTable(g.ctx(), g.change(), "", commit(g.t, g.id, `[]`, g.list(updates)))
	return err
}

func gateEnv() iceberg.Env {
	now := time.Now().UnixMilli()
	return iceberg.Env{NowMs: now, LatestMs: now, NewUUID: func() string { return "6e2f2cd3-7c1f-4bb7-a3c0-5b1d2d9a4c11" }}
}

// tableFile writes the metadata file that another catalog would have for newTable.
func (g *gateSite) tableFile(name string, updates ...string) string {
	req := g.newTable(updates...)
	table, _, err := iceberg.Apply(g.ctx(), gateEnv(), nil, req.Requirements, req.Updates)
	g.must(err)
	return g.write(g.t, "t/metadata/"+name+".metadata.json", table.Document())
}

// tableRequest prepares a table, and returns the request that breaks a rule on a route.
func (g *gateSite) tableRequest(by route, v violation) func() error {
	overwrite := RegisterTable{Identifier: g.id, MetadataLocation: g.tableFile("bad", v.good, v.bad), Overwrite: true}
	registerBad := func() error {
		_, err := g.c.RegisterTable(g.ctx(), g.change(), "", overwrite)
		return err
	}
	switch by {
	case byCreate:
		return func() error { return g.createTable(v.good, v.bad) }
	case byCommit:
		g.must(g.createTable(v.good))
		return func() error { return g.commitTable(v.bad) }
	case byRegister:
		g.must(g.createTable(v.good))
		return registerBad
	default:
		g.must(registerBad())
		return g.undoRequest(v.back, g.commitTable)
	}
}

// viewRequest is like tableRequest, for a view.
func (g *gateSite) viewRequest(by route, v violation) func() error {
	g.isView = true
	spec := iceberg.ViewSpec{Location: g.root + "/v", Schema: json.RawMessage(dateColumns("day", "data")), Version: viewVersion("select 1")}
	first, err := iceberg.NewView(gateEnv(), spec)
	g.must(err)
	after := func(updates ...string) *iceberg.View {
		view, _, err := iceberg.ApplyView(g.ctx(), gateEnv(), first, nil, replaceView(g.t, g.id, g.list(updates...)).Updates)
		g.must(err)
		return view
	}
	good, bad := after(v.good), after(v.good, v.bad)
	create := func(view *iceberg.View) error {
		req := CreateView{Identifier: g.id, Location: view.Location(), Schema: view.Schema().JSON(), Version: spec.Version, Properties: view.Properties()}
		_, err := g.c.CreateView(g.ctx(), g.change(), "", req)
		return err
	}
	replace := func(updates string) error {
		_, err := g.c.ReplaceView(g.ctx(), g.change(), "", replaceView(g.t, g.id, g.list(updates)))
		return err
	}
	file := g.write(g.t, "v/metadata/bad.metadata.json", bad.Document())
	registerBad := func() error {
		_, err := g.c.RegisterView(g.ctx(), g.change(), "", RegisterView{Identifier: g.id, MetadataLocation: file})
		return err
	}
	switch by {
	case byCreate:
		return func() error { return create(bad) }
	case byCommit:
		g.must(create(good))
		return func() error { return replace(v.bad) }
	case byRegister:
		return registerBad
	default:
		g.must(registerBad())
		return g.undoRequest(v.back, replace)
	}
}

// undoRequest makes commits, and returns the request that undoes them.
func (g *gateSite) undoRequest(commits []string, apply func(string) error) func() error {
	v := g.state()
	to := AtRevision(v.Revision)
	for _, updates := range commits {
		g.must(apply(updates))
	}
	return func() error {
		plan, err := g.c.History.PlanUndo(g.ctx(), "", Undo{Path: g.id.Path(), To: to, Permissions: g.may}, false)
		g.must(err)
		if len(plan.Steps) != 1 || !plan.Steps[0].Reverts {
			g.t.Fatalf("the undo reverts nothing: %+v", plan.Steps)
		}
		_, err = g.c.History.Undo(g.ctx(), g.change(), plan, plan.Revision, false)
		return err
	}
}

func (g *gateSite) state() *state.View {
	v, err := g.log.State()
	g.must(err)
	g.t.Cleanup(v.Close)
	return v
}

func (g *gateSite) propose(writes ...*command.Write) {
	_, err := g.log.Propose(g.t.Context(), &command.Transaction{Writes: writes})
	g.must(err)
}

func (g *gateSite) put(key []byte, rec proto.Message) {
	data, err := state.Encode(rec)
	g.must(err)
	g.propose(command.PutValue(key, data))
}

func (g *gateSite) restrict() { g.may.restricted = true }

func (g *gateSite) actAsEngine() { g.may.trustedEngine = true }

func (g *gateSite) limitFormat() {
	g.put(state.WarehouseKey("default"), &state.Warehouse{Name: "default", Root: g.root, MaxFormatVersion: 2})
}

func (g *gateSite) leaveOutOrphans() {
	g.put(state.WarehouseKey("default"), &state.Warehouse{Name: "default", Root: g.root, Maintenance: "compact,expire"})
}

func (g *gateSite) limitMemory() {
	g.ctx = func() context.Context { return limited(g.t.(*testing.T), 1<<20) }
}

// occupyOther creates a table at ROOT/other.
func (g *gateSite) occupyOther() {
	_, _ = g.c.ReleaseFolder(g.ctx(), g.change(), "", g.id, g.root+"/other/meta") // Only before an undo does the table have this directory.
	req := CreateTable{Identifier: ident("ns", "other"), Location: g.root + "/other", Schema: json.RawMessage(testSchema)}
	_, err := g.c.CreateTable(g.ctx(), g.change(), "", req)
	g.must(err)
}

func (g *gateSite) maskData() {
	scope := state.RuleScope{Warehouse: "default", Namespace: g.id.Namespace}
	g.put(scope.Key(), &state.Rules{Rules: []*state.Rule{{Column: "data", Mask: "replace-with-null"}}})
	g.propose(command.PutValue(state.RulesMarkKey("default"), nil))
}

func (g *gateSite) labelData() {
	change := LabelsChange{Fields: map[int32]map[string]*string{2: {"pii": new("yes")}}}
	_, err := g.c.ChangeLabels(g.ctx(), g.change(), "", g.id, g.isView, change)
	g.must(err)
	if g.textIsLabelled() {
		g.t.Fatal("the new name has the label before the change")
	}
}

// textIsLabelled reports whether a label is stored under the column name "text", and so outlasts the old schemas.
func (g *gateSite) textIsLabelled() bool {
	rec, _, err := g.state().Labels("default", g.id.Namespace, g.id.Name)
	g.must(err)
	return rec.GetColumns()["text"] != nil
}

// labelModelByFieldID creates the table "model", and stores a column's label in the form that no other table can use.
func (g *gateSite) labelModelByFieldID() {
	mustTable(g.t, g.c, "ns", "model")
	fields := map[int32]*state.FieldLabels{2: {Labels: map[string]string{"pii": "yes"}}}
	g.put(state.LabelsKey("default", g.id.Namespace, "model"), &state.Labels{Fields: fields})
}

func (g *gateSite) modelIsLabelledByName() bool {
	rec, _, err := g.state().Labels("default", g.id.Namespace, "model")
	g.must(err)
	return rec.GetColumns()["data"].GetLabels()["pii"] == "yes"
}

// markUnfenced makes the table look like an import whose source still accepts commits.
func (g *gateSite) markUnfenced() { g.editRecord(func(rec *state.Table) { rec.Unfenced = true }) }

func (g *gateSite) markClone() {
	g.editRecord(func(rec *state.Table) { rec.Source = &state.CloneSource{} })
}

func (g *gateSite) editRecord(edit func(*state.Table)) {
	key, rec := state.TableKey("default", g.id.Namespace, g.id.Name), &state.Table{}
	v, err := g.c.ledger.Local()
	g.must(err)
	defer v.Close()
	value, exists, err := v.Get(key)
	g.must(err)
	if exists {
		g.must(state.Decode(value, rec))
		edit(rec)
		g.log.Put(g.t, key, rec)
	}
}

func (g *gateSite) restrictUnderDeadline() {
	deadline := map[string]string{"floeberg.erase-within": "30d", PropMaintenance: "all"}
	_, err := g.c.UpdateNamespaceProperties(g.ctx(), ledger.Change{}, "", g.id.Namespace, nil, deadline)
	g.must(err)
	g.restrict()
}
