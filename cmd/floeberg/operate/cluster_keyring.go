package operate

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/cmd/floeberg/cli"
	"github.com/floeberg/floeberg/internal/config"
)

func clusterKeyringCommand(connect cli.Connect) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "keyring",
		Short: "Show and change the gossip keys",
		Long: `Show and change the gossip keys, which encrypt the messages about membership. The commands
show only the ids of keys, which are short hashes. Changing the key takes three steps, and
all nodes must complete a step before the next one:

  (umask 077; floeberg cluster keyring generate > new.key)
  floeberg cluster keyring install - < new.key
  floeberg cluster keyring use ID
  floeberg cluster keyring remove OLD-ID

Each node stores the keys in its data directory; --gossip-key counts only until it has joined.`,
		Args: cli.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
	}
	cmd.AddCommand(
		keyringListCommand(connect),
		keyringChangeCommand(connect, management.OpInstallGossipKey, "install", "KEY", "Give all nodes another key to decrypt with; - reads it from standard input", "a key"),
		keyringChangeCommand(connect, management.OpUseGossipKey, "use", "ID", "Make all nodes encrypt with an installed key", "a key's id"),
		keyringChangeCommand(connect, management.OpRemoveGossipKey, "remove", "ID", "Delete a key that is no longer used from all nodes", "a key's id"),
		keyringGenerateCommand(),
	)
	return cmd
}

func keyringListCommand(connect cli.Connect) *cobra.Command {
	return &cobra.Command{
		Use:   "list",
		Short: "List the ids of each node's gossip keys",
		Args:  cli.NoArgs,
		RunE: cli.Connected(connect, func(cmd *cobra.Command, r *cli.Remote, _ []string) error {
			state, err := client.Call(cmd.Context(), r.Client, management.OpListGossipKeys)
			if err != nil {
				return err
			}
			return r.Print(state.Nodes, func(w io.Writer) error { return writeKeyring(w, state.Nodes) })
		}),
	}
}

func keyringChangeCommand(connect cli.Connect, op management.Operation[management.KeyringChange, management.KeyringState], what, argument, short, wanted string) *cobra.Command {
	return &cobra.Command{
		Use:   what + " " + argument,
		Short: short,
		Args:  cli.OneArg(wanted),
		RunE: cli.Connected(connect, func(cmd *cobra.Command, r *cli.Remote, args []string) error {
			key := args[0]
			if key == "-" {
				line, err := bufio.NewReader(cmd.InOrStdin()).ReadString('\n')
				if err != nil && !errors.Is(err, io.EOF) {
					return fmt.Errorf("reading the key: %w", err)
				}
				key = strings.TrimSpace(line)
			}
			state, err := client.Send(cmd.Context(), r.Client, op, management.KeyringChange{Key: key})
			if err != nil {
				return err
			}
			if err := r.Print(state.Nodes, func(w io.Writer) error { return writeKeyring(w, state.Nodes) }); err != nil {
				return err
			}
			for _, k := range state.Nodes {
				if k.Error != nil {
					return fmt.Errorf("not all nodes have made the change: fix %s and repeat the command", k.Node)
				}
			}
			return nil
		}),
	}
}

func writeKeyring(w io.Writer, nodes []management.NodeKeys) error {
	return cli.WriteTable(w, []string{"NODE", "ENCRYPTS WITH", "KEYS", "ERROR"}, cli.RowsOf(nodes, func(k *management.NodeKeys) []string {
		return []string{k.Node, cli.OrDash(cli.OrEmpty(k.Primary)), cli.OrDash(strings.Join(k.Keys, " ")), cli.OrDash(cli.OrEmpty(k.Error))}
	}))
}

func keyringGenerateCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "generate",
		Short: "Print a new gossip key; no node is called",
		Args:  cli.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			_, err := fmt.Fprintln(cmd.OutOrStdout(), config.NewGossipKey())
			return err
		},
	}
}
