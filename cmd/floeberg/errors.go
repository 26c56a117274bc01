package main

import (
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// usageError is an invalid command line.
type usageError struct{ error }

// Unwrap returns the cause.
func (e *usageError) Unwrap() error { return e.error }

// asUsage marks an error as caused by an invalid command line.
func asUsage(err error) error { return &usageError{err} }

// usagef is fmt.Errorf for an invalid command line.
func usagef(format string, args ...any) error { return &usageError{fmt.Errorf(format, args...)} }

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
