package main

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
	"github.com/floeberg/floeberg/internal/base/usertext"
	"github.com/floeberg/floeberg/internal/install"
	"github.com/floeberg/floeberg/internal/install/bundle"
)

var errNoAdminKey = errors.New("the recovery file needs a key of the group admin: set FLOEBERG_KEY or --key")

func clusterRecoveryFileCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "recovery-file --out FILE",
		Short: "Write the recovery file again, after a change of keys or settings",
		Long: `Write the recovery file again, after a change of keys or settings. Run it as root on a machine
that "floeberg init" or "floeberg join" has installed. The file gets that machine's configuration
and keys, and the admin key of this call: --key, FLOEBERG_KEY, or the one in
/etc/floeberg/admin.env. Keep it off the machines.`,
		Args: noArgs,
	}
	hideFlags(cmd, "addr", "timeout", "warehouse")
	out := cmd.Flags().String("out", "", "file to write, with mode 0600; only this cluster's recovery file is overwritten")
	runLocally(cmd, func(cmd *cobra.Command, p *printer, _ []string) error {
		if *out == "" {
			return usagef("--out is required: the recovery file to write")
		}
		b, err := new(install.Machine).Bundle()
		if err != nil {
			return fmt.Errorf("this command needs root on a machine of the cluster: %w", err)
		}
		if err := install.CheckRecoverable(b); err != nil {
			return err
		}
		_, key := flagOrEnv(cmd, "key", keyEnv)
		b.AdminKey = cmp.Or(key, b.AdminKey)
		if b.AdminKey == "" {
			return errNoAdminKey
		}
		r, err := localNode(cmd, b)
		if err != nil {
			return err
		}
		defer r.Close()
		var me management.Caller
		if err := r.Get(cmd.Context(), whoamiPath, nil, &me); err != nil {
			return err
		}
		if !slices.Contains(me.Groups, authz.GroupAdmin) {
			return errNoAdminKey
		}
		var status management.ClusterStatus
		if err := r.Get(cmd.Context(), clusterPath, nil, &status); err != nil {
			return err
		}
		b.ClusterID = text(status.ClusterID)
		if err := install.WriteRecoveryFile(usertext.Path(*out), b); err != nil {
			return err
		}
		r.warn(b.Warnings)
		return p.print(map[string]string{"file": *out, "cluster_id": b.ClusterID}, func(w io.Writer) error {
			return writeFields(w, []field{{"file", *out}, {"cluster", b.ClusterID}, {"next", "move the file to a safe place off the machines"}})
		})
	})
	return cmd
}

// localNode connects to this machine's node as admin.
func localNode(cmd *cobra.Command, b *bundle.Bundle) (*remote, error) {
	c, err := client.New(client.Options{Addresses: []string{install.LocalURL}, Key: b.AdminKey, Transport: install.Transport(b)})
	return &remote{Client: c, printer: &printer{out: cmd.OutOrStdout(), err: cmd.ErrOrStderr()}}, err
}
