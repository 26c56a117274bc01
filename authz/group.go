package authz

// The built-in groups. Policies define their rights.
const (
	GroupAdmin   = "admin"
	GroupWriter  = "writer"
	GroupReader  = "reader"
	GroupAuditor = "auditor"
)
