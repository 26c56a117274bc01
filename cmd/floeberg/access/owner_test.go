package access_test

import (
	"encoding/json"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/test/helpers/clitest"
)

// ownedSales returns a node with the tables sales.orders and hr.people, and two keys: olga owns sales, and ann may read all tables.
func ownedSales(t *testing.T) (n *clitest.Node, olga, ann management.NewKey) {
	t.Helper()
	n = clitest.StartNode(t)
	for namespace, table := range map[string]string{"sales": "orders", "hr": "people"} {
		n.Run(t, clitest.ExitDone, "namespace", "create", namespace)
		n.Post(t, "/v1/default/namespaces/"+namespace+"/tables",
			`{"name":"`+table+`","schema":{"type":"struct","fields":[{"id":1,"name":"id","type":"long","required":false}]}}`)
	}
	n.RunJSON(t, &olga, "key", "create", "olga", "--expires", "90d")
	n.RunJSON(t, &ann, "key", "create", "ann", "--group", "reader")
	n.Run(t, clitest.ExitDone, "grant", "own", "sales", "--to", "key:olga")
	return n, olga, ann
}

func TestOwnerSeesHerReaders(t *testing.T) {
	t.Parallel()
	n, olga, ann := ownedSales(t)
	for _, path := range []string{"sales/tables/orders", "sales/tables/orders", "hr/tables/people", "sales/tables/missing"} {
		clitest.Request(t, ann.Key, http.MethodGet, n.URL+"/v1/namespaces/"+path, "")
	}
	var records []management.AuditRecord
	n.RunJSON(t, &records, "audit", "list", "--principal", "ann")
	if len(records) != 2 {
		t.Errorf("want one record for each table: %+v", records)
	}
	for _, step := range []struct {
		key, args string
		want      []string
	}{
		{olga.Key, "sales", []string{"ann sales.orders"}},
		{olga.Key, "sales.orders", []string{"ann sales.orders"}},
		{olga.Key, "sales --since 2100-01-01", nil},
		{clitest.AdminKey, "", []string{"ann hr.people", "ann sales.orders"}},
	} {
		var list management.ReaderList
		var got []string
		stdout, _ := n.RunLine(t, clitest.ExitDone, "audit readers -o json "+step.args+" --key "+step.key)
		if err := json.Unmarshal([]byte(stdout), &list); err != nil {
			t.Fatal(err)
		}
		for _, r := range list.Readers {
			got = append(got, r.Name+" "+client.Name(r.Table).String())
		}
		if !slices.Equal(got, step.want) {
			t.Errorf("readers %s: %q, want %q", step.args, got, step.want)
		}
	}
	for _, args := range []string{"readers hr --key " + olga.Key, "readers --key " + olga.Key, "list --key " + olga.Key, "readers sales --key " + ann.Key} {
		n.RunLine(t, clitest.ExitFailed, "audit "+args)
	}
}

func TestLastOwnerAndEndedKeys(t *testing.T) {
	t.Parallel()
	n, olga, _ := ownedSales(t)
	if _, metrics := clitest.Request(t, clitest.AdminKey, http.MethodGet, n.URL+"/metrics", ""); !strings.Contains(metrics, "floeberg_key_expiry_seconds 7.77") ||
		!strings.Contains(metrics, "floeberg_keys_expiring 0") {
		t.Errorf("want a key that expires in 90 days and is not due yet:\n%s", metrics)
	}
	for _, step := range []struct{ args, says, omits string }{
		{"whoami --key " + olga.Key, "which expires at", ""},
		{"grant own sales --to key:ann", "granted", ""},
		{"revoke own sales --from key:ann --key " + olga.Key, "revoked", "last owner"},
		{"grant own --to group:stewards", "granted", ""},
		{"revoke own sales --from key:olga", "revoked", "last owner"},
		{"revoke own --from group:stewards", "revoked", "last owner"},
		{"grant own sales --to key:ann --to key:olga", "granted", ""},
		{"key revoke ann --yes", "revoked", ""},
		{"key create ann", "its grants don't apply to the new key", ""},
		{"grants sales --key " + olga.Key, "key:ann (has ended)", "key:olga (has ended)"},
		{"grants sales --key " + olga.Key, "the key has ended", ""},
		{"revoke own sales --from key:olga --key " + olga.Key, "key:olga is the last owner of namespace sales", ""},
	} {
		stdout, stderr := n.RunLine(t, clitest.ExitDone, step.args)
		said := stdout + stderr
		saysTooMuch := step.omits != "" && strings.Contains(said, step.omits)
		if !strings.Contains(said, step.says) || saysTooMuch {
			t.Errorf("%s: want %q and not %q:\n%s", step.args, step.says, step.omits, said)
		}
	}
}
