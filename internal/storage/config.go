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

	// S3CA holds CA certificates in PEM format. Connections to every S3 endpoint and STS trust these CAs as well as the system's CAs.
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

	// NoLinks makes reads of a directory store fail with ErrDenied at a symbolic link beneath the root. Set NoLinks if the
	// permission to read a file depends on the file's location, because a link could lead to another location.
	NoLinks bool `json:"-"`

	// ReadOnly, if set, is asked before each write and deletion. If it returns true, the call fails with ErrDenied.
	ReadOnly func() bool `json:"-"`

	// Timeouts limit the duration of calls.
	Timeouts Timeouts `json:"Timeouts"`

	// Patient is for background work with many calls at once, which must not fail only because they delay each other. The calls share
	// Timeouts.Throughput, and they wait for a slot while others run. Timeouts.Total starts anew whenever another call has succeeded.
	Patient bool `json:"-"`

	// MaxConcurrent is how many calls may run in one store at a time. Abandoned calls count until they return, so a dead store can
	// block at most this many goroutines. Default 64.
	MaxConcurrent int `json:"MaxConcurrent"`

	// MaxQueued is how many more calls may wait. Further ones get ErrUnavailable at once, because waiting longer
	// would only add to the load. Default 1024.
	MaxQueued int `json:"MaxQueued"`

	// Observe, if set, is called after each call to the store. It gets the call's duration, including retries, and the call's
	// error. operation is "put", "get", "exists", "delete", "delete_many", "ensure_folder", "list", "abort_uploads", "issue",
	// "upload" or "download". An upload is reported once for each part, and a download once for each block. Observe must be fast
	// and safe for concurrent use.
	Observe func(operation string, d time.Duration, err error) `json:"-"`

	// AttemptFailed, if set, is called after each attempt that failed with a retryable error, unless the store is only
	// overloaded. AttemptFailed reveals a hanging store long before Observe does. It must be fast and safe for concurrent use.
	AttemptFailed func() `json:"-"`

	// AttemptSlow, if set, is called once for each attempt that has not ended after 250 ms. The attempt goes on, and may just be a
	// large transfer, or wait for a slot. AttemptSlow must be fast and safe for concurrent use.
	AttemptSlow func() `json:"-"`

	// Resolver replaces the system's DNS resolver. For tests.
	Resolver *net.Resolver `json:"-"`

	// Logger receives panics. Default: slog.Default().
	Logger *slog.Logger `json:"-"`
}

// Timeouts limit the duration of a call. A call takes at most Total, plus one Attempt, plus the time to transfer its bytes at
// Throughput, unless Config.Patient is set. The caller's context may end the call earlier.
type Timeouts struct {
	// Attempt is how long one attempt waits for the store's response. It excludes the time to transfer the object. Default 5 s: a
	// healthy store responds in milliseconds.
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

	// Region is the region in the requests' signatures. If it is empty, AWS_REGION or AWS_DEFAULT_REGION applies. If these are
	// unset too, the default is the bucket's own region on AWS, and us-east-1 for other stores.
	Region string `json:"Region"`

	// AccessKeyID, SecretAccessKey and SessionToken are static credentials. If the first two are empty, credentials come from the
	// environment, AWS's shared credentials file, a web identity token or the machine's role. Credentials from these sources are
	// renewed before they expire.
	AccessKeyID     string `json:"AccessKeyID"`
	SecretAccessKey string `json:"SecretAccessKey"`
	SessionToken    string `json:"SessionToken"`

	// PathStyle puts the bucket name into the URL's path. HostStyle puts it into the host name, unless the host is an IP address.
	// If neither is set, AWS gets the host style. Other endpoints get the path style, unless they are known to need the host style.
	PathStyle bool `json:"PathStyle"`
	HostStyle bool `json:"HostStyle"`

	// Encryption asks the store to encrypt new objects: AES256, aws:kms or aws:kms:dsse. If it is empty, the bucket's default
	// applies. KMSKeyID is the key for aws:kms and aws:kms:dsse. If KMSKeyID is empty, the key that AWS manages is used.
	Encryption string `json:"Encryption"`
	KMSKeyID   string `json:"KMSKeyID"`

	// STS makes temporary credentials for the clients of the catalog.
	STS STSConfig `json:"STS"`

	// AllowAnyCase accepts an STS that ignores letter case in prefixes, so that credentials for "sales/" also give access to "Sales/".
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

	// CredentialsFile is a service account's key or another credentials file written by gcloud. If it is empty, the credentials
	// come from the file named by GOOGLE_APPLICATION_CREDENTIALS, from gcloud's own file, or from the machine's service account.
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

	// AccountKey (in base64) and SASToken (sv=…&sig=…) are two kinds of static credentials. If both are empty, tokens come from
	// Entra ID. If AZURE_CLIENT_SECRET or AZURE_FEDERATED_TOKEN_FILE is set, the node authenticates as the application that
	// AZURE_CLIENT_ID and AZURE_TENANT_ID name. Otherwise the node uses the machine's managed identity.
	AccountKey string `json:"AccountKey"`
	SASToken   string `json:"SASToken"`

	// Transport replaces the HTTP transport. For tests.
	Transport http.RoundTripper `json:"-"`
}

// WithoutCredentials returns a Config with only the stores' addresses and write settings. A store opened with that Config uses its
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
