package rootcmd

import (
	"errors"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/floeberg/floeberg/cmd/floeberg/cli"
)

// synonyms maps each standard verb to the words that users may type instead. Some of these words, such as status, remove and revoke, are also
// real commands, with different meanings.
var synonyms = map[string][]string{
	"list":   {"ls", "ll"},
	"show":   {"get", "describe", "desc", "info", "inspect", "cat", "status"},
	"create": {"add", "new", "make", "mk"},
	"update": {"set", "put", "edit", "alter", "change", "modify", "apply", "unset"},
	"rename": {"mv", "move"},
	"drop":   {"delete", "del", "rm", "destroy", "remove", "revoke", "cancel"},
}

// otherNouns maps alternative words to the names of command groups. A group's own name and its regular plural need no entry.
var otherNouns = map[string]string{
	"policies": "policy", "node": "cluster", "member": "cluster", "ns": "namespace", "schema": "namespace", "database": "namespace", "catalog": "warehouse",
}

// irregularCommands maps a noun and a verb to the command to suggest, if that command can't be derived from the
// synonyms.
var irregularCommands = map[string]string{
	"cluster list": "floeberg cluster members", "cluster create": "floeberg serve", "key show": "floeberg key list",
	"grant list": "floeberg grants", "grant show": "floeberg grants", "grant create": "floeberg grant", "grant drop": "floeberg revoke",
	"event list": "floeberg events", "snapshot list": "floeberg table snapshots NAMESPACE.TABLE, or floeberg backup list",
	"table create":         "an engine such as Spark, or floeberg table register NAMESPACE.TABLE METADATA-LOCATION",
	"table properties":     "floeberg table show NAMESPACE.TABLE, or floeberg table update NAMESPACE.TABLE --property KEY=VALUE",
	"namespace properties": "floeberg namespace show NAMESPACE, or floeberg namespace update NAMESPACE --property KEY=VALUE",
}

// misplacedCommands maps commands that users try in the wrong group to the right ones. NAME stands for the argument.
var misplacedCommands = map[string]string{
	"undrop": "floeberg table undrop NAME; views and namespaces have the same command", "table undo": "floeberg undo NAME",
	"view undo": "floeberg undo NAME", "namespace undo": "floeberg undo NAME", "history undo": "floeberg undo NAME",
	"view history": "floeberg events NAME, or floeberg undo NAME", "namespace history": "floeberg events NAME, or floeberg undo NAME",
	"table rollback": "floeberg undo NAME", "table restore": "floeberg undo NAME, or floeberg table undrop NAME",
	"table compact": "floeberg table maintain NAME", "table optimize": "floeberg table maintain NAME", "maintenance run": "floeberg table maintain NAME",
	"status": "floeberg cluster status",
}

// withRightCommand replaces a usage error if the user's command line is almost correct. The new error suggests the right command.
// withRightCommand never runs that command.
func withRightCommand(cmd *cobra.Command, err error) error {
	var usage *cli.UsageError
	if !errors.As(err, &usage) || cmd.Flags().NArg() == 0 {
		return err
	}
	path := strings.Fields(cmd.CommandPath())[1:]
	words := append(slices.Clone(path), cmd.Flags().Args()...)
	right := ""
	switch {
	case cmd.HasSubCommands():
		right = rightCommand(cmd, words, len(path)+1)
	case cmd.Name() == "grant":
		right = irregularCommands["grant "+VerbOf(words[1])]
	}
	if right == "" {
		return err
	}
	return cli.Usagef("there is no such command; use: %s", right)
}

// rightCommand returns the command to suggest, or "". The slice words holds the user's input: words[:tried] is the attempted
// command, and the rest are its arguments.
func rightCommand(group *cobra.Command, words []string, tried int) string {
	right, known := misplacedCommands[strings.Join(words[:tried], " ")]
	if !known {
		right = meantCommand(group.Root(), words)
		if right != "" || words[0] != "history" {
			return right
		}
		if !strings.Contains(words[1], ".") && cli.DidYouMean(group, words[1], "") != "" {
			return ""
		}
		right, tried = "floeberg table history NAME, or floeberg undo NAME", 1
	}
	if len(words) > tried {
		right = strings.ReplaceAll(right, "NAME", cli.Printable(cli.ShellWord(words[len(words)-1])))
	}
	return right
}

// meantCommand returns the usage line of the command that the user probably meant, or "". It looks for a noun and a verb, in either order. The
// result omits the user's arguments, because an argument may be secret. Also, the result lacks flags such as --warehouse, so a copied argument
// could name an object in the wrong warehouse.
func meantCommand(root *cobra.Command, words []string) string {
	words = append(strings.FieldsFunc(strings.ToLower(strings.Join(words, " ")), func(r rune) bool { return strings.ContainsRune(" -_", r) }), "list")
	if len(words) < 2 {
		return ""
	}
	if len(words) > 3 && words[0] == "cluster" && subcommand(subcommand(root, words[0]), words[1]) != nil {
		root, words = subcommand(root, words[0]), words[1:]
	}
	for _, pair := range [][2]string{{words[0], words[1]}, {words[1], words[0]}} {
		noun, word := strings.TrimSuffix(pair[0], "s"), pair[1]
		for _, form := range []string{noun, pair[0]} {
			if other, ok := otherNouns[form]; ok {
				noun = other
			}
		}
		if strings.HasSuffix(pair[0], "s") && pair[0] != "ns" && VerbOf(word) == "show" && len(words) == 3 { // as in SQL's SHOW TABLES
			word = "list"
		}
		if right, ok := irregularCommands[noun+" "+VerbOf(word)]; ok {
			return right
		}
		group := subcommand(root, noun)
		for _, name := range slices.Concat([]string{word, VerbOf(word)}, synonyms[VerbOf(word)]) {
			if cmd := subcommand(group, name); cmd != nil {
				return cmd.Parent().CommandPath() + " " + cmd.Use
			}
		}
	}
	return ""
}

// VerbOf returns the standard verb for a synonym, such as "list" for "ls". It returns any other word unchanged.
func VerbOf(word string) string {
	for verb, others := range synonyms {
		if slices.Contains(others, word) {
			return verb
		}
	}
	return word
}

// subcommand returns the named command of a group. It returns nil if there is none, or if the group is nil.
func subcommand(group *cobra.Command, name string) *cobra.Command {
	if group != nil {
		for _, cmd := range group.Commands() {
			if cmd.Name() == name {
				return cmd
			}
		}
	}
	return nil
}
