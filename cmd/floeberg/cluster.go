package main

import (
	"errors"
	"fmt"
	"io"
	"net"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/api/management"
)

func clusterCommand() *cobra.Command {
	cmd, connect := remoteCommand("cluster", "Show the cluster, and add or remove nodes",
		`Any node accepts these commands, and the leader carries them out. join and leave affect
the called node: select it with --addr. All commands are idempotent: repeat one whose
response was lost.`)
	cmd.AddCommand(
		clusterMembersCommand(connect), clusterStatusCommand(connect), clusterReadyCommand(connect), clusterVerifyCommand(connect), clusterJoinCommand(connect), clusterLeaveCommand(connect),
		clusterMemberCommand(connect, "remove", "Remove a node from the cluster permanently, dead or alive", "Remove the node %s from the cluster permanently?"),
		clusterMemberCommand(connect, "promote", "Promote a read replica to a voter", ""),
		clusterMemberCommand(connect, "demote", "Demote a voter to a read replica", "Remove the vote of the node %s?"),
		clusterTransferCommand(connect), clusterUpgradeCommand(connect), clusterTimeCommand(connect), clusterKeepCommand(connect), clusterTokenCommand(connect), clusterActivateCommand(connect),
		clusterRecoverCommand(), clusterRecoveryFileCommand(), clusterResetCommand(), clusterKeyringCommand(connect),
	)
	return cmd
}

func clusterMembersCommand(connect connect) *cobra.Command {
	return &cobra.Command{
		Use:   "members",
		Short: "List the nodes with role, health, addresses, version and lag",
		Long: `List the nodes with role, health, addresses, version and lag. The exit code is 1 if the
cluster can't accept changes or a voter is not healthy.`,
		Args: noArgs,
		RunE: connected(connect, func(cmd *cobra.Command, r *remote, _ []string) error {
			var list management.MemberList
			if err := r.Get(cmd.Context(), membersPath, nil, &list); err != nil {
				return err
			}
			if err := r.print(list.Members, func(w io.Writer) error { return writeMembers(w, list.Members) }); err != nil {
				return err
			}
			return checkMembers(list.Members)
		}),
	}
}

func clusterStatusCommand(connect connect) *cobra.Command {
	return &cobra.Command{
		Use:   "status",
		Short: "Show leader, term, failure tolerance, members and warnings",
		Long: `Show leader, term, failure tolerance, members and warnings. The exit code is 1 if the
cluster can't accept changes or a voter is not healthy.`,
		Args: noArgs,
		RunE: connected(connect, func(cmd *cobra.Command, r *remote, _ []string) error {
			var status management.ClusterStatus
			if err := r.Get(cmd.Context(), clusterPath, nil, &status); err != nil {
				return err
			}
			if err := r.print(status, func(w io.Writer) error { return writeClusterStatus(w, &status) }); err != nil {
				return err
			}
			if status.Successor != "" {
				return errors.New("this cluster has a successor, and accepts no changes")
			}
			return checkMembers(status.Members)
		}),
	}
}

// checkMembers returns an error if the cluster can't accept changes or a voter is not healthy.
func checkMembers(members []management.Member) error {
	leads := false
	var unfit []string
	for _, m := range members {
		leads = leads || m.Role == "leader"
		if m.Role != "nonvoter" && m.Health != "healthy" {
			unfit = append(unfit, printable(m.ID)+" is "+m.Health)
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

func clusterJoinCommand(connect connect) *cobra.Command {
	return &cobra.Command{
		Use:   "join ADDR…",
		Short: "Make the called node join the cluster at these gossip addresses",
		Long: `Make the called node join the cluster at these gossip addresses, such as 10.0.0.1:8183.
The node must not belong to a cluster yet: start it with an empty data directory and
--bootstrap-expect 0. A node that is started with --join does not need this command.`,
		Args: func(cmd *cobra.Command, args []string) error {
			if len(args) == 0 {
				return usagef("expected gossip addresses, such as 10.0.0.1:8183 (see %s --help)", cmd.CommandPath())
			}
			return nil
		},
		RunE: connected(connect, func(cmd *cobra.Command, r *remote, args []string) error {
			var addresses []string
			for _, arg := range args {
				addresses = append(addresses, strings.Split(arg, ",")...)
			}
			for _, address := range addresses {
				if host, port, err := net.SplitHostPort(address); err != nil || host == "" || port == "" {
					return usagef("expected gossip addresses, such as 10.0.0.1:8183, not %q (see %s --help)", address, cmd.CommandPath())
				}
			}
			return changeCluster(cmd, r, "/join", management.JoinRequest{Addresses: addresses})
		}),
	}
}

func clusterLeaveCommand(connect connect) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "leave",
		Short: "Remove the called node from its cluster permanently",
		Long: `Remove the called node from its cluster permanently. A leader hands over leadership first.
The process keeps running but serves nothing: stop it. To rejoin, move the node's data
aside with "cluster reset", and start the node with --join.`,
		Args: noArgs,
	}
	confirm := yesFlag(cmd)
	cmd.RunE = connected(connect, func(cmd *cobra.Command, r *remote, _ []string) error {
		if err := confirm("Remove the called node from its cluster permanently?"); err != nil {
			return err
		}
		return changeCluster(cmd, r, "/leave", nil)
	})
	return cmd
}

// clusterMemberCommand returns a command that changes the node with an id. The question
// asks for confirmation; without one the command just runs.
func clusterMemberCommand(connect connect, change, short, question string) *cobra.Command {
	cmd := &cobra.Command{Use: change + " ID", Short: short, Args: oneArg("a node's id")}
	confirm := func(string) error { return nil }
	if question != "" {
		confirm = yesFlag(cmd)
	}
	cmd.RunE = connected(connect, func(cmd *cobra.Command, r *remote, args []string) error {
		if err := confirm(fmt.Sprintf(question, args[0])); err != nil {
			return err
		}
		return changeCluster(cmd, r, "/members/"+client.Segment(args[0])+"/"+change, nil)
	})
	return cmd
}

func clusterTransferCommand(connect connect) *cobra.Command {
	return &cobra.Command{
		Use:   "transfer [ID]",
		Short: "Transfer leadership to a node, by default to the most up-to-date one",
		Args:  atMostOneArg,
		RunE: connected(connect, func(cmd *cobra.Command, r *remote, args []string) error {
			var to management.TransferRequest
			if len(args) > 0 {
				to.To = args[0]
			}
			return changeCluster(cmd, r, "/transfer", to)
		}),
	}
}

// changeCluster requests a change and prints the result.
func changeCluster(cmd *cobra.Command, r *remote, path string, body any) error {
	return postAndPrint(cmd, r, clusterPath+path, body, func(w io.Writer, done *management.MembershipChange) error {
		_, err := fmt.Fprintln(w, printable(done.ID), done.Result)
		return err
	})
}

func writeMembers(w io.Writer, members []management.Member) error {
	return writeTable(w, []string{"ID", "ROLE", "HEALTH", "HTTP", "CLUSTER", "GOSSIP", "VERSION", "APPLIED", "LAG", "LAST CONTACT"}, rowsOf(members, func(m *management.Member) []string {
		return []string{
			m.ID, m.Role, m.Health, orDash(m.HTTP), m.Cluster, orDash(m.Gossip), orDash(m.Version),
			numberText(m.AppliedIndex), numberText(m.Lag), agoText(m.LastContactMs),
		}
	}))
}

func writeClusterStatus(w io.Writer, s *management.ClusterStatus) error {
	age := "-"
	if s.SnapshotAgeSeconds != nil {
		age = time.Duration(*s.SnapshotAgeSeconds * float64(time.Second)).Round(time.Second).String()
	}
	err := writeFields(w, []field{
		{"cluster", orDash(text(s.ClusterID))}, {"leader", orDash(text(s.Leader))}, {"term", strconv.FormatUint(s.Term, 10)},
		{"commit index", strconv.FormatUint(s.CommitIndex, 10)}, {"failure tolerance", strconv.Itoa(s.FailureTolerance)},
		{"backup age", age}, {"oldest moment", oldestMoment(s.History)}, {"history cut", historyCut(s.History)},
	})
	if err != nil {
		return err
	}
	fmt.Fprintln(w)
	if err := writeMembers(w, s.Members); err != nil {
		return err
	}
	return writeSection(w, []string{"WARNINGS"}, rowsOf(s.Warnings, func(warning *string) []string { return []string{*warning} }))
}

func agoText(ms *int64) string {
	if ms == nil {
		return "-"
	}
	return (time.Duration(*ms) * time.Millisecond).String()
}
