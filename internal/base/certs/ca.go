package certs

import (
	"cmp"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"strings"
	"time"
)

// The files of a CA.
const (
	CACertificate = "ca.crt"
	CAKey         = "ca.key"
)

const (
	// DefaultCAName is the default name of a CA.
	DefaultCAName = "floeberg cluster CA"
	// DefaultCADays is a CA's default validity. It is long, because a new CA means new certificates for all nodes.
	DefaultCADays = 3650
	// MaxDays limits the validity, because some software misreads dates far in the future.
	MaxDays = 36500

	// maxName is X.509's limit for names, in bytes.
	maxName = 64
	// skew is how long before its creation a certificate becomes valid, because clocks differ.
	skew = time.Hour
)

// CAOptions describe a new CA.
type CAOptions struct {
	// Dir is the directory for ca.crt and ca.key, created if missing. Required.
	Dir string
	// Name identifies the CA. Default: DefaultCAName.
	Name string
	// Days is the validity. Default: DefaultCADays.
	Days int
	// Now is the current time. Required.
	Now time.Time
}

// CA signs the certificates of one cluster's nodes. It must not sign any other certificate, because the cluster accepts every
// holder of a certificate from this CA as a node.
type CA struct {
	cert *x509.Certificate
	key  *ecdsa.PrivateKey
	path string // path of the certificate file
}

// Files are the files of a new certificate and its key.
type Files struct {
	Certificate string `json:"certificate_file"`
	Key         string `json:"key_file"`
	Info
}

// MakeCA creates a CA and writes its files. It overwrites no file.
func MakeCA(opts CAOptions) (*Files, error) {
	opts.Name = cmp.Or(opts.Name, DefaultCAName)
	opts.Days = cmp.Or(opts.Days, DefaultCADays)
	if err := checkName("name", opts.Name); err != nil {
		return nil, err
	}
	if err := checkDays(opts.Days); err != nil {
		return nil, err
	}
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, fmt.Errorf("making a key: %w", err)
	}
	template := &x509.Certificate{
		Subject:               pkix.Name{CommonName: opts.Name},
		NotBefore:             opts.Now.Add(-skew),
		NotAfter:              opts.Now.AddDate(0, 0, opts.Days),
		IsCA:                  true,
		BasicConstraintsValid: true,
		MaxPathLenZero:        true, // it can't sign further CAs
		KeyUsage:              x509.KeyUsageCertSign | x509.KeyUsageCRLSign,
	}
	der, err := x509.CreateCertificate(rand.Reader, template, template, &key.PublicKey, key)
	if err != nil {
		return nil, fmt.Errorf("making the certificate: %w", err)
	}
	made := &Files{Certificate: filepath.Join(opts.Dir, CACertificate), Key: filepath.Join(opts.Dir, CAKey)}
	return made, made.write(der, key, opts.Now, writeNew)
}

// write writes the key before the certificate, so that an interruption leaves no certificate
// without its key.
func (m *Files) write(der []byte, key *ecdsa.PrivateKey, now time.Time, by func(...file) error) error {
	cert, err := x509.ParseCertificate(der)
	if err != nil {
		return err
	}
	m.Info = describe(cert, now)
	secret, err := keyFile(m.Key, key)
	if err != nil {
		return err
	}
	if err := makeFolder(filepath.Dir(m.Key)); err != nil {
		return err
	}
	return by(secret, certificateFile(m.Certificate, der))
}

// OpenCA reads a CA from the directory that MakeCA created.
func OpenCA(dir string, now time.Time) (*CA, error) {
	path := filepath.Join(dir, CACertificate)
	certs, err := readCertificates(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("%s holds no CA: make one with floeberg cert ca --out %s", dir, dir)
	}
	if err != nil {
		return nil, err
	}
	a := &CA{cert: certs[0], path: path}
	switch {
	case !a.cert.IsCA || a.cert.KeyUsage&x509.KeyUsageCertSign == 0:
		return nil, fmt.Errorf("%s %w", path, ErrNotCA)
	case !now.Before(a.cert.NotAfter):
		return nil, fmt.Errorf("the CA %s %w on %s: make a new one with floeberg cert ca, and let the nodes trust both until all have new certificates",
			path, ErrExpired, day(a.cert.NotAfter))
	}
	keyPath := filepath.Join(dir, CAKey)
	if a.key, err = readKey(keyPath); err != nil {
		return nil, err
	}
	if !a.key.PublicKey.Equal(a.cert.PublicKey) {
		return nil, fmt.Errorf("the key %s %w the certificate %s", keyPath, ErrKeyMismatch, path)
	}
	return a, nil
}

// checkName returns an error if name is blank, too long or not printable ASCII, because other software might fail to read such
// a name in a certificate.
func checkName(what, name string) error {
	if len(name) > maxName {
		return fmt.Errorf("the %s is %w: it has %d bytes, at most %d are allowed", what, ErrInput, len(name), maxName)
	}
	if strings.TrimSpace(name) == "" || strings.ContainsFunc(name, func(r rune) bool { return r < ' ' || r > '~' }) {
		return fmt.Errorf("the %s %q is %w: expected printable ASCII characters", what, name, ErrInput)
	}
	return nil
}

func checkDays(days int) error {
	if days < 1 || days > MaxDays {
		return fmt.Errorf("%d days are %w: expected 1 to %d", days, ErrInput, MaxDays)
	}
	return nil
}

func day(t time.Time) string { return t.UTC().Format(time.DateOnly) }
