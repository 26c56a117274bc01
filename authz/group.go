package authz

// The built-in groups. Policies define their permissions.
const (
	GroupAdmin   = "admin"
	GroupWriter  = "writer"
	GroupReader  = "reader"
	GroupAuditor = "auditor"
	// GroupTrustedEngine is for engines that are trusted to report on which user's behalf they act.
	GroupTrustedEngine = "trusted-engine"
)

// BuiltInGroups are the groups that every cluster has.
var BuiltInGroups = []string{GroupAdmin, GroupWriter, GroupReader, GroupAuditor, GroupTrustedEngine}
