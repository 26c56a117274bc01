package main

import (
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/floeberg/floeberg/cmd/floeberg/contexts"
)

// listedContext is a context without its secret.
type listedContext struct {
	Name      string     `json:"name"`
	Current   bool       `json:"current"`
	Addresses []string   `json:"addresses"`
	User      string     `json:"user"`
	Expires   *time.Time `json:"expires_at"`
}

func withoutToken(c contexts.Context) listedContext {
	return listedContext{c.Name, c.Current, c.Addresses, c.User, c.Expires}
}

func contextCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use: "context", Short: "List and select the clusters that you have logged in to", Args: noArgs,
		RunE: func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
	}
	list := &cobra.Command{Use: "list", Short: "List the saved contexts", Args: noArgs}
	runLocally(list, listContexts)
	use := &cobra.Command{Use: "use NAME", Short: "Make a context the current one", Args: oneArg("the name of a context")}
	runLocally(use, useContext)
	cmd.AddCommand(list, use)
	return cmd
}

func listContexts(_ *cobra.Command, p *printer, _ []string) error {
	all, err := contexts.List()
	if err != nil {
		return err
	}
	shown := make([]listedContext, len(all))
	for i, c := range all {
		shown[i] = withoutToken(c)
	}
	return p.print(shown, func(w io.Writer) error {
		return writeTable(w, []string{"NAME", "CURRENT", "ADDRESS", "USER", "EXPIRES"}, rowsOf(shown, func(c *listedContext) []string {
			return []string{c.Name, yesNo(c.Current), strings.Join(c.Addresses, ","), orDash(c.User), timeOr(c.Expires, "-")}
		}))
	})
}

func useContext(_ *cobra.Command, p *printer, args []string) error {
	all, err := contexts.List()
	if err != nil {
		return err
	}
	i := slices.IndexFunc(all, func(c contexts.Context) bool { return c.Name == args[0] })
	if i < 0 {
		return fmt.Errorf("context does not exist: %s; see floeberg context list", args[0])
	}
	return makeCurrent(p, all[i])
}

// makeCurrent selects a context and prints it.
func makeCurrent(p *printer, c contexts.Context) error {
	if err := c.Use(); err != nil {
		return err
	}
	c.Current = true
	if addresses, err := parseAddresses(addrEnv, os.Getenv(addrEnv)); err != nil || !c.Has(addresses) {
		p.warn([]string{addrEnv + " overrides this context: unset " + addrEnv})
	}
	if key := os.Getenv(keyEnv); key != "" && key != c.Token {
		p.warn([]string{keyEnv + " overrides this context: unset " + keyEnv})
	}
	return p.print(withoutToken(c), func(w io.Writer) error {
		return writeFields(w, []field{{"context", c.Name}, {"address", strings.Join(c.Addresses, ",")}, {"user", orDash(c.User)}, {"expires", timeOr(c.Expires, "-")}})
	})
}
