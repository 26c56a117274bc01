package management

// The severities of a HealthProblem.
const (
	SeverityInfo     = "info"
	SeverityWarning  = "warning"
	SeverityCritical = "critical"
)

// The codes of a HealthProblem that the CLI treats specially.
const (
	ProblemStoreFails      = "store-fails"
	ProblemUpgradeRequired = "upgrade-required"
)

// HealthProblem is a problem in the status of a cluster.
type HealthProblem struct {
	Code      string `json:"code" doc:"The stable name of this kind of problem, such as no-backups."`
	Severity  string `json:"severity" schema:"enum: [info, warning, critical]" doc:"An intended or temporary state is info, and raises no alert."`
	Node      string `json:"node" doc:"Empty for a problem of the whole cluster."`
	Warehouse string `json:"warehouse,omitempty" doc:"The warehouse of a problem with the code store-fails. Missing otherwise."`
	Summary   string `json:"summary" doc:"The same for all problems with this code."`
	Message   string `json:"message" doc:"The details, for people."`
	Runbook   string `json:"runbook" doc:"The URL of the manual's section with the fix."`
}

// WorstProblem returns the most severe problem that needs an operator, or nil if there is none.
func (s *ClusterStatus) WorstProblem() *HealthProblem {
	if len(s.Problems) == 0 || s.Problems[0].Severity == SeverityInfo {
		return nil
	}
	return &s.Problems[0]
}

// HealthText returns Health for people: a member that replicates well but has a serious problem is "degraded".
func (m *Member) HealthText() string {
	if m.Health == "healthy" && m.DegradedBy != "" {
		return "degraded"
	}
	return m.Health
}
