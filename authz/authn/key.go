package authn

import (
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"errors"
	"fmt"
	"strings"
)

// KeyPrefix starts every generated key, so that scanners for leaked secrets recognize the key.
const KeyPrefix = "fb_"

// Length limits for API keys, which operators may choose themselves at bootstrap. The minimum makes a key hard to guess. The
// maximum bounds the time to hash it.
const (
	MinKeyBytes = 16
	MaxKeyBytes = 512
)

// ErrBadKey is returned when text can't be used as an API key.
var ErrBadKey = errors.New("authn: invalid API key")

const mintedBytes = 32

// MintKey generates an API key from 256 random bits.
func MintKey() string {
	var secret [mintedBytes]byte
	_, _ = rand.Read(secret[:]) // never fails
	return KeyPrefix + base64.RawURLEncoding.EncodeToString(secret[:])
}

// LooksMinted reports whether a key has the form of the keys that MintKey generates. All releases generate keys of the same form.
func LooksMinted(key string) bool {
	return strings.HasPrefix(key, KeyPrefix) && len(key) == len(KeyPrefix)+base64.RawURLEncoding.EncodedLen(mintedBytes)
}

// CheckKey returns an error if text can't be used as an API key. A key must fit into a header
// unchanged: visible ASCII without spaces.
func CheckKey(key string) error {
	if len(key) < MinKeyBytes || len(key) > MaxKeyBytes {
		return fmt.Errorf("%w: %d characters, must be %d to %d", ErrBadKey, len(key), MinKeyBytes, MaxKeyBytes)
	}
	if IsToken(key) {
		return fmt.Errorf("%w: it has the form of a signed token", ErrBadKey)
	}
	for i := 0; i < len(key); i++ {
		if key[i] <= ' ' || key[i] > '~' {
			return fmt.Errorf("%w: character %d is not visible ASCII", ErrBadKey, i+1)
		}
	}
	return nil
}

// HashKey returns the hash under which a key is stored. A plain hash is enough, because keys are long and random. A slow hash
// would let an attacker keep the node busy by sending wrong keys.
func HashKey(key string) []byte {
	sum := sha256.Sum256([]byte(key))
	return sum[:]
}

// KeyID returns the public id of a key. It depends on nothing but the key.
func KeyID(key string) string {
	h := sha256.New()
	h.Write([]byte("floeberg key id\x00"))
	h.Write(HashKey(key))
	return keyIDPrefix + hex.EncodeToString(h.Sum(nil)[:keyIDBytes])
}

const keyIDPrefix, keyIDBytes = "key-", 8

// IsKeyID reports whether text has the form of a key's id.
func IsKeyID(text string) bool {
	digits, ok := strings.CutPrefix(text, keyIDPrefix)
	raw, err := hex.DecodeString(digits)
	return ok && err == nil && len(raw) == keyIDBytes
}

// IsID reports whether text has the form of a key id or a principal id. Such a text is never looked up as the name of a key. Otherwise the
// creator of a key could pose as another principal, by using that principal's id as the key's name.
func IsID(text string) bool {
	source, _, found := strings.Cut(text, ":")
	return IsKeyID(text) || text == AnonymousID || found && (source == "oidc" || source == "cert" || source == "trino")
}
