package main

import (
	"context"
	"os"
	"os/signal"
	"syscall"

	"github.com/spf13/cobra"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/cmd/floeberg/importer"
)

func importCommand() *cobra.Command {
	cmd, connect := remoteCommand("import URL | --list FILE", "Register the tables and views of a Hive metastore, a REST catalog or a list",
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
	var job importer.Import
	cmd.Args = func(cmd *cobra.Command, args []string) error {
		if cmd.Flags().Changed("list") {
			return exactArgs(0, "no URL beside --list")(cmd, args)
		}
		return oneArg("the URL of a catalog, or --list FILE")(cmd, args)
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
	cmd.RunE = connected(connect.withTimeout(registerTimeout), func(cmd *cobra.Command, r *remote, args []string) (err error) {
		if job.Namespaces, err = parseEach(*namespaces, nameArg); err != nil {
			return err
		}
		if job.Exclude, err = parseEach(*excluded, entryArg); err != nil {
			return err
		}
		if job.Source, err = from.open(cmd, args, &job); err != nil {
			return asUsage(err)
		}
		defer job.Source.Close()
		// The first signal lets the begun moves end, so that no table stays locked or in neither catalog.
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

func runImport(ctx context.Context, r *remote, job *importer.Import) error {
	name, err := r.Warehouse(ctx)
	if err != nil {
		return err
	}
	job.Warehouse.Name = name
	needsRoot := job.Fence || job.Unfence // A fence names the warehouse by its root.
	if err := r.Get(ctx, warehousePath(name), nil, &job.Warehouse); err != nil && (needsRoot || !client.IsForbidden(err)) {
		return err
	}
	bar := newProgress(r.err)
	job.Target, job.Progress = r.Client, bar.items
	job.Warn = func(text string) {
		bar.end()
		r.warn([]string{text})
	}
	bar.show("listing", "listing the other catalog", 0, 0)
	items, err := job.Run(ctx)
	bar.end()
	if err != nil {
		return err
	}
	return printImport(r, job, items)
}
