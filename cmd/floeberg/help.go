package main

import (
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/floeberg/floeberg/internal/config"
)

func completionCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "completion bash|zsh|fish",
		Short: "Print the script that completes commands, flags and names in a shell",
		Long: `Print the script that completes commands, flags and names in a shell. To load it in each new shell:

  echo 'source <(floeberg completion bash)' >> ~/.bashrc
  echo 'source <(floeberg completion zsh)' >> ~/.zshrc     # after compinit
  floeberg completion fish > ~/.config/fish/completions/floeberg.fish

Bash needs the package bash-completion. Names of tables, nodes and keys come from the cluster
in $FLOEBERG_ADDR or --addr, if a node responds within a second. A name that needs quotes is not
completed.`,
		Args:      oneArg("a shell"),
		ValidArgs: []string{"bash", "zsh", "fish"},
		RunE: func(cmd *cobra.Command, args []string) error {
			switch root, out := cmd.Root(), cmd.OutOrStdout(); args[0] {
			case "bash":
				return root.GenBashCompletionV2(out, true)
			case "zsh":
				return root.GenZshCompletion(out)
			case "fish":
				return root.GenFishCompletion(out, true)
			}
			return usagef("expected bash, zsh or fish, not %q", args[0])
		},
	}
}

// didYouMean returns a question with the commands whose names resemble a misspelled one, or "".
func didYouMean(group *cobra.Command, name, prefix string) string {
	group.SuggestionsMinimumDistance = 2
	similar := group.SuggestionsFor(name)
	if len(similar) == 0 || len(similar) > 3 {
		return ""
	}
	return "; did you mean " + prefix + strings.Join(similar, " or "+prefix) + "?"
}

// flagError adds similar flags to the error about an unknown one.
func flagError(cmd *cobra.Command, err error) error {
	var invalid *pflag.InvalidValueError
	if errors.As(err, &invalid) {
		switch f := invalid.GetFlag(); f.Value.(type) {
		case *durationValue, *lifetimeValue, *momentValue, *pastValue, *revisionValue: // their errors already quote the value
			return usagef("--%s: %w", f.Name, invalid.Unwrap())
		}
	}
	hint := ""
	var unknown *pflag.NotExistError
	if errors.As(err, &unknown) {
		// Cobra compares only names of commands.
		flags := &cobra.Command{}
		cmd.Flags().VisitAll(func(f *pflag.Flag) {
			flags.AddCommand(&cobra.Command{Use: f.Name, Hidden: f.Hidden, Run: func(*cobra.Command, []string) {}})
		})
		hint = didYouMean(flags, unknown.GetSpecifiedName(), "--")
	}
	return usagef("%w%s (see %s --help)", err, hint, cmd.CommandPath())
}

// hideFlags hides flags that a command shares with its group but does not use. They are accepted.
func hideFlags(cmd *cobra.Command, names ...string) {
	for _, name := range names {
		cmd.Flags().String(name, "", "")
		cmd.Flags().Lookup(name).Hidden = true
	}
}

// settingsUsage prints the usage of a command that takes all settings, by topic.
func settingsUsage(cmd *cobra.Command) error {
	shown, others := pflag.NewFlagSet("", pflag.ContinueOnError), pflag.NewFlagSet("", pflag.ContinueOnError)
	var topics strings.Builder
	for _, g := range config.Groups() {
		flags := pflag.NewFlagSet("", pflag.ContinueOnError)
		flags.SortFlags = false
		for _, s := range g.Settings {
			flags.AddFlag(cmd.Flag(s.Name))
		}
		shown.AddFlagSet(flags)
		fmt.Fprintf(&topics, "\n%s:\n%s", g.Title, flags.FlagUsages())
	}
	cmd.Flags().VisitAll(func(f *pflag.Flag) {
		if shown.Lookup(f.Name) == nil {
			others.AddFlag(f)
		}
	})
	fmt.Fprintf(cmd.OutOrStderr(), "Usage:\n  %s\n\nFlags:\n%s%s", cmd.UseLine(), others.FlagUsages(), &topics)
	return nil
}
