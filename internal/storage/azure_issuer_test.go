package storage_test

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/floeberg/floeberg/internal/storage"
	"github.com/floeberg/floeberg/internal/storage/provider"
)

// fakeAzure simulates Entra ID and a storage account.
type fakeAzure struct {
	endpoint string       // URL of the Blob Service
	empty    bool         // the response has no delegation key
	refuse   bool         // refuse requests for the delegation key
	keys     int          // number of delegation keys requested
	tried    []url.Values // signatures with which blobs were read
}

const delegated = "key-that-the-account-gives-to-an-identity"

func (f *fakeAzure) RoundTrip(r *http.Request) (*http.Response, error) {
	status, text := http.StatusOK, ""
	switch {
	case strings.HasSuffix(r.URL.Path, "/.well-known/openid-configuration"):
		const tenant = "https://login.microsoftonline.com/tenant"
		text = `{"token_endpoint":"` + tenant + `/oauth2/v2.0/token","issuer":"` + tenant + `/v2.0","authorization_endpoint":"` + tenant + `/oauth2/v2.0/authorize"}`
	case r.URL.Host == "login.microsoftonline.com":
		text = `{"token_type":"Bearer","expires_in":3599,"access_token":"` + ownSecret + `"}`
	case r.URL.String() == f.endpoint+"/?comp=userdelegationkey&restype=service":
		body, err := io.ReadAll(r.Body)
		if err != nil {
			return nil, err
		}
		if r.Method != http.MethodPost || r.Header.Get("Authorization") != "Bearer "+ownSecret || !strings.Contains(string(body), "<Expiry>") {
			return nil, fmt.Errorf("%s with %s", r.Method, body)
		}
		f.keys++
		text = "\ufeff" + `<?xml version="1.0" encoding="utf-8"?><UserDelegationKey><SignedOid>oid</SignedOid><SignedTid>tid</SignedTid>` +
			`<SignedStart>2026-01-01T00:00:00Z</SignedStart><SignedExpiry>2026-01-01T01:15:00Z</SignedExpiry><SignedService>b</SignedService>` +
			`<SignedVersion>2021-12-02</SignedVersion><Value>` + base64.StdEncoding.EncodeToString([]byte(delegated)) + `</Value></UserDelegationKey>`
		if f.empty {
			text = "<UserDelegationKey/>"
		}
		if f.refuse {
			status, text = http.StatusForbidden, `<Error><Code>AuthorizationPermissionMismatch</Code><Message>not authorized</Message></Error>`
		}
	case r.Method == http.MethodHead && strings.HasSuffix(r.URL.Path, "/lake/wh/a b"):
		f.tried = append(f.tried, r.URL.Query())
		response, err := respond(r, http.StatusNotFound, "")
		response.Header.Set("X-Ms-Error-Code", "BlobNotFound")
		return response, err
	default:
		return nil, fmt.Errorf("unexpected request to %s", r.URL)
	}
	return &http.Response{StatusCode: status, Header: http.Header{"Content-Type": {"application/json"}}, Body: io.NopCloser(strings.NewReader(text)), Request: r}, nil
}

const azureTable = "abfss://lake@account.dfs.core.windows.net/wh/a b"

func TestAzureSignaturesAreLimitedToTheGrant(t *testing.T) {
	clearClouds(t)
	t.Setenv("AZURE_CLIENT_ID", "app")
	t.Setenv("AZURE_TENANT_ID", "tenant")
	t.Setenv("AZURE_CLIENT_SECRET", "hush")
	const resource = "/blob/account/lake/wh/a b"
	for name, tc := range map[string]struct {
		accountKey, secret string
		write, deletes     bool
		permissions        string
		signed             func(q url.Values) []string
	}{
		"account key": {base64.StdEncoding.EncodeToString([]byte("account-key")), "account-key", false, false, "rl", func(q url.Values) []string {
			return []string{"rl", "", q.Get("se"), resource, "", "", "https", "2021-12-02", "d", "", "", "", "", "", "", ""}
		}},
		"no deletion": {base64.StdEncoding.EncodeToString([]byte("account-key")), "account-key", true, false, "racwl", func(q url.Values) []string {
			return []string{"racwl", "", q.Get("se"), resource, "", "", "https", "2021-12-02", "d", "", "", "", "", "", "", ""}
		}},
		"identity": {"", delegated, true, true, "racwdl", func(q url.Values) []string {
			return []string{
				"racwdl", "", q.Get("se"), resource, "oid", "tid", "2026-01-01T00:00:00Z", "2026-01-01T01:15:00Z", "b", "2021-12-02",
				"", "", q.Get("scid"), "", "", "", "https", "2026-12-06", "d", "", "", "", "", "", "", "", "", "",
			}
		}},
	} {
		f := &fakeAzure{endpoint: "https://gateway.example/blobs"}
		issuer := issuerOf(t, azureTable, storage.Config{Azure: storage.AzureConfig{Endpoint: f.endpoint, AccountKey: tc.accountKey, Transport: f}})
		issued, err := issuer.Issue(t.Context(), storage.Grant{Locations: []string{azureTable}, Write: tc.write, Delete: tc.deletes})
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		token := issued.Settings["adls.sas-token"]
		want := map[string]string{
			"adls.sas-token.account.dfs.core.windows.net":               token,
			"adls.sas-token-expires-at-ms.account.dfs.core.windows.net": strconv.FormatInt(issued.Expires.UnixMilli(), 10),
			"adls.account-name": "account", "adls.sas-token": token, "adls.sas-token.account": token,
		}
		if diff := cmp.Diff(want, issued.Settings); diff != "" {
			t.Errorf("%s: settings (-want +got)\n%s", name, diff)
		}
		q, err := url.ParseQuery(token)
		if err != nil {
			t.Fatal(err)
		}
		mac := hmac.New(sha256.New, []byte(tc.secret))
		mac.Write([]byte(strings.Join(tc.signed(q), "\n")))
		if q.Get("sig") != base64.StdEncoding.EncodeToString(mac.Sum(nil)) || q.Get("sp") != tc.permissions || q.Get("sr") != "d" || q.Get("sdd") != "2" {
			t.Errorf("%s: got %v", name, q)
		}
		if ends, err := time.Parse(time.RFC3339, q.Get("se")); err != nil || !ends.Equal(issued.Expires) || time.Until(ends) < 59*time.Minute {
			t.Errorf("%s: the signature ends at %s, the answer says %s", name, q.Get("se"), issued.Expires)
		}
		if len(f.tried) != 1 || f.tried[0].Get("sig") != q.Get("sig") || issued.ID == "" || strings.Contains(token, url.QueryEscape(tc.secret)) {
			t.Errorf("%s: id %q, tried %v", name, issued.ID, f.tried)
		}
		// One signature can't cover two folders, and must never cover a whole container.
		for _, locations := range [][]string{{azureTable, azureTable + "2"}, {"abfss://lake@account.dfs.core.windows.net"}} {
			if _, err := issuer.Issue(t.Context(), storage.Grant{Locations: locations}); !errors.Is(err, storage.ErrNotIssued) {
				t.Errorf("%s: %v: %v", name, locations, err)
			}
		}
	}

	f := &fakeAzure{endpoint: "https://account.blob.core.windows.net", refuse: true}
	issuer := issuerOf(t, azureTable, storage.Config{Azure: storage.AzureConfig{Transport: f}})
	for range 2 {
		_, err := issuer.Issue(t.Context(), storage.Grant{Locations: []string{azureTable}})
		if !errors.Is(err, storage.ErrNotIssued) || !strings.Contains(err.Error(), "Storage Blob Delegator") || f.keys != 1 {
			t.Errorf("%v after %d requests", err, f.keys)
		}
	}

	f.refuse, f.empty = false, true
	issuer = issuerOf(t, azureTable, storage.Config{Timeouts: storage.Timeouts{Attempts: 1}, Azure: storage.AzureConfig{Transport: f}})
	if _, err := issuer.Issue(t.Context(), storage.Grant{Locations: []string{azureTable}}); err == nil || !strings.Contains(err.Error(), "has no user delegation key") {
		t.Errorf("with an empty answer: %v", err)
	}
}

// A store vends no credentials if its own credentials can't be restricted.
func TestStoresWithoutIssuer(t *testing.T) {
	t.Parallel()
	for root, cfg := range map[string]storage.Config{
		"gs://lake": {GCS: storage.GCSConfig{NoAuth: true}},
		azureTable:  {Azure: storage.AzureConfig{SASToken: "sv=1&sig=2"}},
	} {
		if issuer, err := provider.OpenIssuer(root, cfg, true); issuer != nil || err != nil {
			t.Errorf("%s: %v, %v", root, issuer, err)
		}
	}
}

// Each request in a batch must carry credentials, because Azure authorizes these requests separately.
func TestAzureBatchesCarryCredentials(t *testing.T) {
	clearClouds(t)
	t.Setenv("AZURE_CLIENT_ID", "app")
	t.Setenv("AZURE_TENANT_ID", "tenant")
	t.Setenv("AZURE_CLIENT_SECRET", "hush")
	for sasToken, want := range map[string]string{"": "Authorization: Bearer " + ownSecret, "sv=1&sig=a%2Bb": "sig=a%2Bb"} {
		var batch []byte
		w := &faultInjector{next: &fakeAzure{}, script: func(_ int, r *http.Request, _ func() *http.Response) (_ *http.Response, err error) {
			switch {
			case r.URL.Query().Get("comp") == "batch":
				if batch, err = io.ReadAll(r.Body); err != nil {
					return nil, err
				}
				return respond(r, http.StatusNotImplemented, "")
			case r.Method == http.MethodDelete:
				return respond(r, http.StatusAccepted, "")
			}
			return nil, nil
		}}
		store := open(t, azureTable, storage.Config{Azure: storage.AzureConfig{SASToken: sasToken, Transport: w}})
		if err := store.DeleteMany(t.Context(), []string{azureTable + "/1", azureTable + "/2"}); err != nil || strings.Count(string(batch), want) != 2 {
			t.Errorf("got %v after the batch\n%s", err, batch)
		}
	}
}
