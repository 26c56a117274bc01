package config

import (
	"encoding/base64"

	"github.com/floeberg/floeberg/cluster/gossip"
)

// Effective returns the settings that differ from their defaults, keyed by WireName and including secrets. It reads the gossip
// key from the keyring, because a key rotation updates only the keyring and not the setting.
func (c *Config) Effective() (map[string]string, error) {
	out := make(map[string]string)
	for _, s := range Settings() {
		if value := c.values[s.Name]; value != "" && value != s.Default {
			out[s.WireName()] = value
		}
	}
	key, err := gossip.PrimaryKey(c.KeyringFile())
	if key != nil {
		out["gossip-key"] = base64.StdEncoding.EncodeToString(key)
	}
	return out, err
}
