package cluster

import (
	"github.com/floeberg/floeberg/internal/base/health"
)

// Problems of the quorum and the members.
var (
	kindNoLeader = health.Register(health.Kind{
		Code: "no-leader", Severity: health.Critical, Alert: "FloebergNoLeader",
		Summary: "There is no leader, so all writes fail",
		Runbook: "operations.md#quorum-is-lost",
	})
	kindLeaderUnreachable = health.Register(health.Kind{
		Code: "leader-unreachable", Severity: health.Warning,
		Summary: "A node hears the leader, but can't call it",
		Runbook: "troubleshooting.md#the-network-is-slow-or-one-way",
	})
	kindQuorumUnhealthy = health.Register(health.Kind{
		Code: "quorum-unhealthy", Severity: health.Critical, Alert: "FloebergNoLeader",
		Summary: "Too few voters are healthy, so writes may wait or fail",
		Runbook: "operations.md#quorum-is-lost",
	})
	kindRedundancyLost = health.Register(health.Kind{
		Code: "redundancy-lost", Severity: health.Warning, Alert: "FloebergRedundancyLost",
		Summary: "The loss of one more voter stops all writes",
		Runbook: "operations.md#one-node-is-down",
	})
	kindMachineShared = health.Register(health.Kind{
		Code: "machine-shared", Severity: health.Warning,
		Summary: "Several voters run on one machine, and would fail together",
		Runbook: "kubernetes.md#two-pods-share-a-machine",
	})
	kindRecoveredAlone = health.Register(health.Kind{
		Code: "recovered-alone", Severity: health.Warning,
		Summary: "There is still only one voter after a recovery",
		Runbook: "nodes.md#add-a-node",
	})
	kindEvenVoters = health.Register(health.Kind{
		Code: "even-voters", Severity: health.Info,
		Summary: "The number of voters is even",
		Runbook: "nodes.md#add-a-node",
	})
	kindNodeUnreachable = health.Register(health.Kind{
		Code: "node-unreachable", Severity: health.Warning, Alert: "FloebergNodeDown",
		Summary: "A node does not respond",
		Runbook: "operations.md#one-node-is-down",
	})
	kindNodeUnhealthy = health.Register(health.Kind{
		Code: "node-unhealthy", Severity: health.Warning, Alert: "FloebergNodeBehind",
		Summary: "A node responds, but is not ready",
		Runbook: "operations.md#one-node-is-down",
	})
	kindNotJoined = health.Register(health.Kind{
		Code: "node-not-joined", Severity: health.Warning,
		Summary: "A node runs, but has not joined the others",
		Runbook: "troubleshooting.md#a-node-does-not-join",
	})
	kindFrequentElections = health.Register(health.Kind{
		Code: "frequent-elections", Severity: health.Warning,
		Summary: "The leader changes often, and each election pauses writes",
		Runbook: "troubleshooting.md#the-leader-changes-often",
	})
)

// Problems of the replicated data.
var (
	kindStatesDiffer = health.Register(health.Kind{
		Code: "states-differ", Severity: health.Critical, Alert: "FloebergStatesDiffer",
		Summary: "The data of the nodes differs",
		Runbook: "troubleshooting.md#verify",
	})
	kindChangesLost = health.Register(health.Kind{
		Code: "changes-lost", Severity: health.Critical,
		Summary: "Acknowledged changes were lost",
		Runbook: "operations.md#acknowledged-changes-were-lost",
	})
	kindSuperseded = health.Register(health.Kind{
		Code: "cluster-superseded", Severity: health.Critical, Alert: "FloebergTwoClusters",
		Summary: "A successor has replaced this cluster, which refuses changes",
		Runbook: "operations.md#two-clusters-after-a-recovery",
	})
	kindOtherCluster = health.Register(health.Kind{
		Code: "other-cluster", Severity: health.Warning, Alert: "FloebergTwoClusters",
		Summary: "Two clusters respond in one network",
		Runbook: "operations.md#two-clusters-after-a-recovery",
	})
)

// Problems of the machines.
var (
	kindDiskHangs = health.Register(health.Kind{
		Code: "disk-hangs", Severity: health.Critical, Alert: "FloebergDiskHangs",
		Summary: "The disk of a node hangs",
		Runbook: "troubleshooting.md#a-disk-hangs",
	})
	kindDiskSlow = health.Register(health.Kind{
		Code: "disk-slow", Severity: health.Warning, Alert: "FloebergCommitsSlow",
		Summary: "The disk of a node is slow",
		Runbook: "operations.md#a-disk-is-slow-or-full",
	})
	kindCertificateExpires = health.Register(health.Kind{
		Code: "certificate-expires", Severity: health.Warning, Alert: "FloebergCertificateExpires",
		Summary: "A certificate has expired, or expires within 30 days",
		Runbook: "security.md#renew-certificates",
	})
	kindClockWrong = health.Register(health.Kind{
		Code: "clock-wrong", Severity: health.Warning, Alert: "FloebergClockWrong",
		Summary: "A clock differs from those of most nodes",
		Runbook: "operations.md#a-clock-is-wrong",
	})
	kindTimeWrong = health.Register(health.Kind{
		Code: "time-wrong", Severity: health.Critical, Alert: "FloebergTimeAhead",
		Summary: "The cluster's time is far from the clocks",
		Runbook: "operations.md#a-clock-is-wrong",
	})
	kindTimeLeaped = health.Register(health.Kind{
		Code: "time-leaped", Severity: health.Info,
		Summary: "The cluster's time has followed a leap of the clocks within the last day",
		Runbook: "operations.md#a-clock-is-wrong",
	})
)

// Problems during an upgrade.
var (
	kindUpgradePending = health.Register(health.Kind{
		Code: "upgrade-pending", Severity: health.Info,
		Summary: "An upgrade is not final yet",
		Runbook: "troubleshooting.md#an-upgrade-is-not-final",
	})
	kindUpgradeStalled = health.Register(health.Kind{
		Code: "upgrade-stalled", Severity: health.Warning,
		Summary: "An upgrade is not final after a week",
		Runbook: "troubleshooting.md#an-upgrade-is-not-final",
	})
	kindUpgradeRequired = health.Register(health.Kind{
		Code: "upgrade-required", Severity: health.Critical,
		Summary: "Changes are refused until the upgrade is final",
		Runbook: "troubleshooting.md#an-upgrade-is-not-final",
	})
)
