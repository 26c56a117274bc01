package operate

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/spf13/cobra"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/cmd/floeberg/cli"
	"github.com/floeberg/floeberg/internal/base/usertext"
	"github.com/floeberg/floeberg/internal/install"
	"github.com/floeberg/floeberg/internal/install/bundle"
)

var errNoAdminKey = errors.New("the recovery file needs a key of the group admin: set FLOEBERG_KEY or --key")

func clusterRecoveryFileCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "recovery-file --out FILE",
		Short: "Write the recovery file again, after a change of keys or of the backup store",
		Long: `Write the recovery file again, after a change of keys or of the backup store. Run it as root on
a machine that "floeberg init" or "floeberg join" has installed. The file gets the keys and
settings in /etc/floeberg, the way to the backups, and the admin key of this call: --key,
FLOEBERG_KEY, or the one in /etc/floeberg/admin.env. Keep it off the machines.`,
		Args: cli.NoArgs,
	}
	cli.HideFlags(cmd, "addr", "timeout", "warehouse")
	out := cmd.Flags().String("out", "", "file to write, with mode 0600; only this cluster's recovery file is overwritten")
	cli.RunLocally(cmd, func(cmd *cobra.Command, p *cli.Printer, _ []string) error {
		if *out == "" {
			return cli.Usagef("--out is required: the recovery file to write")
		}
		b, err := new(install.Machine).Bundle()
		if err != nil {
			return fmt.Errorf("this command needs root on a machine of the cluster: %w", err)
		}
		if err := install.CheckRecoverable(b); err != nil {
			return err
		}
		_, key := cli.FlagOrEnv(cmd, "key", cli.KeyEnv)
		b.AdminKey = cmp.Or(key, b.AdminKey)
		if b.AdminKey == "" {
			return errNoAdminKey
		}
		r, err := LocalNode(cmd, b)
		if err != nil {
			return err
		}
		defer r.Close()
		me, err := client.Call(cmd.Context(), r.Client, management.OpWhoami)
		if err != nil {
			return err
		}
		if !slices.Contains(me.Groups, authz.GroupAdmin) {
			return errNoAdminKey
		}
		status, err := client.Call(cmd.Context(), r.Client, management.OpShowCluster)
		if err != nil {
			return err
		}
		b.ClusterID = cli.OrEmpty(status.ClusterID)
		if err := install.WriteRecoveryFile(usertext.Path(*out), b); err != nil {
			return err
		}
		r.Warn(b.Warnings)
		return p.Print(map[string]string{"file": *out, "cluster_id": b.ClusterID}, func(w io.Writer) error {
			return cli.WriteFields(w, []cli.Field{{"file", *out}, {"cluster", b.ClusterID}, {"next", "move the file to a safe place off the machines"}})
		})
	})
	return cmd
}

// LocalNode connects to this machine's node as admin.
func LocalNode(cmd *cobra.Command, b *bundle.Bundle) (*cli.Remote, error) {
	c, err := client.New(client.Options{Addresses: []string{install.LocalURL}, Key: b.AdminKey, Transport: install.Transport(b)})
	return &cli.Remote{Client: c, Printer: &cli.Printer{Out: cmd.OutOrStdout(), Err: cmd.ErrOrStderr()}}, err
}
