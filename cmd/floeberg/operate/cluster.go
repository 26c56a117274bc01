// Package operate has the commands that operate a cluster: cluster, backup, task, secret, log-level and debug.
package operate

import (
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/cmd/floeberg/cli"
	"github.com/floeberg/floeberg/cmd/floeberg/tables"
)

// ClusterCommand returns "floeberg cluster".
func ClusterCommand() *cobra.Command {
	cmd, connect := cli.RemoteCommand("cluster", "Show the cluster, and add or remove nodes",
		`Any node accepts these commands, and the leader carries them out. join and leave affect
the called node: select it with --addr. All commands are idempotent: repeat one whose
response was lost.`)
	cmd.AddCommand(
		clusterMembersCommand(connect), clusterStatusCommand(connect), clusterReadyCommand(connect), clusterVerifyCommand(connect), clusterJoinCommand(connect), clusterLeaveCommand(connect),
		clusterMemberCommand(connect, management.OpRemoveMember, "remove", "Remove a node from the cluster permanently, dead or alive", "Remove the node %s from the cluster permanently?"),
		clusterMemberCommand(connect, management.OpPromoteMember, "promote", "Promote a read replica to a voter", ""),
		clusterMemberCommand(connect, management.OpDemoteMember, "demote", "Demote a voter to a read replica", "Remove the vote of the node %s?"),
		clusterTransferCommand(connect), clusterUpgradeCommand(connect), clusterTimeCommand(connect), clusterKeepCommand(connect), clusterTokenCommand(connect), clusterActivateCommand(connect),
		clusterRecoverCommand(), clusterRecoveryFileCommand(), clusterResetCommand(), clusterKeyringCommand(connect),
	)
	return cmd
}

func clusterMembersCommand(connect cli.Connect) *cobra.Command {
	return &cobra.Command{
		Use:   "members",
		Short: "List the nodes with role, health, addresses, version and lag",
		Long: `List the nodes with role, health, addresses, version and lag. The exit code is 1 if there
is no leader, or a voter is unhealthy or unreachable.`,
		Args: cli.NoArgs,
		RunE: cli.Connected(connect, func(cmd *cobra.Command, r *cli.Remote, _ []string) error {
			list, err := client.Call(cmd.Context(), r.Client, management.OpListMembers)
			if err != nil {
				return err
			}
			if err := r.Print(list.Members, func(w io.Writer) error { return writeMembers(w, list.Members) }); err != nil {
				return err
			}
			return checkMembers(list.Members)
		}),
	}
}

func clusterStatusCommand(connect cli.Connect) *cobra.Command {
	return &cobra.Command{
		Use:   "status",
		Short: "Show the problems, leader, failure tolerance, members and proxies",
		Long: `Show whether the cluster works, and its worst problem with the runbook. Then show leader,
term, failure tolerance, members, proxies and all problems. The exit code is 1 if the
cluster can't accept changes, or a voter is unhealthy or unreachable. Other problems, and
a degraded voter, don't change it.`,
		Args: cli.NoArgs,
		RunE: cli.Connected(connect, func(cmd *cobra.Command, r *cli.Remote, _ []string) error {
			status, err := client.Call(cmd.Context(), r.Client, management.OpShowCluster)
			if err != nil {
				return err
			}
			if err := r.Print(status, func(w io.Writer) error { return writeClusterStatus(w, status) }); err != nil {
				return err
			}
			if status.Successor != "" {
				return errors.New("this cluster has a successor, and accepts no changes")
			}
			if slices.ContainsFunc(status.Problems, func(p management.HealthProblem) bool { return p.Code == management.ProblemUpgradeRequired }) {
				return errors.New("this cluster accepts no changes until its upgrade is final")
			}
			return checkMembers(status.Members)
		}),
	}
}

// checkMembers returns an error if there is no leader or a voter is not healthy.
func checkMembers(members []management.Member) error {
	leads := false
	var unfit []string
	for _, m := range members {
		leads = leads || m.Role == "leader"
		if m.Role != "nonvoter" && m.Health != "healthy" {
			unfit = append(unfit, cli.Printable(m.ID)+" is "+m.Health)
		}
	}
	switch {
	case !leads:
		return errors.New("this node reaches no leader, and accepts no changes")
	case len(unfit) > 0:
		return fmt.Errorf("not all voters are healthy: %s", strings.Join(unfit, ", "))
	}
	return nil
}

func clusterJoinCommand(connect cli.Connect) *cobra.Command {
	return &cobra.Command{
		Use:   "join ADDR…",
		Short: "Make the called node join the cluster at these gossip addresses",
		Long: `Make the called node join the cluster at these gossip addresses, such as 10.0.0.1:8183.
The node must not belong to a cluster yet: start it with an empty data directory and
--bootstrap-expect 0. A node that is started with --join does not need this command.`,
		Args: func(cmd *cobra.Command, args []string) error {
			if len(args) == 0 {
				return cli.Usagef("expected gossip addresses, such as 10.0.0.1:8183 (see %s --help)", cmd.CommandPath())
			}
			return nil
		},
		RunE: cli.Connected(connect, func(cmd *cobra.Command, r *cli.Remote, args []string) error {
			var addresses []string
			for _, arg := range args {
				addresses = append(addresses, strings.Split(arg, ",")...)
			}
			for _, address := range addresses {
				if host, port, err := net.SplitHostPort(address); err != nil || host == "" || port == "" {
					return cli.Usagef("expected gossip addresses, such as 10.0.0.1:8183, not %q (see %s --help)", address, cmd.CommandPath())
				}
			}
			return cli.SendAndPrint(cmd, r, management.OpJoinCluster, management.JoinRequest{Addresses: addresses}, writeMembershipChange)
		}),
	}
}

func clusterLeaveCommand(connect cli.Connect) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "leave",
		Short: "Remove the called node from its cluster permanently",
		Long: `Remove the called node from its cluster permanently. A leader hands over leadership first.
The process keeps running but serves nothing: stop it. To rejoin, move the node's data
aside with "cluster reset", and start the node with --join.`,
		Args: cli.NoArgs,
	}
	confirm := cli.YesFlag(cmd)
	cmd.RunE = cli.Connected(connect, func(cmd *cobra.Command, r *cli.Remote, _ []string) error {
		if err := confirm("Remove the called node from its cluster permanently?"); err != nil {
			return err
		}
		return cli.CallAndPrint(cmd, r, management.OpLeaveCluster, writeMembershipChange)
	})
	return cmd
}

// clusterMemberCommand returns a command that applies op to the node whose id is given as the argument. If prompt is
// not empty, the command asks for confirmation first.
func clusterMemberCommand(connect cli.Connect, op management.Operation[management.None, management.MembershipChange], change, short, prompt string) *cobra.Command {
	cmd := &cobra.Command{Use: change + " ID", Short: short, Args: cli.OneArg("a node's id")}
	confirm := func(string) error { return nil }
	if prompt != "" {
		confirm = cli.YesFlag(cmd)
	}
	cmd.RunE = cli.Connected(connect, func(cmd *cobra.Command, r *cli.Remote, args []string) error {
		if err := confirm(fmt.Sprintf(prompt, args[0])); err != nil {
			return err
		}
		return cli.CallAndPrint(cmd, r, op.At(args[0]), writeMembershipChange)
	})
	return cmd
}

func clusterTransferCommand(connect cli.Connect) *cobra.Command {
	return &cobra.Command{
		Use:   "transfer [ID]",
		Short: "Transfer leadership to a node, by default to the most up-to-date one",
		Args:  cli.AtMostOneArg,
		RunE: cli.Connected(connect, func(cmd *cobra.Command, r *cli.Remote, args []string) error {
			var to management.TransferRequest
			if len(args) > 0 {
				to.To = args[0]
			}
			return cli.SendAndPrint(cmd, r, management.OpTransferLeadership, to, writeMembershipChange)
		}),
	}
}

func writeMembershipChange(w io.Writer, done *management.MembershipChange) error {
	_, err := fmt.Fprintln(w, cli.Printable(done.ID), done.Result)
	return err
}

func writeMembers(w io.Writer, members []management.Member) error {
	return cli.WriteTable(w, []string{"ID", "ROLE", "HEALTH", "HTTP", "CLUSTER", "GOSSIP", "VERSION", "APPLIED", "LAG", "LAST CONTACT"}, cli.RowsOf(members, func(m *management.Member) []string {
		return []string{
			m.ID, m.Role, m.HealthText(), cli.OrDash(m.HTTP), m.Cluster, cli.OrDash(m.Gossip), cli.OrDash(m.Version),
			cli.NumberText(m.AppliedIndex), cli.NumberText(m.Lag), agoText(m.LastContactMs),
		}
	}))
}

func writeClusterStatus(w io.Writer, s *management.ClusterStatus) error {
	writeSummary(w, s)
	age := "-"
	if s.SnapshotAgeSeconds != nil {
		age = time.Duration(*s.SnapshotAgeSeconds * float64(time.Second)).Round(time.Second).String()
	}
	err := cli.WriteFields(w, []cli.Field{
		{"cluster", cli.OrDash(cli.OrEmpty(s.ClusterID))}, {"leader", cli.OrDash(cli.OrEmpty(s.Leader))}, {"term", strconv.FormatUint(s.Term, 10)},
		{"commit index", strconv.FormatUint(s.CommitIndex, 10)}, {"failure tolerance", strconv.Itoa(s.FailureTolerance)},
		{"backup age", age}, {"oldest moment", tables.OldestPointInTime(s.History)}, {"history cut", tables.HistoryCut(s.History)},
	})
	if err != nil {
		return err
	}
	fmt.Fprintln(w)
	if err := writeMembers(w, s.Members); err != nil {
		return err
	}
	if err := cli.WriteSection(w, []string{"PROXY", "STATE", "VIRTUAL IP", "CERTIFICATE", "EXPIRES", "SHA-256"}, proxyRows(s)); err != nil {
		return err
	}
	return writeProblems(w, s)
}

func proxyRows(s *management.ClusterStatus) [][]string {
	rows := cli.RowsOf(s.Proxies, func(p *management.Proxy) []string {
		row := []string{p.Node, p.StateText(), "-", "-", "-", "-"}
		if p.HoldsVirtualIP {
			row[2] = "holds " + p.VirtualIP
		}
		if c := p.Certificate; c != nil {
			row[3], row[4], row[5] = cli.OrDash(c.Subject), c.ExpiresAt.Format(time.DateOnly), fmt.Sprintf("%.16s", c.SHA256)
		}
		return row
	})
	if v := s.VirtualIP; v != nil && v.HeldByUnknown {
		rows = append(rows, []string{"(unknown)", "-", "holds " + v.Address, "-", "-", "-"})
	}
	return rows
}

func agoText(ms *int64) string {
	if ms == nil {
		return "-"
	}
	return (time.Duration(*ms) * time.Millisecond).String()
}
