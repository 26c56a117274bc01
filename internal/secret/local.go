package secret

import (
	"crypto/cipher"
	"crypto/rand"
	"strings"
)

// localFilePurpose is the associated data (AEAD) for SealLocal. The same secret key also wraps data keys, and this value keeps the
// ciphertexts of the two uses apart.
const localFilePurpose = "floeberg local file\x00\x01"

// IsLocal reports whether a secret key comes from a file or an environment variable. A node can read such a key without a network.
func IsLocal(keyURL string) bool {
	return strings.HasPrefix(keyURL, schemeFile+":") || strings.HasPrefix(keyURL, schemeEnv+":")
}

// SealLocal encrypts data directly with the secret key, which must satisfy IsLocal. It is for data that a node needs
// before it can read the data keys from the replicated state.
func SealLocal(keyURL string, plain []byte) ([]byte, error) {
	aead, err := localCipher(keyURL)
	if err != nil {
		return nil, err
	}
	nonce := make([]byte, aead.NonceSize())
	_, _ = rand.Read(nonce) // never fails
	return aead.Seal(nonce, nonce, plain, []byte(localFilePurpose)), nil
}

// OpenLocal decrypts the result of SealLocal.
func OpenLocal(keyURL string, sealed []byte) ([]byte, error) {
	aead, err := localCipher(keyURL)
	if err != nil {
		return nil, err
	}
	size := aead.NonceSize()
	if len(sealed) < size {
		return nil, ErrDamaged
	}
	return aead.Open(nil, sealed[:size], sealed[size:], []byte(localFilePurpose))
}

func localCipher(keyURL string) (cipher.AEAD, error) {
	key, err := parseURL(keyURL, Cloud{})
	if err != nil {
		return nil, err
	}
	local, ok := key.keyWrapper.(localKeyWrapper)
	if !ok {
		return nil, ErrNoKey
	}
	return local.key, nil
}
