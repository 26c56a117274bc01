// A grant is the policy of its level, for its holder and for all at and below its name.
@id("read")
permit (principal, action in Floeberg::Action::"Read", resource);

@id("write")
permit (principal, action in [Floeberg::Action::"Read", Floeberg::Action::"Write"], resource);

@id("own")
permit (
	principal,
	action in [
		Floeberg::Action::"Read", Floeberg::Action::"Write", Floeberg::Action::"Grant",
		Floeberg::Action::"ManageLabels", Floeberg::Action::"MaintainTable", Floeberg::Action::"ListReports", Floeberg::Action::"LoadDropped"
	],
	resource
);

// Each grant is also this policy, for the warehouse and the namespaces above its name.
@id("way")
permit (
	principal,
	action in [
		Floeberg::Action::"GetConfig", Floeberg::Action::"ListNamespaces", Floeberg::Action::"LoadNamespace",
		Floeberg::Action::"ListTables", Floeberg::Action::"ListViews"
	],
	resource
);
