package node

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"strings"
	"syscall"

	"github.com/spf13/cobra"

	"github.com/floeberg/floeberg/cmd/floeberg/cli"
	"github.com/floeberg/floeberg/cmd/floeberg/operate"
	"github.com/floeberg/floeberg/internal/base/tlsfiles"
	"github.com/floeberg/floeberg/internal/base/usertext"
	"github.com/floeberg/floeberg/internal/install"
	"github.com/floeberg/floeberg/internal/install/bundle"
)

const defaultRecoveryFile = "floeberg-recovery.json"

// InitCommand returns "floeberg init".
func InitCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "init",
		Short: "Install the first machine of a cluster, or rebuild a lost cluster",
		Long: `Install the first machine of a cluster. Run it as root, after installing the package. It checks
the machine and the object store, writes /etc/floeberg, starts the services, and prints the
join command for the other machines. On a terminal, it asks for missing values, and whether to
turn maintenance on; --yes leaves it off. It is safe to run again.

Keep the recovery file off the machines. With it, --restore rebuilds a lost cluster from its
backups, and --restore with --drill starts a read-only copy on a spare machine.`,
		Example: `  floeberg init --name catalog.example.com --virtual-ip 10.0.0.10 --warehouse s3://lake/warehouse \
    --backups s3://lake-backups --endpoint https://s3.example.com --credentials key.json
  floeberg init --restore floeberg-recovery.json --drill`,
		Args: cli.NoArgs,
	}
	var request install.Request
	flags := cmd.Flags()
	flags.SortFlags = false
	for _, f := range clusterFlags {
		if f.isSwitch {
			flags.Bool(f.name, false, f.usage)
		} else {
			flags.String(f.name, "", f.usage)
		}
	}
	remoteSigning := flags.Bool("remote-signing", false, "don't try the store's STS; Trino and DuckDB then need their own keys of the store")
	machineFlags(cmd, &request)
	flags.StringVar(&request.RecoveryFile, "recovery-file", "", "where to write the recovery file (default ./"+defaultRecoveryFile+"; none with --restore)")
	restore := flags.String("restore", "", "rebuild the cluster of this recovery file from its latest archived state")
	drill := flags.Bool("drill", false, "with --restore, start a read-only copy that can't affect production")
	flags.StringVar(&request.ClusterID, "cluster-id", "", "with --restore, the cluster whose backups to use (default the file's, or its last activated successor)")
	toTime := cli.TimeFlag(flags, "to-time", "with --restore, the point in time to return to: "+cli.TimeForms)
	flags.Uint64Var(&request.ToIndex, "to-index", 0, "with --restore, the last log entry to restore; a restore that finds damage prints the value")
	confirm := cli.AskAtTerminal(cmd)
	cmd.RunE = func(cmd *cobra.Command, _ []string) (err error) {
		switch {
		case *drill && request.RecoveryFile != "":
			err = errors.New("a drill has no recovery file of its own: remove --recovery-file")
		case flags.Changed("restore") && *remoteSigning:
			err = errors.New("--restore keeps the access that clients had: remove --remote-signing")
		case request.ToIndex > 0 && !toTime.IsZero():
			err = errors.New("--to-time and --to-index exclude each other: use one")
		case flags.Changed("restore"):
			if request.Kind = install.Restore; *drill {
				request.Kind = install.Drill
			}
			request.ToTime = *toTime
			request.Recovery, err = readRecoveryFile(cmd, *restore)
		case *drill, request.ClusterID != "", !toTime.IsZero(), request.ToIndex > 0:
			err = errors.New("--drill, --to-time, --to-index and --cluster-id need --restore FILE")
		default:
			request.Kind, request.RecoveryFile = install.Init, usertext.Path(cmp.Or(request.RecoveryFile, defaultRecoveryFile))
			request.Cluster, err = describeCluster(cmd, *remoteSigning)
		}
		if err != nil {
			return cli.AsUsage(err)
		}
		if request.Kind == install.Init {
			askForMaintenance(cmd, confirm, new(install.Machine), request.Cluster)
		}
		if request.Kind == install.Restore && !request.DryRun {
			if err := confirm("Rebuild " + request.Recovery.Settings["proxy-name"] + " on this machine? The old machines must stay off."); err != nil {
				return err
			}
		}
		return runInstallation(cmd, request, func(ctx context.Context, in *install.Installation) error {
			return completeInit(ctx, cmd, in, request.RecoveryFile)
		})
	}
	return cmd
}

// readRecoveryFile reads the recovery file that --restore names. The credentials and certificates in this file may have expired, so flags can
// override them.
func readRecoveryFile(cmd *cobra.Command, path string) (_ *bundle.Bundle, err error) {
	given := install.Cluster{Settings: map[string]string{}, Files: map[string][]byte{}}
	for _, f := range clusterFlags {
		switch flag := cmd.Flag(f.name); {
		case !flag.Changed, f.name == "credentials":
		case f.file:
			if given.Files[f.setting], err = cli.ReadText(cmd, flag.Value.String()); err != nil {
				return nil, fmt.Errorf("--%s: %w", f.name, tlsfiles.WithPEMAdvice(err))
			}
		default:
			return nil, fmt.Errorf("--restore takes --%s from the recovery file: remove the flag, and edit %s in that file if it has changed", f.name, f.setting)
		}
	}
	data, err := cli.ReadText(cmd, path)
	if err != nil {
		return nil, fmt.Errorf("--restore: %w", err)
	}
	b, err := bundle.Decode(data)
	if err != nil {
		return nil, fmt.Errorf("--restore: %s: %w", path, err)
	}
	if err := install.CheckRecoverable(b); err != nil {
		return nil, fmt.Errorf("--restore: %w", err)
	}
	if err := addCredentials(cmd, given); err != nil {
		return nil, err
	}
	given.AddTo(b)
	return b, nil
}

// machineFlags adds the flags that init and join share.
func machineFlags(cmd *cobra.Command, r *install.Request) {
	flags := cmd.Flags()
	flags.StringVar(&r.Node.ID, "node-id", "", "unique name of this node (default the host name)")
	flags.StringVar(&r.Node.Address, "address", "", "IP address at which other machines reach this one (default from the routing table)")
	flags.StringVar(&r.Node.Interface, "interface", "", "network interface for the virtual IP (default that of --address)")
	flags.BoolVar(&r.DryRun, "dry-run", false, "run the checks and print the files, with secrets hidden")
}

// runInstallation checks, writes and starts an installation. It calls complete when the node is ready.
func runInstallation(cmd *cobra.Command, r install.Request, complete func(context.Context, *install.Installation) error) error {
	ctx, stop := signal.NotifyContext(cmd.Context(), os.Interrupt, syscall.SIGTERM, syscall.SIGHUP) // catch signals, so that the temporary keys are deleted
	defer stop()
	machine, lock, err := install.Local(cmd.ErrOrStderr())
	if err != nil {
		return err
	}
	defer lock.Close()
	if r.Kind == install.Init {
		if err := install.UseServiceEnvironment(); err != nil {
			return err
		}
	}
	in, err := machine.Plan(ctx, r)
	if err != nil {
		return err
	}
	defer in.Close()
	if err := in.Check(ctx); ctx.Err() != nil {
		return fmt.Errorf("%w; nothing was changed", context.Cause(ctx))
	} else if err != nil {
		for problem := range strings.SplitSeq(err.Error(), "\n") {
			fmt.Fprintln(cmd.ErrOrStderr(), "error: "+cli.Printable(problem))
		}
		return errors.New("the checks have failed; nothing was changed")
	}
	if r.DryRun {
		return in.Print(cmd.OutOrStdout())
	}
	if err = in.Write(); err == nil {
		err = in.Start(ctx)
	}
	if err == nil {
		err = complete(ctx, in)
	}
	if fallback := operate.FallbackOf(err); fallback != nil { // The same command would fail again.
		line := operate.RetryLine(cmd, nil, "cluster-id", "to-time", "to-index")
		operate.WriteFallback(cmd.ErrOrStderr(), fallback, line+" --cluster-id="+cli.Printable(in.Source))
		return err
	}
	if err != nil {
		return fmt.Errorf("%w; to continue, run this command again", cmp.Or(context.Cause(ctx), err))
	}
	return nil
}
