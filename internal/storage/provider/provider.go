// Package provider opens stores and credential issuers, and picks the provider by the scheme of the location. It also provides the
// credentials with which the node itself authenticates to the cloud providers.
package provider

import (
	"github.com/floeberg/floeberg/internal/storage"
	"github.com/floeberg/floeberg/internal/storage/azure"
	"github.com/floeberg/floeberg/internal/storage/gcs"
	"github.com/floeberg/floeberg/internal/storage/local"
	"github.com/floeberg/floeberg/internal/storage/s3"
	"github.com/floeberg/floeberg/internal/storage/storepath"
)

// Open opens the stores that hold root and the additional roots in cfg.AllowLocations. A local root is created if it does not
// exist. Nothing is sent over the network yet, so that a dead object store does not keep a node from starting.
func Open(root string, cfg storage.Config) (storage.Store, error) {
	return storage.New(root, cfg, func(cfg storage.Config, roots []string) (storage.Backend, error) {
		switch storepath.Scheme(roots[0]) {
		case storepath.SchemeS3:
			return s3.Open(cfg)
		case storepath.SchemeGCS:
			return gcs.Open(cfg)
		case storepath.SchemeAzure:
			return azure.Open(cfg, roots)
		default:
			return local.Open(roots[0], cfg)
		}
	})
}

// OpenIssuer returns the credential issuer for the store at root, or nil if the store has none. If share is set and the store
// can't vend credentials, clients get the static credentials in cfg.
func OpenIssuer(root string, cfg storage.Config, share bool) (storage.Issuer, error) {
	cfg, err := cfg.WithDefaults()
	if err != nil {
		return nil, err
	}
	switch scheme := storepath.Scheme(root); {
	case scheme == storepath.SchemeS3:
		return s3.NewIssuer(cfg, share)
	case scheme == storepath.SchemeGCS && !cfg.GCS.NoAuth:
		return gcs.NewIssuer(cfg)
	case scheme == storepath.SchemeAzure && cfg.Azure.SASToken == "":
		return azure.NewIssuer(cfg, root)
	}
	return nil, nil
}

// ClientSettings returns the settings with which Iceberg clients find the store of a location. None of them is
// secret.
func ClientSettings(location string, cfg storage.Config) (map[string]string, error) {
	switch scheme := storepath.Scheme(location); {
	case scheme == storepath.SchemeS3:
		return s3.ClientSettings(cfg.S3)
	case scheme == storepath.SchemeGCS && cfg.GCS.Endpoint != "":
		return map[string]string{"gcs.service.host": cfg.GCS.Endpoint}, nil
	}
	return map[string]string{}, nil
}
