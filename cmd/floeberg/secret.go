package main

import (
	"fmt"
	"io"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/floeberg/floeberg/api/management"
)

const secretsPath = "/management/v1/secrets"

func secretCommand() *cobra.Command {
	cmd, connect := remoteCommand("secret", "Create, show and rotate the keys that encrypt stored secrets",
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

func secretStatusCommand(connect connect) *cobra.Command {
	return &cobra.Command{
		Use:   "status",
		Short: "Show the data keys, and which nodes can decrypt them",
		Args:  noArgs,
		RunE: connected(connect, func(cmd *cobra.Command, r *remote, _ []string) error {
			return getAndPrint(cmd, r, secretsPath, writeSecretStatus)
		}),
	}
}

func writeSecretStatus(w io.Writer, s *management.SecretStatus) error {
	err := writeTable(w, []string{"DATA KEY", "USE", "SECRETS", "SECRET KEY", "CREATED"}, rowsOf(s.DataKeys, func(k *management.DataKey) []string {
		use := "old"
		if k.Seals {
			use = "current"
		}
		return []string{k.ID, use, strconv.Itoa(k.Secrets), k.ClusterKey, timeText(k.CreatedAt)}
	}))
	if err != nil {
		return err
	}
	fmt.Fprintln(w)
	return writeTable(w, []string{"NODE", "SECRET KEY", "PREVIOUS", "DECRYPTS", "PROBLEM"}, rowsOf(s.Nodes, func(n *management.NodeSecretKeys) []string {
		return []string{
			n.Node, orDash(text(n.ClusterKey)), orDash(strings.Join(n.Previous, " ")),
			fmt.Sprintf("%d of %d", n.Open, n.Open+n.Closed), orDash(text(n.Problem)),
		}
	}))
}

func secretRotateCommand(connect connect) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "rotate",
		Short: "Encrypt all secrets again with a new data key",
		Long: `Encrypt all secrets again with a new data key, and delete the data keys that are no longer
used. The secret key of the called node encrypts the new data key.

To change the secret key, give every node the new one as --secret-key and the old one as
--secret-key-previous. Then rotate, and remove the old one.

The command is refused if a node does not have the secret key or does not respond, or if
some secrets can't be decrypted. An interrupted rotation continues by itself.`,
		Args: noArgs,
	}
	force := cmd.Flags().Bool("force", false, "rotate even if some nodes lack the key or some secrets can't be decrypted")
	cmd.RunE = connected(connect, func(cmd *cobra.Command, r *remote, _ []string) error {
		path := secretsPath + "/rotate"
		if *force {
			path += "?force=true"
		}
		return postAndPrint(cmd, r, path, nil, func(w io.Writer, out *management.SecretRotation) error {
			return writeFields(w, []field{
				{"data key", out.DataKey}, {"secret key", out.ClusterKey}, {"secrets", strconv.Itoa(out.Secrets)},
				{"not decrypted", strconv.Itoa(out.Left)}, {"deleted data keys", orDash(strings.Join(out.Forgotten, " "))},
				{"next", renewRecoveryFile},
			})
		})
	})
	return cmd
}
