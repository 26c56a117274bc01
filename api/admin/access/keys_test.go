package access_test

import (
	"cmp"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/google/uuid"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/test/helpers/admintest"
	"github.com/floeberg/floeberg/test/helpers/apitest"
)

// This test follows a key's life cycle on two nodes. A change through one node takes effect on the other.
func TestKeysOverHTTP(t *testing.T) {
	t.Parallel()
	s, here := admintest.NewNode(t)
	there := admintest.Node(s, "n2")
	post := func(path, body string) apitest.Ask { return apitest.Ask{Method: "POST", Path: path, Body: body} }

	w := post(admintest.KeysPath, `{"name":"etl","groups":["reader"],"expires_in_seconds":3600.0}`).Want(t, here, 200)
	made := apitest.Decode[management.NewKey](t, w)
	if got := w.Header().Get("Cache-Control"); got != "no-store" {
		t.Errorf("an answer with a secret may be kept: %s", got)
	}
	if !strings.HasPrefix(made.Key, "fb_") || !strings.HasPrefix(made.ID, "key-") || made.ExpiresAt == nil || made.Tenant != nil || made.Principal != "" {
		t.Errorf("got %+v", made)
	}
	if code := admintest.StatusWithKey(there, made.Key, "GET", admintest.WarehousesPath); code != 200 {
		t.Errorf("the new key on another node: %d", code)
	}
	next := apitest.Decode[management.NewKey](t, post(admintest.KeysPath+"/"+made.ID+"/rotate", `{"overlap_seconds":0e0}`).Want(t, there, 200))
	a := admintest.StatusWithKey(here, made.Key, "GET", admintest.WarehousesPath)
	b := admintest.StatusWithKey(here, next.Key, "GET", admintest.WarehousesPath)
	if a != 401 || b != 200 {
		t.Errorf("after a rotation without overlap: %d and %d", a, b)
	}
	list := apitest.Ask{Method: "GET", Path: admintest.KeysPath + "?page_size=100", As: "auditor"}.Want(t, here, 200)
	if text := list.Body.String(); strings.Contains(text, next.Key) || strings.Count(text, `"etl"`) != 2 {
		t.Errorf("got %s", text)
	}
	for range 2 {
		k := apitest.Decode[management.Key](t, post(admintest.KeysPath+"/"+next.ID+"/revoke", "").Want(t, here, 200))
		if k.Status != "revoked" || k.Principal != made.ID || k.RevokedAt == nil {
			t.Errorf("got %+v", k)
		}
	}
	if code := admintest.StatusWithKey(there, next.Key, "GET", admintest.WarehousesPath); code != 401 {
		t.Errorf("the revoked key on another node: %d", code)
	}
}

// If Ann rotates Bob's key, Ann counts as the creator of the new key. A listing of the keys that Ann created includes the new key, and warns
// about keys without a recorded creator. Members of a tenant don't see creators from outside that tenant.
func TestKeysByCreator(t *testing.T) {
	t.Parallel()
	s, h := admintest.NewNode(t)
	s.PutPolicies("", `permit (principal, action, resource);`)
	post := func(by, path, body string) management.NewKey {
		a := apitest.Ask{Method: "POST", Path: admintest.KeysPath + path, Body: body, As: apitest.NoKey, Header: http.Header{"X-Api-Key": {by}}}
		return apitest.Decode[management.NewKey](t, a.Want(t, h, 200))
	}
	list := func(by, query string) (names []string, warnings string) {
		a := apitest.Ask{Method: "GET", Path: admintest.KeysPath + query, As: apitest.NoKey, Header: http.Header{"X-Api-Key": {by}}}
		page := apitest.Decode[management.KeyList](t, a.Want(t, h, 200))
		for _, k := range page.Keys {
			names = append(names, k.Name+" by "+*cmp.Or(k.CreatedByName, new("nobody")))
		}
		slices.Sort(names)
		return names, strings.Join(page.Warnings, "")
	}
	admin := apitest.KeyOf("admin")
	leaked := post(admin, "", `{"name":"leaked","groups":["admin"]}`)
	victim := post(admin, "", `{"name":"victim","groups":["admin"],"tenant":"acme"}`)
	post(victim.Key, "", `{"name":"earlier","groups":["reader"],"tenant":"acme"}`)
	stolen := post(leaked.Key, "/"+victim.ID+"/rotate", `{}`)
	post(stolen.Key, "", `{"name":"later","groups":["reader"],"tenant":"acme"}`)

	got, warning := list(admin, "?created_by="+leaked.ID)
	if !slices.Equal(got, []string{"later by victim", "victim by leaked"}) || !strings.Contains(warning, "no creator is recorded for 4 ") {
		t.Errorf("got %q, %q", got, warning)
	}
	if got, _ := list(victim.Key, ""); !slices.Equal(got, []string{"earlier by victim", "later by victim", "victim by nobody", "victim by nobody"}) {
		t.Errorf("the tenant sees %q", got)
	}
	apitest.Ask{
		Method: "GET", Path: admintest.KeysPath + "?created_by=leaked", As: apitest.NoKey, Header: http.Header{"X-Api-Key": {victim.Key}},
	}.Want(t, h, 400)
}

func TestRefusedKeys(t *testing.T) {
	t.Parallel()
	_, h := admintest.NewNode(t)
	for body, says := range map[string]string{
		``:                               "empty",
		`{"groups":["reader"]}`:          "name",
		`{"name":"k","groups":"reader"}`: "array",
		`{"name":"k","groups":["reader","Writer"]}`:                  "writer",
		`{"name":"k","groups":["reader"],"expires_in_seconds":0}`:    "expires_in_seconds",
		`{"name":"k","groups":["reader"],"expires_in_seconds":1.5}`:  "expires_in_seconds",
		`{"name":"k","groups":["reader"],"expires_in_seconds":1e18}`: "expires_in_seconds",
		`{"name":"k","groups":["reader"],"tenant":7}`:                "tenant",
	} {
		e := apitest.ErrorOf(t, apitest.Ask{Method: "POST", Path: admintest.KeysPath, Body: body}.Want(t, h, 400))
		if !strings.Contains(e.Error.Message, says) {
			t.Errorf("%s: %s", body, e.Error.Message)
		}
	}
	revoke := apitest.Ask{Method: "POST", Path: admintest.KeysPath + "/id-admin/revoke"}
	revoke.WantError(t, h, 409, "KeyRefusedException")
	revoke.Path = admintest.KeysPath + "/nothing/revoke"
	revoke.WantError(t, h, 404, "NoSuchKeyException")
	revoke.Path = admintest.KeysPath + "/id-admin/revoke?force=perhaps"
	revoke.WantError(t, h, 400, "BadRequestException")
	apitest.Ask{Method: "POST", Path: admintest.KeysPath + "/id-reader/rotate", Body: `{"overlap_seconds":-1}`}.WantError(t, h, 400, "BadRequestException")
	revoke.Path = admintest.KeysPath + "/id-admin/revoke?force=true"
	revoke.Want(t, h, 200)
	// The admin has revoked its own key.
	apitest.Ask{Method: "GET", Path: admintest.KeysPath}.WantError(t, h, 401, "NotAuthorizedException")
}

// A repeated request creates no second key, and its response has no secret.
func TestRepeatedCreateOfAKey(t *testing.T) {
	t.Parallel()
	s, h := admintest.NewNode(t)
	a := apitest.Ask{
		Method: "POST", Path: admintest.KeysPath, Body: `{"name":"etl","groups":["reader"]}`, Header: http.Header{"Idempotency-Key": {uuid.NewString()}},
	}
	made := apitest.Decode[management.NewKey](t, a.Want(t, h, 200))
	e := a.WantError(t, admintest.Node(s, "n2"), 409, "AlreadyExistsException")
	if !strings.Contains(e.Error.Message, made.ID) || strings.Contains(e.Error.Message, made.Key) {
		t.Errorf("got %s", e.Error.Message)
	}
	a.Body = `{"name":"other","groups":["reader"]}`
	a.WantError(t, h, 422, "UnprocessableEntityException")
}
