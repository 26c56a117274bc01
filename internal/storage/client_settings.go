package storage

import (
	"strconv"

	"github.com/minio/minio-go/v7"
)

// javaEncryption has the names of Iceberg's Java library for the values of S3Config.Encryption.
var javaEncryption = map[string]string{"AES256": "s3", "aws:kms": "kms", "aws:kms:dsse": "dsse-kms"}

// ClientSettings returns the settings with which Iceberg clients find the store of a location. None of them is
// secret.
func ClientSettings(location string, cfg Config) (map[string]string, error) {
	out := make(map[string]string)
	set := func(key, value string) {
		if value != "" {
			out[key] = value
		}
	}
	switch schemeOf(location) {
	case schemeS3:
		host, secure, err := parseEndpoint(cfg.S3.Endpoint)
		if err != nil {
			return nil, err
		}
		endpoint := endpointURL(host, secure)
		endpoint.Path = "/" // ClickHouse needs the slash
		if cfg.S3.Endpoint != "" {
			set("s3.endpoint", endpoint.String())
		}
		byPath := bucketLookup(cfg.S3, endpoint) == minio.BucketLookupPath
		set("s3.path-style-access", strconv.FormatBool(byPath))
		if !byPath && cfg.S3.HostStyle && cfg.S3.Endpoint != "" {
			set("s3.force-virtual-addressing", "true") // Without it, PyIceberg uses paths at each given endpoint.
		}
		region := s3Region(cfg.S3, host)
		set("s3.region", region)
		set("client.region", region)
		set("s3.sse.type", javaEncryption[cfg.S3.Encryption])
		set("s3.sse.key", cfg.S3.KMSKeyID)
		set("s3.server-side-encryption", cfg.S3.Encryption) // PyIceberg's names
		set("s3.sse-kms-key-id", cfg.S3.KMSKeyID)
	case schemeGCS:
		set("gcs.service.host", cfg.GCS.Endpoint)
	}
	return out, nil
}
