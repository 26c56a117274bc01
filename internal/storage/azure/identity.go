package azure

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"strings"
	"sync"
	"time"

	"github.com/Azure/azure-sdk-for-go/sdk/azcore"
	"github.com/Azure/azure-sdk-for-go/sdk/azcore/policy"
	"github.com/Azure/azure-sdk-for-go/sdk/azcore/runtime"
	"github.com/Azure/azure-sdk-for-go/sdk/azidentity"

	"github.com/floeberg/floeberg/internal/storage"
)

// azureIdentity fetches Entra ID tokens. If environment variables name an application, azureIdentity authenticates with that
// application's secret or with the token file that Kubernetes mounts. Otherwise it uses the machine's managed identity.
type azureIdentity struct {
	client   *http.Client // reaches Entra ID
	machine  *http.Client // reaches the machine's own service for tokens
	audience string
}

func newAzureIdentity(cfg storage.Config, transport http.RoundTripper, audience string) azureIdentity {
	// Use a separate client with a short timeout, because the machine may have no metadata service.
	machine := &http.Client{Timeout: cfg.Timeouts.Attempt, Transport: cfg.Azure.Transport}
	if cfg.Azure.Transport == nil {
		machine.Transport = &http.Transport{DisableKeepAlives: true, Proxy: storage.ProxyUnlessLocal}
	}
	return azureIdentity{client: &http.Client{Timeout: cfg.Timeouts.Attempt, Transport: transport}, machine: machine, audience: audience}
}

func (i azureIdentity) fetch(ctx context.Context) (string, time.Time, error) {
	credential, err := i.find()
	if err != nil {
		return "", time.Time{}, &storage.Failure{Kind: storage.ErrDenied, Cause: fmt.Errorf("azure credentials: %w", err)}
	}
	request := policy.TokenRequestOptions{Scopes: []string{i.audience + "/.default"}}
	if _, ok := credential.(*azidentity.ManagedIdentityCredential); ok {
		request.Claims = "{}" // Claims make the library skip its cache, which may hold the token that the store has rejected.
	}
	token, err := credential.GetToken(ctx, request)
	if err != nil {
		return "", time.Time{}, classifyAzureToken(err)
	}
	return token.Token, token.ExpiresOn, nil
}

// find returns the credential to use. It reads the environment and the token file each time, because Kubernetes
// replaces the file every hour.
func (i azureIdentity) find() (azcore.TokenCredential, error) {
	// Disable the library's retries, because storage.Bucket retries.
	options := azcore.ClientOptions{Transport: i.client, Retry: policy.RetryOptions{MaxRetries: -1}}
	client, secret, file := os.Getenv("AZURE_CLIENT_ID"), os.Getenv("AZURE_CLIENT_SECRET"), os.Getenv("AZURE_FEDERATED_TOKEN_FILE")
	if secret == "" && file == "" {
		options.Transport = i.machine
		managed := &azidentity.ManagedIdentityCredentialOptions{ClientOptions: options}
		if client != "" {
			managed.ID = azidentity.ClientID(client)
		}
		return azidentity.NewManagedIdentityCredential(managed)
	}
	tenant := os.Getenv("AZURE_TENANT_ID")
	if client == "" || tenant == "" {
		return nil, errors.New("AZURE_CLIENT_ID and AZURE_TENANT_ID are needed")
	}
	// Disable instance discovery. It validates AZURE_AUTHORITY_HOST at login.microsoft.com, which a firewall may block.
	if secret != "" {
		return azidentity.NewClientSecretCredential(tenant, client, secret,
			&azidentity.ClientSecretCredentialOptions{ClientOptions: options, DisableInstanceDiscovery: true})
	}
	assertion, err := os.ReadFile(file)
	if err != nil {
		return nil, fmt.Errorf("AZURE_FEDERATED_TOKEN_FILE: %w", err)
	}
	return azidentity.NewClientAssertionCredential(tenant, client,
		func(context.Context) (string, error) { return strings.TrimSpace(string(assertion)), nil },
		&azidentity.ClientAssertionCredentialOptions{ClientOptions: options, DisableInstanceDiscovery: true})
}

// classifyAzureToken converts the error of a token request to an error class of package storage.
func classifyAzureToken(err error) error {
	var failed *azidentity.AuthenticationFailedError
	switch {
	case !errors.As(err, &failed):
		return &storage.Failure{Kind: storage.ErrDenied, Cause: fmt.Errorf("%w: %w", storage.ErrNoToken, err)}
	case failed.RawResponse == nil:
		// Use only the first line, because later lines may quote a response that contains a token.
		message, _, _ := strings.Cut(err.Error(), "\n")
		return storage.UnfetchedToken(errors.New(message))
	}
	// If the body can't be read, the error has only the status.
	body, _ := runtime.Payload(failed.RawResponse)
	// The machine's metadata service returns 404 and 410 while it is being updated.
	return storage.RefusedToken(failed.RawResponse.StatusCode, body, http.StatusNotFound, http.StatusGone)
}

// Tokens caches this node's tokens for services other than storage accounts.
type Tokens struct {
	identity azureIdentity
	bearers  sync.Map // by audience
}

// NewTokens returns an empty set of tokens. It makes no requests.
func NewTokens(cfg storage.Config) *Tokens {
	return &Tokens{identity: newAzureIdentity(cfg, storage.NewHTTPClient(cfg, cfg.Azure.Transport).Transport, "")}
}

// Get returns a token of Entra ID for the audience.
func (t *Tokens) Get(ctx context.Context, audience string) (string, error) {
	source := t.identity
	source.audience = audience
	tokens, _ := t.bearers.LoadOrStore(audience, &storage.Bearer{Fetch: source.fetch})
	return tokens.(*storage.Bearer).Get(ctx)
}

// Close closes idle connections.
func (t *Tokens) Close() { t.identity.client.CloseIdleConnections() }
