package cluster

import (
	"encoding/json"
	"slices"
	"strings"
	"time"

	"github.com/floeberg/floeberg/internal/base/health"
	"github.com/floeberg/floeberg/internal/base/wording"
)

// upgradeGrace is how long a leader may run a newer binary before the unfinished upgrade is reported as stalled.
const upgradeGrace = 7 * 24 * time.Hour

// quorumProblems returns the problems of the voters as a whole.
func (n *Node) quorumProblems(o Overview, members []memberStatus, voters, responding int) []health.Problem {
	var out []health.Problem
	add := func(kind *health.Kind, format string, args ...any) { out = append(out, kind.Problemf(format, args...)) }
	switch heard := n.LeaderID(); {
	case o.Leader == "" && heard != "" && heard != n.opts.ID && n.consensus.hearsLeader():
		add(kindLeaderUnreachable, "%s is the leader, but does not respond to this node: ask another node for the leader's view", heard)
	case o.Leader == "" && voters > 0:
		add(kindNoLeader, "there is no leader: %s, %s from here, and %d are needed", wording.Counted(voters, "voter"), countResponding(responding), quorum(voters))
		// Don't advise a recovery if another cluster has already replaced this one.
		if advice := leaderlessAdvice(members); advice != "" && n.knownSuccessor() == nil {
			add(kindNoLeader, "%s", advice)
		}
	case responding < quorum(voters) && voters > 1:
		add(kindQuorumUnhealthy, "writes may wait or fail: only %d of %d voters are healthy, and %d are needed", responding, voters, quorum(voters))
	case voters > 1 && tolerance(voters, responding) == 0:
		add(kindRedundancyLost, "the loss of one more voter stops all writes: %s, %s, and %d are needed",
			wording.Counted(voters, "voter"), countResponding(responding), quorum(voters))
	case voters == 1 && n.joining.wasRecovered():
		add(kindRecoveredAlone, "the cluster was recovered and has 1 voter, whose loss stops everything: add nodes")
	}
	if v := n.Verified(); len(v.Different()) > 0 {
		add(kindStatesDiffer, "the states of nodes differ at entry %d: %s; see \"Verify\" in the manual", v.Index, strings.Join(v.Different(), ", "))
	}
	if voters > 2 && voters%2 == 0 {
		add(kindEvenVoters, "%d voters tolerate the loss of %d, as %d do: use an odd number", voters, voters-quorum(voters), voters-1)
	}
	if reason := n.upgrades.why(); reason != "" && n.consensus.leads() {
		add(upgradeKind(time.Since(n.upgrades.began)), "the cluster stays at command version %d: %s", commandVersion(n.machine), reason)
	}
	return out
}

func upgradeKind(waited time.Duration) *health.Kind {
	if waited > upgradeGrace {
		return kindUpgradeStalled
	}
	return kindUpgradePending
}

// joinProblems returns a problem for each running node that is not a member.
func (n *Node) joinProblems(o Overview) []health.Problem {
	var out []health.Problem
	if !n.InCluster() {
		out = append(out, kindNotJoined.Problemf("this node belongs to no cluster yet: %s", n.joining.why()).On(n.opts.ID))
	}
	if text := n.startedAlone(); text != "" {
		out = append(out, kindNotJoined.Problemf("%s", text).On(n.opts.ID))
	}
	for _, m := range n.gossip.Members() {
		isMember := slices.ContainsFunc(o.Members, func(i MemberInfo) bool { return i.ID == m.GetId() })
		if m.GetId() != n.opts.ID && !isMember {
			out = append(out, kindNotJoined.Problemf("%s at %s is seen and is not a member", m.GetId(), m.GetClusterAddress()).On(m.GetId()))
		}
	}
	return out
}

// memberProblems returns the problems that a member reports in its status. If the member is not healthy, the result also has a problem that
// says why.
func memberProblems(m MemberInfo, status *StatusResponse) []health.Problem {
	var out []health.Problem
	if m.Health != HealthHealthy {
		kind := kindNodeUnhealthy
		switch {
		case m.Health == HealthUnreachable:
			kind = kindNodeUnreachable
		case status.GetDiskProblem() != "":
			kind = kindDiskHangs
		}
		out = append(out, kind.Problemf("%s is %s: %s", m.ID, m.Health, m.Reason).On(m.ID))
	}
	for _, p := range decodeProblems(status.GetProblems()) {
		p.Message = m.ID + ": " + p.Message
		out = append(out, p.On(m.ID))
	}
	return out
}

// machineProblems returns the problems of this node's disk, certificates and network.
func (n *Node) machineProblems() []health.Problem {
	var out []health.Problem
	if text := n.store.Writes().Warning(); text != "" {
		out = append(out, kindDiskSlow.Problemf("%s", text))
	}
	for _, c := range n.Certificates() {
		if text := c.Warning(time.Now()); text != "" {
			out = append(out, kindCertificateExpires.Problemf("%s", text))
		}
	}
	return append(out, n.OtherClusterProblems()...)
}

// OtherClusterProblems returns a problem if this node sees nodes of another cluster. The result of Node.Overview includes this problem too.
func (n *Node) OtherClusterProblems() []health.Problem {
	foreign := n.ForeignNodes()
	if len(foreign) == 0 {
		return nil
	}
	problem := kindOtherCluster.Problemf("another cluster responds here: %s; if one was recovered from a node of the other, stop one of them: "+
		`see "Two clusters after a recovery" in the manual`, strings.Join(foreign, ", "))
	return []health.Problem{problem.WithPublic("nodes of another cluster respond in this cluster's network")}
}

// encodeProblems encodes problems as JSON for other nodes.
func encodeProblems(problems []health.Problem) []byte {
	encoded, _ := json.Marshal(problems) // can't fail: problems contain only strings
	return encoded
}

// decodeProblems is the reverse of encodeProblems.
func decodeProblems(encoded []byte) (problems []health.Problem) {
	_ = json.Unmarshal(encoded, &problems) // an empty field means no problems
	return problems
}
