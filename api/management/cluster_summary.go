package management

import "fmt"

// Summary describes the state of the cluster in one sentence for people. The console and "floeberg cluster status" begin with it.
func (s *ClusterStatus) Summary() string {
	switch {
	case s.Leader == nil:
		return "No leader: the cluster accepts no changes"
	case s.lacksVirtualIPHolder():
		return "No machine holds the virtual IP: clients can't connect"
	case s.hasCriticalProblem():
		return s.WorstProblem().Summary
	case len(s.Members) == 1:
		return "Working on a single node, without high availability"
	case s.FailureTolerance == 0:
		return "Working, but the loss of one more node stops all changes"
	case s.FailureTolerance == 1:
		return "Working: tolerates the loss of one node"
	}
	return fmt.Sprintf("Working: tolerates the loss of %d nodes", s.FailureTolerance)
}

// Working reports whether the cluster has a leader, a holder of its virtual IP if it has one, and no critical problem.
func (s *ClusterStatus) Working() bool {
	return s.Leader != nil && !s.lacksVirtualIPHolder() && !s.hasCriticalProblem()
}

func (s *ClusterStatus) hasCriticalProblem() bool {
	worst := s.WorstProblem()
	return worst != nil && worst.Severity == SeverityCritical
}

func (s *ClusterStatus) lacksVirtualIPHolder() bool {
	return s.VirtualIP != nil && len(s.VirtualIP.Holders) == 0 && !s.VirtualIP.HeldByUnknown
}
