// Package rootcmd assembles the command tree of the floeberg binary, and maps errors to exit codes. It is separate
// from package main so that the tests of each group of commands can run whole command lines.
package rootcmd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/floeberg/floeberg/cmd/floeberg/access"
	"github.com/floeberg/floeberg/cmd/floeberg/apply"
	"github.com/floeberg/floeberg/cmd/floeberg/bench"
	"github.com/floeberg/floeberg/cmd/floeberg/cli"
	"github.com/floeberg/floeberg/cmd/floeberg/importer"
	"github.com/floeberg/floeberg/cmd/floeberg/node"
	"github.com/floeberg/floeberg/cmd/floeberg/operate"
	"github.com/floeberg/floeberg/cmd/floeberg/tables"
	"github.com/floeberg/floeberg/cmd/floeberg/warehouses"
	"github.com/floeberg/floeberg/internal/base/manual"
	"github.com/floeberg/floeberg/internal/base/usertext"
	"github.com/floeberg/floeberg/internal/config"
)

// Exit codes.
const (
	exitDone   = 0
	exitFailed = 1
	exitUsage  = 2
	// exitConfig replaces exitUsage for "floeberg serve", because the Go runtime also exits with 2 after a panic. A supervisor must
	// distinguish the two cases: it must restart a node after a panic, but not after invalid settings. The name is from sysexits.h.
	exitConfig = 78
)

// Run executes a command line and returns its exit code. Errors are printed as one line.
func Run(ctx context.Context, build Build, args []string, stdout, stderr io.Writer) int {
	root := New(build)
	// Only a shell needs the completions. They are slow to add, and cobra keeps them in a global map forever.
	if slices.Contains(args, cobra.ShellCompRequestCmd) || slices.Contains(args, cobra.ShellCompNoDescRequestCmd) {
		cli.AddCompletions(root)
	}
	root.SetArgs(args)
	root.SetOut(stdout)
	root.SetErr(stderr)
	cmd, err := root.ExecuteContextC(ctx)
	if err == nil {
		return exitDone
	}
	err = withRightCommand(cmd, err)
	fmt.Fprintln(stderr, "floeberg: "+cli.Printable(strings.ReplaceAll(withLookalike(err.Error(), args), "\n", "; ")))
	var usage *cli.UsageError
	var problem *config.Problem
	switch {
	case cmd.Name() == apply.Name:
		return apply.ExitCode(err)
	case !errors.As(err, &usage) && !errors.As(err, &problem):
		return exitFailed
	case cmd.Name() == node.ServeName:
		return exitConfig
	}
	return exitUsage
}

// withLookalike adds a likely cause to an error: a pasted character that only looks like ASCII.
func withLookalike(message string, args []string) string {
	for i, arg := range args {
		if err := usertext.Lookalike(arg); err != nil && !strings.Contains(message, err.Error()) {
			return fmt.Sprintf("%s; argument %d %v", message, i+1, err) // the argument may be a secret
		}
	}
	return message
}

const rootHelp = `floeberg is a highly available Apache Iceberg REST catalog.

To try it, start a temporary cluster on this machine. It prints its addresses and a key:

  floeberg dev

To work with a running cluster, log in, or set ` + cli.AddrEnv + ` and ` + cli.KeyEnv + `:

  floeberg login https://catalog.example.com
  floeberg cluster status
  floeberg table list

To list the pages of the manual:

  floeberg manual`

// New returns the root command with all commands below it.
func New(build Build) *cobra.Command {
	root := &cobra.Command{
		Use:               "floeberg",
		Short:             "A highly available Apache Iceberg REST catalog",
		Long:              rootHelp,
		Version:           build.Version,
		SilenceErrors:     true,
		SilenceUsage:      true,
		CompletionOptions: cobra.CompletionOptions{DisableDefaultCmd: true},
		Args:              cli.NoArgs,
		RunE:              func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
	}
	root.SetFlagErrorFunc(cli.FlagError)
	addGroup(root, "Run nodes", node.DevCommand(), node.InitCommand(), node.JoinCommand(), node.ServeCommand(build.Manual),
		warehouses.WorkerCommand(), node.ConfigCommand(), node.CertCommand(), node.ProxyCommand())
	addGroup(root, "Log in", access.LoginCommand(), access.LogoutCommand(), access.TokenCommand(), access.ContextCommand())
	addGroup(root, "Work with the catalog", tables.ConnectCommand(), tables.SearchCommand(), tables.NamespaceCommand(),
		tables.TableCommand(), tables.ViewCommand(), tables.CloneCommand(), tables.UndoCommand(), tables.EventsCommand(),
		warehouses.WarehouseCommand(), warehouses.UsageCommand(), warehouses.ReclaimCommand(), importer.ImportCommand(), importer.ExportCommand())
	addGroup(root, "Control access", access.WhoamiCommand(), access.KeyCommand(), access.GrantCommand(),
		access.RevokeCommand(), access.GrantsCommand(), access.MaskCommand(), access.FilterCommand(),
		access.PolicyCommand(), apply.Command(), access.TrinoCommand(), access.AuditCommand(), operate.SecretCommand())
	addGroup(root, "Operate a cluster", operate.ClusterCommand(), operate.BackupCommand(), tables.HistoryCommand(),
		warehouses.MaintenanceCommand(), operate.TaskCommand(), operate.LogLevelCommand(), operate.DebugCommand(), bench.Command())
	others := addGroup(root, "Other commands", manualCommand(manual.New(build.Manual)), openapiCommand(), completionCommand(), versionCommand(build))
	root.SetHelpCommandGroupID(others)
	return root
}

// addGroup adds commands that the help lists below a title, and returns the id of the group.
func addGroup(root *cobra.Command, title string, commands ...*cobra.Command) string {
	root.AddGroup(&cobra.Group{ID: title, Title: title + ":"})
	for _, cmd := range commands {
		cmd.GroupID = title
	}
	root.AddCommand(commands...)
	return title
}
