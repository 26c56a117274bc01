package management

import "time"

// Caller is the principal of a request, with the actions that it may do.
type Caller struct {
	ID             string     `json:"id" doc:"The id by which policies name the caller."`
	Name           string     `json:"name"`
	Tenant         string     `json:"tenant,omitempty" doc:"Missing if the caller has none."`
	Groups         []string   `json:"groups"`
	Authentication string     `json:"authentication" schema:"enum: [none, key, token, oidc, certificate]"`
	KeyExpiresAt   *time.Time `json:"key_expires_at,omitempty" doc:"The expiry of the caller's API key. Missing if it has none."`
	Holder         string     `json:"holder" doc:"The caller as the holder of a grant: key:NAME, user:NAME or user:ID."`
	Warehouses     []string   `json:"warehouses,omitzero" doc:"The warehouses that the caller may connect to, sorted by name. Missing without the parameter warehouses."`
	Warehouse      string     `json:"warehouse,omitempty" doc:"Missing if it does not exist or the caller may not see it."`
	OnCluster      []string   `json:"on_cluster" doc:"The allowed actions on the cluster and its policies."`
	OnWarehouse    []string   `json:"on_warehouse" doc:"The allowed actions on the warehouse and its policies."`
	OnLevels       [][]string `json:"on_levels" doc:"For each level of the parameter name, the allowed actions on the namespace, table or view there. LoadTable is missing if policies hide rows or columns of the table."`
}

// IdempotencyKey is the outcome of the caller's request with an Idempotency-Key.
type IdempotencyKey struct {
	Applied bool `json:"applied" doc:"True if a retry would get a success. False for an unknown or expired key, and if the response had a secret."`
}
