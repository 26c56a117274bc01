package cli

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"
	"unicode"

	"github.com/spf13/cobra"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/ops/audit"
)

const (
	// completionTimeout is how long the shell waits for the nodes after Tab.
	completionTimeout = time.Second
	// nextNodeAfter is how long completion waits for a node before it also asks the next one.
	nextNodeAfter = 200 * time.Millisecond
)

// Choice is a word that the shell may offer.
type Choice struct {
	word, description string
	// partial is true if the user may want to continue the word, so no space follows it.
	partial bool
}

// Source returns the completions for the word that the user is typing. The result may include choices that don't match
// the typed text.
type Source func(cmd *cobra.Command, typed string) []Choice

// argumentSources returns the completion sources for a command's arguments, by position.
func argumentSources(path string) []Source {
	tables, views, namespaces := names(client.KindTable), names(client.KindView), names(client.KindNamespace)
	switch path {
	case "namespace list", "namespace show", "namespace create", "namespace update", "namespace drop", "table list", "view list", "view reassign", "maintenance status", "usage", "reclaim", "export":
		return []Source{namespaces}
	case "table show", "table head", "table snapshots", "table history", "table update", "table register", "table unregister", "table label", "table drop", "table verify", "table rebuild", "table reports", "table folders", "table maintain":
		return []Source{tables}
	case "grant", "revoke":
		return []Source{FixedChoices("read", "write", "own"), tables}
	case "clone":
		return []Source{names(client.KindNamespace, client.KindTable)}
	case "grants":
		return []Source{tables}
	case "mask create", "mask list", "mask drop", "filter create", "filter list", "filter drop":
		return []Source{names(client.KindNamespace, client.KindTable, client.KindView)}
	case "mask drop-rename", "filter drop-rename":
		return []Source{names(client.KindTable, client.KindView)}
	case "table rename":
		return []Source{tables, namespaces}
	case "view rename":
		return []Source{views, namespaces}
	case "view show", "view label", "view drop":
		return []Source{views}
	case "warehouse show", "warehouse update", "warehouse drop":
		return []Source{warehouses}
	case "cluster remove", "cluster promote", "cluster demote", "cluster transfer":
		return []Source{nodes}
	case "key update", "key rotate", "key revoke":
		return []Source{keyIDs}
	case "backup show", "backup verify", "backup restore":
		return []Source{backupIDs}
	case "task show", "task cancel":
		return []Source{taskIDs}
	case "context use":
		return []Source{contextNames}
	case "log-level":
		return []Source{FixedChoices("debug", "info", "warn", "error")}
	}
	return nil
}

// flagSources returns the completion sources for the flags that mean the same in all commands that call a node.
func flagSources() map[string]Source {
	return map[string]Source{
		"warehouse": warehouses, "namespace": names(client.KindNamespace), "node": nodes, "principal": principals,
		"created-by": principals, "by": principals, "action": actions, "except-action": actions, "resource": resources,
		"event": FixedChoices(audit.EventNames()...), "column": FixedChoices(),
		"decision": FixedChoices("allow", "deny"), "group": FixedChoices(authz.BuiltInGroups...),
		"delegation": FixedChoices("vended-credentials", "remote-signing", "none"),
	}
}

// AddCompletions sets up shell completion for the arguments and flags of cmd and all of its subcommands.
func AddCompletions(cmd *cobra.Command) {
	for _, sub := range cmd.Commands() {
		AddCompletions(sub)
	}
	completesItself := cmd.ValidArgs != nil || cmd.ValidArgsFunction != nil
	if !completesItself && !strings.Contains(cmd.Use, "FILE") { // shells complete files by default
		cmd.ValidArgsFunction = func(cmd *cobra.Command, args []string, typed string) ([]string, cobra.ShellCompDirective) {
			if sources := argumentSources(strings.TrimPrefix(cmd.CommandPath(), "floeberg ")); len(args) < len(sources) {
				return sources[len(args)].complete(cmd, args, typed)
			}
			return nil, cobra.ShellCompDirectiveNoFileComp
		}
	}
	if cmd.Name() == "clone" {
		CompleteFlag(cmd, "to", warehouses)
	}
	if f := cmd.Flag("output"); f != nil {
		CompleteFlag(cmd, f.Name, FixedChoices(f.Annotations[formatsAnnotation]...))
	}
	if cmd.Flag("addr") != nil {
		for name, s := range flagSources() {
			if f := cmd.Flag(name); f != nil && !f.Hidden {
				CompleteFlag(cmd, name, s)
			}
		}
	}
}

// CompleteFlag sets the completion of a flag, unless it already has one.
func CompleteFlag(cmd *cobra.Command, name string, s Source) {
	if _, has := cmd.GetFlagCompletionFunc(name); !has {
		cobra.CheckErr(cmd.RegisterFlagCompletionFunc(name, s.complete)) // fails only if the flag does not exist
	}
}

// complete is a cobra.CompletionFunc.
func (s Source) complete(cmd *cobra.Command, _ []string, typed string) ([]string, cobra.ShellCompDirective) {
	var offered []string
	directive := cobra.ShellCompDirectiveNoFileComp
	for _, c := range s(cmd, typed) {
		if !strings.HasPrefix(c.word, typed) || !isPlainWord(c.word) {
			continue
		}
		if c.partial {
			directive |= cobra.ShellCompDirectiveNoSpace
		}
		if c.description != "" {
			c.word = cobra.CompletionWithDesc(c.word, Printable(c.description))
		}
		offered = append(offered, c.word)
	}
	slices.Sort(offered)
	return slices.Compact(offered), directive
}

// isPlainWord reports whether a word needs no quotes in a shell. Only such words are safe to offer as completions: bash inserts
// the common prefix of several choices unquoted, and evaluates that prefix at the next Tab. So another user could run commands in
// this shell by choosing a malicious name.
func isPlainWord(word string) bool {
	return !strings.HasPrefix(word, "-") && !strings.ContainsFunc(word, func(r rune) bool {
		return !unicode.In(r, unicode.Letter, unicode.Mark, unicode.Number) && !strings.ContainsRune("_-.:@+", r)
	})
}

// askNodes returns the choices of the first node that responds in time, or nil. It hides errors, because the user will see them when running
// the completed command.
func askNodes(cmd *cobra.Command, ask func(context.Context, *client.Client) ([]Choice, error)) []Choice {
	all, err := newClient(cmd)
	if err != nil {
		return nil
	}
	defer all.Close()
	ctx, cancel := context.WithTimeout(cmd.Context(), completionTimeout)
	defer cancel()
	var asking sync.WaitGroup
	var first sync.Once
	var found []Choice
	each := all.Each()
	for _, address := range all.Addresses() {
		ended := make(chan struct{})
		asking.Go(func() {
			defer close(ended)
			defer each[address].Close()
			choices, err := ask(ctx, each[address])
			// Stop at a client error, such as a wrong key or name, because the other nodes would return the same error.
			if refusal := (*client.Error)(nil); err == nil || errors.As(err, &refusal) && refusal.Status < http.StatusTooManyRequests {
				first.Do(func() { found = choices })
				cancel()
			}
		})
		select {
		case <-ended:
		case <-ctx.Done():
		case <-time.After(nextNodeAfter):
		}
	}
	asking.Wait()
	return found
}
