package management

import (
	"net/http"
)

var policyWarehouse = Parameter{Name: "warehouse", Schema: "minLength: 1", Example: "default", Description: "Use the policies of this warehouse. Default the cluster's."}

// The operations on policies.
var (
	OpGetPolicies = declare[None, PolicyVersion](Declaration{
		ID: "getPolicies", Tag: "policies", Method: http.MethodGet, Path: pathRoot + "/policies", Permission: "ShowPolicies",
		Summary:     "Show a set of policies",
		Description: "Without `warehouse` it is the cluster's set. Version 0 is the initial one.",
		Query: []Parameter{
			policyWarehouse,
			{Name: "version", Schema: "type: integer, minimum: 0", Description: "The number of the version. Default the active one."},
		},
		Returns: "The version.", Errors: map[int]string{404: "notFound"},
	})

	OpPutPolicies = declare[PutPolicies, PolicyChange](Declaration{
		ID: "putPolicies", Tag: "policies", Method: http.MethodPut, Path: pathRoot + "/policies", Permission: "ManagePolicies", Change: "PutPolicies",
		Summary: "Replace the policies",
		Description: "Creates a new version, unless the text is already active. The policies apply on all nodes as soon as the request is\n" +
			"answered. The request fails if the policies are invalid, if another version than the expected one is active, or, without\n" +
			"`force`, if the author could not change the policies again.\n",
		Query:   []Parameter{policyWarehouse},
		Returns: "The new active version.", Errors: map[int]string{404: "notFound", 409: "policiesRefused"},
	})

	OpListPolicySets = declare[None, PolicySets](Declaration{
		ID: "listPolicySets", Tag: "policies", Method: http.MethodGet, Path: pathRoot + "/policies/sets", Permission: "ShowPolicies",
		Summary:     "List the sets of policies",
		Description: "The cluster's set first, then those of warehouses, sorted by name. Without their texts.",
		Query:       []Parameter{pageToken, pageSize},
		Returns:     "The sets, each with its active version.",
	})

	OpListPolicyVersions = declare[None, PolicyHistory](Declaration{
		ID: "listPolicyVersions", Tag: "policies", Method: http.MethodGet, Path: pathRoot + "/policies/history", Permission: "ShowPolicies",
		Summary:     "List the versions of a set",
		Description: "The newest first, without their texts. The last 1,000 versions are kept, up to 32 MiB of text.",
		Query:       []Parameter{policyWarehouse, pageToken, pageSize},
		Returns:     "The versions.", Errors: map[int]string{404: "notFound"},
	})

	OpDiffPolicies = declare[None, PolicyDiff](Declaration{
		ID: "diffPolicies", Tag: "policies", Method: http.MethodGet, Path: pathRoot + "/policies/diff", Permission: "ShowPolicies",
		Summary: "Compare two versions of a set",
		Query: []Parameter{
			policyWarehouse,
			{Name: "from", Required: true, Schema: "type: integer, minimum: 0", Description: "The first version."},
			{Name: "to", Schema: "type: integer, minimum: 0", Description: "The second version. Default the active one."},
		},
		Returns: "The differences.", Errors: map[int]string{404: "notFound"},
	})

	OpValidatePolicies = declare[ValidatePolicies, PolicyVerdict](Declaration{
		ID: "validatePolicies", Tag: "policies", Method: http.MethodPost, Path: pathRoot + "/policies/validate", Permission: "ShowPolicies",
		Summary:     "Check policies without changing anything",
		Description: "With `warehouse` the policies are checked as those of that warehouse.",
		Query:       []Parameter{policyWarehouse},
		Returns:     "The problems that were found.", Errors: map[int]string{404: "notFound"},
	})

	OpRollbackPolicies = declare[RollbackPolicies, PolicyChange](Declaration{
		ID: "rollbackPolicies", Tag: "policies", Method: http.MethodPost, Path: pathRoot + "/policies/rollback", Permission: "ManagePolicies", Change: "RollbackPolicies",
		Summary:     "Restore an earlier version",
		Description: "Creates a new version, under the same conditions as new policies.",
		Query:       []Parameter{policyWarehouse},
		Returns:     "The new active version.", Errors: map[int]string{404: "notFound", 409: "policiesRefused"},
	})

	OpExplainPolicies = declare[ExplainPolicies, PolicyExplanation](Declaration{
		ID: "explainPolicies", Tag: "policies", Method: http.MethodPost, Path: pathRoot + "/policies/explain", Permission: "ShowPolicies",
		Summary: "Explain how the active policies decide a request",
		Description: "The principal and the resource need not exist. With `warehouse` the resource must be in that warehouse, and the permission to\n" +
			"show its policies is required instead of the cluster's. Without `groups` the principal has those of its API key; this\n" +
			"requires the permission to list keys. A caller with ShowGrants on the resource needs neither, and gets only the policies that apply.\n",
		Query:   []Parameter{policyWarehouse},
		Returns: "The decision and the policies that it is based on.", Errors: map[int]string{404: "notFound", 409: "keyRefused"},
	})

	OpTryPolicies = declare[TryPolicies, PolicyTrial](Declaration{
		ID: "tryPolicies", Tag: "policies", Method: http.MethodPost, Path: pathRoot + "/policies/try", Permission: "ShowPolicies",
		Summary: "Show which recent decisions other policies would change",
		Description: "Decides the latest requests in the audit log with the active policies, and again with these policies. Nothing is changed.\n" +
			"The audit log has denials, allowed changes and loads of tables, but no other reads. With `warehouse` both the policies and the requests\n" +
			"are those of that warehouse. The permission to read the audit log is also required.\n",
		Query:   []Parameter{policyWarehouse},
		Returns: "The decisions that would change.", Errors: map[int]string{404: "notFound"},
	})
)
