// The policies of a cluster without its own. They give rights to the built-in groups.
// Other groups have no rights until a policy gives them some.

@id("admin")
permit (principal in Floeberg::Group::"admin", action, resource);

@id("writer")
permit (
	principal in Floeberg::Group::"writer",
	action in [Floeberg::Action::"Read", Floeberg::Action::"Write"],
	resource
);

@id("reader")
permit (
	principal in Floeberg::Group::"reader",
	action in Floeberg::Action::"Read",
	resource
);

@id("auditor")
permit (
	principal in Floeberg::Group::"auditor",
	action in [Floeberg::Action::"Audit", Floeberg::Action::"ListKeys"],
	resource
);

@id("trusted-engine")
permit (
	principal in Floeberg::Group::"trusted-engine",
	action in [Floeberg::Action::"DecideForUsers", Floeberg::Action::"ImpersonateUser"],
	resource
);
