package management

import (
	"cmp"
)

// ChangeGrant is a request to give or to revoke a grant.
type ChangeGrant struct {
	Level  string   `json:"level" schema:"enum: [read, write, own]"`
	Holder string   `json:"holder" schema:"example: 'group:analysts'" doc:"group:NAME, key:NAME or user:NAME. A key or a user can also be named by its id."`
	Path   []string `json:"path,omitempty" doc:"The levels of the name of a namespace, table or view. Default the whole warehouse."`
	Kind   string   `json:"kind,omitempty" schema:"enum: ['', namespace, table, view]" doc:"Needed if a namespace and a table or view have this name."`
}

// GrantChange is a grant that was given or revoked.
type GrantChange struct {
	Level     string      `json:"level"`
	Holder    GrantHolder `json:"holder"`
	On        GrantPlace  `json:"on"`
	Unchanged bool        `json:"unchanged" doc:"The holder had the grant before."`
	Warnings  []string    `json:"warnings"`
}

// GrantHolder is a group, an API key or a user.
type GrantHolder struct {
	Kind    string `json:"kind" schema:"enum: [group, key, user]"`
	ID      string `json:"id" doc:"The name of a group, the id of a principal, or name:ISSUER#NAME for whoever has that verified name."`
	KeyName string `json:"key_name,omitempty"`
	Name    string `json:"name,omitempty" doc:"The verified name of a user. Missing if the cluster has several identity providers."`
}

// String returns the holder as people write it.
func (h GrantHolder) String() string { return h.Kind + ":" + cmp.Or(h.KeyName, h.Name, h.ID) }

// GrantPlace is the name that a grant is on.
type GrantPlace struct {
	Kind      string   `json:"kind" schema:"enum: [warehouse, namespace, table, view]" doc:"A grant on a table or view applies to both kinds."`
	Warehouse string   `json:"warehouse"`
	Path      []string `json:"path"`
}
