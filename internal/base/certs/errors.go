package certs

import "errors"

var (
	// ErrExists is returned if a file already exists.
	ErrExists = errors.New("already exists")
	// ErrExpired is returned if the CA has expired.
	ErrExpired = errors.New("has expired")
	// ErrKeyMismatch is returned if a key does not belong to its certificate.
	ErrKeyMismatch = errors.New("does not belong to")
	// ErrNoCertificate is returned if a file has no certificate.
	ErrNoCertificate = errors.New("holds no certificate")
	// ErrNotCA is returned if a certificate can't sign others.
	ErrNotCA = errors.New("is not the certificate of a CA")
	// ErrInput is returned if an option is not valid in a certificate.
	ErrInput = errors.New("not valid in a certificate")
)
