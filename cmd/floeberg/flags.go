package main

import (
	"os"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// hideFlags hides flags that a command shares with its group but does not use. They are accepted.
func hideFlags(cmd *cobra.Command, names ...string) {
	for _, name := range names {
		cmd.Flags().String(name, "", "")
		cmd.Flags().Lookup(name).Hidden = true
	}
}

// requireFlags refuses a command line without these flags.
func requireFlags(cmd *cobra.Command, names ...string) error {
	for _, name := range names {
		if cmd.Flags().Lookup(name).Value.String() == "" {
			return usagef("--%s is required (see %s --help)", name, cmd.CommandPath())
		}
	}
	return nil
}

// changed returns the value of a flag, or nil if it is not set.
func changed[T any](flags *pflag.FlagSet, name string, value *T) *T {
	if !flags.Changed(name) {
		return nil
	}
	return value
}

// flagOrEnv returns the value of a flag, or of a variable if the flag is empty, and the name of that source.
func flagOrEnv(cmd *cobra.Command, flag, variable string) (source, value string) {
	if value := cmd.Flag(flag).Value.String(); value != "" {
		return "--" + flag, value
	}
	return variable, os.Getenv(variable)
}
