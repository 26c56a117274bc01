package management

import (
	"time"

	"github.com/floeberg/floeberg/ops/audit"
)

// TryPolicies is a request to test a policy text against recent authorization decisions.
type TryPolicies struct {
	Text string `json:"text"`
	Last int    `json:"last,omitempty" nullable:"true" schema:"maximum: 10000, minimum: 0" doc:"Number of recent decisions to test. Default 1000."`
}

// PolicyTrial shows how a policy text would have changed recent authorization decisions.
type PolicyTrial struct {
	Decisions  int                 `json:"decisions" doc:"Number of tested decisions."`
	Since      *time.Time          `json:"since" doc:"Time of the oldest tested decision."`
	Changed    []ChangedDecision   `json:"changed" doc:"The decisions that would change, the newest first."`
	More       int                 `json:"more" doc:"Number of further decisions that would change."`
	Incomplete int                 `json:"incomplete" doc:"Number of skipped decisions, because the audit log has shortened their circumstances."`
	Missing    []audit.MissingNode `json:"missing" doc:"Nodes whose records are missing."`
}

// ChangedDecision is a past request that the tested policy text would decide differently.
type ChangedDecision struct {
	Time          time.Time       `json:"time"`
	RequestID     string          `json:"request_id"`
	Principal     string          `json:"principal"`
	PrincipalName string          `json:"principal_name"`
	Action        string          `json:"action"`
	Resource      *audit.Resource `json:"resource"`
	Allowed       bool            `json:"allowed" doc:"The new decision. The current one is the opposite."`
	Policies      []PolicyRef     `json:"policies" doc:"The policies that would decide. Empty if none permits the request."`
	Now           []PolicyRef     `json:"now" doc:"The policies that decide now."`
}
