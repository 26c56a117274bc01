package storage

import (
	"cmp"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"time"
)

// Config configures the stores and their limits. The zero value works: it uses each cloud's usual credentials and the
// defaults below.
type Config struct {
	// S3 configures access to the s3:// roots.
	S3 S3Config `json:"S3"`

	// S3CA has CA certificates in PEM, which are trusted for every S3 endpoint and STS in addition to the system's.
	S3CA string `json:"S3CA,omitempty"`

	// GCS configures access to the gs:// roots.
	GCS GCSConfig `json:"GCS"`

	// Azure configures access to the abfss:// roots.
	Azure AzureConfig `json:"Azure"`

	// AllowLocations are further roots whose objects may be read and written, besides the one given to New.
	AllowLocations []string `json:"AllowLocations"`

	// Private creates files and folders that only this process's user can read, even if the umask allows more. Don't
	// set it for a warehouse, which other clients must read.
	Private bool `json:"Private"`

	// InPlace makes Put write a file under its final name at once, which is faster. A crash can then leave a partially written
	// file. So set InPlace only if nothing refers to an object before its Put has returned.
	InPlace bool `json:"InPlace"`

	// NoLinks makes reads of a directory store fail with ErrDenied at a symbolic link beneath the root. Set it if the
	// permission to read a file depends on its location.
	NoLinks bool `json:"-"`

	// ReadOnly, if set, is asked before each write and deletion. If it returns true, the call fails with ErrDenied.
	ReadOnly func() bool `json:"-"`

	// Timeouts limit the duration of calls.
	Timeouts Timeouts `json:"Timeouts"`

	// MaxConcurrent is how many calls may run in one store at a time. It includes calls that were given up but have
	// not returned, so it limits the goroutines that a dead store can hold. Default 64.
	MaxConcurrent int `json:"MaxConcurrent"`

	// MaxQueued is how many more calls may wait. Further ones get ErrUnavailable at once, because waiting longer
	// would only add to the load. Default 1024.
	MaxQueued int `json:"MaxQueued"`

	// Observe, if set, is called after each call to the store with its duration, retries included, and its error.
	// operation is "put", "get", "exists", "delete", "delete_many", "ensure_folder", "list", "abort_uploads", "issue",
	// "upload" for each part or "download" for each block. Observe must be fast and safe for concurrent use.
	Observe func(operation string, d time.Duration, err error) `json:"-"`

	// AttemptFailed, if set, is called after each attempt that failed with a retryable error, unless the store is only
	// overloaded. AttemptFailed reveals a hanging store long before Observe does. It must be fast and safe for concurrent use.
	AttemptFailed func() `json:"-"`

	// Resolver replaces the system's DNS resolver. For tests.
	Resolver *net.Resolver `json:"-"`

	// Logger receives panics. Default: slog.Default().
	Logger *slog.Logger `json:"-"`
}

// Timeouts limit the duration of a call. A call takes at most Total, plus one Attempt, plus the time to transfer its bytes at
// Throughput. The caller's context may end the call earlier.
type Timeouts struct {
	// Attempt limits one attempt up to the store's response, without the transfer of the object. Default 5 s: a healthy
	// store responds in milliseconds.
	Attempt time.Duration `json:"Attempt"`

	// Total limits the time in which new attempts are started. Default 20 s.
	Total time.Duration `json:"Total"`

	// Throughput, in bytes per second, is the slowest acceptable transfer. It extends Attempt according to the size
	// of the object. Default 1 MiB/s.
	Throughput int64 `json:"Throughput"`

	// Attempts is how often a call is tried, including the first time. Default 5. Attempts that a store refuses because it is
	// overloaded (429 and 503) don't count toward this limit, but their time counts toward Total.
	Attempts int `json:"Attempts"`

	// BackoffBase and BackoffMax limit the pause before a retry. The pause is random. Its upper limit starts at BackoffBase and
	// doubles with each attempt, up to BackoffMax. Defaults 100 ms and 2 s.
	BackoffBase time.Duration `json:"BackoffBase"`
	BackoffMax  time.Duration `json:"BackoffMax"`
}

// S3Config configures access to an S3 endpoint.
type S3Config struct {
	// Endpoint is http://host:port or https://host:port; a bare host:port means https. Empty means AWS.
	Endpoint string `json:"Endpoint"`

	// Region is the region in the requests' signatures. If it is empty, AWS_REGION or AWS_DEFAULT_REGION apply, then
	// the bucket's own region on AWS and us-east-1 elsewhere.
	Region string `json:"Region"`

	// AccessKeyID, SecretAccessKey and SessionToken are static credentials. If the first two are empty, credentials
	// come from the environment, AWS's shared credentials file, a web identity token or the machine's role, and are
	// renewed before they expire.
	AccessKeyID     string `json:"AccessKeyID"`
	SecretAccessKey string `json:"SecretAccessKey"`
	SessionToken    string `json:"SessionToken"`

	// PathStyle puts the bucket into the path, and HostStyle into the host name, unless that is an IP address. Without
	// either, AWS is addressed by host name, and other endpoints by path unless they are known to need the host name.
	PathStyle bool `json:"PathStyle"`
	HostStyle bool `json:"HostStyle"`

	// Encryption asks the store to encrypt new objects: AES256, aws:kms or aws:kms:dsse. Empty leaves that to the
	// bucket. KMSKeyID is the key for the latter two; empty means the key that AWS manages.
	Encryption string `json:"Encryption"`
	KMSKeyID   string `json:"KMSKeyID"`

	// STS makes temporary credentials for the clients of the catalog.
	STS STSConfig `json:"STS"`

	// AllowAnyCase accepts an STS whose credentials for a prefix also reach that prefix in a different letter case.
	AllowAnyCase bool `json:"AllowAnyCase"`

	// Transport replaces the HTTP transport. For tests.
	Transport http.RoundTripper `json:"-"`
}

// STSConfig configures the Security Token Service of an S3 store. The store has none if both Endpoint and Role are
// empty.
type STSConfig struct {
	// Endpoint is the URL of the STS. If it is empty, AWS's regional STS is used for a store on AWS, and the S3
	// endpoint for any other store.
	Endpoint string `json:"Endpoint"`

	// Role is the ARN of the role that is assumed, with reduced permissions, for vended credentials. AWS requires it,
	// MinIO ignores it.
	Role string `json:"Role"`

	// ExternalID is the external id that the trust policies of some roles require.
	ExternalID string `json:"ExternalID"`
}

// GCSConfig configures access to Google Cloud Storage.
type GCSConfig struct {
	// Endpoint is http://host:port or https://host:port. Empty means Google's.
	Endpoint string `json:"Endpoint"`

	// CredentialsFile is a service account's key or another credentials file written by gcloud. If it is empty, the
	// usual places apply: the file named by GOOGLE_APPLICATION_CREDENTIALS, gcloud's own file, the machine's service
	// account.
	CredentialsFile string `json:"CredentialsFile"`

	// ServiceAccountKey is the content of a service account's key file; it replaces CredentialsFile.
	ServiceAccountKey []byte `json:"ServiceAccountKey"`

	// NoAuth sends no credentials. It is for emulators, whose endpoint may be http://.
	NoAuth bool `json:"NoAuth"`

	// Transport replaces the HTTP transport. For tests.
	Transport http.RoundTripper `json:"-"`
}

// AzureConfig configures access to Azure's storage accounts.
type AzureConfig struct {
	// Endpoint is the URL of the account's Blob Service. If it is empty, the account in the location determines it:
	// https://ACCOUNT.blob.core.windows.net.
	Endpoint string `json:"Endpoint"`

	// AccountKey, in base64, or SASToken, sv=…&sig=…, are static credentials. If both are empty, tokens come from
	// Entra ID: for the application of AZURE_CLIENT_ID and AZURE_TENANT_ID with AZURE_CLIENT_SECRET or
	// AZURE_FEDERATED_TOKEN_FILE, otherwise for the machine's managed identity.
	AccountKey string `json:"AccountKey"`
	SASToken   string `json:"SASToken"`

	// Transport replaces the HTTP transport. For tests.
	Transport http.RoundTripper `json:"-"`
}

// WithoutCredentials returns only the stores' addresses and write settings. A store opened with them uses its
// cloud's default credentials.
func (c Config) WithoutCredentials() Config {
	s3 := c.S3
	return Config{
		S3:    S3Config{Endpoint: s3.Endpoint, Region: s3.Region, PathStyle: s3.PathStyle, HostStyle: s3.HostStyle, Encryption: s3.Encryption, KMSKeyID: s3.KMSKeyID},
		S3CA:  c.S3CA,
		GCS:   GCSConfig{Endpoint: c.GCS.Endpoint, NoAuth: c.GCS.NoAuth},
		Azure: AzureConfig{Endpoint: c.Azure.Endpoint}, AllowLocations: c.AllowLocations, InPlace: c.InPlace, Timeouts: c.Timeouts,
	}
}

// WithDefaults replaces zero values by defaults and checks the others.
func (c Config) WithDefaults() (Config, error) {
	t := &c.Timeouts
	if min(t.Attempt, t.Total, t.BackoffBase, t.BackoffMax) < 0 || min(t.Attempts, c.MaxConcurrent, c.MaxQueued) < 0 || t.Throughput < 0 {
		return c, fmt.Errorf("%w: a timeout or limit is negative", ErrConfig)
	}
	t.Attempt = cmp.Or(t.Attempt, 5*time.Second)
	t.Total = cmp.Or(t.Total, 20*time.Second)
	t.Throughput = cmp.Or(t.Throughput, 1<<20)
	t.Attempts = cmp.Or(t.Attempts, 5)
	t.BackoffBase = cmp.Or(t.BackoffBase, 100*time.Millisecond)
	t.BackoffMax = cmp.Or(t.BackoffMax, 2*time.Second)
	c.MaxConcurrent = cmp.Or(c.MaxConcurrent, 64)
	c.MaxQueued = cmp.Or(c.MaxQueued, 1024)
	if c.Observe == nil {
		c.Observe = func(string, time.Duration, error) {}
	}
	return c, nil
}
