package gossip

import (
	"bytes"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"slices"
	"strings"
	"sync"

	"github.com/hashicorp/memberlist"

	"github.com/floeberg/floeberg/internal/base/disk"
)

// keyIDBytes is the length of a key's id. It is enough to distinguish the keys of a
// cluster.
const keyIDBytes = 6

// KeyID returns the id of a gossip key, a short hash. The keys themselves are
// never displayed or logged.
func KeyID(key []byte) string {
	sum := sha256.Sum256(key)
	return hex.EncodeToString(sum[:keyIDBytes])
}

// Keyring holds the keys that encrypt this node's gossip. The keys are stored in a file, so that after a restart the node still has
// the same keys as the other nodes. A node without encryption has a nil Keyring, which has no key ids and returns errNotEncrypted
// for every change.
type Keyring struct {
	path string // "" for no file
	ring *memberlist.Keyring

	mu   sync.Mutex
	keys [][]byte // the first one encrypts
}

// openKeyring reads the keyring file. If the file has no keys yet, seed becomes the first key. If there is no seed either,
// openKeyring returns nil, and gossip is not encrypted.
func openKeyring(path string, seed []byte, logger *slog.Logger) (*Keyring, error) {
	keys, err := readKeyring(path)
	if err != nil {
		return nil, err
	}
	saved := len(keys) > 0
	if !saved && len(seed) > 0 {
		keys = [][]byte{seed}
	}
	if len(keys) == 0 {
		return nil, nil
	}
	if len(seed) > 0 && !slices.ContainsFunc(keys, func(k []byte) bool { return bytes.Equal(k, seed) }) {
		logger.Warn("gossip key from the settings ignored: this node has a keyring without it",
			"ignored", KeyID(seed), "used", KeyID(keys[0]), "keyring", path)
	}
	k := &Keyring{path: path, keys: keys}
	if k.ring, err = memberlist.NewKeyring(keys, keys[0]); err != nil {
		return nil, fmt.Errorf("cluster: gossip keys: %w", err)
	}
	if !saved {
		if err := k.write(keys); err != nil {
			return nil, err
		}
	}
	return k, nil
}

func readKeyring(path string) ([][]byte, error) {
	if path == "" {
		return nil, nil
	}
	raw, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	var keys [][]byte
	if err == nil {
		// Don't return the JSON error, because it may quote keys from the file.
		if json.Unmarshal(raw, &keys) != nil || len(keys) == 0 || slices.ContainsFunc(keys, func(k []byte) bool { return memberlist.ValidateKey(k) != nil }) {
			err = errors.New("it is not a list of keys; restore the file, or remove it to begin with the key from the settings")
		}
	}
	if err != nil {
		return nil, fmt.Errorf("cluster: gossip keyring %s: %w", path, err)
	}
	return keys, nil
}

// write replaces the file as a whole.
func (k *Keyring) write(keys [][]byte) error {
	if k.path == "" {
		return nil
	}
	raw, err := json.Marshal(keys)
	if err != nil {
		return err
	}
	if err := disk.Replace(k.path, string(raw)+"\n"); err != nil {
		return fmt.Errorf("cluster: gossip keyring: %w", err)
	}
	return nil
}

// IDs returns the ids of the keys. The first key encrypts.
func (k *Keyring) IDs() []string {
	if k == nil {
		return nil
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	out := make([]string, len(k.keys))
	for i, key := range k.keys {
		out[i] = KeyID(key)
	}
	return out
}

var errNotEncrypted = errors.New("gossip is not encrypted: start every node with a gossip key first")

// Install adds a key to the keyring. The key is used only for decryption until Use is called.
func (k *Keyring) Install(key []byte) error {
	if err := memberlist.ValidateKey(key); err != nil {
		return err
	}
	return k.change(func(keys [][]byte) ([][]byte, error) {
		if slices.ContainsFunc(keys, func(other []byte) bool { return bytes.Equal(other, key) }) {
			return keys, nil
		}
		return append(keys, bytes.Clone(key)), nil
	}, func() error { return k.ring.AddKey(key) })
}

// Use makes an installed key the one that encrypts.
func (k *Keyring) Use(id string) error {
	var key []byte
	return k.change(func(keys [][]byte) ([][]byte, error) {
		i := indexOfKey(keys, id)
		if i < 0 {
			return nil, fmt.Errorf("there is no key %s: install it first", id)
		}
		key = keys[i]
		return slices.Concat([][]byte{key}, keys[:i], keys[i+1:]), nil
	}, func() error { return k.ring.UseKey(key) })
}

// Remove removes a key. It refuses the one that encrypts, and ignores unknown keys.
func (k *Keyring) Remove(id string) error {
	var before [][]byte
	at := -1
	return k.change(func(keys [][]byte) ([][]byte, error) {
		if at = indexOfKey(keys, id); at == 0 {
			return nil, fmt.Errorf("the key %s encrypts: use another one first", id)
		}
		before = keys
		if at < 0 {
			return keys, nil
		}
		return slices.Concat(keys[:at], keys[at+1:]), nil
	}, func() error {
		if at < 0 {
			return nil
		}
		// memberlist's RemoveKey modifies the key list in place, which races with goroutines that decrypt messages. Only removing
		// the last key of the list is safe. So first move the key to the end, by calling UseKey for each key behind it: UseKey
		// builds a new list with its argument at the front.
		for i := len(before) - 1; i > at; i-- {
			if err := k.ring.UseKey(before[i]); err != nil {
				return err
			}
		}
		return errors.Join(k.ring.UseKey(before[0]), k.ring.RemoveKey(before[at]))
	})
}

// change writes the new keys to disk before it applies them, so that every key in use is on disk.
func (k *Keyring) change(next func([][]byte) ([][]byte, error), apply func() error) error {
	if k == nil {
		return errNotEncrypted
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	keys, err := next(slices.Clone(k.keys))
	if err != nil {
		return err
	}
	if err := k.write(keys); err != nil {
		return err
	}
	k.keys = keys
	return apply()
}

func indexOfKey(keys [][]byte, id string) int {
	return slices.IndexFunc(keys, func(key []byte) bool { return KeyID(key) == id })
}

// ParseKey parses a key: base64 of 16, 24 or 32 bytes.
func ParseKey(text string) ([]byte, error) {
	key, err := base64.StdEncoding.DecodeString(text)
	if err != nil || memberlist.ValidateKey(key) != nil {
		return nil, errors.New("expected base64 of 16, 24 or 32 bytes")
	}
	return key, nil
}

// keyMismatch inspects the error of a failed join. If the cause is that this node and the other nodes use different keys, keyMismatch
// describes the difference. Otherwise it returns "". It matches the error's text, because memberlist has no types for these errors. A test
// fails if the texts change.
func keyMismatch(err error) string {
	switch text := err.Error(); {
	case strings.Contains(text, "installed keys could decrypt"):
		return "the other nodes gossip with a key that this node does not have: remove its keyring file, and start it with the --gossip-key that they use"
	case strings.Contains(text, "encryption is not configured"):
		return "the other nodes encrypt gossip and this one does not: start it with the --gossip-key that they use"
	case strings.Contains(text, "remote state is not encrypted"):
		return "this node encrypts gossip and the others do not: start all of them with the same --gossip-key"
	}
	return ""
}

// PrimaryKey reads a keyring file and returns the key that is used for encryption. It returns nil if the file does not exist.
func PrimaryKey(path string) ([]byte, error) {
	keys, err := readKeyring(path)
	if len(keys) == 0 {
		return nil, err
	}
	return keys[0], nil
}
