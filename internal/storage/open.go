package storage

// Open opens the stores that hold root and the further roots of cfg. A local root is created if it does not exist.
// Nothing is sent over the network yet, so that a dead object store does not keep a node from starting.
func Open(root string, cfg Config) (Store, error) {
	return newRouter(root, cfg, func(cfg Config, roots []string) (backend, error) {
		switch schemeOf(roots[0]) {
		case schemeS3:
			return openS3Store(cfg)
		case schemeGCS:
			return openGCSStore(cfg)
		case schemeAzure:
			return openAzureStore(cfg, roots)
		default:
			return openFileStore(roots[0], cfg)
		}
	})
}

// OpenIssuer returns what makes credentials for the clients of the store at root, or nil if nothing can. If share is
// set and the store can't make temporary credentials, clients get the static ones of cfg.
func OpenIssuer(root string, cfg Config, share bool) (Issuer, error) {
	cfg, err := cfg.withDefaults()
	if err != nil {
		return nil, err
	}
	switch scheme := schemeOf(root); {
	case scheme == schemeS3:
		return newS3Issuer(cfg, share)
	case scheme == schemeGCS && !cfg.GCS.NoAuth:
		return newGCSIssuer(cfg)
	case scheme == schemeAzure && cfg.Azure.SASToken == "":
		return newAzureIssuer(cfg, root)
	}
	return nil, nil
}

// ClientSettings returns the settings with which Iceberg clients find the store of a location. None of them is
// secret.
func ClientSettings(location string, cfg Config) (map[string]string, error) {
	switch scheme := schemeOf(location); {
	case scheme == schemeS3:
		return s3ClientSettings(cfg.S3)
	case scheme == schemeGCS && cfg.GCS.Endpoint != "":
		return map[string]string{"gcs.service.host": cfg.GCS.Endpoint}, nil
	}
	return map[string]string{}, nil
}
