package operate_test

import (
	"regexp"
	"testing"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/test/helpers/clitest"
)

// threeNodes returns the status of a cluster of three healthy nodes with the given problems.
func threeNodes(problems ...management.HealthProblem) management.ClusterStatus {
	return management.ClusterStatus{
		Leader: new("n1"), FailureTolerance: 1, Problems: append([]management.HealthProblem{}, problems...),
		Members: []management.Member{
			{ID: "n1", Role: "leader", Health: "healthy", DegradedBy: "full"},
			{ID: "n2", Role: "voter", Health: "healthy"},
			{ID: "n3", Role: "voter", Health: "healthy"},
		},
	}
}

func wantStatusText(t *testing.T, status management.ClusterStatus, pattern string) {
	t.Helper()
	address := responding(t, map[string]any{"/management/v1/cluster": status})
	_, stdout, _ := clitest.Command(t, "cluster", "status", "--addr", address, "--key", "k")
	if !regexp.MustCompile("(?s)" + pattern).MatchString(clitest.Squeezed(stdout)) {
		t.Errorf("want %s in:\n%s", pattern, stdout)
	}
}

func TestStatusBeginsWithTheSummaryAndTheWorstProblem(t *testing.T) {
	t.Parallel()
	critical := management.HealthProblem{Code: "full", Severity: "critical", Node: "n1", Summary: "A bucket is full", Message: "b is full", Runbook: "URL"}
	warning := management.HealthProblem{Code: "no-backups", Severity: "warning", Summary: "No backups", Runbook: "file:///a/docs/backup.md#set-it-up"}
	info := management.HealthProblem{Code: "drill", Severity: "info", Message: "a drill"}
	const working = "^Working: tolerates the loss of one node\n"
	wantStatusText(t, threeNodes(), working+`\ncluster `)
	wantStatusText(t, threeNodes(info), working+`\ncluster .*info drill a drill`)
	wantStatusText(t, threeNodes(warning), working+`warning: No backups\nwhat to do: floeberg manual backup#set-it-up\n\ncluster `)
	wantStatusText(t, threeNodes(critical, info), `^critical: A bucket is full \(n1\)\nwhat to do: URL\n.*leader degraded.*critical full b is full\ninfo `)

	leaderless := threeNodes(critical)
	leaderless.Leader = nil
	wantStatusText(t, leaderless, `^No leader: the cluster accepts no changes\ncritical: A bucket is full`)
	wantStatusText(t, management.ClusterStatus{}, `^This node reports no list of problems`)
}

func TestStatusHasOneLineForEachFailingStore(t *testing.T) {
	t.Parallel()
	fails := func(node, warehouse string) management.HealthProblem {
		return management.HealthProblem{
			Code: "store-fails", Severity: "critical", Node: node, Warehouse: warehouse, Summary: "A store fails", Message: node + " lacks it",
		}
	}
	other := management.HealthProblem{Code: "other", Severity: "critical", Node: "n1", Warehouse: "a", Message: "the same"}
	status := threeNodes(fails("n1", "a"), fails("n1", "b"), other, other, fails("n2", "a"), fails("n2", "c"), fails("n3", "a"), fails("n3", "b"))
	wantStatusText(t, status, `^critical: A store fails \(all nodes\)\n.*WARNINGS
critical store-fails warehouse a fails on all nodes; for example, n1 lacks it
critical store-fails warehouse b fails on n1, n3; for example, n1 lacks it
critical other the same
critical other the same
critical store-fails n2 lacks it
$`)
}
