package secret

import (
	"bytes"
	"context"
	"encoding/base64"
	"encoding/json"
	"errors"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"sync"
	"testing"
)

// fakeService is a key management service that wraps keys with a trivial byte transformation. It records its requests.
type fakeService struct {
	*httptest.Server
	mu    sync.Mutex
	asked []*http.Request
	// refuse, if not empty, is sent instead of the normal response.
	refuse string
	status int
}

func newFakeService(t *testing.T, response func(r *http.Request, in map[string]any) map[string]any) *fakeService {
	t.Helper()
	f := &fakeService{status: http.StatusForbidden}
	f.Server = httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		f.mu.Lock()
		f.asked = append(f.asked, r)
		refuse, status := f.refuse, f.status
		f.mu.Unlock()
		var in map[string]any
		if err := json.NewDecoder(r.Body).Decode(&in); err != nil {
			t.Error(err)
		}
		if refuse != "" {
			w.WriteHeader(status)
			_, _ = w.Write([]byte(refuse))
			return
		}
		if err := json.NewEncoder(w).Encode(response(r, in)); err != nil {
			t.Error(err)
		}
	}))
	t.Cleanup(f.Close)
	return f
}

// refuses makes the service respond with this text from now on.
func (f *fakeService) refuses(text string) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.refuse = text
	return nil
}

// count returns how many requests there were for a path.
func (f *fakeService) count(path string) (n int) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, r := range f.asked {
		if r.URL.Path == path {
			n++
		}
	}
	return n
}

func (f *fakeService) last() *http.Request { return f.asked[len(f.asked)-1] }

func turned(text any, form *base64.Encoding) string {
	raw, err := form.DecodeString(text.(string))
	if err != nil {
		return "not base64: " + err.Error()
	}
	out := bytes.Clone(raw)
	for i := range out {
		out[i] ^= 0xFF
	}
	return form.EncodeToString(out)
}

func keyWrapperAt(t *testing.T, address string, cloud Cloud) keyWrapper {
	t.Helper()
	k, err := parseURL(address, cloud)
	if err != nil {
		t.Fatal(err)
	}
	return k.keyWrapper
}

// wraps checks that k can unwrap a key that k has wrapped. It then makes the service respond with the given refusal, and checks that the
// resulting error contains the text in the last argument.
func wraps(t *testing.T, k keyWrapper, f *fakeService, refusal, says string) {
	t.Helper()
	key := bytes.Repeat([]byte{7}, keyBytes)
	wrapped, err := k.encrypt(t.Context(), key)
	if err != nil || bytes.Contains(wrapped, key) {
		t.Fatalf("wrapped: %x, %v", wrapped, err)
	}
	if back, err := k.decrypt(t.Context(), wrapped); err != nil || !bytes.Equal(back, key) {
		t.Errorf("unwrapped: %x, %v", back, err)
	}
	f.refuse = refusal
	if _, err := k.decrypt(t.Context(), wrapped); err == nil || !strings.Contains(err.Error(), says) {
		t.Errorf("refused: %v, want %q", err, says)
	}
	f.refuse, f.status = `["not", "what", "was", "expected"]`, http.StatusOK
	if _, err := k.encrypt(t.Context(), key); err == nil {
		t.Error("an answer of another form is taken")
	}
	f.refuse = `{}`
	if _, err := k.encrypt(t.Context(), key); err == nil {
		t.Error("an answer without anything is taken")
	}
	f.refuse, f.status = "elsewhere", http.StatusFound
	if _, err := k.encrypt(t.Context(), key); err == nil || !strings.Contains(err.Error(), "302") && !strings.Contains(err.Error(), "Location") {
		t.Errorf("a redirect: %v", err)
	}
}

func TestAWS(t *testing.T) {
	t.Parallel()
	f := newFakeService(t, func(r *http.Request, in map[string]any) map[string]any {
		// Decrypt must omit the key id: an alias may point to another key by now, and the ciphertext identifies its key.
		if key, given := in["KeyId"]; given != (r.Header.Get("X-Amz-Target") == "TrentService.Encrypt") || given && key != "alias/floeberg" || in["EncryptionContext"].(map[string]any)["purpose"] != "floeberg data key" {
			t.Errorf("asked %v", in)
		}
		if r.Header.Get("X-Amz-Target") == "TrentService.Encrypt" {
			return map[string]any{"CiphertextBlob": turned(in["Plaintext"], base64.StdEncoding)}
		}
		return map[string]any{"Plaintext": turned(in["CiphertextBlob"], base64.StdEncoding)}
	})
	var failed error
	cloud := Cloud{AWS: func(r *http.Request, _ []byte, region, service string) error {
		r.Header.Set("Authorization", region+" "+service)
		return failed
	}}
	k := keyWrapperAt(t, "awskms://alias/floeberg?region=eu-central-1&endpoint="+url.QueryEscape(f.URL), cloud)
	wraps(t, k, f, `{"__type":"AccessDeniedException","message":"not yours"}`, "status 403: AccessDeniedException: not yours")
	if f.last().Header.Get("Authorization") != "eu-central-1 kms" {
		t.Errorf("signed %v", f.last().Header)
	}
	failed = errors.New("no role")
	if _, err := k.encrypt(t.Context(), nil); !errors.Is(err, failed) {
		t.Errorf("without keys: %v", err)
	}
	k = keyWrapperAt(t, "awskms://alias/floeberg?region=eu-central-1", Cloud{})
	if _, err := k.encrypt(t.Context(), nil); !errors.Is(err, errNoIdentity) {
		t.Errorf("without an identity: %v", err)
	}
	for address, want := range map[string]string{
		"awskms://alias/x?region=cn-north-1":      "https://kms.cn-north-1.amazonaws.com.cn",
		"awskms:///arn:aws:kms:eu-west-1:1:key/2": "https://kms.eu-west-1.amazonaws.com",
		"awskms://alias/x?region=eusc-de-east-1":  "https://kms.eusc-de-east-1.amazonaws.eu",
		"awskms://alias/x?region=us-east-1":       "https://kms.us-east-1.amazonaws.com",
	} {
		if got := keyWrapperAt(t, address, Cloud{}).(awsKeyWrapper).endpoint; got != want {
			t.Errorf("%s is asked at %s", address, got)
		}
	}
}

// A data key was wrapped in another region, by a secret key with the same name as the current secret key. The keyring must fall back to the
// previous secret key to unwrap the data key.
func TestPreviousKeyOfSameName(t *testing.T) {
	t.Parallel()
	region := func() *fakeService {
		return newFakeService(t, func(_ *http.Request, in map[string]any) map[string]any {
			return map[string]any{"Plaintext": in["CiphertextBlob"]}
		})
	}
	now, before := region(), region()
	now.refuse, now.status = `{"__type":"InvalidCiphertextException"}`, http.StatusBadRequest
	address := func(f *fakeService) string { return "awskms://alias/new?region=r&endpoint=" + url.QueryEscape(f.URL) }
	cloud := Cloud{AWS: func(*http.Request, []byte, string, string) error { return nil }}
	key := bytes.Repeat([]byte{7}, keyBytes)
	for _, previous := range []string{address(before), strings.Replace(address(before), "new", "old", 1)} {
		ring, err := openKeyring(address(now), []string{previous}, cloud)
		if err != nil {
			t.Fatal(err)
		}
		if got, err := ring.unwrap(t.Context(), "awskms://alias/new", key); err != nil || !bytes.Equal(got, key) {
			t.Errorf("with the previous key %s: %x, %v", previous, got, err)
		}
	}
}

func TestGoogle(t *testing.T) {
	t.Parallel()
	f := newFakeService(t, func(r *http.Request, in map[string]any) map[string]any {
		if strings.HasSuffix(r.URL.Path, ":encrypt") {
			return map[string]any{"ciphertext": turned(in["plaintext"], base64.StdEncoding)}
		}
		return map[string]any{"plaintext": turned(in["ciphertext"], base64.StdEncoding)}
	})
	const name = "projects/p/locations/eu/keyRings/r/cryptoKeys/k"
	k := keyWrapperAt(t, "gcpkms://"+name, Cloud{Google: func(context.Context) (string, error) { return "the-token", nil }}).(gcpKeyWrapper)
	if k.endpoint != "https://cloudkms.googleapis.com" {
		t.Errorf("tokens go to %s", k.endpoint)
	}
	k.endpoint = f.URL
	wraps(t, k, f, `{"error":{"code":403,"message":"not yours","status":"PERMISSION_DENIED"}}`, "status 403: not yours")
	if r := f.asked[0]; r.URL.Path != "/v1/"+name+":encrypt" || r.Header.Get("Authorization") != "Bearer the-token" {
		t.Errorf("asked for %s with %v", r.URL.Path, r.Header)
	}
	if _, err := keyWrapperAt(t, "gcpkms://"+name, Cloud{}).encrypt(t.Context(), nil); !errors.Is(err, errNoIdentity) {
		t.Errorf("without an identity: %v", err)
	}
}

func TestAzure(t *testing.T) {
	t.Parallel()
	f := newFakeService(t, func(r *http.Request, in map[string]any) map[string]any {
		if in["alg"] != "RSA-OAEP-256" || r.URL.Query().Get("api-version") != "7.4" {
			t.Errorf("asked %v with %s", in, r.URL.RawQuery)
		}
		return map[string]any{"kid": "https://v.vault.azure.net/keys/k/0123", "value": turned(in["value"], base64.RawURLEncoding)}
	})
	audience := ""
	cloud := Cloud{Azure: func(_ context.Context, of string) (string, error) {
		audience = of
		return "the-token", nil
	}}
	k := keyWrapperAt(t, "azurekeyvault://v.vault.azure.net/keys/k", cloud).(azureKeyWrapper)
	if k.endpoint != "https://v.vault.azure.net" {
		t.Errorf("tokens go to %s", k.endpoint)
	}
	k.endpoint = f.URL
	wraps(t, k, f, `{"error":{"code":"Forbidden","message":"not yours"}}`, "status 403: not yours")
	if r := f.asked[0]; r.URL.Path != "/keys/k/encrypt" || r.Header.Get("Authorization") != "Bearer the-token" {
		t.Errorf("asked for %s with %v", r.URL.Path, r.Header)
	}
	// The wrapped key names the key version that unwraps it.
	if r := f.asked[1]; r.URL.Path != "/keys/k/0123/decrypt" {
		t.Errorf("asked for %s", r.URL.Path)
	}
	for _, domain := range []string{"vault.azure.net", "managedhsm.azure.net", "vault.azure.cn", "vault.usgovcloudapi.net"} {
		other := keyWrapperAt(t, "azurekeyvault://v."+domain+"/keys/k", cloud).(azureKeyWrapper)
		other.endpoint = f.URL
		if _, _ = other.encrypt(t.Context(), nil); audience != "https://"+domain {
			t.Errorf("the token for %s is for %s", domain, audience)
		}
	}
	if _, err := keyWrapperAt(t, "azurekeyvault://v.vault.azure.net/keys/k", Cloud{}).encrypt(t.Context(), nil); !errors.Is(err, errNoIdentity) {
		t.Errorf("without an identity: %v", err)
	}
}
