package main

import (
	"cmp"
	"crypto/x509"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/cmd/floeberg/contexts"
	"github.com/floeberg/floeberg/internal/base/usertext"
)

// savedContext returns the context for the addresses of --addr or its variable, and otherwise the current one. If none is saved, the
// result has only addresses.
func savedContext(cmd *cobra.Command) (c contexts.Context, err error) {
	source, text := flagOrEnv(cmd, "addr", addrEnv)
	addresses, err := parseAddresses(source, text)
	if err != nil {
		return c, err
	}
	if cmd.Name() != "worker" { // A service must not follow its user's logins.
		c, err = contexts.Find(addresses)
	}
	switch {
	case addresses != nil:
		c.Addresses = addresses
	case c.Name == "":
		c.Addresses = []string{defaultAddr}
	}
	return c, err
}

// activeContext is savedContext with the key of --key or its variable. Then the result has no name.
func activeContext(cmd *cobra.Command) (contexts.Context, error) {
	c, err := savedContext(cmd)
	source, key := flagOrEnv(cmd, "key", keyEnv)
	if key = strings.TrimSpace(key); err != nil || (key == "" && !cmd.Flags().Changed("key")) {
		return c, err
	}
	if err := usertext.Lookalike(key); err != nil {
		return c, usagef("%s %w", source, err)
	}
	return contexts.Context{Addresses: c.Addresses, CAFile: c.CAFile, Token: key}, nil
}

func parseAddresses(source, list string) (addresses []string, err error) {
	if list == "" {
		return nil, nil
	}
	if err := usertext.Lookalike(strings.TrimSpace(list)); err != nil {
		return nil, usagef("%s %w", source, err)
	}
	for text := range strings.SplitSeq(list, ",") {
		address, err := client.ParseAddress(text)
		if err != nil {
			return nil, usagef("%s: %w", source, err)
		}
		addresses = append(addresses, address)
	}
	return addresses, nil
}

// trustedCAs returns the system's CAs with those of a file, or nil without a file.
func trustedCAs(file string) (*x509.CertPool, error) {
	if file == "" {
		return nil, nil
	}
	text, err := usertext.ReadFile(file)
	if err != nil {
		return nil, fmt.Errorf("reading the CA certificate: %w", err)
	}
	system, _ := x509.SystemCertPool() // a container may have none
	pool := cmp.Or(system, x509.NewCertPool())
	if !pool.AppendCertsFromPEM(text) {
		return nil, fmt.Errorf("%s has no certificate in PEM format: download the CA from the console's Connect page", file)
	}
	return pool, nil
}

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

func contextNames(*cobra.Command, string) (names []choice) {
	all, _ := contexts.List() // the command reports errors
	for _, c := range all {
		names = append(names, choice{word: c.Name})
	}
	return names
}
