package cluster

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/floeberg/floeberg/cluster/raftstore"
)

// leaderlessAdvice returns the operator's next step for a cluster without a leader; "" if no member with data responds.
func leaderlessAdvice(members []memberStatus) string {
	var silent []string
	var withData []memberStatus
	voters, able := 0, 0
	for _, m := range members {
		if m.err == nil && max(m.status.GetLastIndex(), m.status.GetAppliedIndex()) > 0 {
			withData = append(withData, m)
		}
		if !isVoter(m.server) {
			continue
		}
		voters++
		if m.err != nil {
			silent = append(silent, string(m.server.ID))
		} else if !m.status.GetAbstains() {
			able++
		}
	}
	if len(withData) == 0 {
		return ""
	}
	// Nodes with conflicting committed entries vote for each other, but refuse each other's entries. So they may never get a
	// working leader. Don't recommend a recovery from the newest log, because the newest log may be the one that has lost changes.
	if slices.ContainsFunc(members, func(m memberStatus) bool { return m.status.GetLacksCommitted() }) {
		return "a leader needs a quorum with the same history, and the nodes have different ones: start all nodes; if that gives no leader, " +
			raftstore.LostChangesPage
	}
	if able >= quorum(voters) {
		return "enough voters respond for an election: if it does not end, check the network between them, their disks and their logs"
	}
	recovery := fmt.Sprintf(`stop all nodes, run "floeberg cluster recover" on %s, which has the most entries, and "floeberg cluster reset" on the others; then start all`,
		mostEntries(withData))
	slices.Sort(silent)
	switch names := strings.Join(silent, ", "); {
	case able+len(silent) >= quorum(voters):
		return fmt.Sprintf("start or reconnect %s; if they are permanently lost, %s", names, recovery)
	case len(silent) > 0:
		return fmt.Sprintf("start or reconnect %s, which may have more entries; if they are permanently lost, %s", names, recovery)
	}
	return "no leader can be elected, because too few voters have all their data: " + recovery
}

// mostEntries returns the id of the member with the newest log, by Raft's rule for comparing logs. A member that still knows a leader reports
// no last entry. If there is such a member, mostEntries compares the applied indexes instead.
func mostEntries(members []memberStatus) string {
	byLog := !slices.ContainsFunc(members, func(m memberStatus) bool { return m.status.GetLastIndex() == 0 })
	return string(slices.MaxFunc(members, func(a, b memberStatus) int {
		if !byLog {
			return cmp.Compare(a.status.GetAppliedIndex(), b.status.GetAppliedIndex())
		}
		return compareLogs(a.status, b.status)
	}).server.ID)
}
