package config

// Trino configures authorization for the users of a shared Trino cluster.
type Trino struct {
	// AccessControl makes the node serve Trino's access control requests, and protect the owners of views.
	AccessControl bool
	// Issuer is the identity provider whose subjects are the names of Trino's users, or "".
	Issuer string
	// GroupsMap maps Trino's groups and users to groups of the catalog.
	GroupsMap map[string][]string
}

func trinoSettings() []Setting {
	return []Setting{
		{
			Name: "trino-access-control", Cluster: true, Default: "off", Usage: "check the permissions of Trino's users, as its OPA endpoint; only principals with DecideForUsers can then write views that run as their owner", Switch: true, Shared: true,
			parse: parseBool(func(c *Config) *bool { return &c.Trino.AccessControl }),
		},
		{
			Name: "trino-issuer", Cluster: true, Note: "principals are trino:NAME", Usage: "an --oidc-issuer whose verified names or subjects are the names of Trino's users, so that both have the same grants; --oidc-groups-map then applies to them too", Shared: true,
			parse: parseText(func(c *Config) *string { return &c.Trino.Issuer }, oneWord),
		},
		{
			Name: "trino-groups-map", Cluster: true, Usage: "maps Trino's groups or principals to groups of the catalog, such as lake-admins=admin,trino:superset=trusted-engine. Trino's users get built-in groups only through a map", List: true, Quoted: true, Shared: true,
			parse: parseGroups(func(c *Config) *map[string][]string { return &c.Trino.GroupsMap }, "lake-admins=admin,analysts=reader"),
		},
	}
}
