package config

import (
	"encoding/json"
	"maps"
	"os"
	"path/filepath"

	"github.com/floeberg/floeberg/internal/secret"
)

// incompleteID is the ID of the unencrypted part of a node's local copy. The unencrypted part has no secrets. The ID matches no version in the
// replicated state. So if a node can't decrypt the encrypted part, the node sees its settings as outdated, and reloads them from the state.
const incompleteID = "without-secrets"

// storedCopy is the format of a node's copy of the cluster settings.
type storedCopy struct {
	// ClusterSettings is the unencrypted part. If Encrypted is set, this part lacks the secrets. A node falls back to this part
	// if it can't decrypt Encrypted.
	ClusterSettings
	// Encrypted has the complete ClusterSettings.
	Encrypted []byte `json:"encrypted,omitempty"`
}

// readCopy reads the node's copy of the cluster settings. If the file can't be read, the result is empty.
func readCopy(directory string) (stored storedCopy) {
	data, err := os.ReadFile(filepath.Join(directory, clusterCopy))
	if err != nil || json.Unmarshal(data, &stored) != nil {
		return storedCopy{}
	}
	return stored
}

// decrypt returns the complete settings, or only the plain ones if none of the secret keys fits.
func (s storedCopy) decrypt(keys ...string) ClusterSettings {
	for _, key := range keys {
		var complete ClusterSettings
		plain, err := secret.OpenLocal(key, s.Encrypted)
		if err == nil && json.Unmarshal(plain, &complete) == nil {
			return complete
		}
	}
	return s.ClusterSettings
}

// secretKeys returns the node's secret keys before the other settings are parsed.
func (l *loader) secretKeys() []string {
	var early Config
	for _, s := range l.settings {
		given := l.values[s.Name].value
		if given != "" && (s.Name == "secret-key" || s.Name == "secret-key-previous") {
			_ = s.parse(&early, given) // build reports an invalid key
		}
	}
	return append([]string{early.SecretKey}, early.SecretKeysPrevious...)
}

// plainValues returns the values that need no encryption. This includes secret File settings, because they must exist as
// unencrypted files anyway.
func (s ClusterSettings) plainValues() map[string]string {
	values := maps.Clone(s.Values)
	for _, setting := range Settings() {
		if setting.Secret && !setting.File {
			delete(values, setting.Name)
		}
	}
	// Also omit the settings that Load may refuse if their secret is missing.
	for name, needs := range map[string]string{"s3-access-key-id": "s3-secret-access-key", "azure-endpoint": "azure-account-key"} {
		if s.Values[needs] != "" {
			delete(values, name)
		}
	}
	return values
}

// SaveCluster writes the node's copy of its cluster settings, unless the file is up to date. It encrypts the secrets only if the secret key
// comes from a file or an environment variable, because the next start must decrypt them without a network.
func (c *Config) SaveCluster() error {
	directory := ClusterDirectory(c.DataDir)
	plain := c.cluster.plainValues()
	hasSecrets := len(plain) < len(c.cluster.Values)
	encrypts := hasSecrets && secret.IsLocal(c.SecretKey)

	stored := readCopy(directory)
	saved := stored.decrypt(c.SecretKey)
	isEncrypted := stored.Encrypted != nil
	if isEncrypted == encrypts && saved.ID == c.cluster.ID && maps.Equal(saved.Values, c.cluster.Values) {
		return nil
	}
	if !encrypts {
		return c.cluster.Save(directory)
	}
	complete, err := json.Marshal(c.cluster)
	if err != nil {
		return err
	}
	encrypted, err := secret.SealLocal(c.SecretKey, complete)
	if err != nil {
		return err
	}
	readable := ClusterSettings{ID: incompleteID, Version: c.cluster.Version, Values: plain}
	return storedCopy{ClusterSettings: readable, Encrypted: encrypted}.write(directory)
}
