// Package join admits machines to a cluster. An admin creates a token, and a new machine exchanges it for the cluster's
// bundle. The token pins the cluster's CA, so each side authenticates the other before it sends a secret.
package join

import (
	"crypto/sha256"
	"encoding/base32"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"hash/crc32"
	"slices"
	"strings"
	"unicode"
)

const (
	tokenPrefix = "fbjoin1"
	secretBytes = 20
	idBytes     = 6
)

// encoding has only letters and digits, so that a double click selects a whole token.
var encoding = base32.NewEncoding("abcdefghijklmnopqrstuvwxyz234567").WithPadding(base32.NoPadding)

// Token lets machines join a cluster until it expires.
type Token struct {
	// Addresses are the HTTP listeners of the members, HOST:PORT.
	Addresses []string
	// CA is the SHA-256 of the certificates of the cluster's CA.
	CA     [sha256.Size]byte
	Secret [secretBytes]byte
}

// ID names the token in lists and in the audit log. It is not secret.
func (t Token) ID() string {
	id, _ := hashSecret(t.Secret[:])
	return id
}

// String omits the secret, so that no log gets it by accident.
func (t Token) String() string { return "join token " + t.ID() }

func hashSecret(secret []byte) (id string, hash []byte) {
	sum := sha256.Sum256(secret)
	return hex.EncodeToString(sum[:idBytes]), sum[:]
}

// Text returns the token for "floeberg join". It ends with a checksum, which detects copying errors.
func (t Token) Text() string {
	raw := slices.Concat(t.CA[:], t.Secret[:], []byte(strings.Join(t.Addresses, ",")))
	return tokenPrefix + encoding.EncodeToString(binary.BigEndian.AppendUint32(raw, crc32.ChecksumIEEE(raw)))
}

// Parse reads a token as people paste it: with blanks, line breaks and quotes, or with the command before it. Its errors
// don't quote the text.
func Parse(text string) (Token, error) {
	text = strings.Map(func(r rune) rune {
		if unicode.IsLetter(r) || unicode.IsDigit(r) {
			return unicode.ToLower(r)
		}
		return -1
	}, text)
	_, body, ok := strings.Cut(text, tokenPrefix)
	if !ok {
		return Token{}, errors.New(`expected a join token, which begins with ` + tokenPrefix + `: create one with "floeberg cluster token"`)
	}
	var t Token
	const fixed = sha256.Size + secretBytes
	if raw, err := encoding.DecodeString(body); err == nil && len(raw) > fixed+crc32.Size {
		copy(t.CA[:], raw)
		copy(t.Secret[:], raw[sha256.Size:])
		t.Addresses = strings.Split(string(raw[fixed:len(raw)-crc32.Size]), ",")
	}
	if t.Addresses == nil || t.Text() != tokenPrefix+body {
		return Token{}, errors.New(`the join token is incomplete or altered: copy all of it again, or create a new one with "floeberg cluster token"`)
	}
	return t, nil
}
