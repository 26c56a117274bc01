package s3

import (
	"context"
	"time"

	"github.com/floeberg/floeberg/internal/storage"
)

// NewIssuer returns the issuer for the STS of cfg. Without an STS, it returns one that shares the static credentials
// if share is set, and otherwise nil.
func NewIssuer(cfg storage.Config, share bool) (storage.Issuer, error) {
	switch c := cfg.S3; {
	case c.STS.Endpoint != "" || c.STS.Role != "":
		return newSTSIssuer(cfg)
	case share && c.AccessKeyID != "":
		return sharedCredentials{s3Issued(c.AccessKeyID, c.SecretAccessKey, c.SessionToken)}, nil
	}
	return nil, nil
}

// sharedCredentials gives all clients the store's own credentials.
type sharedCredentials struct{ own storage.Issued }

// Issue implements Issuer.
func (s sharedCredentials) Issue(context.Context, storage.Grant) (storage.Issued, error) {
	return s.own, nil
}

// Lifetime implements Issuer.
func (sharedCredentials) Lifetime() time.Duration { return 0 }

// Close implements Issuer.
func (sharedCredentials) Close() error { return nil }
