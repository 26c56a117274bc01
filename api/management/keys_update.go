package management

// UpdateKey is a request to change the groups of a key.
type UpdateKey struct {
	Groups       []string `json:"groups,omitzero" schema:"items: {maxLength: 128, minLength: 1}, maxItems: 32" doc:"Replaces the groups; an empty list removes all. It excludes add_groups and remove_groups."`
	AddGroups    []string `json:"add_groups,omitempty" schema:"items: {maxLength: 128, minLength: 1}, maxItems: 32"`
	RemoveGroups []string `json:"remove_groups,omitempty" schema:"items: {maxLength: 128, minLength: 1}, maxItems: 32"`
	Force        bool     `json:"force,omitempty" doc:"Accept names of groups that look misspelled, and that no admin has a key afterwards."`
}

// UpdatedKey is a key after a change of its groups.
type UpdatedKey struct {
	Key
	Warnings []string `json:"warnings,omitempty" doc:"Warnings for the person who changes the key."`
}
