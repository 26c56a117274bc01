package secret

import (
	"context"
	"crypto/cipher"
	"crypto/rand"
	"errors"

	"golang.org/x/crypto/chacha20poly1305"
)

// keyWrapper wraps data keys with a secret key. The secret key is either on the node or in a key management service.
type keyWrapper interface {
	// encrypt wraps a data key.
	encrypt(ctx context.Context, plain []byte) ([]byte, error)
	// decrypt unwraps a data key.
	decrypt(ctx context.Context, wrapped []byte) ([]byte, error)
}

// localKeyWrapper wraps data keys with a secret key that the node holds itself. A wrapped data key consists of a version, a random
// nonce, and the encrypted data key with its tag (XChaCha20-Poly1305).
type localKeyWrapper struct{ key cipher.AEAD }

const (
	wrappedVersion = 1
	// wrappedFor is the associated data: it separates this use of the key from others.
	wrappedFor = "floeberg data key\x00\x01"
)

func newLocalKeyWrapper(key []byte) (localKeyWrapper, error) {
	aead, err := chacha20poly1305.NewX(key)
	return localKeyWrapper{aead}, err
}

func (k localKeyWrapper) encrypt(_ context.Context, plain []byte) ([]byte, error) {
	out := make([]byte, 1+chacha20poly1305.NonceSizeX, 1+chacha20poly1305.NonceSizeX+len(plain)+chacha20poly1305.Overhead)
	out[0] = wrappedVersion
	_, _ = rand.Read(out[1:]) // never fails
	return k.key.Seal(out, out[1:], plain, []byte(wrappedFor)), nil
}

func (k localKeyWrapper) decrypt(_ context.Context, wrapped []byte) ([]byte, error) {
	if len(wrapped) < 1+chacha20poly1305.NonceSizeX || wrapped[0] != wrappedVersion {
		return nil, errors.New("unknown format of a wrapped data key")
	}
	nonce, sealed := wrapped[1:1+chacha20poly1305.NonceSizeX], wrapped[1+chacha20poly1305.NonceSizeX:]
	plain, err := k.key.Open(nil, nonce, sealed, []byte(wrappedFor))
	if err != nil {
		return nil, errors.New("the data key was wrapped by another key, or is damaged")
	}
	return plain, nil
}
