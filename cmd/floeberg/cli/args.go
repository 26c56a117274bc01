package cli

import (
	"errors"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/floeberg/floeberg/api/client"
)

// NoArgs returns an error if there are any arguments. A stray argument is most often a misspelled command, or comes from writing "--flag
// false" instead of "--flag=false".
func NoArgs(cmd *cobra.Command, args []string) error {
	if len(args) == 0 {
		return nil
	}
	return Usagef("unexpected argument %q%s (see %s --help)", args[0], DidYouMean(cmd, args[0], ""), cmd.CommandPath())
}

// OneArg requires one argument. The parameter "what" describes the argument in the error message.
func OneArg(what string) cobra.PositionalArgs { return ExactArgs(1, what) }

// ExactArgs requires n arguments. The parameter "what" describes them in the error message. An empty argument is an error: most
// often it is an unset shell variable.
func ExactArgs(n int, what string) cobra.PositionalArgs {
	return func(cmd *cobra.Command, args []string) error {
		switch {
		case len(args) != n:
			return Usagef("expected %s, not %d arguments (see %s --help)", what, len(args), cmd.CommandPath())
		case slices.Contains(args, ""):
			return EmptyArg(cmd)
		}
		return nil
	}
}

// AtMostOneArg accepts zero arguments or one argument. An empty argument is an error.
func AtMostOneArg(cmd *cobra.Command, args []string) error {
	switch {
	case len(args) > 1:
		return NoArgs(cmd, args[1:])
	case len(args) == 1 && args[0] == "":
		return EmptyArg(cmd)
	}
	return nil
}

// EmptyArg returns the error for an empty argument.
func EmptyArg(cmd *cobra.Command) error {
	return Usagef("an argument is empty (see %s --help)", cmd.CommandPath())
}

// NameHelp explains the syntax of names.
const NameHelp = `The levels of a name are separated by dots, as in sales.eu.orders. Put a level that
contains a dot or a quote in double quotes, and double a quote inside them, as in SQL.
Single quotes around the whole name protect it from the shell:

  floeberg table show 'sales."a.b".orders'`

// NameArg parses the name of a namespace.
func NameArg(text string) (client.Name, error) {
	name, err := client.ParseName(text)
	if err != nil {
		return nil, AsUsage(err)
	}
	return name, nil
}

// EntryArg parses the name of a table or a view.
func EntryArg(text string) (client.Name, error) {
	name, err := NameArg(text)
	if err == nil && len(name) < 2 {
		err = AsUsage(errors.New("expected a namespace and a name with a dot between them, not " + text))
	}
	return name, err
}

// KeyValues parses the values KEY=VALUE of a flag that may be repeated.
func KeyValues(flag string, given []string) (map[string]string, error) {
	out := make(map[string]string, len(given))
	for _, text := range given {
		key, value, ok := strings.Cut(text, "=")
		if !ok || key == "" {
			return nil, Usagef("--%s: expected KEY=VALUE, not %q", flag, text)
		}
		out[key] = value
	}
	return out, nil
}

// KeyChanges parses arguments of two forms: "KEY=VALUE" sets a key, and "KEY-" removes a key. In the result, a key to remove maps to nil.
func KeyChanges(what string, words []string) (map[string]*string, error) {
	change := map[string]*string{}
	for _, word := range words {
		key, value, set := strings.Cut(word, "=")
		switch name, removes := strings.CutSuffix(key, "-"); {
		case set && key != "":
			change[key] = &value
		case removes && name != "":
			change[name] = nil
		default:
			return nil, Usagef("expected KEY=VALUE, or KEY- to remove a %s, not %q", what, word)
		}
	}
	return change, nil
}

// PathParam joins the levels of a name for a parameter of the management API.
func PathParam(name client.Name) string { return strings.Join(name, "\x1f") }
