package api_test

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/api/rest/wire"
	"github.com/floeberg/floeberg/api/serve"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/test/helpers/apitest"
	"github.com/floeberg/floeberg/test/helpers/client"
)

const (
	// policiesByLabel are policies that depend on labels. Depending on its labels, a table is hidden from readers, has columns that are masked
	// for readers, or can't be dropped by anyone.
	policiesByLabel = `permit (principal in Floeberg::Group::"admin", action, resource);
		permit (principal in Floeberg::Group::"writer", action in [Floeberg::Action::"Read", Floeberg::Action::"Write"], resource);
		@column_mask("{\"labels\":{\"secret=yes\":\"replace-with-null\"}}")
		permit (principal in Floeberg::Group::"reader", action in Floeberg::Action::"Read", resource);
		forbid (principal in Floeberg::Group::"reader", action, resource is Floeberg::Table) when { resource.labels.containsAny(["pii", "class=high"]) };
		forbid (principal, action == Floeberg::Action::"DropTable", resource) when { resource.labels.contains("protected") };`
	inN = "/v1/default/namespaces/n"
)

// labelFixture has policiesByLabel, and the table n.t with the columns id and email. The fixture makes its changes as an ordinary writer.
type labelFixture struct{ *lake }

func newLabelFixture(t *testing.T) labelFixture {
	t.Helper()
	f := labelFixture{newLake(t)}
	f.PutPolicies("", policiesByLabel)
	f.build("t", "id", "email")
	return f
}

// stringColumns returns a schema whose field ids are the positions of the names.
func stringColumns(names ...string) client.Object {
	fields := []client.Object{}
	for i, name := range names {
		fields = append(fields, client.Object{"id": i + 1, "name": name, "type": "string", "required": false})
	}
	return client.Object{"type": "struct", "schema-id": 0, "fields": fields}
}

func selectOf(schemaID int, columns []string) client.Object {
	return client.Object{
		"version-id": 1, "timestamp-ms": 1, "schema-id": schemaID, "summary": client.Object{}, "default-namespace": levels("n"),
		"representations": []client.Object{{"type": "sql", "sql": "SELECT " + strings.Join(columns, ", "), "dialect": "trino"}},
	}
}

func (f labelFixture) build(name string, columns ...string) *httptest.ResponseRecorder {
	f.t.Helper()
	return f.doAs("writer", 200, "POST", inN+"/tables", client.Object{"name": name, "schema": stringColumns(columns...)})
}

func (f labelFixture) buildView(name string, columns ...string) {
	f.t.Helper()
	f.doAs("writer", 200, "POST", inN+"/views", client.Object{
		"name": name, "schema": stringColumns(columns...), "view-version": selectOf(0, columns), "properties": client.Object{},
	})
}

func (f labelFixture) setColumns(name string, columns ...string) {
	f.t.Helper()
	f.doAs("writer", 200, "POST", inN+"/tables/"+name, commitOf(
		client.Object{"action": "add-schema", "schema": stringColumns(columns...)}, client.Object{"action": "set-current-schema", "schema-id": -1}))
}

func (f labelFixture) drop(name string) {
	f.t.Helper()
	f.doAs("writer", 204, "DELETE", inN+"/tables/"+name, nil)
}

func (f labelFixture) move(status int, from, to string) {
	f.t.Helper()
	f.doAs("writer", status, "POST", "/v1/default/tables/rename", renaming("n."+from, "n."+to))
}

func secretField(id int, value any) client.Object {
	return client.Object{"fields": []client.Object{{"field_id": id, "labels": client.Object{"secret": value}}}}
}

// storeSecretByFieldID labels the second column of a table or view, in the stored form that has no column names.
func (f labelFixture) storeSecretByFieldID(name string) {
	f.t.Helper()
	fields := map[int32]*state.FieldLabels{2: {Labels: map[string]string{"secret": "yes"}}}
	f.Log.Put(f.t, state.LabelsKey("default", levels("n"), name), &state.Labels{Fields: fields})
}

func (f labelFixture) readerLoads(path string) *httptest.ResponseRecorder {
	ask := f.ask("reader", "GET", path, "")
	ask.Header = http.Header{serve.CapabilitiesHeader: {"read-restrictions"}}
	return ask.Of(f)
}

// wantRead checks the result of a reader's load: the ids of the masked fields, or the status of a refusal.
func (f labelFixture) wantRead(name, want string) {
	f.t.Helper()
	w := f.readerLoads(inN + "/tables/" + name)
	got := fmt.Sprint(w.Code)
	if w.Code == http.StatusOK {
		loaded := apitest.Decode[struct {
			Restrictions struct {
				Masks []wire.FieldLabels `json:"required-column-projections"`
			} `json:"read-restrictions"`
		}](f.t, w)
		got = "masked:"
		for _, mask := range loaded.Restrictions.Masks {
			got += fmt.Sprint(" ", mask.ID)
		}
	}
	if got != want {
		f.t.Errorf("a reader of %s gets %q, want %q", name, got, want)
	}
}

// rebuilds lists the ways to replace n.t by a table with other columns.
var rebuilds = map[string]func(f labelFixture, columns ...string){
	"drop and create": func(f labelFixture, columns ...string) {
		f.drop("t")
		f.build("t", columns...)
	},
	"purge and create": func(f labelFixture, columns ...string) {
		f.drop("t?purgeRequested=true")
		f.build("t", columns...)
	},
	"unregister and create": func(f labelFixture, columns ...string) {
		f.doAs("writer", 200, "POST", inN+"/tables/t/unregister", nil)
		f.build("t", columns...)
	},
	"overwrite": func(f labelFixture, columns ...string) {
		file := f.tableIn(f.build("new", columns...)).MetadataLocation
		f.doAs("writer", 200, "POST", inN+"/tables/new/unregister", nil)
		f.doAs("writer", 200, "POST", inN+"/register", client.Object{"name": "t", "metadata-location": file, "overwrite": true})
	},
	"swap by hand": func(f labelFixture, columns ...string) {
		f.build("new", columns...)
		f.move(204, "t", "old")
		f.move(204, "new", "t")
		f.drop("old")
	},
	"dbt": func(f labelFixture, columns ...string) {
		f.build("t__dbt_tmp", columns...)
		if w := f.readerLoads(inN + "/tables/t__dbt_tmp"); w.Code == http.StatusOK {
			f.t.Error("a restricted reader loads the staging table")
		}
		f.move(204, "t", "t__dbt_backup")
		f.move(204, "t__dbt_tmp", "t")
		f.drop("t__dbt_backup")
	},
}

func TestColumnsStayMaskedAfterARebuild(t *testing.T) {
	t.Parallel()
	for protection, protectAndRename := range map[string]func(labelFixture){
		"label": func(f labelFixture) {
			f.do(204, "PATCH", labelsAt("n.t"), secretField(2, "yes"))
			f.setColumns("t", "id", "mail")
		},
		"label by field id": func(f labelFixture) {
			f.setColumns("t", "id", "mail") // It comes first, because a commit would convert the label.
			f.storeSecretByFieldID("t")
		},
		"mask by name": func(f labelFixture) {
			f.maskEmail()
			f.setColumns("t", "id", "mail")
		},
	} {
		for way, rebuild := range rebuilds {
			t.Run(protection+", "+way, func(t *testing.T) {
				t.Parallel()
				f := newLabelFixture(t)
				protectAndRename(f)
				f.wantRead("t", "masked: 2")
				rebuild(f, "MAIL", "id")
				f.wantRead("t", "masked: 1")
				f.setColumns("t", "address", "id")
				rebuild(f, "id", "region", "address")
				f.wantRead("t", "masked: 3")
				f.build("unrelated", "mail", "address")
				f.wantRead("unrelated", "masked:")
			})
		}
	}
}

func TestTableStaysHiddenAfterARebuild(t *testing.T) {
	t.Parallel()
	f := newLabelFixture(t)
	f.label("n.t", "pii")
	for way, rebuild := range rebuilds {
		t.Log(way)
		rebuild(f, "id")
		f.wantRead("t", "404")
	}
	f.drop("t")
	f.do(204, "DELETE", inN, nil)
	f.do(200, "POST", "/v1/default/namespaces", client.Object{"namespace": levels("n")})
	created := f.build("t", "id")
	f.wantRead("t", "404")
	loaded := f.doAs("writer", 200, "GET", tableAt("n.t"), nil)
	if !strings.Contains(created.Body.String(), `"pii"`) || created.Header().Get("ETag") != loaded.Header().Get("ETag") {
		t.Errorf("the response to the create differs from a load: %s", created.Body)
	}
}

func TestTemporaryNamesFollowTheLabelsOfTheirModel(t *testing.T) {
	t.Parallel()
	f := newLabelFixture(t)
	f.PutPolicies("default", `permit (principal, action == Floeberg::Action::"LoadDropped", resource);`)
	f.build("t__dbt_tmp", "email", "dbt_unique_key")
	f.build("t__dbt_backup", "email", "id")
	f.wantRead("t__dbt_tmp", "masked:")
	f.do(204, "PATCH", labelsAt("n.t"), secretField(2, "yes"))
	f.wantRead("t__dbt_tmp", "403")
	f.wantRead("t__dbt_backup", "masked: 1")

	f.label("n.t", "pii")
	if list := f.doAs("reader", 200, "GET", inN+"/tables", nil).Body.String(); strings.Contains(list, "dbt") {
		t.Errorf("the list has a hidden table: %s", list)
	}
	f.move(204, "t__dbt_backup", "renamed")
	f.wantRead("renamed", "404")
	past := pathOf("default@"+f.now(), "table", "n.t__dbt_tmp")
	f.drop("t__dbt_tmp")
	f.doAs("reader", 404, "GET", past, nil)
	f.doAs("writer", 204, "POST", ownPath+"/undrop", &management.Undrop{Kind: "table", Path: levels("n.t__dbt_tmp"), As: levels("n.undropped")})
	f.wantRead("undropped", "404")
	f.buildView("t__dbt_tmp", "id")
	f.doAs("reader", 404, "GET", inN+"/views/t__dbt_tmp", nil)

	f.move(204, "t", "t__dbt_backup")
	f.drop("t__dbt_backup")
	f.do(404, "GET", labelsAt("n.t__dbt_backup"), nil)
}

func TestProtectedTableIsNotSwappedOut(t *testing.T) {
	t.Parallel()
	f := newLabelFixture(t)
	f.label("n.t", "protected")
	f.build("t__dbt_tmp", "id")
	f.refused(400, "on_table_exists: replace", "POST", "/v1/default/tables/rename", renaming("n.t", "n.t__dbt_backup"))
	f.drop("t__dbt_tmp")
}

func TestArrivingLabelsOpenNoAccess(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		present, arriving any
		policy            string
		status            int
	}{
		"a value that no policy names": {present: `{"labels":{"class":"low"}}`, arriving: `{"labels":{"class":"high"}}`, status: 204},
		"a value that hides":           {present: `{"labels":{"class":"high"}}`, arriving: `{"labels":{"class":"low"}}`, status: 400},
		"a value that masks":           {present: secretField(2, "yes"), arriving: secretField(1, "no"), status: 400},
		"a label that permits and masks": {
			present: `{}`, arriving: `{"labels":{"public":""}}`, status: 400,
			policy: `@column_mask("{\"labels\":{\"secret\":\"replace-with-null\"}}")
				permit (principal, action == Floeberg::Action::"LoadTable", resource) when { resource.labels.contains("public") };`,
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f := newLabelFixture(t)
			f.PutPolicies("", policiesByLabel+tc.policy)
			f.build("u", "email")
			f.do(204, "PATCH", labelsAt("n.t"), tc.present)
			f.do(204, "PATCH", labelsAt("n.u"), tc.arriving)
			rebuilds["drop and create"](f, "email")
			f.drop("t")
			f.move(tc.status, "u", "t")
			if tc.status == 204 {
				f.wantRead("t", "404")
				return
			}
			f.drop("u")
			undrop := &management.Undrop{Kind: "table", Path: levels("n.u"), As: levels("n.t")}
			f.doAs("writer", 400, "POST", ownPath+"/undrop", undrop)
			if tc.policy == "" {
				f.do(204, "DELETE", labelsAt("n.t"), nil)
			}
			f.do(204, "POST", ownPath+"/undrop", undrop)
		})
	}
}

func TestUndoJoinsLabels(t *testing.T) {
	t.Parallel()
	f := newLabelFixture(t)
	f.do(204, "PATCH", labelsAt("n.t"), secretField(2, "yes"))
	before := f.now()
	rebuilds["dbt"](f, "email", "id")
	if w := f.readerLoads(pathOf("default@"+before, "table", "n.t")); !strings.Contains(w.Body.String(), `projections":[{"field-id":2,`) {
		t.Errorf("the earlier build is not masked: %s", w.Body)
	}
	f.do(204, "PATCH", labelsAt("n.t"), secretField(2, "yes"))
	f.do(200, "POST", ownPath+"/undo", f.undoOf("n", before))
	f.wantRead("t", "masked: 1 2")
}

func TestLabelsOfRenamedColumns(t *testing.T) {
	t.Parallel()
	f := newLabelFixture(t)
	f.do(204, "PATCH", labelsAt("n.t"), secretField(2, "yes"))
	f.setColumns("t", "id", "mail")
	f.doAs("writer", 200, "POST", tableAt("n.t"), commitOf(client.Object{"action": "remove-schemas", "schema-ids": []int{0}}))
	f.wantRead("t", "masked: 2")
	f.setColumns("t", "id", "old_mail", "mail")
	f.wantRead("t", "masked: 2 3")
	f.refused(400, "change them there first", "PATCH", labelsAt("n.t"), secretField(2, nil))
	f.do(204, "PATCH", labelsAt("n.t"), secretField(3, nil))
	f.wantRead("t", "masked: 2")
	f.setColumns("t", "id", "older_mail", "mail")
	f.do(204, "PATCH", labelsAt("n.t"), secretField(2, nil))
	f.wantRead("t", "masked:")
}

func TestLabelsOfAReorderedView(t *testing.T) {
	t.Parallel()
	for form, label := range map[string]func(labelFixture){
		"column name": func(f labelFixture) {
			f.do(204, "PATCH", "/management/v1/labels?namespace=n&view=v", secretField(2, "yes"))
		},
		"field id": func(f labelFixture) { f.storeSecretByFieldID("v") },
	} {
		f := newLabelFixture(t)
		f.buildView("v", "id", "email")
		label(f)
		replaced := f.doAs("writer", 200, "POST", inN+"/views/v", commitOf(
			client.Object{"action": "add-schema", "schema": stringColumns("email", "id")},
			client.Object{"action": "add-view-version", "view-version": selectOf(-1, []string{"email", "id"})},
			client.Object{"action": "set-current-view-version", "view-version-id": -1}))
		loaded := f.doAs("writer", 200, "GET", inN+"/views/v", nil)
		for _, w := range []*httptest.ResponseRecorder{replaced, loaded} {
			if fields := apitest.Decode[struct{ Labels wire.Labels }](t, w).Labels.Fields; len(fields) != 1 || fields[0].ID != 1 {
				t.Errorf("labels by %s: %v", form, fields)
			}
		}
		if replaced.Header().Get("ETag") != loaded.Header().Get("ETag") {
			t.Errorf("labels by %s: the ETags differ", form)
		}
	}
}

func TestLabelsOfAbsentColumnsAndVacantNames(t *testing.T) {
	t.Parallel()
	f := newLabelFixture(t)
	f.do(204, "PATCH", labelsAt("n.t"), secretField(2, "yes"))
	rebuilds["drop and create"](f, "id", "region")
	f.doAs("reader", 200, "GET", tableAt("n.t"), nil)
	f.setColumns("t", "id", "region", "email")
	f.doAs("reader", 403, "GET", tableAt("n.t"), nil)
	f.do(404, "DELETE", "/management/v1/labels?namespace=n&view=t", nil)

	f.drop("t")
	const removal = `{"remove_absent":{"email":["secret"]}}`
	f.doAs("writer", 404, "GET", labelsAt("n.t"), nil)
	f.doAs("writer", 403, "PATCH", labelsAt("n.t"), removal)
	f.do(404, "PATCH", labelsAt("n.t"), `{"labels":{"a":"b"}}`)
	if got := apitest.Decode[management.Labels](t, f.do(200, "GET", labelsAt("n.t"), nil)); got.AbsentColumns["email"]["secret"] != "yes" {
		t.Errorf("the vacant name has %+v", got)
	}
	f.PutPolicies("default", `forbid (principal, action == Floeberg::Action::"ManageLabels", resource is Floeberg::Table);`)
	f.do(404, "DELETE", "/management/v1/labels?namespace=n&view=t", nil)
	f.PutPolicies("default", "")
	f.do(204, "PATCH", labelsAt("n.t"), removal)
	f.build("t", "email")
	f.wantRead("t", "masked:")
}

// A reader must not change the location of a namespace that has a labeled table. Otherwise the reader could choose the directory in which
// that table is rebuilt.
func TestLabelsGuardTheLocationOfTheirNamespace(t *testing.T) {
	t.Parallel()
	f := newLabelFixture(t)
	f.PutPolicies("default", `permit (principal, action == Floeberg::Action::"UpdateNamespace", resource);`)
	f.doAs("reader", 200, "POST", inN+"/properties", client.Object{"updates": client.Object{"location": f.Root + "/default/first"}})
	f.do(204, "PATCH", labelsAt("n.t"), secretField(2, "yes"))
	f.doAs("reader", 403, "POST", inN+"/properties", client.Object{"updates": client.Object{"location": f.Root + "/default/second"}})
}

// createInWarehouse creates a warehouse with the table n.t.
func (f labelFixture) createInWarehouse(name string) *httptest.ResponseRecorder {
	f.t.Helper()
	f.do(200, "POST", "/management/v1/warehouses", client.Object{"name": name, "root": f.Made() + "/" + name})
	f.do(200, "POST", "/v1/"+name+"/namespaces", client.Object{"namespace": levels("n")})
	return f.do(200, "POST", "/v1/"+name+"/namespaces/n/tables", client.Object{"name": "t", "schema": stringColumns("id")})
}

func TestLabelsEndWithTheirWarehouse(t *testing.T) {
	t.Parallel()
	f := newLabelFixture(t)
	f.createInWarehouse("second")
	f.do(204, "PATCH", labelsAt("n.t")+"&warehouse=second", `{"labels":{"pii":""}}`)
	f.do(204, "DELETE", "/v1/second/namespaces/n/tables/t", nil)
	f.do(204, "DELETE", "/v1/second/namespaces/n", nil)
	f.do(204, "DELETE", "/management/v1/warehouses/second", nil)
	if created := f.createInWarehouse("second").Body.String(); strings.Contains(created, `"pii"`) {
		t.Errorf("the new warehouse has the label: %s", created)
	}
}

func TestUndropChecksThePoliciesOfItsWarehouse(t *testing.T) {
	t.Parallel()
	f := newLabelFixture(t)
	f.createInWarehouse("second")
	f.PutPolicies("second", `forbid (principal in Floeberg::Group::"reader", action, resource == Floeberg::Table::"second/n/t");`)
	f.doAs("writer", 204, "DELETE", "/v1/second/namespaces/n/tables/t", nil)
	f.doAs("writer", 400, "POST", "/management/v1/warehouses/second/undrop", &management.Undrop{Kind: "table", Path: levels("n.t"), As: levels("n.u")})
}
