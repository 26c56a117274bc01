package importer

import (
	"context"
	"os"
	"os/signal"
	"syscall"

	"github.com/spf13/cobra"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/cmd/floeberg/cli"
	"github.com/floeberg/floeberg/cmd/floeberg/tables"
)

// ImportCommand returns "floeberg import".
func ImportCommand() *cobra.Command {
	cmd, connect := cli.RemoteCommand("import URL | --list FILE", "Register the tables and views of a Hive metastore, a REST catalog or a list",
		`URL is thrift://HOST:9083 for a Hive metastore, with commas between several hosts, or the
address of a REST catalog, such as https://polaris.example.com/api/catalog. A list has the
namespace, the name and the metadata file of a table in each row.

Begin with --dry-run. The command copies no files, so the warehouse must include the tables'
locations: the dry run names those that are missing. Only --fence and --unfence change the
source.

You can repeat the command: imported tables and views that nobody has changed here follow
their source. No files are deleted. The exit code is 1 if a table or view was skipped, or if
clients can't read it.`)
	var from importSource
	var job Import
	cmd.Args = func(cmd *cobra.Command, args []string) error {
		if cmd.Flags().Changed("list") {
			return cli.ExactArgs(0, "no URL beside --list")(cmd, args)
		}
		return cli.OneArg("the URL of a catalog, or --list FILE")(cmd, args)
	}
	flags := cmd.Flags()
	flags.SortFlags = false
	flags.BoolVar(&job.DryRun, "dry-run", false, "change nothing; show what can be registered and what can't")
	namespaces := flags.StringArray("namespace", nil, "import only this namespace and those in it; repeat the flag for more")
	excluded := flags.StringArray("exclude", nil, "leave out this table or view; repeat the flag for more")
	flags.BoolVar(&job.AddFolders, "add-folders", false, "give clients of a table access to the directories outside of its location that contain its files")
	flags.BoolVar(&job.Fence, "fence", false, "make the move final: the metastore then refuses to load or change the tables")
	flags.BoolVar(&job.Unfence, "unfence", false, "return fenced tables to the metastore with all their commits, and remove them here")
	from.addFlags(flags)
	cmd.RunE = cli.Connected(connect.WithTimeout(tables.RegisterTimeout), func(cmd *cobra.Command, r *cli.Remote, args []string) (err error) {
		if job.Namespaces, err = parseEach(*namespaces, cli.NameArg); err != nil {
			return err
		}
		if job.Exclude, err = parseEach(*excluded, cli.EntryArg); err != nil {
			return err
		}
		if job.Source, err = from.open(cmd, args, &job); err != nil {
			return cli.AsUsage(err)
		}
		defer job.Source.Close()
		// After the first signal, the moves in progress still finish, so that no table stays locked or is missing from both catalogs.
		ctx, stop := signal.NotifyContext(cmd.Context(), os.Interrupt, syscall.SIGTERM)
		defer stop()
		context.AfterFunc(ctx, stop)
		return runImport(ctx, r, &job)
	})
	return cmd
}

func parseEach(texts []string, parse func(string) (client.Name, error)) (names []client.Name, err error) {
	names = make([]client.Name, len(texts))
	for n, text := range texts {
		if names[n], err = parse(text); err != nil {
			return nil, err
		}
	}
	return names, nil
}

func runImport(ctx context.Context, r *cli.Remote, job *Import) error {
	name, err := r.Warehouse(ctx)
	if err != nil {
		return err
	}
	job.Warehouse.Name = name
	needsRoot := job.Fence || job.Unfence // A fence names the warehouse by its root.
	if found, err := client.Call(ctx, r.Client, management.OpShowWarehouse.In(name)); err == nil {
		job.Warehouse = *found
	} else if needsRoot || !client.IsForbidden(err) {
		return err
	}
	bar := cli.NewProgress(r.Err)
	job.Target, job.Progress = r.Client, bar.Items
	job.Warn = func(text string) {
		bar.End()
		r.Warn([]string{text})
	}
	bar.Show("listing", "listing the other catalog", 0, 0)
	items, err := job.Run(ctx)
	bar.End()
	if err != nil {
		return err
	}
	return printImport(r, job, items)
}
