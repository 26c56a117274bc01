package rootcmd

import (
	"github.com/spf13/cobra"

	"github.com/floeberg/floeberg/cmd/floeberg/cli"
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
		Args:      cli.OneArg("a shell"),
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
			return cli.Usagef("expected bash, zsh or fish, not %q", args[0])
		},
	}
}
