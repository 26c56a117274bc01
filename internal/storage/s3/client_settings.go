package s3

import (
	"strconv"

	"github.com/minio/minio-go/v7"

	"github.com/floeberg/floeberg/internal/storage"
)

// javaEncryption has the names of Iceberg's Java library for the values of S3Config.Encryption.
var javaEncryption = map[string]string{"AES256": "s3", "aws:kms": "kms", "aws:kms:dsse": "dsse-kms"}

// ClientSettings returns the settings with which Iceberg clients find the endpoint.
func ClientSettings(cfg storage.S3Config) (map[string]string, error) {
	out := make(map[string]string)
	set := func(key, value string) {
		if value != "" {
			out[key] = value
		}
	}
	host, secure, err := parseEndpoint(cfg.Endpoint)
	if err != nil {
		return nil, err
	}
	endpoint := endpointURL(host, secure)
	endpoint.Path = "/" // ClickHouse needs the slash
	if cfg.Endpoint != "" {
		set("s3.endpoint", endpoint.String())
	}
	byPath := bucketLookup(cfg, endpoint) == minio.BucketLookupPath
	set("s3.path-style-access", strconv.FormatBool(byPath))
	if !byPath && cfg.HostStyle && cfg.Endpoint != "" {
		set("s3.force-virtual-addressing", "true") // Without it, PyIceberg uses paths at each given endpoint.
	}
	region := s3Region(cfg, host)
	set("s3.region", region)
	set("client.region", region)
	set("s3.sse.type", javaEncryption[cfg.Encryption])
	set("s3.sse.key", cfg.KMSKeyID)
	set("s3.server-side-encryption", cfg.Encryption) // PyIceberg's names
	set("s3.sse-kms-key-id", cfg.KMSKeyID)
	return out, nil
}
