package provider

import (
	"context"
	"net/http"

	"github.com/floeberg/floeberg/internal/storage"
	"github.com/floeberg/floeberg/internal/storage/azure"
	"github.com/floeberg/floeberg/internal/storage/gcs"
	"github.com/floeberg/floeberg/internal/storage/s3"
)

// Identity is this node's identity at the clouds, for services other than object stores. It comes from the sources
// that Open uses if no credentials for a store are configured.
type Identity struct {
	aws    *s3.AWSSigner
	client *http.Client // for AWS and Google
	google *storage.Bearer
	azure  *azure.Tokens
}

// NewIdentity returns the identity. It makes no requests yet.
func NewIdentity(cfg storage.Config) (*Identity, error) {
	cfg, err := cfg.WithDefaults()
	if err != nil {
		return nil, err
	}
	client := &http.Client{Timeout: cfg.Timeouts.Attempt, Transport: storage.NewHTTPClient(cfg, cfg.GCS.Transport).Transport}
	aws, err := s3.NewAWSSigner(cfg.Timeouts, client)
	if err != nil {
		return nil, err
	}
	return &Identity{aws: aws, client: client, google: gcs.KMSTokens(cfg, client), azure: azure.NewTokens(cfg)}, nil
}

// SignAWS signs a request to a service of AWS.
func (i *Identity) SignAWS(r *http.Request, body []byte, region, service string) error {
	return i.aws.Sign(r, body, region, service)
}

// GoogleToken returns a token for Google's Cloud KMS.
func (i *Identity) GoogleToken(ctx context.Context) (string, error) { return i.google.Get(ctx) }

// AzureToken returns a token of Entra ID for the audience, such as https://vault.azure.net.
func (i *Identity) AzureToken(ctx context.Context, audience string) (string, error) {
	return i.azure.Get(ctx, audience)
}

// Close closes idle connections.
func (i *Identity) Close() {
	i.client.CloseIdleConnections()
	i.azure.Close()
}
