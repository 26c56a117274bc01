package gcs

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"time"

	"golang.org/x/oauth2"
	"golang.org/x/oauth2/google"

	"github.com/floeberg/floeberg/internal/base/usertext"
	"github.com/floeberg/floeberg/internal/storage"
)

const (
	gcsEndpoint = "https://storage.googleapis.com"

	// gcsScope is the scope of tokens: reading and writing objects.
	gcsScope = "https://www.googleapis.com/auth/devstorage.read_write"
)

// Open returns a backend that can access any GCS bucket.
func Open(cfg storage.Config) (*storage.Bucket, error) {
	endpoint, err := storage.CheckEndpoint("gcs", cfg.GCS.Endpoint)
	if err != nil {
		return nil, err
	}
	g := &dialect{client: storage.NewHTTPClient(cfg, cfg.GCS.Transport), endpoint: gcsEndpoint}
	if endpoint != "" {
		g.endpoint = endpoint
	}
	switch {
	case cfg.GCS.NoAuth && (cfg.GCS.CredentialsFile != "" || len(cfg.GCS.ServiceAccountKey) > 0):
		return nil, fmt.Errorf("%w: gcs credentials are set, but also that none are sent", storage.ErrConfig)
	case !cfg.GCS.NoAuth && strings.HasPrefix(g.endpoint, "http://"):
		return nil, fmt.Errorf("%w: the gcs endpoint is http://, which would expose the token: use https://, or no authentication for an emulator", storage.ErrConfig)
	case !cfg.GCS.NoAuth:
		source := newGoogleCredentials(cfg, g.client.Transport, gcsScope)
		if source.file != "" || len(source.key) > 0 {
			// Load the credentials now, to report an invalid file at startup. This needs no network.
			if _, err := source.find(context.Background()); err != nil {
				return nil, fmt.Errorf("%w: gcs credentials: %w", storage.ErrConfig, err)
			}
		}
		g.tokens = &storage.Bearer{Fetch: source.fetch}
	}
	return storage.NewBucket(cfg, g, g.client), nil
}

// googleCredentials finds credentials where Google's own tools do: in the given file, in the file named by
// GOOGLE_APPLICATION_CREDENTIALS, in gcloud's own file, and at the machine's metadata service.
type googleCredentials struct {
	file   string
	key    []byte // content of a service account's key file
	client *http.Client
	scope  string // of the tokens
}

func newGoogleCredentials(cfg storage.Config, transport http.RoundTripper, scope string) googleCredentials {
	return googleCredentials{
		file: cfg.GCS.CredentialsFile, key: cfg.GCS.ServiceAccountKey, scope: scope,
		client: &http.Client{Timeout: cfg.Timeouts.Attempt, Transport: transport},
	}
}

// fetch requests a token. It reads files each time, because they may have been replaced.
func (c googleCredentials) fetch(ctx context.Context) (string, time.Time, error) {
	ctx = context.WithValue(ctx, oauth2.HTTPClient, c.client)
	source, err := c.find(ctx)
	if err != nil {
		return "", time.Time{}, &storage.Failure{Kind: storage.ErrDenied, Cause: fmt.Errorf("google credentials: %w", err)}
	}
	token, err := source.Token()
	if err != nil {
		return "", time.Time{}, classifyToken(err)
	}
	return token.AccessToken, token.Expiry, nil
}

func (c googleCredentials) find(ctx context.Context) (oauth2.TokenSource, error) {
	if len(c.key) > 0 {
		found, err := google.CredentialsFromJSONWithType(ctx, c.key, google.ServiceAccount, c.scope)
		if err != nil {
			// Omit the library's error, because it may quote the key.
			return nil, errors.New("the content is not a service account's key")
		}
		return found.TokenSource, nil
	}
	if c.file != "" {
		return c.fromFile(ctx, c.file)
	}
	if path := os.Getenv("GOOGLE_APPLICATION_CREDENTIALS"); path != "" {
		return c.fromFile(ctx, path)
	}
	if home, err := os.UserHomeDir(); err == nil {
		source, err := c.fromFile(ctx, filepath.Join(home, ".config", "gcloud", "application_default_credentials.json"))
		if !errors.Is(err, os.ErrNotExist) {
			return source, err
		}
	}
	// Request a token without checking for a metadata service first. If that service starts late at boot, the check would fail, and
	// the library would cache the failure until the process ends.
	return google.ComputeTokenSource("", c.scope), nil
}

// fromFile reads a service account's key, a user's credentials or the description of another identity, as written by
// gcloud.
func (c googleCredentials) fromFile(ctx context.Context, path string) (oauth2.TokenSource, error) {
	content, err := usertext.ReadFile(path)
	if err != nil {
		return nil, err
	}
	var kind struct {
		Type google.CredentialsType `json:"type"`
	}
	if err := json.Unmarshal(content, &kind); err != nil {
		return nil, fmt.Errorf("%s is not a JSON file of credentials", path)
	}
	found, err := google.CredentialsFromJSONWithType(ctx, content, kind.Type, c.scope)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return found.TokenSource, nil
}

// classifyToken converts the error of a token request to an error class of package storage.
func classifyToken(err error) error {
	var refused *oauth2.RetrieveError
	if errors.As(err, &refused) && refused.Response != nil {
		return storage.RefusedToken(refused.Response.StatusCode, refused.Body)
	}
	return storage.UnfetchedToken(err)
}

// googleKMSScope is the scope of tokens for Google's Cloud KMS.
const googleKMSScope = "https://www.googleapis.com/auth/cloudkms"

// KMSTokens returns the source of tokens for Google's Cloud KMS. It ignores a service account key in cfg.
func KMSTokens(cfg storage.Config, client *http.Client) *storage.Bearer {
	return &storage.Bearer{Fetch: googleCredentials{file: cfg.GCS.CredentialsFile, client: client, scope: googleKMSScope}.fetch}
}
