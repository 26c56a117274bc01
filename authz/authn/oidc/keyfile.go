package oidc

import (
	"encoding/json"
	"errors"
	"hash/crc32"
	"io/fs"
	"maps"
	"os"
	"sync"
	"time"

	"github.com/go-jose/go-jose/v4"

	"github.com/floeberg/floeberg/internal/base/disk"
)

// KeyFile stores the public keys of each issuer's last successful fetch, for a node that restarts during the issuer's outage.
// All Tokens of a process must share one KeyFile. A nil KeyFile stores nothing.
type KeyFile struct {
	path string
	mu   sync.Mutex
}

// NewKeyFile returns the key file at path. The first successful fetch creates the file.
func NewKeyFile(path string) *KeyFile { return &KeyFile{path: path} }

// keyFileContent is the format of the file. The checksum detects damage that leaves the JSON valid.
type keyFileContent struct {
	Checksum uint32          `json:"crc32"`
	Issuers  json.RawMessage `json:"issuers"` // storedKeys by issuer
}

// storedKeys is the result of one fetch.
type storedKeys struct {
	FetchedAt time.Time         `json:"fetched_at"`
	Keys      []jose.JSONWebKey `json:"keys"`
}

// save replaces an issuer's keys with those that were just fetched.
func (f *KeyFile) save(issuer string, keys []jose.JSONWebKey, now func() time.Time, keepFor time.Duration) error {
	if f == nil {
		return nil
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	all := f.read()
	deleteInvalid(all, now(), keepFor)
	all[issuer] = storedKeys{FetchedAt: now().UTC(), Keys: keys}
	return f.write(all)
}

// load returns an issuer's keys, or no keys if the file has no valid ones. It deletes invalid keys from the file. Otherwise keys with
// a time in the future would become valid later.
func (f *KeyFile) load(issuer string, now func() time.Time, keepFor time.Duration) (storedKeys, error) {
	if f == nil {
		return storedKeys{}, nil
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	all := f.read()
	before := len(all)
	deleteInvalid(all, now(), keepFor)
	if len(all) == before {
		return all[issuer], nil
	}
	return all[issuer], f.write(all)
}

// deleteInvalid deletes keys that are too old, and keys of unknown age because their time is in the future.
func deleteInvalid(all map[string]storedKeys, now time.Time, keepFor time.Duration) {
	maps.DeleteFunc(all, func(_ string, stored storedKeys) bool {
		age := now.Sub(stored.FetchedAt)
		return age < 0 || age >= keepFor
	})
}

// read returns the keys by issuer. A missing or damaged file has none.
func (f *KeyFile) read() map[string]storedKeys {
	none := map[string]storedKeys{}
	raw, err := os.ReadFile(f.path)
	if err != nil {
		return none
	}
	var content keyFileContent
	err = json.Unmarshal(raw, &content)
	if err != nil || crc32.ChecksumIEEE(content.Issuers) != content.Checksum {
		return none
	}
	var all map[string]storedKeys
	err = json.Unmarshal(content.Issuers, &all)
	if err != nil || all == nil {
		return none
	}
	return all
}

// write replaces the file. If that fails, it removes the file, which may have keys that an issuer has withdrawn.
func (f *KeyFile) write(all map[string]storedKeys) error {
	err := f.replace(all)
	if err == nil {
		return nil
	}
	removeErr := os.Remove(f.path)
	if errors.Is(removeErr, fs.ErrNotExist) {
		return err
	}
	return errors.Join(err, removeErr, disk.SyncParent(f.path))
}

func (f *KeyFile) replace(all map[string]storedKeys) error {
	issuers, err := json.Marshal(all)
	if err != nil {
		return err
	}
	raw, err := json.Marshal(keyFileContent{Checksum: crc32.ChecksumIEEE(issuers), Issuers: issuers})
	if err != nil {
		return err
	}
	return disk.Replace(f.path, string(raw)+"\n")
}
