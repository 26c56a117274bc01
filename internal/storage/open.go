package storage

// Open opens the stores that hold root and the further roots of cfg. A local root is created if it does not exist.
// Nothing is sent over the network yet, so that a dead object store does not keep a node from starting.
func Open(root string, cfg Config) (Store, error) {
	return New(root, cfg, func(cfg Config, roots []string) (Backend, error) {
		switch Scheme(roots[0]) {
		case SchemeS3:
			return OpenS3Store(cfg)
		case SchemeGCS:
			return OpenGCSStore(cfg)
		case SchemeAzure:
			return OpenAzureStore(cfg, roots)
		default:
			return OpenFileStore(roots[0], cfg)
		}
	})
}

// OpenIssuer returns what makes credentials for the clients of the store at root, or nil if nothing can. If share is
// set and the store can't make temporary credentials, clients get the static ones of cfg.
func OpenIssuer(root string, cfg Config, share bool) (Issuer, error) {
	cfg, err := cfg.WithDefaults()
	if err != nil {
		return nil, err
	}
	switch scheme := Scheme(root); {
	case scheme == SchemeS3:
		return NewS3Issuer(cfg, share)
	case scheme == SchemeGCS && !cfg.GCS.NoAuth:
		return NewGCSIssuer(cfg)
	case scheme == SchemeAzure && cfg.Azure.SASToken == "":
		return NewAzureIssuer(cfg, root)
	}
	return nil, nil
}

// ClientSettings returns the settings with which Iceberg clients find the store of a location. None of them is
// secret.
func ClientSettings(location string, cfg Config) (map[string]string, error) {
	switch scheme := Scheme(location); {
	case scheme == SchemeS3:
		return S3ClientSettings(cfg.S3)
	case scheme == SchemeGCS && cfg.GCS.Endpoint != "":
		return map[string]string{"gcs.service.host": cfg.GCS.Endpoint}, nil
	}
	return map[string]string{}, nil
}
