package ui_test

import (
	"log/slog"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/test/helpers/apitest"
	"github.com/floeberg/floeberg/ui"
)

func TestFormWithoutQuorumFailsSoonAndKeepsNoSecret(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		a, w, began := newAPI(), httptest.NewRecorder(), time.Now()
		form := url.Values{"form": newFormID(), "name": {"team"}, "root": {"s3://x"}, "secret_access_key": {"s3cr3t"}}
		r := pageRequest("", "/ui/warehouses/new", form).Request()
		r.Header.Set("Cookie", "floeberg_key="+key)
		ui.New(ui.Options{SignIn: true, NodeID: "n1", Logger: slog.New(slog.DiscardHandler)})(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if r.Header.Get("Floeberg-Consistency") == "stale" {
				a.ServeHTTP(w, r)
				return
			}
			<-r.Context().Done()
			refuse(w, http.StatusServiceUnavailable, "ServiceUnavailableException", "no leader")
		})).ServeHTTP(w, r)
		if took := time.Since(began); took > 5*time.Second {
			t.Errorf("the error comes after %s", took)
		}
		wantText(t, w, http.StatusServiceUnavailable, "no quorum", `value="team"`, `value="`+form.Get("form")+`"`, `type="password"`)
		wantNoText(t, w, "s3cr3t")
		signedOut := visit{method: http.MethodPost, path: "/ui/warehouses/new", form: form}.of(t, a, withKeys)
		wantText(t, signedOut, http.StatusUnauthorized, `value="team"`)
		wantNoText(t, signedOut, "s3cr3t")
	})
}

func TestWarehouseFormSavesOnlyTheUsersChanges(t *testing.T) {
	t.Parallel()
	const page, api = "/ui/warehouses/settings?name=other", "/management/v1/warehouses/other"
	n := newNode(t)
	setDelay := func(body string) {
		apitest.Ask{Method: http.MethodPatch, Path: api, Body: `{"purge_delay_seconds":` + body + `}`}.Want(t, n.h, http.StatusOK)
	}
	want := func(days int64, planning bool) {
		t.Helper()
		w := apitest.Decode[management.Warehouse](t, apitest.Ask{Method: http.MethodGet, Path: api}.Want(t, n.h, http.StatusOK))
		if w.PurgeDelaySeconds != days*86400 || w.ServerPlanning != planning {
			t.Errorf("the purge delay is %d s, and server planning is %t", w.PurgeDelaySeconds, w.ServerPlanning)
		}
	}
	wantWords(t, n.sendForm("admin", n.form("admin", page, "Save")), "you changed no setting")

	form := n.form("admin", page, "Save").with("planning", "yes", "allowed", "nowhere")
	setDelay("86400")
	form = n.formOf(n.sendForm("admin", form), page, "Save").with("allowed", "")
	setDelay("172800")
	wantWords(t, n.sendForm("admin", form), "The warehouse was changed")
	want(2, true)

	form = n.form("admin", page, "Save").with("purge_delay", "5d")
	form.values.Del("planning")
	setDelay("259200")
	conflict := n.sendForm("admin", form)
	wantWords(t, conflict, "somebody else has changed “Purge delay” to “3d”")
	want(3, true)
	wantWords(t, n.sendForm("admin", n.formOf(conflict, page, "Save")), "The warehouse was changed")
	want(5, false)
}

func TestRefusalsNameThePagesControls(t *testing.T) {
	t.Parallel()
	n := newNode(t)
	for _, c := range []struct {
		page, button, want string
		input              []string
	}{
		{"/ui/warehouses/new", "Create", "Enter a name and a location", []string{"name", "team"}},
		{"/ui/keys/new", "Create", "Days of validity must be", []string{"name", "etl", "days", "0"}},
		{"/ui/keys/new", "Create", "tick “The groups are correct”", []string{"name", "etl", "groups", "raeder"}},
		{"/ui/keys/revoke?id=id-admin", "Revoke", "Create another admin key first", nil},
		{"/ui/keys/groups?id=id-admin&had=admin", "Change", "tick “The groups are correct”", []string{"groups", "reader"}},
	} {
		w := n.sendForm("admin", n.form("admin", c.page, c.button).with(c.input...))
		wantWords(t, w, c.want)
		wantNoText(t, w, "use force", "with force", "expires_in_seconds", "field &#34;")
	}
}

func TestConfirmationsNameTheirObject(t *testing.T) {
	t.Parallel()
	n := newNode(t)
	const ann = "“ann” (id-ann)"
	for _, button := range []string{"Revoke", "Rotate", "Groups"} {
		wantWords(t, n.open("admin", n.linkTo(n.open("admin", "/ui/keys"), button+": "+ann)), "the key "+ann)
	}
	for _, table := range []string{"orders", "neighbour"} {
		apitest.Ask{Method: http.MethodDelete, Path: euAPI + "/tables/" + table + "?purgeRequested=true"}.Want(t, n.h, http.StatusNoContent)
	}
	const task = "purge task for sales.eu.orders in default"
	list := n.open("admin", "/ui/tasks")
	wantWords(t, n.open("admin", n.linkTo(list, "Cancel task: "+task)), "Cancel the "+task+"?")

	oldestFirst := apitest.Decode[management.TaskList](t, apitest.Ask{Method: http.MethodGet, Path: allTasks}.Want(t, n.h, http.StatusOK)).Tasks
	if body := list.Body.String(); strings.Index(body, oldestFirst[1].ID) > strings.Index(body, oldestFirst[0].ID) {
		t.Error("the newest task is not the first")
	}
}

func TestRenameQuestionsALikelySlip(t *testing.T) {
	t.Parallel()
	const page = "/ui/catalog/table/rename" + ordersQuery
	n := newNode(t)
	wantWords(t, n.sendForm("admin", n.form("admin", page, "Rename")), "Nothing was renamed. Enter another name")
	asked := n.sendForm("admin", n.form("admin", page, "Rename").with("name", "eu.x"))
	wantWords(t, asked, "Nothing was renamed yet", `sales.eu."eu.x"`)
	wantText(t, n.open("admin", ordersPage), http.StatusOK)
	wantWords(t, n.sendForm("admin", n.formOf(asked, page, "Rename anyway")), "The name was changed")
}

func TestDescriptionFormLosesNoUpdate(t *testing.T) {
	t.Parallel()
	n := newNode(t)
	for page, api := range map[string]string{
		"/ui/catalog/properties?in=payroll":                    "/v1/default/namespaces/payroll",
		"/ui/catalog/table/properties" + ordersQuery:           ordersAPI,
		"/ui/catalog/view/properties?in=sales&in=eu&in=recent": euAPI + "/views/recent",
	} {
		page += "&description=yes"
		stale := n.form("admin", page, "Save")
		wantWords(t, n.sendForm("admin", stale.with("comment", "one\ntwo")), "The description was saved")
		wantText(t, apitest.Ask{Method: http.MethodGet, Path: api}.Of(n.h), http.StatusOK, `"one\ntwo"`)
		wantWords(t, n.sendForm("admin", stale.with("comment", "mine")), "somebody else has changed “Description” to “one two”", "mine")
		n.sendForm("admin", n.form("admin", page, "Save").with("comment", ""))
		wantNoText(t, apitest.Ask{Method: http.MethodGet, Path: api}.Of(n.h), `"comment"`)
	}
}

func TestRegisterNamesTheLiveTableOnlyToItsUsers(t *testing.T) {
	t.Parallel()
	n := newNode(t)
	n.grant("own", "key:olga", "payroll")
	const page = "/ui/catalog/register?warehouse=default&in=payroll"
	input := []string{"name", "copy", "location", n.detail("metadata file")}
	wantWords(t, n.sendForm("admin", n.form("admin", page, "Register").with(input...)), "it belongs to the table sales.eu.orders")
	hidden := n.sendForm("olga", n.form("olga", page, "Register").with(input...))
	wantText(t, hidden, http.StatusOK, `class="problem"`)
	wantNoText(t, hidden, "sales.eu.orders")
}

func TestResultComesOnlyFromItsCookie(t *testing.T) {
	t.Parallel()
	n := newNode(t)
	sent := n.post("admin", "/ui/keys/groups?id=id-ann&had=analysts", url.Values{"groups": {"crew"}})
	wantWords(t, n.follow("admin", sent), "The key has its new groups", "group crew is not built in")
	wantWords(t, n.open("admin", sent.Header().Get("Location")), "API keys")
}
