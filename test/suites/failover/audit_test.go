//go:build long_upgrades

package failover

import (
	"net/http"
	"slices"
	"testing"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/test/helpers/client"
	check "github.com/floeberg/floeberg/test/helpers/must"
)

// auditBesideARelease checks the audit log, and the recorded creators of API keys, in a cluster that runs an old release and this version.
func auditBesideARelease(t *testing.T, released, current *client.Client) {
	t.Helper()
	const keys, audit = "/management/v1/keys", "/management/v1/audit"
	post := func(at *client.Client, path, name string) (key management.NewKey) {
		t.Helper()
		body := client.Object{"name": name, "groups": []string{"reader"}}
		must(t, check.Do(t, at, http.StatusOK, client.Request{Method: http.MethodPost, Path: path, Body: body}).Decode(&key))
		return key
	}
	get := func(at *client.Client, path string, into any) {
		t.Helper()
		must(t, check.Do(t, at, http.StatusOK, client.Get(path)).Decode(into))
	}
	post(released, keys, "older")
	newer := post(current, keys, "newer")
	post(released, keys+"/"+newer.ID+"/revoke", "") // makes the older release rewrite the key's record

	var made management.KeyList
	get(current, keys+"?created_by=bootstrap", &made)
	if len(made.Keys) != 1 || made.Keys[0].ID != newer.ID || made.Keys[0].Status != "revoked" || len(made.Warnings) != 1 {
		t.Errorf("keys by their creator: %+v", made)
	}
	for at, tc := range map[*client.Client]struct {
		query string
		want  []string
	}{
		current:  {"&principal=bootstrap&changes=true", []string{"ManageKeys", "CreateKey", "ManageKeys"}},
		released: {"&event=outcome", []string{"ManageKeys", "ManageKeys", "ManageKeys"}},
	} {
		var list management.AuditList
		get(at, audit+"?action=ManageKeys"+tc.query, &list)
		var got []string
		for _, r := range list.Records {
			got = append(got, r.Verb())
		}
		if !slices.Equal(got, tc.want) || len(list.Missing) > 0 {
			t.Errorf("%s: %v, want %v; missing: %v", tc.query, got, tc.want, list.Missing)
		}
		var verified management.AuditVerification
		if get(at, audit+"/verify", &verified); !verified.OK {
			t.Errorf("the audit logs do not verify: %+v", verified)
		}
	}
}
