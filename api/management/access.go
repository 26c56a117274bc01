package management

// AccessList is one page of the list of holders that have permissions on a name.
type AccessList struct {
	Holders       []HolderAccess `json:"holders"`
	AllGrants     bool           `json:"all_grants" doc:"The caller has the permission ShowGrants. Otherwise only its own grants and those of its groups count."`
	WithKeys      bool           `json:"with_keys" doc:"The caller has the permission ListKeys. Otherwise the groups of keys don't count."`
	WithPolicies  bool           `json:"with_policies" doc:"The caller has ShowGrants on the name, or ShowPolicies on the warehouse. Otherwise policies don't count."`
	Everyone      *CommonAccess  `json:"everyone,omitempty" doc:"The access of a principal without groups and grants, if it has any."`
	Permits       []PolicyRef    `json:"permits,omitempty" doc:"All policies that can let some principal read, also by its tenant, its attributes or the context."`
	Note          string         `json:"note,omitempty" doc:"A condition of access that the list ignores, such as the source of a clone."`
	NextPageToken string         `json:"next_page_token,omitempty" doc:"Token of the next page. Missing on the last page."`
}

// CommonAccess is the access that policies give to every principal.
type CommonAccess struct {
	Level      string      `json:"level" schema:"enum: [read, write, own]"`
	Restricted bool        `json:"restricted"`
	Rules      []string    `json:"rules,omitempty"`
	Policies   []PolicyRef `json:"policies"`
}

// HolderAccess is a holder's access level, with the grants, groups and policies that it comes from.
type HolderAccess struct {
	Holder     GrantHolder `json:"holder"`
	Level      string      `json:"level" schema:"enum: ['', read, write, own]" doc:"The highest level of which an action is allowed. Empty if no grant of the holder has an effect."`
	Denied     []string    `json:"denied" doc:"The tested actions of that level and those below it that are not allowed."`
	Restricted bool        `json:"restricted" doc:"Policies hide rows or columns."`
	Rules      []string    `json:"rules,omitempty" doc:"The masks and filters that reach the holder. Each applies only to tables and views with its column."`
	Ended      bool        `json:"ended" doc:"The holder is an API key that is no longer valid."`
	Grants     []Grant     `json:"grants" doc:"The holder's own grants on the name and above it."`
	Groups     []string    `json:"groups" doc:"The groups of a key that have permissions or grants here."`
	Policies   []PolicyRef `json:"policies" doc:"The policies that permit, and those that forbid a part of the level or of a grant."`
}
