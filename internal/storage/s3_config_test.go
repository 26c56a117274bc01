package storage_test

import (
	"context"
	"encoding/pem"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/floeberg/floeberg/internal/storage"
	"github.com/floeberg/floeberg/internal/storage/provider"
	"github.com/floeberg/floeberg/internal/storage/storepath"
)

func TestOpenRefusesBadConfiguration(t *testing.T) {
	t.Parallel()
	keys := func(endpoint string) storage.Config {
		return storage.Config{S3: storage.S3Config{Endpoint: endpoint, AccessKeyID: "a", SecretAccessKey: "hush-hush"}}
	}
	for name, tc := range map[string]struct {
		root string
		cfg  storage.Config
		want error
	}{
		"scheme":             {"hdfs://bucket", storage.Config{}, storepath.ErrInvalid},
		"no scheme":          {"/var/lib", storage.Config{}, storepath.ErrInvalid},
		"second root":        {"s3://bucket", storage.Config{AllowLocations: []string{"x"}}, storepath.ErrInvalid},
		"endpoint path":      {"s3://bucket", keys("http://host/path"), storage.ErrConfig},
		"endpoint query":     {"s3://bucket", keys("http://host?x"), storage.ErrConfig},
		"endpoint user":      {"s3://bucket", keys("http://me:hush-hush@host"), storage.ErrConfig},
		"endpoint rubbish":   {"s3://bucket", keys("http://hush-hush@[::1"), storage.ErrConfig},
		"endpoint empty":     {"s3://bucket", keys("http://"), storage.ErrConfig},
		"endpoint scheme":    {"s3://bucket", keys("ftp://host"), storage.ErrConfig},
		"only one key":       {"s3://bucket", storage.Config{S3: storage.S3Config{AccessKeyID: "a"}}, storage.ErrConfig},
		"only the secret":    {"s3://bucket", storage.Config{S3: storage.S3Config{SecretAccessKey: "hush-hush"}}, storage.ErrConfig},
		"only a token":       {"s3://bucket", storage.Config{S3: storage.S3Config{SessionToken: "hush-hush"}}, storage.ErrConfig},
		"negative timeout":   {"s3://bucket", storage.Config{Timeouts: storage.Timeouts{Attempt: -1}}, storage.ErrConfig},
		"negative attempts":  {"s3://bucket", storage.Config{Timeouts: storage.Timeouts{Attempts: -1}}, storage.ErrConfig},
		"negative slots":     {"s3://bucket", storage.Config{MaxConcurrent: -1}, storage.ErrConfig},
		"negative transfers": {"s3://bucket", storage.Config{Timeouts: storage.Timeouts{Throughput: -1}}, storage.ErrConfig},
	} {
		store, err := provider.Open(tc.root, tc.cfg)
		if store != nil || !errors.Is(err, tc.want) {
			t.Errorf("%s: Open: %v, want %v", name, err, tc.want)
		}
		if err != nil && strings.Contains(err.Error(), "hush-hush") {
			t.Errorf("%s: the error tells a secret: %v", name, err)
		}
	}
	for _, endpoint := range []string{"", "http://host", "https://host:9000", "https://host:9000/", "host:9000", "127.0.0.1:9000", "[::1]:9000", "localhost"} {
		store, err := provider.Open("s3://bucket", keys(endpoint))
		if err != nil {
			t.Errorf("Open with endpoint %q: %v", endpoint, err)
			continue
		}
		if err := store.Close(); err != nil {
			t.Error(err)
		}
	}
}

// clearAWS makes sure that no credentials of the machine are found.
func clearAWS(t *testing.T) {
	t.Helper()
	for _, name := range []string{
		"AWS_ACCESS_KEY_ID", "AWS_ACCESS_KEY", "AWS_SECRET_ACCESS_KEY", "AWS_SECRET_KEY", "AWS_SESSION_TOKEN", "AWS_PROFILE",
		"AWS_WEB_IDENTITY_TOKEN_FILE", "AWS_CONTAINER_CREDENTIALS_RELATIVE_URI", "AWS_CONTAINER_CREDENTIALS_FULL_URI",
		"AWS_REGION", "AWS_DEFAULT_REGION",
	} {
		t.Setenv(name, "")
	}
	t.Setenv("HOME", t.TempDir())
	t.Setenv("AWS_SHARED_CREDENTIALS_FILE", filepath.Join(t.TempDir(), "none"))
}

func TestCredentialsFromTheEnvironment(t *testing.T) {
	clearAWS(t)
	t.Setenv("AWS_ACCESS_KEY_ID", "key-of-environment")
	t.Setenv("AWS_SECRET_ACCESS_KEY", "secret")
	t.Setenv("AWS_SESSION_TOKEN", "token")
	t.Setenv("AWS_REGION", "eu-somewhere-1")
	fake := newFakeS3(t, nil)
	cfg := fake.config()
	cfg.S3.AccessKeyID, cfg.S3.SecretAccessKey = "", ""
	mustPut(t, open(t, bucketRoot, cfg), place, nil)
	if got := fake.requests[0].Header.Get("Authorization"); !strings.Contains(got, "Credential=key-of-environment/") || !strings.Contains(got, "/eu-somewhere-1/") {
		t.Errorf("Authorization is %q", got)
	}
	if got := fake.requests[0].Header.Get("X-Amz-Security-Token"); got != "token" {
		t.Errorf("the session token is %q", got)
	}
}

// An expired token is replaced by a new one.
func TestExpiredCredentialsAreFetchedAgain(t *testing.T) {
	clearAWS(t)
	file := filepath.Join(t.TempDir(), "credentials")
	write := func(key string) {
		content := fmt.Sprintf("[default]\naws_access_key_id = %s\naws_secret_access_key = s\naws_session_token = t\n", key)
		if err := os.WriteFile(file, []byte(content), 0o600); err != nil {
			t.Error(err)
		}
	}
	write("old")
	t.Setenv("AWS_SHARED_CREDENTIALS_FILE", file)
	fake := newFakeS3(t, func(_ *fakeS3, _ int, w http.ResponseWriter, r *http.Request) bool {
		if strings.Contains(r.Header.Get("Authorization"), "Credential=old/") {
			write("new")
			return refuse(w, 400, "ExpiredToken")
		}
		return false
	})
	cfg := fake.config()
	cfg.S3.AccessKeyID, cfg.S3.SecretAccessKey = "", ""
	mustPut(t, open(t, bucketRoot, cfg), place, nil)
	if seen := fake.seen(); len(seen) != 2 {
		t.Errorf("requests %q, want one refused and one with new credentials", seen)
	}
}

// A role's credentials are used until they expire, even if the service that issues them becomes unavailable earlier.
func TestFailedRenewalKeepsRole(t *testing.T) {
	clearAWS(t)
	var asked atomic.Int64
	var away atomic.Bool
	issuer := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		n := asked.Add(1)
		if away.Load() {
			w.WriteHeader(http.StatusInternalServerError)
			return
		}
		expires := time.Date(2000, 1, 1, 6*int(n), 0, 0, 0, time.UTC)
		_, _ = fmt.Fprintf(w, `{"RoleArn":"arn:aws:iam::1:role/floeberg","AccessKeyId":"ASIA%d","SecretAccessKey":"secret","Token":"token","Expiration":%q}`, n, expires.Format(time.RFC3339))
	}))
	t.Cleanup(issuer.Close)
	t.Setenv("AWS_CONTAINER_CREDENTIALS_FULL_URI", issuer.URL)
	synctest.Test(t, func(t *testing.T) { // Virtual time starts in the year 2000.
		key := ""
		store := open(t, bucketRoot, storage.Config{S3: storage.S3Config{Endpoint: "http://host", Transport: &faultInjector{
			script: func(_ int, r *http.Request, _ func() *http.Response) (*http.Response, error) {
				key, _, _ = strings.Cut(strings.TrimPrefix(r.Header.Get("Authorization"), "AWS4-HMAC-SHA256 Credential="), "/")
				return respond(r, http.StatusOK, "")
			},
		}}})
		put := func(want string) {
			t.Helper()
			key = ""
			if err := store.Put(t.Context(), place, nil); key != want || (err == nil) != (want != "") {
				t.Errorf("after %d requests for credentials, Put with the key %q: %v, want the key %q", asked.Load(), key, err, want)
			}
		}
		put("ASIA1")
		away.Store(true)
		time.Sleep(5 * time.Hour)
		put("ASIA1")
		put("ASIA1")
		if asked.Load() != 2 {
			t.Errorf("the issuer was asked %d times, want a pause after a failure", asked.Load())
		}
		time.Sleep(time.Hour)
		put("")
		away.Store(false)
		put(fmt.Sprintf("ASIA%d", asked.Load()+1))
	})
}

func TestNoCredentials(t *testing.T) {
	clearAWS(t)
	// Nothing listens at the endpoint for the machine's role.
	t.Setenv("AWS_CONTAINER_CREDENTIALS_FULL_URI", "http://127.0.0.1:1/")
	fake := newFakeS3(t, nil)
	cfg := fake.config()
	cfg.S3.AccessKeyID, cfg.S3.SecretAccessKey = "", ""
	err := open(t, bucketRoot, cfg).Put(context.Background(), place, nil)
	if !errors.Is(err, storage.ErrUnavailable) || !strings.Contains(err.Error(), "no credentials") {
		t.Errorf("Put: %v, want ErrUnavailable that says so", err)
	}
	if seen := fake.seen(); len(seen) != 0 {
		t.Errorf("it asked without credentials: %q", seen)
	}
}

// getOverTLS is a child process that reads one object and reports the result.
func getOverTLS(endpoint string) {
	store, err := provider.Open(bucketRoot, storage.Config{
		S3:       storage.S3Config{Endpoint: endpoint, AccessKeyID: "a", SecretAccessKey: "b", PathStyle: true},
		Timeouts: storage.Timeouts{BackoffBase: time.Millisecond},
	})
	var body []byte
	if err == nil {
		body, err = store.Get(context.Background(), place, 100)
	}
	fmt.Printf("%s|%v|%v", body, err, errors.Is(err, storage.ErrUnavailable))
}

// A store's private CA is trusted if SSL_CERT_FILE names it. Go reads that variable once per process, so the test uses
// child processes.
func TestPrivateCA(t *testing.T) {
	t.Parallel()
	fake := newUnstartedFakeS3(nil)
	fake.set("x", "over TLS")
	fake.StartTLS()
	t.Cleanup(fake.stop)
	ca := filepath.Join(t.TempDir(), "ca.pem")
	block := &pem.Block{Type: "CERTIFICATE", Bytes: fake.Certificate().Raw}
	if err := os.WriteFile(ca, pem.EncodeToMemory(block), 0o600); err != nil {
		t.Fatal(err)
	}
	get := func(extra ...string) string {
		child := exec.Command(os.Args[0])
		child.Env = append(append(os.Environ(), childVariable+"=tls "+fake.URL), extra...)
		output, err := child.CombinedOutput()
		if err != nil {
			t.Fatalf("%v: %s", err, output)
		}
		return string(output)
	}
	if got, want := get("SSL_CERT_FILE="+ca), "over TLS|<nil>|false"; got != want {
		t.Errorf("with the authority: %s, want %s", got, want)
	}
	if got := get(); !strings.Contains(got, "certificate") || !strings.HasSuffix(got, "|true") {
		t.Errorf("without the authority: %s, want ErrUnavailable over its certificate", got)
	}
}

func TestObserve(t *testing.T) {
	t.Parallel()
	type call struct {
		operation string
		failed    bool
	}
	var calls []call
	fake := newFakeS3(t, nil)
	cfg := fake.config()
	cfg.Observe = func(operation string, d time.Duration, err error) {
		if d <= 0 {
			t.Errorf("%s took %v", operation, d)
		}
		calls = append(calls, call{operation, err != nil})
	}
	store := open(t, bucketRoot, cfg)
	ctx := context.Background()
	mustPut(t, store, place, nil)
	if err := store.Put(ctx, place, nil); err == nil {
		t.Error("a second Put succeeded")
	}
	_, _ = store.Get(ctx, place, 1)
	_, _ = store.Exists(ctx, place)
	_ = store.Delete(ctx, place)
	_ = store.EnsureFolder(ctx, bucketRoot+"/t")
	list(t, store, bucketRoot)
	want := fmt.Sprint([]call{{"put", false}, {"put", true}, {"get", false}, {"exists", false}, {"delete", false}, {"ensure_folder", false}, {"list", false}})
	if got := fmt.Sprint(calls); got != want {
		t.Errorf("observed %v, want %v", got, want)
	}
}
