package backup

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"strings"

	"filippo.io/age"

	"github.com/floeberg/floeberg/internal/base/usertext"
)

// Keys encrypt and decrypt the objects in the store. A nil *Keys does not encrypt.
type Keys struct {
	recipients []age.Recipient
	names      []string // of the recipients
	identities []age.Identity
}

// ReadKeys reads a key file as written by age-keygen and "floeberg backup keygen": secret keys (AGE-SECRET-KEY-…) and recipients
// (age1…), one per line. Snapshots are encrypted for all keys in the file. If the file has only recipients, which are public keys,
// a node can write snapshots but not read them.
func ReadKeys(file string) (*Keys, error) {
	data, err := usertext.ReadFile(file)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrKey, err)
	}
	k, err := parseKeys(data)
	if err != nil {
		return nil, fmt.Errorf("%w: %s: %w", ErrKey, file, err)
	}
	return k, nil
}

// parseKeys parses a key file. Its errors never quote a line, because an invalid line may contain most of a secret key.
func parseKeys(data []byte) (*Keys, error) {
	k := &Keys{}
	lines := bufio.NewScanner(bytes.NewReader(data))
	for n := 1; lines.Scan(); n++ {
		line := strings.TrimSpace(lines.Text())
		if line == "" || strings.HasPrefix(line, "#") {
			continue
		}
		if err := usertext.Lookalike(line); err != nil {
			return nil, fmt.Errorf("line %d %w", n, err)
		}
		if err := k.add(line); err != nil {
			return nil, fmt.Errorf("line %d is not an age key: expected AGE-SECRET-KEY-1… or age1…", n)
		}
	}
	if err := lines.Err(); err != nil {
		return nil, err
	}
	if len(k.recipients) == 0 {
		return nil, errors.New("the file has no key")
	}
	// age can't combine some kinds of recipients. Try an encryption now, so that such an error appears here and not at the first snapshot.
	if _, err := age.Encrypt(io.Discard, k.recipients...); err != nil {
		return nil, errors.New("its keys can't be combined, because they differ in strength")
	}
	return k, nil
}

func (k *Keys) add(line string) error {
	if !strings.HasPrefix(line, "AGE-SECRET-KEY-") {
		found, err := age.ParseRecipients(strings.NewReader(line)) //nolint:staticcheck // the X25519 recipients of existing key files must keep working
		if err != nil {
			return err
		}
		return k.recipient(found[0])
	}
	found, err := age.ParseIdentities(strings.NewReader(line))
	if err != nil {
		return err
	}
	k.identities = append(k.identities, found...)
	switch identity := found[0].(type) {
	case *age.X25519Identity:
		return k.recipient(identity.Recipient())
	case *age.HybridIdentity:
		return k.recipient(identity.Recipient())
	}
	return ErrKey
}

func (k *Keys) recipient(r age.Recipient) error {
	named, ok := r.(fmt.Stringer)
	if !ok {
		return ErrKey
	}
	k.recipients, k.names = append(k.recipients, r), append(k.names, named.String())
	return nil
}

// Recipients returns the public names of the keys.
func (k *Keys) Recipients() []string {
	if k == nil {
		return nil
	}
	return k.names
}

// CanDecrypt reports whether there is a secret key.
func (k *Keys) CanDecrypt() bool { return k != nil && len(k.identities) > 0 }

// Encrypt returns a writer that encrypts to w. The caller must close the writer, or the output can't be decrypted. Closing it leaves w open.
func (k *Keys) Encrypt(w io.Writer) (io.WriteCloser, error) {
	out, err := age.Encrypt(w, k.recipients...)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrKey, err)
	}
	return out, nil
}

// Decrypt returns a reader that decrypts r with one of the keys.
func (k *Keys) Decrypt(r io.Reader) (io.Reader, error) {
	if !k.CanDecrypt() {
		return nil, fmt.Errorf("%w: it is encrypted and there is no private key for it: set --backup-key", ErrKey)
	}
	in, err := age.Decrypt(r, k.identities...)
	var other *age.NoIdentityMatchError
	switch {
	case errors.As(err, &other):
		return nil, fmt.Errorf("%w: it is encrypted for other keys", ErrKey)
	case err != nil:
		return nil, err
	}
	return in, nil
}

// NewKey generates a key. It returns the content of a key file and the recipient.
func NewKey() (file, recipient string, err error) {
	identity, err := age.GenerateX25519Identity() //nolint:staticcheck // a rotation adds the key to existing X25519 keys, which a post-quantum key can't be combined with
	if err != nil {
		return "", "", fmt.Errorf("%w: %w", ErrKey, err)
	}
	recipient = identity.Recipient().String()
	return fmt.Sprintf("# public key: %s\n%s\n", recipient, identity), recipient, nil
}
