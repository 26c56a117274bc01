package management

import (
	"time"
)

// PolicyVersion is a version of a policy set.
type PolicyVersion struct {
	Warehouse    *string    `json:"warehouse" doc:"Null for the cluster's policies."`
	Version      uint64     `json:"version"`
	Text         *string    `json:"text,omitempty" doc:"The policies, in Cedar. Missing in lists."`
	SHA256       string     `json:"sha256" doc:"Checksum of the text."`
	InForce      bool       `json:"in_force"`
	CreatedAt    *time.Time `json:"created_at" doc:"Null for version 0, the initial one."`
	Author       *string    `json:"author" doc:"The id of the author."`
	AuthorName   *string    `json:"author_name"`
	Comment      string     `json:"comment"`
	RolledBackTo *uint64    `json:"rolled_back_to" doc:"The earlier version that this one restored."`
	Forced       bool       `json:"forced" doc:"The change was forced."`
}

// PolicySets is a page of policy sets, each with its active version.
type PolicySets struct {
	Sets          []PolicyVersion `json:"sets"`
	NextPageToken string          `json:"next_page_token,omitempty" doc:"Token of the next page. Missing on the last page."`
}

// PolicyHistory is a page of a set's versions, newest first.
type PolicyHistory struct {
	Versions      []PolicyVersion `json:"versions"`
	NextPageToken string          `json:"next_page_token,omitempty" doc:"Token of the next page. Missing on the last page."`
}

// PutPolicies is a request to activate a new version of a policy set.
type PutPolicies struct {
	Text string `json:"text" doc:"The policies, in Cedar; at most 4 MiB."`
	PolicyTerms
}

// RollbackPolicies is a request to activate the text of an earlier version.
type RollbackPolicies struct {
	Version *uint64 `json:"version" nullable:"false"`
	PolicyTerms
}

// PolicyTerms holds the precondition and the options of a policy change.
type PolicyTerms struct {
	ExpectedVersion *uint64 `json:"expected_version,omitempty" doc:"This version must be active before the change. Null accepts any."`
	Comment         string  `json:"comment,omitempty" schema:"maxLength: 1024"`
	// Force applies the change even if the caller would lose the permission to undo the change.
	Force bool `json:"force,omitempty"`
}

// ValidatePolicies is a request to validate a policy text.
type ValidatePolicies struct {
	Text string `json:"text"`
}

// PolicyVerdict is the result of validating a policy text.
type PolicyVerdict struct {
	Valid    bool            `json:"valid"`
	Policies int             `json:"policies" doc:"Number of policies. 0 if the text is invalid."`
	Problems []PolicyProblem `json:"problems"`
	More     int             `json:"more" doc:"Number of further problems."`
	PolicyWarnings
}

// PolicyChange is the result of a policy change: the version that is now active, and the warnings about its text.
type PolicyChange struct {
	PolicyVersion
	PolicyWarnings
}

// PolicyWarnings list the likely errors in a policy text that is valid.
type PolicyWarnings struct {
	Warnings  []PolicyProblem `json:"warnings" doc:"Likely mistakes of a valid text: ids that match nothing that the caller may see, permits whose holders can't connect or find the resource, and forbids that leave out the tables of a namespace. At most 100."`
	Unchecked int             `json:"unchecked" doc:"Number of ids that the caller may not look up, or that are too many."`
}

// PolicyProblem is an error or a warning about a policy text.
type PolicyProblem struct {
	Policy  *string `json:"policy" doc:"Null if the problem concerns the whole text."`
	Line    *int    `json:"line"`
	Column  *int    `json:"column"`
	Message string  `json:"message"`
}

// PolicyDiff is the difference between two versions of a set.
type PolicyDiff struct {
	From uint64 `json:"from"`
	To   uint64 `json:"to"`
	Diff string `json:"diff" doc:"In the format of 'diff -u'. Empty if the versions are equal."`
}
