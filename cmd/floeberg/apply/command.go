// Package apply has the command that makes warehouses, namespaces and permissions match TOML files. DESIGN.md explains the order
// of its requests.
package apply

import (
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/floeberg/floeberg/cmd/floeberg/cli"
)

// Name is the name of the command.
const Name = "apply"

var (
	// errDiffers is returned when a dry run finds a difference.
	errDiffers = errors.New("the cluster differs from the files; nothing was changed")
	// errWaiting is returned when the only remaining changes are grants on tables or namespaces that don't exist yet.
	errWaiting = errors.New("some grants are waiting: apply again when their tables exist")
)

// ExitCode returns the exit code for an error. An invalid command line gets 1 instead of the usual 2, because for apply, 2 means
// that the files and the cluster differ.
func ExitCode(err error) int {
	switch {
	case errors.Is(err, errDiffers):
		return 2
	case errors.Is(err, errWaiting):
		return 3
	}
	return 1
}

// Command returns "floeberg apply".
func Command() *cobra.Command {
	cmd, connect := cli.RemoteCommand(Name+" FILE...", "Set warehouses, namespaces, grants, masks, filters and policies from TOML files",
		`It compares the files with the cluster, prints the changes, and makes them in an order that
is safe to interrupt. It asks before it lifts a restriction or shortens a retention. It never
drops a table, namespace or warehouse. A directory stands for all .toml files below it.

  floeberg apply --export > lake.toml
  floeberg apply lake.toml --dry-run
  floeberg apply lake.toml --prune

A dry run prints "plan: ID" on standard error. With --expect ID, the command applies that
plan or nothing. Pass --prune to both commands or to neither.

The exit code is 1 for any error, 2 if a dry run finds a difference, and 3 if grants wait
for a table that does not exist yet.`)
	exports := cmd.Flags().Bool("export", false, "print the cluster's current state as such a file")
	dryRun := cmd.Flags().Bool("dry-run", false, "only print the changes")
	prune := cmd.Flags().Bool("prune", false, "also remove the grants, masks, filters and properties that the files' sections lack")
	expect := cmd.Flags().String("expect", "", "id of the reviewed plan: apply it without asking, and fail if the plan is another one")
	confirm := cli.YesFlag(cmd)
	cmd.Args = func(cmd *cobra.Command, args []string) error {
		switch {
		case cmd.Flags().Changed("warehouse"):
			return cli.Usagef("--warehouse: each section of a file names its warehouse; remove the flag")
		case cmd.Flags().Changed("expect") && *expect == "":
			return cli.Usagef(`--expect is empty: pass the id that a dry run prints after "plan:"`)
		case !*exports:
			return cli.ExactArgs(max(len(args), 1), "TOML files, a directory or --export")(cmd, args)
		case len(args) > 0 || *dryRun || *prune || *expect != "":
			return cli.Usagef("--export takes no file, --dry-run, --prune or --expect: write floeberg apply --export > lake.toml")
		}
		return nil
	}
	cmd.RunE = cli.Connected(connect, func(cmd *cobra.Command, r *cli.Remote, args []string) error {
		ctx := cmd.Context()
		if *exports {
			return export(ctx, r)
		}
		sections, err := readFiles(cmd, args)
		if err != nil {
			return err
		}
		p, err := newPlan(ctx, r.Client, sections, options{prune: *prune, dryRun: *dryRun})
		if err != nil {
			return err
		}
		if err := p.tryPolicies(ctx); err != nil {
			return err
		}
		if err := r.Print(p.steps, p.write); err != nil {
			return err
		}
		p.warn(r.Printer, 0)
		if *dryRun || *expect != "" {
			fmt.Fprintln(r.Err, "plan: "+p.id())
		}
		if *expect != "" {
			if err := p.checkID(*expect); err != nil {
				return err
			}
			confirm = func(string) error { return nil }
		}
		if !*dryRun {
			err = p.run(ctx, r.Printer, confirm)
		} else if len(p.with(pending))+len(p.with(kept)) > 0 {
			err = errDiffers
		}
		if err == nil && len(p.with(waiting)) > 0 {
			return errWaiting
		}
		return err
	})
	return cmd
}
