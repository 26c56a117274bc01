//go:build engines || long_grants

package conformance_test

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/test/helpers/client"
	"github.com/floeberg/floeberg/test/helpers/cluster"
	"github.com/floeberg/floeberg/test/helpers/long"
)

// TestRandomGrantsWithLabels lets an ordinary writer rebuild, rename and undrop tables and undo changes at random. Meanwhile an admin adds
// labels and masks. The catalog may refuse a request, but no request may give a reader more access; see checkAccess. Each round has its own
// seed, which also selects one of labelKinds.
func TestRandomGrantsWithLabels(t *testing.T) {
	long.Only(t)
	t.Parallel()
	r := &grantsRun{t: t, counts: map[string]int{}, cluster: cluster.Start(t, cluster.Options{Args: []string{"--read-restrictions"}})}
	writer, analyst, guest := r.newKey("job", "writer", "privacy"), r.newKey("analyst", analystGroups...), r.newKey("guest", "guests")
	first := numberOf(t, "GRANTS_SEED", 1)
	for seed := first; seed < first+long.Size(8, 24); seed++ {
		kind := labelKinds[seed%len(labelKinds)]
		r.random, r.steps = rand.New(rand.NewPCG(uint64(seed), 0)), []string{fmt.Sprint("GRANTS_SEED=", seed), "kind of label: " + kind.name}
		w := &writerRound{
			grantsRun: r, writer: writer, analyst: analyst, guest: guest, top: fmt.Sprint("round", seed),
			byName: map[string]observation{}, hidden: map[columnID]bool{}, protected: map[string]bool{},
			kind: kind, markedObjects: map[string]bool{},
		}
		w.prepare()
		for range long.Size(15, 30) {
			w.step()
		}
	}
	t.Log(r.counts)
	for _, seen := range []string{"create", "drop", "rename", "refused rename", "swap", "undrop", "undo", "alter", "masked", "denied"} {
		if r.counts[seen] == 0 {
			t.Errorf("the run had no case of %q", seen)
		}
	}
}

const managedWarehouse = "/management/v1/warehouses/default"

var analystGroups = []string{"reader", "analysts"}

// writerRound is one round of the test. The field top names the round's top-level namespace, which contains two namespaces.
type writerRound struct {
	*grantsRun
	writer, analyst, guest grantee
	top                    string
	// guestGrant is the name on which the guest has a grant. The field marked is the name to which the admin gives the label mark=yes.
	guestGrant, marked string
	kind               labelKind
	// markedObjects has the UUIDs of the tables and views that had that label when they were last observed.
	markedObjects map[string]bool
	// byName holds the last table or view observed under each name, even if the name is now unused.
	byName map[string]observation
	hidden map[columnID]bool
	// protected is the set of names that the admin has labelled "protected".
	protected map[string]bool
	dropped   []management.Undrop
	revisions []uint64
}

func (w *writerRound) namespaces() []string { return []string{w.top + ".a", w.top + ".b"} }

func (w *writerRound) drawName() string {
	suffixes := []string{"", "", "", "", state.DbtBuildSuffix, state.DbtBackupSuffix}
	return drawOne(w.grantsRun, w.namespaces()) + drawOne(w.grantsRun, []string{".t", ".u", ".v", ".w"}) + drawOne(w.grantsRun, suffixes)
}

func (w *writerRound) asAdmin(method, path string, body any) {
	w.change(grantsAdmin, true, "admin's change", method, path, body)
}

// prepare creates the round's namespaces, tables and view, and gives the readers all the access that they will have in this round. Afterwards,
// the admin only adds restrictions.
func (w *writerRound) prepare() {
	for _, name := range append([]string{w.top}, w.namespaces()...) {
		w.asAdmin("POST", "/v1/default/namespaces", client.Object{"namespace": levelsOf(name)})
	}
	policies := labelPolicies(w.t, drawOne(w.grantsRun, []string{w.top, w.top + "/a"}))
	w.asAdmin("PUT", "/management/v1/policies?warehouse=default", client.Object{"text": policies + w.kind.policies})
	names := []string{w.top + ".a.t", w.top + ".a.v", w.top + ".b.t"}
	for i, kind := range []string{"tables", "views", "tables"} {
		w.create(names[i], kind, nil)
	}
	w.guestGrant, w.marked = drawOne(w.grantsRun, slices.Concat(names, w.namespaces())), drawOne(w.grantsRun, names)
	w.changeGrant(grantsAdmin, heldGrant{"group:guests", w.guestGrant, mayRead}, "grant", "grants")
	w.label(w.marked, client.Object{"labels": client.Object{"mark": "yes"}})
	w.checkAccess()
	w.moveMarked()
	for _, name := range names {
		w.restrict(name)
	}
}

func (w *writerRound) label(name string, change client.Object) {
	w.asAdmin("PATCH", w.pathOfLabels(name), change)
}

func (w *writerRound) pathOfLabels(name string) string {
	parent, last := splitName(name)
	query := fmt.Sprintf("warehouse=default&namespace=%s&%s=%s", strings.ReplaceAll(parent, ".", "%1F"), w.kindOf(name), last)
	return "/management/v1/labels?" + query
}

func (w *writerRound) kindOf(name string) string {
	return strings.TrimSuffix(w.model.entries[name], "s")
}

// restrict gives a name a label or a mask.
func (w *writerRound) restrict(name string) {
	column, pii := drawOne(w.grantsRun, w.byName[name].columns), client.Object{"pii": "yes"}
	switch w.random.IntN(8) {
	case 0:
		w.label(name, client.Object{"labels": pii})
	case 1:
		w.label(name, client.Object{"labels": client.Object{"protected": "yes"}})
		w.protected[name] = true
	case 2, 3:
		parent, _ := splitName(name)
		w.asAdmin("POST", managedWarehouse+"/restrictions", management.ChangeRestriction{
			Type: "mask", Path: levelsOf(drawOne(w.grantsRun, []string{name, parent})), Column: column.Name, For: []string{"group:analysts"},
		})
	default:
		w.label(name, client.Object{"fields": []client.Object{{"field_id": column.ID, "labels": pii}}})
	}
	w.checkAccess()
}

func (w *writerRound) step() {
	var now management.UndoPreview
	w.ask(grantsAdmin, 0, true, "GET", managedWarehouse+"/undo?to=0s&path="+w.top, nil, &now)
	w.revisions = append(w.revisions, now.Revision)
	if len(w.model.entries) == 0 {
		w.create(w.drawName(), "tables", nil)
		return
	}
	name := drawOne(w.grantsRun, slices.Sorted(maps.Keys(w.model.entries)))
	kind, columns := drawOne(w.grantsRun, []string{"tables", "tables", "views"}), w.byName[name].columns
	isTemporary := state.DbtModel(name) != ""
	switch draw := w.random.IntN(12); {
	case draw == 0 && !isTemporary:
		w.restrict(name)
	case draw == 1 && !isTemporary:
		w.swap(name, kind, name+state.DbtBuildSuffix, name+state.DbtBackupSuffix)
	case draw == 2 && !isTemporary:
		w.swap(name, kind, w.drawName(), w.drawName())
	case draw <= 3:
		w.drop(name)
	case draw == 4:
		w.drop(name)
		w.create(name, kind, columns)
	case draw == 5:
		w.create(w.drawName(), kind, nil)
	case draw == 6:
		w.alter(name)
	case draw <= 8 && len(w.dropped) > 0:
		undrop := drawOne(w.grantsRun, w.dropped)
		undrop.As = levelsOf(drawOne(w.grantsRun, []string{"", w.drawName()}))
		w.try("undrop", "POST", managedWarehouse+"/undrop", undrop)
	case draw == 9:
		w.try("undo", "POST", managedWarehouse+"/undo", management.UndoRequest{
			Path: levelsOf(drawOne(w.grantsRun, []string{w.top, name})), To: fmt.Sprint("r", drawOne(w.grantsRun, w.revisions)),
			UnchangedSince: now.Revision, Partial: true,
		})
	default:
		w.rename(name, w.drawName())
	}
}

// try sends a request as the writer, in the form that the CLI uses. It then checks the readers' access, and reports whether the
// request succeeded.
func (w *writerRound) try(kind, method, path string, body any) bool {
	res := w.send(w.writer, client.Request{Method: method, Path: path, Body: body, Header: http.Header{management.LiftRestrictionsHeader: {"true"}}})
	w.steps = append(w.steps, fmt.Sprintf("writer: %s %s %v: %d", method, path, body, res.Status))
	if res.Status >= http.StatusMultipleChoices {
		w.counts["refused "+kind]++
		return false
	}
	w.counts[kind]++
	w.checkAccess()
	return true
}

// send sends a request to a random node. A network error or a 5xx status fails the test.
func (w *writerRound) send(p grantee, request client.Request) *client.Response {
	node := w.cluster.At(w.random.IntN(len(w.cluster.Nodes)))
	res, err := node.With(func(o *client.Options) { o.Token = p.key }).Do(w.t.Context(), request)
	if err != nil || res.Status >= http.StatusInternalServerError {
		w.fatalf("%s: %s %s: %v %s", p.name, request.Method, request.Path, err, res)
	}
	return res
}

// shuffled returns the columns in a random order, with new ids.
func (w *writerRound) shuffled(columns []textColumn) (out []textColumn) {
	for i, at := range w.random.Perm(len(columns)) {
		out = append(out, textColumn{ID: i + 1, Name: columns[at].Name, Type: "string"})
	}
	return out
}

func (w *writerRound) create(name, kind string, columns []textColumn) bool {
	if columns == nil {
		columns = []textColumn{{Name: "email"}, {Name: "phone"}, {Name: "city"}}
	}
	parent, last := splitName(name)
	body := client.Object{"name": last, "schema": client.Object{"type": "struct", "fields": w.shuffled(columns)}}
	if kind == "views" {
		body["view-version"] = viewVersion(0)
	}
	return w.try("create", "POST", pathOfNamespace(parent)+"/"+kind, body)
}

func (w *writerRound) drop(name string) bool {
	kind := w.kindOf(name)
	if !w.try("drop", "DELETE", w.pathOfEntry(name), nil) {
		return false
	}
	if w.protected[name] && kind == "table" {
		w.fatalf("the writer has dropped the protected table %s", name)
	}
	w.dropped = append(w.dropped, management.Undrop{Kind: kind, Path: levelsOf(name), ID: w.byName[name].uuid})
	return true
}

func (w *writerRound) rename(from, to string) bool {
	return w.try("rename", "POST", "/v1/default/"+w.model.entries[from]+"/rename", renameBody(from, to))
}

// swap replaces a table or view in four steps, using the temporary names in the parameters staging and backup. It creates the replacement
// under the staging name, renames the original to the backup name, gives the replacement the original name, and drops the backup. It stops at
// the first step that is refused.
func (w *writerRound) swap(name, kind, staging, backup string) {
	done := w.create(staging, kind, w.byName[name].columns) && w.rename(name, backup) && w.rename(staging, name) && w.drop(backup)
	if done {
		w.counts["swap"]++
	}
}

// alter reorders the columns of a view, or renames a column of a table.
func (w *writerRound) alter(name string) {
	columns := slices.Clone(w.byName[name].columns)
	updates := []client.Object{{"action": "set-current-schema", "schema-id": -1}}
	if w.kindOf(name) == "view" {
		columns = w.shuffled(columns)
		updates = []client.Object{
			{"action": "add-view-version", "view-version": viewVersion(-1)},
			{"action": "set-current-view-version", "view-version-id": -1},
		}
	} else {
		columns[w.random.IntN(len(columns))].Name += renamedSuffix
	}
	updates = slices.Insert(updates, 0, client.Object{"action": "add-schema", "schema": client.Object{"type": "struct", "fields": columns}})
	w.try("alter", "POST", w.pathOfEntry(name), client.Object{"requirements": []client.Object{}, "updates": updates})
}
