package config

import (
	"crypto/x509"
	"encoding/pem"

	"github.com/floeberg/floeberg/internal/base/tlsfiles"
)

// readStoreCA reads the certificates of --s3-ca. It drops any other content of the file, such as a private key,
// because the result is sent to workers.
func readStoreCA(c *Config) Problems {
	if c.S3CA == "" {
		return nil
	}
	text, err := tlsfiles.ReadPEM(c.S3CA)
	for block, rest := pem.Decode(text); block != nil; block, rest = pem.Decode(rest) {
		if _, err := x509.ParseCertificate(block.Bytes); err == nil {
			c.s3Certificates += string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: block.Bytes}))
		}
	}
	if err == nil && c.s3Certificates == "" { // checkFiles reports an unreadable file
		return Problems{problem("s3-ca", "%s has no certificate: expected PEM, which starts with -----BEGIN CERTIFICATE-----", c.S3CA)}
	}
	return nil
}
