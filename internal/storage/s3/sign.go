package s3

import (
	"fmt"
	"net/http"

	"github.com/minio/minio-go/v7/pkg/credentials"
	"github.com/minio/minio-go/v7/pkg/s3utils"
	"github.com/minio/minio-go/v7/pkg/signer"

	"github.com/floeberg/floeberg/internal/storage"
)

// Sign adds the headers of a signature to a request to the S3 store behind s, and encodes its URL as in the
// signature. It uses the credentials with which s itself accesses the store.
func Sign(s storage.Store, r *http.Request, region string) (*http.Request, error) {
	store, err := backendOf(s)
	if err != nil {
		return nil, err
	}
	keys, err := store.dialect.creds.GetWithContext(nil)
	if err != nil {
		return nil, fmt.Errorf("%w: no credentials to sign with: %w", storage.ErrUnavailable, err)
	}
	r.URL.RawPath = s3utils.EncodePath(r.URL.Path)
	return signer.SignV4(*r, keys.AccessKeyID, keys.SecretAccessKey, keys.SessionToken, region), nil
}

// backendOf returns the S3 backend behind s.
func backendOf(s storage.Store) (*Backend, error) {
	if b, ok := storage.BackendOf[*Backend](s); ok {
		return b, nil
	}
	return nil, fmt.Errorf("%w: not an S3 store", storage.ErrConfig)
}

// AWSSigner signs requests to other services of AWS with the machine's credentials. It ignores the configured access
// keys, which may belong to a store that is not AWS's.
type AWSSigner struct {
	creds  *credentials.Credentials
	client *http.Client
}

// NewAWSSigner returns a signer that fetches credentials with client.
func NewAWSSigner(t storage.Timeouts, client *http.Client) (*AWSSigner, error) {
	creds, err := newCredentials(storage.S3Config{}, t)
	return &AWSSigner{creds: creds, client: client}, err
}

// Sign adds the headers of a signature to r.
func (s *AWSSigner) Sign(r *http.Request, body []byte, region, service string) error {
	v, err := s.creds.GetWithContext(&credentials.CredContext{Client: s.client})
	if err != nil {
		return err
	}
	r.Header.Set("X-Amz-Content-Sha256", sha256Of(body))
	signer.SignV4WithServiceType(*r, v.AccessKeyID, v.SecretAccessKey, v.SessionToken, region, service)
	return nil
}
