package operate

import (
	"fmt"
	"io"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/cmd/floeberg/cli"
)

// writeWorstProblem prints the cluster's most severe problem and what to do about it. It prints nothing if no problem needs an
// operator.
func writeWorstProblem(w io.Writer, s *management.ClusterStatus) {
	worst := s.WorstProblem()
	if worst == nil {
		return
	}
	headline := worst.Severity + ": " + worst.Summary
	if worst.Node != "" {
		headline += " (" + worst.Node + ")"
	}
	fmt.Fprintf(w, "%s\nwhat to do: %s\n\n", cli.Printable(headline), cli.Printable(worst.Runbook))
}

func writeProblems(w io.Writer, s *management.ClusterStatus) error {
	if s.Problems == nil { // the node runs a release before 0.7
		return cli.WriteSection(w, []string{"WARNINGS"}, cli.RowsOf(s.Warnings, func(warning *string) []string { return []string{*warning} }))
	}
	return cli.WriteSection(w, []string{"SEVERITY", "CODE", "WARNINGS"}, cli.RowsOf(s.Problems, func(p *management.HealthProblem) []string {
		return []string{p.Severity, p.Code, p.Message}
	}))
}
