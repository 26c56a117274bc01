package usertext

import (
	"bytes"
	"errors"
)

// The first bytes of ASN.1 values.
const (
	tagSequence = "\x30"
	tagOID      = "\x06"
	smallNumber = "\x02\x01"
	pfxVersion  = smallNumber + "\x03"
)

// refuseDER returns an error with the command that converts a binary certificate or key to PEM. It returns nil for other data.
// It reads only the header, because PFX files may be in BER, which encoding/asn1 refuses.
func refuseDER(raw []byte) error {
	const shortestFile = 32
	if len(raw) < shortestFile || raw[0] != tagSequence[0] {
		return nil
	}
	content := raw[2:]
	hasLongLength := raw[1] >= 0x80 && raw[1] <= 0x84 // invalid in UTF-8
	if hasLongLength {
		content = content[raw[1]-0x80:]
	}
	switch {
	case bytes.HasPrefix(content, []byte(pfxVersion)):
		return errors.New("the file is PKCS #12 (PFX), not PEM: extract the certificates with openssl pkcs12 -in FILE -nokeys -out cert.pem, " +
			"and the key with openssl pkcs12 -in FILE -nocerts -nodes -out key.pem")
	case bytes.HasPrefix(content, []byte(smallNumber)):
		return errors.New("the file is a key in DER, not PEM: convert it with openssl pkey -inform der -in FILE -out key.pem")
	case hasLongLength && bytes.HasPrefix(content, []byte(tagOID)):
		return errors.New("the file is PKCS #7 (P7B), not PEM: convert it with openssl pkcs7 -inform der -in FILE -print_certs -out cert.pem")
	case hasLongLength && bytes.HasPrefix(content, []byte(tagSequence)):
		return errors.New("the file is DER, not PEM: convert a certificate with openssl x509 -inform der -in FILE -out cert.pem")
	}
	return nil
}
