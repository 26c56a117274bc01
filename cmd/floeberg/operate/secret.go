package operate

import (
	"fmt"
	"io"
	"net/url"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/cmd/floeberg/cli"
)

// SecretCommand returns "floeberg secret".
func SecretCommand() *cobra.Command {
	cmd, connect := cli.RemoteCommand("secret", "Create, show and rotate the keys that encrypt stored secrets",
		`The cluster encrypts stored secrets, such as the credentials of warehouses, with data keys. It
stores the data keys too, encrypted with the secret key. The secret key is not stored: each
node gets it by --secret-key. Commands show the names of keys, never the keys.

  floeberg secret keygen --out /etc/floeberg/secret.key
  floeberg serve … --secret-key file:///etc/floeberg/secret.key
  floeberg secret status
  floeberg secret rotate`)
	cmd.AddCommand(secretStatusCommand(connect), secretRotateCommand(connect), secretKeygenCommand())
	return cmd
}

func secretStatusCommand(connect cli.Connect) *cobra.Command {
	return &cobra.Command{
		Use:   "status",
		Short: "Show the data keys, and which nodes can decrypt them",
		Args:  cli.NoArgs,
		RunE: cli.Connected(connect, func(cmd *cobra.Command, r *cli.Remote, _ []string) error {
			return cli.CallAndPrint(cmd, r, management.OpShowSecrets, writeSecretStatus)
		}),
	}
}

func writeSecretStatus(w io.Writer, s *management.SecretStatus) error {
	err := cli.WriteTable(w, []string{"DATA KEY", "USE", "SECRETS", "SECRET KEY", "CREATED"}, cli.RowsOf(s.DataKeys, func(k *management.DataKey) []string {
		use := "old"
		if k.Seals {
			use = "current"
		}
		return []string{k.ID, use, strconv.Itoa(k.Secrets), k.ClusterKey, cli.TimeText(k.CreatedAt)}
	}))
	if err != nil {
		return err
	}
	fmt.Fprintln(w)
	return cli.WriteTable(w, []string{"NODE", "SECRET KEY", "PREVIOUS", "DECRYPTS", "PROBLEM"}, cli.RowsOf(s.Nodes, func(n *management.NodeSecretKeys) []string {
		return []string{
			n.Node, cli.OrDash(cli.OrEmpty(n.ClusterKey)), cli.OrDash(strings.Join(n.Previous, " ")),
			fmt.Sprintf("%d of %d", n.Open, n.Open+n.Closed), cli.OrDash(cli.OrEmpty(n.Problem)),
		}
	}))
}

func secretRotateCommand(connect cli.Connect) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "rotate",
		Short: "Encrypt all secrets again with a new data key",
		Long: `Encrypt all secrets again with a new data key, and delete the data keys that are no longer
used. The secret key of the called node encrypts the new data key.

To change the secret key, give every node the new one as --secret-key and the old one as
--secret-key-previous. Then rotate, and remove the old one.

The command is refused if a node does not have the secret key or does not respond, or if
some secrets can't be decrypted. An interrupted rotation continues by itself.`,
		Args: cli.NoArgs,
	}
	force := cmd.Flags().Bool("force", false, "rotate even if some nodes lack the key or some secrets can't be decrypted")
	cmd.RunE = cli.Connected(connect, func(cmd *cobra.Command, r *cli.Remote, _ []string) error {
		op := management.OpRotateSecrets
		if *force {
			op = op.With(url.Values{"force": {"true"}})
		}
		return cli.CallAndPrint(cmd, r, op, func(w io.Writer, out *management.SecretRotation) error {
			return cli.WriteFields(w, []cli.Field{
				{"data key", out.DataKey}, {"secret key", out.ClusterKey}, {"secrets", strconv.Itoa(out.Secrets)},
				{"not decrypted", strconv.Itoa(out.Left)}, {"deleted data keys", cli.OrDash(strings.Join(out.Forgotten, " "))},
				{"next", cli.RenewRecoveryFile},
			})
		})
	})
	return cmd
}
