package node

import (
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/floeberg/floeberg/cmd/floeberg/cli"
	"github.com/floeberg/floeberg/internal/base/certs"
	"github.com/floeberg/floeberg/internal/base/usertext"
)

// CertCommand returns "floeberg cert".
func CertCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "cert",
		Short: "Create and show the certificates of a cluster's nodes",
		Long: `Create and show the certificates of a cluster's nodes. These commands only use files and
need no running node.

  floeberg cert ca --out ca
  floeberg cert node --ca ca --id node1 --host node1.example.com,10.0.0.1 --out node1

Keep ca.key off the nodes: anyone who has it can add nodes to the cluster. Each node needs
ca/ca.crt (--cluster-ca), its certificate node.crt (--cluster-cert) and its TLS key node.key
(--cluster-key).`,
		Args: cli.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
	}
	cmd.AddCommand(certCACommand(), certNodeCommand(), certShowCommand())
	return cmd
}

func certFields(i *certs.Info) []cli.Field {
	return []cli.Field{
		{"subject", i.Subject}, {"issuer", i.Issuer}, {"good for", i.GoodFor}, {"hosts", strings.Join(i.Hosts, ", ")},
		{"valid from", cli.TimeText(i.NotBefore)}, {"valid until", cli.TimeText(i.NotAfter)}, {"state", string(i.State)},
		{"key", i.Key}, {"serial", i.Serial}, {"fingerprint", i.Fingerprint},
	}
}

func printCreated(p *cli.Printer, made *certs.Files) error {
	return p.Print(made, func(w io.Writer) error {
		return cli.WriteFields(w, append([]cli.Field{{"certificate", made.Certificate}, {"key", made.Key}}, certFields(&made.Info)...))
	})
}

// certError turns errors about the input into usage errors.
func certError(err error) error {
	if errors.Is(err, certs.ErrInput) {
		return cli.AsUsage(err)
	}
	return err
}

func certCACommand() *cobra.Command {
	opts := certs.CAOptions{}
	cmd := &cobra.Command{
		Use:   "ca",
		Short: "Create a cluster's CA: ca.crt and ca.key",
		Args:  cli.NoArgs,
	}
	flags := cmd.Flags()
	flags.StringVar(&opts.Dir, "out", "", "directory for ca.crt and ca.key, created if missing; existing files are not overwritten")
	flags.StringVar(&opts.Name, "name", certs.DefaultCAName, "name of the CA")
	flags.IntVar(&opts.Days, "days", certs.DefaultCADays, "days of validity")
	cli.RunLocally(cmd, func(cmd *cobra.Command, p *cli.Printer, _ []string) error {
		if err := cli.RequireFlags(cmd, "out", "name"); err != nil {
			return err
		}
		if opts.Days < 1 {
			return cli.Usagef("--days: expected 1 to %d, not %d", certs.MaxDays, opts.Days)
		}
		opts.Dir, opts.Now = usertext.Path(opts.Dir), time.Now()
		made, err := certs.MakeCA(opts)
		if err != nil {
			return certError(err)
		}
		return printCreated(p, made)
	})
	return cmd
}

func certNodeCommand() *cobra.Command {
	opts := certs.NodeOptions{}
	cmd := &cobra.Command{
		Use:   "node",
		Short: "Create the certificate of a node: node.crt and node.key",
		Long: `Create the certificate of a node: node.crt and node.key. A running node reloads the files
when they change.`,
		Args: cli.NoArgs,
	}
	flags := cmd.Flags()
	ca := flags.String("ca", "", "directory of the CA, from floeberg cert ca")
	flags.StringVar(&opts.ID, "id", "", "the node's --node-id")
	hosts := flags.String("host", "", "names and addresses of the node, comma-separated, without ports")
	flags.StringVar(&opts.Dir, "out", "", "directory for node.crt and node.key, created if missing; only --renew overwrites existing files")
	flags.IntVar(&opts.Days, "days", 0, fmt.Sprintf("days of validity (default %d, or until the CA expires)", certs.DefaultNodeDays))
	flags.BoolVar(&opts.Renew, "renew", false, "overwrite this node's existing files")
	cli.RunLocally(cmd, func(cmd *cobra.Command, p *cli.Printer, _ []string) error {
		if err := cli.RequireFlags(cmd, "ca", "id", "host", "out"); err != nil {
			return err
		}
		if cmd.Flags().Changed("days") && opts.Days < 1 {
			return cli.Usagef("--days: expected 1 to %d, not %d", certs.MaxDays, opts.Days)
		}
		opts.Dir, opts.Hosts, opts.Now = usertext.Path(opts.Dir), strings.Split(*hosts, ","), time.Now()
		signer, err := certs.OpenCA(usertext.Path(*ca), opts.Now)
		if err != nil {
			return err
		}
		made, err := signer.Issue(opts)
		if err != nil {
			return certError(err)
		}
		return printCreated(p, made)
	})
	return cmd
}

func certShowCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "show FILE",
		Short: "Show the certificates in a file: subject, validity, purpose",
		Args:  cli.OneArg("a file"),
	}
	cli.RunLocally(cmd, func(_ *cobra.Command, p *cli.Printer, args []string) error {
		found, err := certs.Describe(usertext.Path(args[0]), time.Now())
		if err != nil {
			return err
		}
		return p.Print(found, func(w io.Writer) error {
			for i := range found {
				if i > 0 {
					fmt.Fprintln(w)
				}
				if err := cli.WriteFields(w, certFields(&found[i])); err != nil {
					return err
				}
			}
			return nil
		})
	})
	return cmd
}
