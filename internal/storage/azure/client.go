package azure

import (
	"cmp"
	"context"
	"encoding/base64"
	"fmt"
	"net/http"
	"net/url"
	"strings"

	"github.com/Azure/azure-sdk-for-go/sdk/azcore"
	"github.com/Azure/azure-sdk-for-go/sdk/azcore/policy"
	"github.com/Azure/azure-sdk-for-go/sdk/storage/azblob/service"

	"github.com/floeberg/floeberg/internal/storage"
	"github.com/floeberg/floeberg/internal/storage/storepath"
)

const (
	// azureStorage is the audience of tokens for storage accounts.
	azureStorage = "https://storage.azure.com"

	// azureVersion is the oldest protocol version that distinguishes directories from objects and escapes names that XML can't
	// hold. The library defaults to its newest version, which emulators and some of Azure's clouds refuse.
	azureVersion = "2021-12-02"
)

// Open returns a backend for the Azure containers that hold the locations in roots.
func Open(cfg storage.Config, roots []string) (*storage.Bucket, error) {
	endpoint, err := storage.CheckEndpoint("azure", cfg.Azure.Endpoint)
	if err != nil {
		return nil, err
	}
	d := &dialect{client: storage.NewHTTPClient(cfg, cfg.Azure.Transport), endpoint: endpoint}
	if err := d.setCredentials(cfg); err != nil {
		return nil, err
	}
	if strings.HasPrefix(endpoint, "http://") && cfg.Azure.AccountKey == "" {
		return nil, fmt.Errorf("%w: the azure endpoint is http://, which would expose the token: use https:// or an account key", storage.ErrConfig)
	}
	if endpoint != "" || cfg.Azure.AccountKey != "" || cfg.Azure.SASToken != "" {
		if err := oneAccount(roots); err != nil {
			return nil, err
		}
	}
	return storage.NewBucket(cfg, d, d.client), nil
}

// oneAccount returns an error if the roots are in several accounts. An endpoint, account key or SAS token works for only one account.
func oneAccount(roots []string) error {
	first := ""
	for _, root := range roots {
		bucket, _ := storepath.SplitBucket(root)
		_, host, _ := strings.Cut(bucket, "@")
		switch {
		case first == "":
			first = host
		case host != first:
			return fmt.Errorf("%w: an azure endpoint, account key or SAS token works for one account, but there are locations in %s and %s", storage.ErrConfig, first, host)
		}
	}
	return nil
}

func (a *dialect) setCredentials(cfg storage.Config) error {
	switch {
	case cfg.Azure.AccountKey != "" && cfg.Azure.SASToken != "":
		return fmt.Errorf("%w: set either an azure account key or a SAS token, not both", storage.ErrConfig)
	case cfg.Azure.AccountKey != "":
		if _, err := base64.StdEncoding.DecodeString(cfg.Azure.AccountKey); err != nil {
			return fmt.Errorf("%w: the azure account key is not base64", storage.ErrConfig)
		}
		a.accountKey = cfg.Azure.AccountKey
	case cfg.Azure.SASToken != "":
		query, err := url.ParseQuery(strings.TrimPrefix(cfg.Azure.SASToken, "?"))
		if err != nil || query.Get("sig") == "" {
			return fmt.Errorf("%w: the azure SAS token is not of the form sv=…&sig=…", storage.ErrConfig)
		}
		a.sasToken = query.Encode()
	default:
		a.tokens = &storage.Bearer{Fetch: newAzureIdentity(cfg, a.client.Transport, azureStorage).fetch}
	}
	return nil
}

// azureAccount returns the account name in a host name.
func azureAccount(host string) string {
	account, _, _ := strings.Cut(host, ".")
	return account
}

// serviceURL returns the URL of the Blob Service for the host of a location, in any of Azure's clouds.
func (a *dialect) serviceURL(host string) string {
	return cmp.Or(a.endpoint, "https://"+strings.Replace(host, ".dfs.", ".blob.", 1)) + "/"
}

// service returns a new client for a storage account. Each attempt uses its own client. A cached client would go on using a token
// that the store has rejected.
func (a *dialect) service(ctx context.Context, host string) (*service.Client, error) {
	switch {
	case a.sasToken != "":
		return service.NewClientWithNoCredential(a.serviceURL(host)+"?"+a.sasToken, a.options())
	case a.accountKey != "":
		key, err := service.NewSharedKeyCredential(azureAccount(host), a.accountKey)
		if err != nil {
			return nil, err
		}
		return service.NewClientWithSharedKeyCredential(a.serviceURL(host), key, a.options())
	}
	token, err := a.tokens.Get(ctx)
	if err != nil {
		return nil, err
	}
	return service.NewClient(a.serviceURL(host), azureToken(token), a.options())
}

// options returns the options for a client. The client runs the policies in edits on each request before signing the request.
func (a *dialect) options(edits ...policy.Policy) *service.ClientOptions {
	return &service.ClientOptions{
		ClientOptions: azcore.ClientOptions{
			Transport: azureTransport{a.client},
			Retry:     policy.RetryOptions{MaxRetries: -1}, // Bucket makes the retries.
			Telemetry: policy.TelemetryOptions{ApplicationID: storage.UserAgent},
			PerCallPolicies: append(edits, azureEdit(func(r *http.Request) {
				r.Header["x-ms-version"] = []string{azureVersion} // in the library's spelling
			})),
		},
		ExpectContinueBehavior: service.ExpectContinueOptions{Mode: service.ExpectContinueModeOff},
	}
}

// azureEdit changes each request of a client.
type azureEdit func(*http.Request)

// Do implements policy.Policy.
func (edit azureEdit) Do(r *policy.Request) (*http.Response, error) {
	edit(r.Raw())
	return r.Next()
}

// azureToken is a valid token of Entra ID.
type azureToken string

// GetToken implements azcore.TokenCredential.
func (t azureToken) GetToken(context.Context, policy.TokenRequestOptions) (azcore.AccessToken, error) {
	return azcore.AccessToken{Token: string(t)}, nil
}
