package cli

import (
	"os"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// HideFlags hides flags that a command shares with its group but does not use. The command still accepts these flags.
func HideFlags(cmd *cobra.Command, names ...string) {
	for _, name := range names {
		cmd.Flags().String(name, "", "")
		cmd.Flags().Lookup(name).Hidden = true
	}
}

// RequireFlags refuses a command line without these flags.
func RequireFlags(cmd *cobra.Command, names ...string) error {
	for _, name := range names {
		if cmd.Flags().Lookup(name).Value.String() == "" {
			return Usagef("--%s is required (see %s --help)", name, cmd.CommandPath())
		}
	}
	return nil
}

// Changed returns the value of a flag, or nil if it is not set.
func Changed[T any](flags *pflag.FlagSet, name string, value *T) *T {
	if !flags.Changed(name) {
		return nil
	}
	return value
}

// FlagOrEnv returns the value of a flag or, if the flag is empty, of an environment variable. source names the flag or variable
// that was used.
func FlagOrEnv(cmd *cobra.Command, flag, variable string) (source, value string) {
	if value := cmd.Flag(flag).Value.String(); value != "" {
		return "--" + flag, value
	}
	return variable, os.Getenv(variable)
}
