package secret

import (
	"crypto/cipher"
	"crypto/rand"
	"encoding/hex"
	"fmt"

	"golang.org/x/crypto/chacha20poly1305"

	"github.com/floeberg/floeberg/fsm/state"
)

// An encrypted secret consists of a version, the data key's id, a random nonce, and the ciphertext with its authentication tag. The
// cipher is XChaCha20-Poly1305, whose nonces are long enough to be chosen at random. The tag also covers the version, the key's id
// and the secret's purpose. Logs and backups of any age contain these bytes, so a new format needs a new version.
const (
	sealedVersion = 1
	headerBytes   = 1 + state.DataKeyIDBytes
	sealedBytes   = headerBytes + chacha20poly1305.NonceSizeX + chacha20poly1305.Overhead // of nothing
)

// sealedFor is the prefix of the associated data. It separates this use of the key from other uses.
const sealedFor = "floeberg sealed secret\x00"

// keyID names a data key.
type keyID [state.DataKeyIDBytes]byte

func (id keyID) String() string { return hex.EncodeToString(id[:]) }

// readID parses a data key's id.
func readID(raw []byte) (id keyID, err error) {
	if len(raw) != len(id) {
		return id, fmt.Errorf("%w: a data key's id has %d bytes, want %d", ErrDamaged, len(raw), len(id))
	}
	return keyID(raw), nil
}

// sealedBy returns the id of the data key that encrypted a secret.
func sealedBy(sealed []byte) (keyID, error) {
	switch {
	case len(sealed) == 0:
		return keyID{}, fmt.Errorf("%w: it is empty", ErrDamaged)
	case sealed[0] != sealedVersion:
		return keyID{}, fmt.Errorf("%w: unknown version %d; a newer version may have written it", ErrDamaged, sealed[0])
	case len(sealed) < sealedBytes:
		return keyID{}, fmt.Errorf("%w: it is truncated to %d bytes", ErrDamaged, len(sealed))
	}
	return keyID(sealed[1:headerBytes]), nil
}

// sealWith encrypts a secret with a data key.
func sealWith(id keyID, key cipher.AEAD, purpose string, plain []byte) []byte {
	out := make([]byte, headerBytes+chacha20poly1305.NonceSizeX, sealedBytes+len(plain))
	out[0] = sealedVersion
	copy(out[1:], id[:])
	nonce := out[headerBytes:]
	// Read never returns an error.
	_, _ = rand.Read(nonce)
	return key.Seal(out, nonce, plain, associatedData(out[:headerBytes], purpose))
}

// openWith decrypts a secret. The parameter key must be the data key that encrypted the secret; sealedBy returns that key's id.
func openWith(key cipher.AEAD, purpose string, sealed []byte) ([]byte, error) {
	nonce := sealed[headerBytes : headerBytes+chacha20poly1305.NonceSizeX]
	plain, err := key.Open(nil, nonce, sealed[headerBytes+len(nonce):], associatedData(sealed[:headerBytes], purpose))
	if err != nil {
		return nil, fmt.Errorf("%w: it was not encrypted for %s, or was changed since", ErrDamaged, purpose)
	}
	return plain, nil
}

// associatedData returns the data that the tag covers in addition to the secret.
func associatedData(header []byte, purpose string) []byte {
	out := make([]byte, 0, len(sealedFor)+len(header)+len(purpose))
	out = append(out, sealedFor...)
	out = append(out, header...)
	return append(out, purpose...)
}
