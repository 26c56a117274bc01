package admin_test

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/api/serve"
	"github.com/floeberg/floeberg/authz/policy"
	"github.com/floeberg/floeberg/test/helpers/admintest"
	"github.com/floeberg/floeberg/test/helpers/apitest"
)

// operationsTest has the namespaces a, b and a.n, the table a.t and the view a.v.
type operationsTest struct {
	*apitest.Site
	h http.Handler
	// fill replaces the variables in requests.
	fill *strings.Replacer
}

// Each request is written as "METHOD PATH BODY".
const (
	inA       = "POST /v1/namespaces/a"
	manage    = "POST " + admintest.WarehousesPath + "/default"
	dropT     = "DELETE /v1/namespaces/a/tables/t"
	dropV     = "DELETE /v1/namespaces/a/views/v"
	dropN     = "DELETE /v1/namespaces/a%1Fn"
	setKey    = `"requirements":[],"updates":[{"action":"set-properties","updates":{"k":"v"}}]`
	commitT   = inA + `/tables/t {` + setKey + `}`
	replaceV  = inA + `/views/v {` + setKey + `}`
	updateA   = inA + `/properties {"updates":{"k":"v"}}`
	moveT     = `POST /v1/tables/rename {"source":{"namespace":["a"],"name":"t"},"destination":{"namespace":["b"],"name":"x"}}`
	moveV     = `POST /v1/views/rename {"source":{"namespace":["a"],"name":"v"},"destination":{"namespace":["b"],"name":"x"}}`
	undropTAs = manage + `/undrop {"kind":"table","path":["a","t"],"as":["b","x"]}`
	undropVAs = manage + `/undrop {"kind":"view","path":["a","v"],"as":["b","x"]}`
	undropNAs = manage + `/undrop {"kind":"namespace","path":["a","n"],"as":["b","x"]}`
	undoA     = manage + `/undo {"path":["a"],"to":"$START","unchanged_since":1000000}`
)

func creatingTable(name string) string {
	return inA + `/tables {"name":"` + name + `",` + admintest.OneColumn + `}`
}

func creatingView(name string) string {
	return inA + `/views {"name":"` + name + `",` + admintest.OneColumn + `,` + admintest.OneQuery + `}`
}

func inTransaction(table, commit string) string {
	return `POST /v1/transactions/commit {"table-changes":[{"identifier":{"namespace":["a"],"name":"` + table + `"},` + commit + `}]}`
}

func newOperationsTest(t *testing.T) *operationsTest {
	o := &operationsTest{Site: apitest.NewSite(t), fill: strings.NewReplacer()}
	opts := o.Options("n1")
	opts.ReadRestrictions, opts.Timeline = true, o.Catalog().History
	o.h = admintest.Handler(o.Site, opts, o.Catalog(), policy.Options{ReadRestrictions: true})
	o.GiveKey("ann", "staff")
	for _, path := range []string{`"a"`, `"b"`, `"a","n"`} {
		o.must("admin", `POST /v1/namespaces {"namespace":[`+path+`]}`)
	}
	type created struct {
		File     string `json:"metadata-location"`
		Metadata struct {
			UUID string `json:"table-uuid"`
		}
	}
	table, view := apitest.Decode[created](t, o.must("admin", creatingTable("t"))), apitest.Decode[created](t, o.must("admin", creatingView("v")))
	start := apitest.Decode[management.UndoPreview](t, o.must("admin", "GET "+admintest.WarehousesPath+"/default/undo?path=a&to=0s")).Revision
	o.fill = strings.NewReplacer("$TABLE", table.File, "$VIEW", view.File, "$UUID", table.Metadata.UUID, "$START", fmt.Sprint("r", start),
		"=$FREE", "="+url.QueryEscape(o.Root+"/default/free"), "$FREE", o.Root+"/default/free", "$MADE", o.Made())
	return o
}

func (o *operationsTest) ask(as, request string) apitest.Ask {
	parts := append(strings.SplitN(o.fill.Replace(request), " ", 3), "")
	return apitest.Ask{Method: parts[0], Path: parts[1], Body: parts[2], As: as, Header: http.Header{serve.CapabilitiesHeader: {"read-restrictions"}}}
}

func (o *operationsTest) must(as, request string) *httptest.ResponseRecorder {
	o.T.Helper()
	w := o.ask(as, request).Of(o.h)
	if w.Code >= 300 {
		o.T.Fatalf("%s as %s: %d %s", request, as, w.Code, w.Body)
	}
	return w
}

// withholding returns several policy texts. Each text takes the given permission away from the user ann in a different way. The argument
// has the form "ACTION KIND NAME" or "unrestricted TABLE".
func withholding(permission string) []string {
	const ann = `principal in Floeberg::Group::"staff"`
	words := strings.Fields(permission)
	if words[0] == "unrestricted" {
		const mask, filter = `@column_mask("{\"x\":\"replace-with-null\"}")`, `@row_filter("{\"type\":\"eq\",\"term\":\"x\",\"value\":1}")`
		permit := fmt.Sprintf(`permit (%s, action == Floeberg::Action::"LoadTable", resource == Floeberg::Table::"default/%s")`, ann, words[1])
		return []string{mask + permit + `;`, filter + permit + ` when { context.access == "none" };`, mask + permit + ` when { context.access == "read" };`}
	}
	resource := "resource"
	if len(words) > 1 {
		resource = fmt.Sprintf(`resource == Floeberg::%s::"default/%s"`, words[1], words[2])
	}
	return []string{fmt.Sprintf(`forbid (%s, action == Floeberg::Action::%q, %s);`, ann, words[0], resource)}
}

// Each request is refused if just one of its permissions is missing, and succeeds with all of them.
func TestOperationsNeedEachPermission(t *testing.T) {
	t.Parallel()
	const (
		nameAX, nameBX = ", LoadTable Table a/x, LoadView View a/x", ", LoadTable Table b/x, LoadView View b/x"
		toMoveT        = "RenameTable Table a/t, LoadTable Table a/t, unrestricted a/t, CreateTable Namespace b" + nameBX
		toMoveV        = "RenameView View a/v, LoadView View a/v, CreateView Namespace b" + nameBX
		toRestoreT     = "CreateTable Namespace a, LoadView View a/t"
		toRestoreV     = "CreateView Namespace a, LoadTable Table a/v"
		toDropT        = "DropTable Table a/t, unrestricted a/t"
		toPurgeT       = toDropT + ", LoadDropped Table a/t"
		createN        = `POST /v1/namespaces {"namespace":["a","x"]}`
		addFolder      = manage + `/namespaces/a/tables/t/folders {"locations":["$FREE"]}`
		removeSchemas  = `"requirements":[],"updates":[{"action":"remove-schemas","schema-ids":[7]}]`
		create         = `"requirements":[{"type":"assert-create"}],"updates":[{"action":"add-schema",` +
			admintest.OneColumn + `},{"action":"set-current-schema","schema-id":-1},
			{"action":"add-spec","spec":{"spec-id":0,"fields":[]}},{"action":"set-default-spec","spec-id":-1},{"action":"set-location","location":"$FREE"},
			{"action":"add-sort-order","sort-order":{"order-id":0,"fields":[]}},{"action":"set-default-sort-order","sort-order-id":-1}]`
	)
	for name, tc := range map[string]struct{ before, request, needs string }{
		"create warehouse": {"", "POST " + admintest.WarehousesPath + ` {"name":"lake","root":"$MADE/lake"}`, "CreateWarehouse, ShowWarehouse"},

		"create namespace":      {"", createN, "CreateNamespace Namespace a, LoadNamespace Namespace a/x"},
		"update namespace":      {"", updateA, "UpdateNamespace Namespace a"},
		"drop namespace":        {"", dropN, "DropNamespace Namespace a/n"},
		"undrop namespace":      {dropN, manage + `/undrop {"kind":"namespace","path":["a","n"]}`, "CreateNamespace Namespace a, LoadNamespace Namespace a/n, LoadDropped"},
		"undrop namespace as":   {dropN, undropNAs, "CreateNamespace Namespace b, LoadNamespace Namespace b/x, LoadDropped"},
		"undo create namespace": {createN, undoA, "DropNamespace Namespace a/x"},
		"undo update namespace": {updateA, undoA, "UpdateNamespace Namespace a"},
		"undo drop namespace":   {dropN, undoA, "CreateNamespace Namespace a, LoadDropped"},

		"create table":                  {"", creatingTable("x"), "CreateTable Namespace a" + nameAX},
		"create by commit":              {"", inA + "/tables/x {" + create + "}", "CommitTable Table a/x, CreateTable Namespace a" + nameAX},
		"create in transaction":         {"", inTransaction("x", create), "CommitTable Table a/x, CreateTable Namespace a" + nameAX},
		"commit":                        {"", commitT, "CommitTable Table a/t"},
		"commit in transaction":         {"", inTransaction("t", setKey), "CommitTable Table a/t"},
		"remove schemas":                {"", inA + "/tables/t {" + removeSchemas + "}", "unrestricted a/t"},
		"remove schemas in transaction": {"", inTransaction("t", removeSchemas), "unrestricted a/t"},
		"register":                      {dropT, inA + `/register {"name":"x","metadata-location":"$TABLE"}`, "RegisterTable Namespace a" + nameAX},
		"register with directories":     {dropT, manage + `/namespaces/a/register {"name":"x","metadata_location":"$TABLE"}`, "RegisterTable Namespace a" + nameAX},
		"overwrite":                     {commitT, inA + `/register {"name":"t","metadata-location":"$TABLE","overwrite":true}`, "RegisterTable Namespace a, " + toDropT},
		"unregister":                    {"", inA + "/tables/t/unregister", "UnregisterTable Table a/t, unrestricted a/t"},
		"add directory":                 {"", addFolder, "CommitTable Table a/t"},
		"release directory":             {addFolder, "DELETE " + admintest.WarehousesPath + "/default/namespaces/a/tables/t/folders?location=$FREE", toDropT},
		"rename table":                  {"", moveT, toMoveT},
		"drop table":                    {"", dropT, toDropT},
		"purge":                         {"", manage + `/purge {"path":["a","t"]}`, toPurgeT},
		"purge dropped":                 {dropT, manage + `/purge {"path":["a","t"]}`, toPurgeT},
		"purge by id":                   {dropT, manage + `/purge {"path":["a","t"],"id":"$UUID"}`, toPurgeT},
		"undrop table":                  {dropT, manage + `/undrop {"kind":"table","path":["a","t"]}`, toRestoreT + ", LoadTable Table a/t, unrestricted a/t, LoadDropped"},
		"undrop table as":               {dropT, undropTAs, toMoveT + ", LoadDropped"},
		"undo create table":             {creatingTable("x"), undoA, "DropTable Table a/x, unrestricted a/x"},
		"undo commit":                   {commitT, undoA, "CommitTable Table a/t, unrestricted a/t"},
		"undo rename table":             {moveT, undoA, toRestoreT + ", RenameTable Table b/x, LoadTable Table b/x, unrestricted b/x"},
		"undo drop table":               {dropT, undoA, toRestoreT + ", unrestricted a/t, LoadDropped"},

		"create view":       {"", creatingView("x"), "CreateView Namespace a" + nameAX},
		"register view":     {dropV, inA + `/register-view {"name":"x","metadata-location":"$VIEW"}`, "RegisterView Namespace a" + nameAX},
		"replace view":      {"", replaceV, "ReplaceView View a/v"},
		"rename view":       {"", moveV, toMoveV},
		"drop view":         {"", dropV, "DropView View a/v"},
		"undrop view":       {dropV, manage + `/undrop {"kind":"view","path":["a","v"]}`, toRestoreV + ", LoadView View a/v, LoadDropped"},
		"undrop view as":    {dropV, undropVAs, toMoveV + ", LoadDropped"},
		"undo create view":  {creatingView("x"), undoA, "DropView View a/x"},
		"undo replace view": {replaceV, undoA, "ReplaceView View a/v"},
		"undo rename view":  {moveV, undoA, toRestoreV + ", RenameView View b/x, LoadView View b/x"},
		"undo drop view":    {dropV, undoA, toRestoreV + ", LoadDropped"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			o := newOperationsTest(t)
			if tc.before != "" {
				o.must("admin", tc.before)
			}
			for permission := range strings.SplitSeq(tc.needs, ", ") {
				for _, policy := range withholding(permission) {
					o.PutPolicies("", permitAll+policy)
					o.must("ann", "GET /v1/config") // invalid policies would deny everything
					w := o.ask("ann", tc.request).Of(o.h)
					if w.Code != http.StatusForbidden && w.Code != http.StatusNotFound && !strings.Contains(w.Body.String(), "Nothing was undone") {
						t.Fatalf("with %s: %d %s", policy, w.Code, w.Body)
					}
				}
			}
			o.must("writer", tc.request) // the last policy still applies to ann
		})
	}
}

func TestNoMoveMakesAWriterTheOwner(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct{ before, request, from, to string }{
		"rename table":     {"", moveT, "a", "b"},
		"rename view":      {"", moveV, "a", "b"},
		"undrop table":     {dropT, undropTAs, "a", "b"},
		"undrop view":      {dropV, undropVAs, "a", "b"},
		"undrop namespace": {dropN, undropNAs, "a", "b"},
		"undo":             {moveT, undoA, "b", "a"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			o := newOperationsTest(t)
			grant := func(level, namespace string) {
				o.must("admin", fmt.Sprintf(`%s/grants {"level":%q,"holder":"group:staff","path":[%q]}`, manage, level, namespace))
			}
			grant("write", tc.from)
			grant("own", tc.to)
			if tc.before != "" {
				o.must("ann", tc.before)
			}
			if w := o.ask("ann", tc.request).Of(o.h); w.Code < 400 || !strings.Contains(w.Body.String(), "would make you its owner") {
				t.Fatalf("%d %s", w.Code, w.Body)
			}
			grant("own", tc.from)
			o.must("ann", tc.request)
		})
	}
}

func TestRestrictedCommitIsDecidedAlikeInATransaction(t *testing.T) {
	t.Parallel()
	o := newOperationsTest(t)
	o.PutPolicies("", permitAll+withholding("unrestricted a/t")[0])
	for _, request := range []string{commitT, inTransaction("t", setKey)} {
		plainClient := o.ask("ann", request)
		plainClient.Header = nil
		plainClient.Want(t, o.h, http.StatusForbidden)
		o.must("ann", request)
	}
}
