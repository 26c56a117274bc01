package access

import (
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/floeberg/floeberg/cmd/floeberg/cli"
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

// ContextCommand returns "floeberg context".
func ContextCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use: "context", Short: "List and select the clusters that you have logged in to", Args: cli.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
	}
	list := &cobra.Command{Use: "list", Short: "List the saved contexts", Args: cli.NoArgs}
	cli.RunLocally(list, listContexts)
	use := &cobra.Command{Use: "use NAME", Short: "Make a context the current one", Args: cli.OneArg("the name of a context")}
	cli.RunLocally(use, useContext)
	cmd.AddCommand(list, use)
	return cmd
}

func listContexts(_ *cobra.Command, p *cli.Printer, _ []string) error {
	all, err := contexts.List()
	if err != nil {
		return err
	}
	shown := make([]listedContext, len(all))
	for i, c := range all {
		shown[i] = withoutToken(c)
	}
	return p.Print(shown, func(w io.Writer) error {
		return cli.WriteTable(w, []string{"NAME", "CURRENT", "ADDRESS", "USER", "EXPIRES"}, cli.RowsOf(shown, func(c *listedContext) []string {
			return []string{c.Name, cli.YesNo(c.Current), strings.Join(c.Addresses, ","), cli.OrDash(c.User), cli.TimeOr(c.Expires, "-")}
		}))
	})
}

func useContext(_ *cobra.Command, p *cli.Printer, args []string) error {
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
func makeCurrent(p *cli.Printer, c contexts.Context) error {
	if err := c.Use(); err != nil {
		return err
	}
	c.Current = true
	if addresses, err := cli.ParseAddresses(cli.AddrEnv, os.Getenv(cli.AddrEnv)); err != nil || !c.Has(addresses) {
		p.Warn([]string{cli.AddrEnv + " overrides this context: unset " + cli.AddrEnv})
	}
	if key := os.Getenv(cli.KeyEnv); key != "" && key != c.Token {
		p.Warn([]string{cli.KeyEnv + " overrides this context: unset " + cli.KeyEnv})
	}
	return p.Print(withoutToken(c), func(w io.Writer) error {
		return cli.WriteFields(w, []cli.Field{{"context", c.Name}, {"address", strings.Join(c.Addresses, ",")}, {"user", cli.OrDash(c.User)}, {"expires", cli.TimeOr(c.Expires, "-")}})
	})
}
