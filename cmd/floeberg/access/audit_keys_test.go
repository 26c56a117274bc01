package access_test

import (
	"encoding/json"
	"net/http"
	"net/url"
	"regexp"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/test/helpers/clitest"
)

// The audit log must distinguish three keys: an original key, the key that replaces it in a rotation, and a third key that is named after the
// second key's id.
func TestAuditTellsKeysApart(t *testing.T) {
	t.Parallel()
	n := clitest.StartNode(t)
	var owner, thief, namesake management.NewKey
	n.RunJSON(t, &owner, "key", "create", "vic", "--group", "admin")
	n.RunJSON(t, &thief, "key", "rotate", owner.ID)
	n.RunJSON(t, &namesake, "key", "create", thief.ID, "--group", "admin")

	resp, err := http.PostForm(n.URL+"/v1/oauth/tokens", url.Values{"grant_type": {"client_credentials"}, "client_secret": {thief.Key}})
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	var token struct {
		Text string `json:"access_token"`
	}
	if err := json.NewDecoder(resp.Body).Decode(&token); err != nil {
		t.Fatal(err)
	}
	for name, key := range map[string]string{"byowner": owner.Key, "bythief": thief.Key, "bytoken": token.Text, "bynamesake": namesake.Key} {
		if code, response := clitest.Request(t, key, http.MethodPost, n.URL+"/v1/namespaces", `{"namespace":["`+name+`"]}`); code != http.StatusOK {
			t.Fatal(code, response)
		}
	}
	code, response := clitest.Request(t, namesake.Key, http.MethodPost, n.URL+"/management/v1/keys", `{"name":"child","groups":["reader"]}`)
	if code != http.StatusOK {
		t.Fatal(code, response)
	}
	n.Run(t, clitest.ExitDone, "key", "revoke", thief.ID, "--yes")
	for _, key := range []string{thief.Key, token.Text} {
		if code, response := clitest.Request(t, key, http.MethodGet, n.URL+"/v1/namespaces", ""); code != http.StatusUnauthorized {
			t.Fatal(code, response)
		}
	}

	for _, tc := range []struct{ command, want, not string }{
		{"audit list --event credentials --principal vic", `vic .* client_credentials .*` + thief.ID, owner.ID},
		{"audit list --changes --principal " + thief.ID, `(?s)bythief.*bytoken|bytoken.*bythief`, "byowner|bynamesake"},
		{"audit list --changes --principal " + owner.ID, `byowner .*` + owner.ID, "bynamesake"},
		{"audit list --changes --principal " + owner.ID, `bythief .*` + thief.ID, "bynamesake"},
		{"audit list --changes --principal " + namesake.ID, `"` + thief.ID + `" \(` + namesake.ID + `\) .* bynamesake`, "bythief"},
		{"audit list --changes --resource " + thief.ID, "RevokeKey", namesake.ID},
		{"audit list --event authentication --principal " + thief.ID, `(?s)vic .* deny revoked .*vic .* deny revoked`, owner.ID},
		{"key list --created-by " + thief.ID, "", "child"},
	} {
		stdout, _ := n.Run(t, clitest.ExitDone, strings.Fields(tc.command)...)
		if !regexp.MustCompile(tc.want).MatchString(stdout) || regexp.MustCompile(tc.not).MatchString(stdout) {
			t.Errorf("%s must match %s, and not %s:\n%s", tc.command, tc.want, tc.not, stdout)
		}
	}
}
