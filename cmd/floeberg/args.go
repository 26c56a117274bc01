package main

import (
	"errors"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/floeberg/floeberg/api/client"
)

// noArgs refuses arguments. Most often they are a misspelled command, or the value of a
// switch, which needs an equals sign.
func noArgs(cmd *cobra.Command, args []string) error {
	if len(args) == 0 {
		return nil
	}
	return usagef("unexpected argument %q%s (see %s --help)", args[0], didYouMean(cmd, args[0], ""), cmd.CommandPath())
}

// oneArg requires one argument, described by what.
func oneArg(what string) cobra.PositionalArgs { return exactArgs(1, what) }

// exactArgs requires n arguments, described by what. An empty one is an error: most often
// it is an unset shell variable.
func exactArgs(n int, what string) cobra.PositionalArgs {
	return func(cmd *cobra.Command, args []string) error {
		switch {
		case len(args) != n:
			return usagef("expected %s, not %d arguments (see %s --help)", what, len(args), cmd.CommandPath())
		case slices.Contains(args, ""):
			return emptyArg(cmd)
		}
		return nil
	}
}

func atMostOneArg(cmd *cobra.Command, args []string) error {
	switch {
	case len(args) > 1:
		return noArgs(cmd, args[1:])
	case len(args) == 1 && args[0] == "":
		return emptyArg(cmd)
	}
	return nil
}

func emptyArg(cmd *cobra.Command) error {
	return usagef("an argument is empty (see %s --help)", cmd.CommandPath())
}

// nameHelp explains the syntax of names.
const nameHelp = `The levels of a name are separated by dots, as in sales.eu.orders. Put a level that
contains a dot or a quote in double quotes, and double a quote inside them, as in SQL.
Single quotes around the whole name protect it from the shell:

  floeberg table show 'sales."a.b".orders'`

// nameArg parses the name of a namespace.
func nameArg(text string) (client.Name, error) {
	name, err := client.ParseName(text)
	if err != nil {
		return nil, asUsage(err)
	}
	return name, nil
}

// entryArg parses the name of a table or a view.
func entryArg(text string) (client.Name, error) {
	name, err := nameArg(text)
	if err == nil && len(name) < 2 {
		err = asUsage(errors.New("expected a namespace and a name with a dot between them, not " + text))
	}
	return name, err
}

// keyValues parses the values KEY=VALUE of a flag that may be repeated.
func keyValues(flag string, given []string) (map[string]string, error) {
	out := make(map[string]string, len(given))
	for _, text := range given {
		key, value, ok := strings.Cut(text, "=")
		if !ok || key == "" {
			return nil, usagef("--%s: expected KEY=VALUE, not %q", flag, text)
		}
		out[key] = value
	}
	return out, nil
}

// keyChanges parses the words KEY=VALUE and KEY-. The value of a key to remove is nil.
func keyChanges(what string, words []string) (map[string]*string, error) {
	change := map[string]*string{}
	for _, word := range words {
		key, value, set := strings.Cut(word, "=")
		switch name, removes := strings.CutSuffix(key, "-"); {
		case set && key != "":
			change[key] = &value
		case removes && name != "":
			change[name] = nil
		default:
			return nil, usagef("expected KEY=VALUE, or KEY- to remove a %s, not %q", what, word)
		}
	}
	return change, nil
}
