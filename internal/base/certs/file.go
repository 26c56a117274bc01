package certs

import (
	"crypto/ecdsa"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/floeberg/floeberg/internal/base/disk"
	"github.com/floeberg/floeberg/internal/base/tlsfiles"
)

const (
	blockCertificate = "CERTIFICATE"
	blockKey         = "PRIVATE KEY"

	// maxFile limits the size of files, in bytes. Bundles of CAs are smaller.
	maxFile = 1 << 20
)

// file is a PEM file to write.
type file struct {
	path  string
	block pem.Block
	mode  fs.FileMode
}

func certificateFile(path string, der []byte) file {
	return file{path, pem.Block{Type: blockCertificate, Bytes: der}, 0o644}
}

func keyFile(path string, key *ecdsa.PrivateKey) (file, error) {
	der, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		return file{}, err
	}
	return file{path, pem.Block{Type: blockKey, Bytes: der}, 0o600}, nil
}

// makeFolder creates a directory that other users can't access. If the directory exists, makeFolder does not change it.
func makeFolder(dir string) error {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return fmt.Errorf("creating the directory: %w", err)
	}
	return nil
}

// writeNew writes new files into one directory. If any of the files already exists, it writes none. After a crash, each file is either
// complete or missing.
func writeNew(files ...file) error {
	for _, f := range files {
		if _, err := os.Lstat(f.path); err == nil {
			return fmt.Errorf("%s %w and is not overwritten; choose another directory with --out, or move it away", f.path, ErrExists)
		} else if !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	for i, f := range files {
		err := write(f, func(from, to string) error {
			// Unlike a rename, a link never replaces an existing file.
			return errors.Join(os.Link(from, to), os.Remove(from))
		})
		if err != nil {
			for _, done := range files[:i] {
				err = errors.Join(err, os.Remove(done.path))
			}
			return err
		}
	}
	return disk.SyncParent(files[0].path)
}

// replace replaces files, one after the other.
func replace(files ...file) error {
	for _, f := range files {
		if err := write(f, os.Rename); err != nil {
			return err
		}
	}
	return disk.SyncParent(files[0].path)
}

// write writes and syncs a temporary file. It then calls put, which moves that file to f.path.
func write(f file, put func(from, to string) error) error {
	out, err := os.CreateTemp(filepath.Dir(f.path), "."+filepath.Base(f.path)+"-*")
	if err != nil {
		return err
	}
	err = out.Chmod(f.mode)
	if err == nil {
		err = pem.Encode(out, &f.block)
	}
	if err == nil {
		err = out.Sync()
	}
	if err = errors.Join(err, out.Close()); err == nil {
		err = put(out.Name(), f.path)
	}
	if err != nil {
		if left := os.Remove(out.Name()); left != nil && !errors.Is(left, fs.ErrNotExist) {
			err = errors.Join(err, left)
		}
		return fmt.Errorf("writing %s: %w", f.path, err)
	}
	return nil
}

// readCertificates reads all certificates in a file.
func readCertificates(path string) ([]*x509.Certificate, error) {
	raw, err := readFile(path)
	if err != nil {
		return nil, err
	}
	var certs []*x509.Certificate
	other := ""
	for block, rest := pem.Decode(raw); block != nil; block, rest = pem.Decode(rest) {
		if block.Type != blockCertificate {
			other = block.Type
			continue
		}
		cert, err := x509.ParseCertificate(block.Bytes)
		if err != nil {
			return nil, fmt.Errorf("%s: invalid certificate: %w", path, err)
		}
		certs = append(certs, cert)
	}
	switch {
	case len(certs) > 0:
		return certs, nil
	case other != "":
		return nil, fmt.Errorf("%s %w: it holds a %s", path, ErrNoCertificate, other)
	}
	return nil, fmt.Errorf("%s %w: it is not in the PEM format", path, ErrNoCertificate)
}

func readKey(path string) (*ecdsa.PrivateKey, error) {
	raw, err := readFile(path)
	if err != nil {
		return nil, err
	}
	block, _ := pem.Decode(raw)
	if block == nil {
		return nil, fmt.Errorf("%s holds no key in the PEM format", path)
	}
	key, err := x509.ParsePKCS8PrivateKey(block.Bytes)
	if err != nil {
		// Omit the parser's error, which may quote a part of the key.
		return nil, fmt.Errorf("%s holds no key that floeberg cert made", path)
	}
	ec, ok := key.(*ecdsa.PrivateKey)
	if !ok {
		return nil, fmt.Errorf("%s holds no key that floeberg cert made: it is not an ECDSA key", path)
	}
	return ec, nil
}

func readFile(path string) ([]byte, error) {
	info, err := os.Stat(path)
	if err != nil {
		return nil, err
	}
	if info.Size() > maxFile {
		return nil, fmt.Errorf("%s is too large for a certificate or a key", path)
	}
	return tlsfiles.ReadPEM(path)
}
