package storage_test

import (
	"encoding/base64"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/floeberg/floeberg/internal/storage"
	"github.com/floeberg/floeberg/internal/storage/provider"
)

// issuer is a fake transport that responds to every request with a token.
type issuer func(r *http.Request, form url.Values)

func (f issuer) RoundTrip(r *http.Request) (*http.Response, error) {
	form := r.URL.Query()
	if r.Body != nil {
		raw, err := io.ReadAll(r.Body)
		if err != nil {
			return nil, err
		}
		if posted, err := url.ParseQuery(string(raw)); err == nil && len(posted) > 0 {
			form = posted
		}
	}
	f(r, form)
	return &http.Response{
		StatusCode: http.StatusOK, Header: http.Header{"Content-Type": {"application/json"}}, Request: r,
		Body: io.NopCloser(strings.NewReader(`{"access_token":"the-token","token_type":"Bearer","expires_in":3600}`)),
	}, nil
}

func identityOf(t *testing.T, cfg storage.Config) *provider.Identity {
	t.Helper()
	i, err := provider.NewIdentity(cfg)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(i.Close)
	return i
}

// The node's identity must request tokens with the scope or audience of the key management service, not of the object store. It must also
// reuse these tokens.
func TestIdentity(t *testing.T) {
	clearClouds(t)
	file := filepath.Join(t.TempDir(), "key.json")
	serviceAccount(t, file)
	t.Setenv("AZURE_CLIENT_ID", "identity")
	audiences := []string{"https://vault.azure.net", "https://vault.azure.cn"}
	asked := map[string]int{}
	i := identityOf(t, storage.Config{
		GCS: storage.GCSConfig{CredentialsFile: file, Transport: issuer(func(_ *http.Request, form url.Values) {
			asked["google"]++
			parts := strings.Split(form.Get("assertion"), ".")
			claims, err := base64.RawURLEncoding.DecodeString(parts[min(1, len(parts)-1)])
			if err != nil || !strings.Contains(string(claims), `"scope":"https://www.googleapis.com/auth/cloudkms"`) {
				t.Errorf("Google is asked for %s, %v", claims, err)
			}
		})},
		Azure: storage.AzureConfig{Transport: issuer(func(r *http.Request, form url.Values) {
			if got := form.Get("resource"); got != audiences[asked["azure"]] {
				t.Errorf("Azure is asked at %s for %v", r.URL, form)
			}
			asked["azure"]++
		})},
	})
	for range 2 {
		if token, err := i.GoogleToken(t.Context()); err != nil || token != "the-token" {
			t.Errorf("Google: %q, %v", token, err)
		}
		for _, audience := range audiences {
			if token, err := i.AzureToken(t.Context(), audience); err != nil || token != "the-token" {
				t.Errorf("Azure: %q, %v", token, err)
			}
		}
	}
	if asked["google"] != 1 || asked["azure"] != 2 {
		t.Errorf("asked %v", asked)
	}
}

// Requests to AWS KMS are not signed with the configured S3 keys, which may belong to a store other than AWS.
func TestAWSIdentity(t *testing.T) {
	clearClouds(t)
	t.Setenv("AWS_ACCESS_KEY_ID", "AKIDENVIRON")
	t.Setenv("AWS_SECRET_ACCESS_KEY", "the-secret")
	t.Setenv("AWS_SESSION_TOKEN", "the-session")
	i := identityOf(t, storage.Config{S3: storage.S3Config{AccessKeyID: "minio", SecretAccessKey: "minio-secret"}})
	r, err := http.NewRequest(http.MethodPost, "https://kms.eu-central-1.amazonaws.com/", nil)
	if err != nil {
		t.Fatal(err)
	}
	err = i.SignAWS(r, []byte("{}"), "eu-central-1", "kms")
	if auth := r.Header.Get("Authorization"); err != nil || !strings.HasPrefix(auth, "AWS4-HMAC-SHA256 Credential=AKIDENVIRON/") || !strings.Contains(auth, "/eu-central-1/kms/") ||
		r.Header.Get("X-Amz-Security-Token") != "the-session" {
		t.Errorf("signed %v, %v", r.Header, err)
	}
}

// If a renewal fails, the current token is used until it expires.
func TestFailedRenewalKeepsToken(t *testing.T) {
	clearClouds(t)
	synctest.Test(t, func(t *testing.T) {
		asked, fails := 0, false
		i := identityOf(t, storage.Config{Azure: storage.AzureConfig{Transport: &faultInjector{script: func(_ int, r *http.Request, _ func() *http.Response) (*http.Response, error) {
			asked++
			if fails {
				return respond(r, http.StatusInternalServerError, "")
			}
			return respond(r, http.StatusOK, fmt.Sprintf(`{"access_token":"token-%d","expires_in":"3600"}`, asked))
		}}}})
		get := func(want string) {
			t.Helper()
			if token, err := i.AzureToken(t.Context(), "https://vault.azure.net"); token != want || (err == nil) != (want != "") {
				t.Errorf("got %q, %v, want %q", token, err, want)
			}
		}
		get("token-1")
		fails = true
		time.Sleep(56 * time.Minute)
		get("token-1")
		get("token-1")
		if asked != 2 {
			t.Errorf("the issuer was asked %d times, want a pause after a failure", asked)
		}
		time.Sleep(5 * time.Minute)
		get("")
		fails = false
		get("token-4")
	})
}
