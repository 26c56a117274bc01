package management

import (
	"time"
)

// NewKey is a key that was just created. Only this response has the secret.
type NewKey struct {
	ID     string   `json:"id"`
	Name   string   `json:"name"`
	Key    string   `json:"key" doc:"The secret. The cluster does not store it."`
	Groups []string `json:"groups"`
	// Tenant is null if the key belongs to no tenant.
	Tenant *string `json:"tenant"`
	// ExpiresAt is null if the key never expires.
	ExpiresAt *time.Time `json:"expires_at"`
	Principal string     `json:"principal,omitempty" doc:"The principal of the key, if that is not the key's id."`
	// Replaces is the old key, if this key was created by a rotation.
	Replaces *Key     `json:"replaces,omitempty"`
	Warnings []string `json:"warnings,omitempty" doc:"Warnings for the person who creates the key."`
}

// Key is an API key without its secret.
type Key struct {
	ID            string     `json:"id"`
	Name          string     `json:"name" doc:"A name for people."`
	Principal     string     `json:"principal" doc:"The principal of the key. A rotation does not change it."`
	Groups        []string   `json:"groups"`
	Tenant        *string    `json:"tenant"`
	Status        string     `json:"status" schema:"enum: [active, rotated, expired, revoked]" doc:"A rotated key is valid until it expires."`
	CreatedAt     time.Time  `json:"created_at"`
	ExpiresAt     *time.Time `json:"expires_at"`
	ExpiresSoon   bool       `json:"expires_soon,omitempty" doc:"The key is due for rotation: less than 30 days and a third of its lifetime are left. Never for a lifetime of up to a day."`
	Renewable     bool       `json:"renewable,omitempty" doc:"The key has expired, and can still be rotated."`
	RevokedAt     *time.Time `json:"revoked_at"`
	LastUsedAt    *time.Time `json:"last_used_at" doc:"Updated at most once an hour, up to a minute after the use."`
	CreatedBy     *string    `json:"created_by" doc:"The principal that created the key, or that rotated the key before it. Null for the first key, for keys without a recorded creator, and if the caller has a tenant and the creator has none."`
	CreatedByName *string    `json:"created_by_name" doc:"The name of that principal."`
	CreatedWith   string     `json:"created_with,omitempty" doc:"The API key that this principal used, if any."`
}

// KeyList is a page of keys.
type KeyList struct {
	Keys          []Key    `json:"keys"`
	Warnings      []string `json:"warnings,omitempty" doc:"Why the keys of one creator may be incomplete."`
	NextPageToken string   `json:"next_page_token,omitempty" doc:"Token of the next page. Missing on the last page."`
}

// CreateKey is a request for a new key.
type CreateKey struct {
	Name             string   `json:"name" schema:"maxLength: 128, minLength: 1"`
	Groups           []string `json:"groups,omitempty" schema:"items: {maxLength: 128, minLength: 1}, maxItems: 32" doc:"Without a group, the key has no permissions until it gets a grant."`
	Tenant           *string  `json:"tenant,omitempty"`
	ExpiresInSeconds *int64   `json:"expires_in_seconds,omitempty" schema:"maximum: 3153600000, minimum: 1" doc:"Lifetime of the key. Null is unlimited."`
	Force            bool     `json:"force,omitempty" doc:"Accept names of groups that look misspelled."`
}

// RotateKey is a request to replace a key.
type RotateKey struct {
	OverlapSeconds   *int64 `json:"overlap_seconds,omitempty" schema:"maximum: 7776000, minimum: 0" doc:"How long the old key stays valid. Null is a day."`
	ExpiresInSeconds *int64 `json:"expires_in_seconds,omitempty" schema:"maximum: 3153600000, minimum: 1" doc:"Lifetime of the new key. Null is that of the old one."`
	Force            bool   `json:"force,omitempty" doc:"Rotate even if this shortens the time for which an admin has a key."`
}
