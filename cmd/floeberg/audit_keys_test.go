package main

import (
	"encoding/json"
	"net/http"
	"net/url"
	"regexp"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/api/management"
)

// TestAuditTellsKeysApart has a rotated key beside its successor, and a key that is named like the successor's id.
func TestAuditTellsKeysApart(t *testing.T) {
	t.Parallel()
	n := serveInProcess(t)
	var owner, thief, namesake management.NewKey
	n.asJSON(t, &owner, "key", "create", "vic", "--group", "admin")
	n.asJSON(t, &thief, "key", "rotate", owner.ID)
	n.asJSON(t, &namesake, "key", "create", thief.ID, "--group", "admin")

	resp, err := http.PostForm(n.url+"/v1/oauth/tokens", url.Values{"grant_type": {"client_credentials"}, "client_secret": {thief.Key}})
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
		if code, response := request(t, key, http.MethodPost, n.url+"/v1/namespaces", `{"namespace":["`+name+`"]}`); code != http.StatusOK {
			t.Fatal(code, response)
		}
	}
	if code, response := request(t, namesake.Key, http.MethodPost, n.url+"/management/v1/keys", `{"name":"child","groups":["reader"]}`); code != http.StatusOK {
		t.Fatal(code, response)
	}
	n.run(t, exitDone, "key", "revoke", thief.ID, "--yes")
	for _, key := range []string{thief.Key, token.Text} {
		if code, response := request(t, key, http.MethodGet, n.url+"/v1/namespaces", ""); code != http.StatusUnauthorized {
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
		stdout, _ := n.run(t, exitDone, strings.Fields(tc.command)...)
		if !regexp.MustCompile(tc.want).MatchString(stdout) || regexp.MustCompile(tc.not).MatchString(stdout) {
			t.Errorf("%s must match %s, and not %s:\n%s", tc.command, tc.want, tc.not, stdout)
		}
	}
}
