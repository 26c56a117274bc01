package warehouse

import (
	"maps"
	"slices"
	"strings"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/base/usertext"
)

// Delegation is a way in which clients get access to the files of tables.
type Delegation string

// The delegation modes.
const (
	// DelegateCredentials gives clients temporary credentials for a table's files.
	DelegateCredentials Delegation = "vended-credentials"
	// DelegateSigning signs each request of a client.
	DelegateSigning Delegation = "remote-signing"
	// DelegateNothing gives clients no access, so they need their own credentials.
	DelegateNothing Delegation = "none"
)

// Clients has the settings for the clients of a warehouse.
type Clients struct {
	// Delegation is the mode for clients that don't request a particular one. Default: DelegateCredentials.
	Delegation Delegation
	// ShareCredentials gives clients the credentials that the nodes use for the store, if the store can't vend credentials. Clients
	// then have the same access to the store as the nodes.
	ShareCredentials bool
	// Defaults and Overrides are settings for clients. Overrides replace both the clients' own settings and the settings that the
	// catalog derives from the store. An empty override removes a derived setting.
	Defaults, Overrides map[string]string
	// ServerPlanning asks clients to have the nodes plan their scans.
	ServerPlanning bool
}

// Limits for a warehouse's client settings. They are needed because each response includes these settings.
const (
	maxClientSettings     = 64
	maxClientSettingBytes = 4096
)

// record checks the settings and returns them as they are stored.
func (c *Clients) record() (*state.WarehouseClients, error) {
	switch c.Delegation {
	case "", DelegateCredentials, DelegateSigning, DelegateNothing:
	default:
		return nil, invalid("delegation must be %s, %s or %s, not %q", DelegateCredentials, DelegateSigning, DelegateNothing, c.Delegation)
	}
	for field, settings := range map[string]map[string]string{"client_defaults": c.Defaults, "client_overrides": c.Overrides} {
		if len(settings) > maxClientSettings {
			return nil, invalid("%s has more than %d settings", field, maxClientSettings)
		}
		for _, key := range slices.Sorted(maps.Keys(settings)) {
			switch {
			case key == "":
				return nil, invalid("%s has a setting without a name", field)
			case len(key)+len(settings[key]) > maxClientSettingBytes:
				return nil, invalid("%s: a setting has more than %d bytes", field, maxClientSettingBytes)
			case usertext.NamesSecret(key):
				return nil, invalid("%s: %s is a secret, and every client would get it: use delegation or share_credentials", field, key)
			}
		}
	}
	out := &state.WarehouseClients{
		Delegation: string(c.Delegation), ShareCredentials: c.ShareCredentials, Defaults: c.Defaults, Overrides: c.Overrides,
		ServerPlanning: c.ServerPlanning,
	}
	if c.Delegation == "" && !c.ShareCredentials && !c.ServerPlanning && len(c.Defaults)+len(c.Overrides) == 0 {
		return nil, nil
	}
	return out, nil
}

func clientsOf(rec *state.WarehouseClients) Clients {
	return Clients{
		Delegation: Delegation(rec.GetDelegation()), ShareCredentials: rec.GetShareCredentials(),
		Defaults: rec.GetDefaults(), Overrides: rec.GetOverrides(), ServerPlanning: rec.GetServerPlanning(),
	}
}

// override applies Overrides to the client settings that are derived from the store. An empty override deletes the
// setting. Overrides for other keys are sent to clients with the warehouse's configuration.
func (c *Clients) override(ofStore map[string]string) {
	// If the warehouse has its own encryption settings for clients, drop the derived encryption settings. Otherwise a client would
	// encrypt with the nodes' key: derived settings are sent with each table, and clients prefer them to the warehouse's settings.
	if own := slices.AppendSeq(slices.Collect(maps.Keys(c.Defaults)), maps.Keys(c.Overrides)); slices.ContainsFunc(own, isEncryption) {
		maps.DeleteFunc(ofStore, func(key, _ string) bool { return isEncryption(key) })
	}
	for key := range ofStore {
		switch value, ok := c.Overrides[key]; {
		case ok && value == "":
			delete(ofStore, key)
		case ok:
			ofStore[key] = value
		}
	}
}

// isEncryption reports whether a client's setting is about server-side encryption.
func isEncryption(key string) bool {
	return strings.HasPrefix(key, "s3.sse") || key == "s3.server-side-encryption"
}
