// Package access has the commands that log in and control access: login, context, whoami, key, grant, mask,
// filter, policy, trino and audit.
package access

import (
	"bufio"
	"cmp"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"regexp"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"golang.org/x/term"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/authz/authn"
	"github.com/floeberg/floeberg/cmd/floeberg/cli"
	"github.com/floeberg/floeberg/cmd/floeberg/contexts"
	"github.com/floeberg/floeberg/internal/base/usertext"
)

var errNotLoggedIn = errors.New("you are not logged in: run floeberg login URL, or floeberg context use NAME")

// credentialCommand returns a command about saved credentials. Unlike a RemoteCommand, it ignores the key in the environment.
func credentialCommand(use, short, long string, run func(*cobra.Command, *cli.Printer, []string) error) *cobra.Command {
	cmd := &cobra.Command{Use: use, Short: short, Long: short + ".\n\n" + long, Args: cli.NoArgs}
	cmd.Flags().String("addr", "", "address of the cluster (default $"+cli.AddrEnv+", else the current context)")
	cli.DurationFlag(cmd.Flags(), "timeout", 45*time.Second, "time limit for a request, with all its attempts")
	cli.RunLocally(cmd, run)
	return cmd
}

// LoginCommand returns "floeberg login".
func LoginCommand() *cobra.Command {
	cmd := credentialCommand("login [URL]", "Log in to a cluster with single sign-on or an API key",
		`The command shows a link and a code, which you confirm in a browser on any machine. It saves
the address, the CA and your token as the current context, in ~/.config/floeberg.
Without URL, it logs in to the current context again. The login that it replaces ends. A saved
API key is replaced only if it has ended, or by its successor from floeberg key rotate.

  floeberg login https://catalog.example.com --ca ca.crt
  floeberg login https://catalog.example.com --key - --name admin`, login)
	cmd.Args = cli.AtMostOneArg
	cmd.Flags().String("key", "", "API key to save instead of a token; - reads it from the terminal or standard input")
	cmd.Flags().String("ca", "", "file with the certificate of the cluster's private CA (default the saved one, else $"+cli.CAEnv+")")
	cmd.Flags().String("name", "", "name of the context (default the host of URL)")
	return cmd
}

var (
	consolePath = regexp.MustCompile(`([^/])/ui(/.*)?$`)
	notInNames  = regexp.MustCompile(`[^a-zA-Z0-9.-]+`)
)

// loginTarget returns the context in which the login will be saved. The result has no credentials yet.
func loginTarget(cmd *cobra.Command, args []string) (contexts.Context, error) {
	if len(args) > 0 {
		// Strip the /ui path, because people paste the console's URL. Default to HTTPS, so that a token is not sent in
		// plain text by mistake.
		addresses := strings.Split(consolePath.ReplaceAllString(args[0], "$1"), ",")
		for i, address := range addresses {
			if !strings.Contains(address, "://") {
				addresses[i] = "https://" + strings.TrimSpace(address)
			}
		}
		if err := cmd.Flags().Set("addr", strings.Join(addresses, ",")); err != nil {
			return contexts.Context{}, err
		}
	}
	old, err := cli.SavedContext(cmd)
	if err != nil {
		return old, err
	}
	name := cmd.Flag("name").Value.String()
	named, err := contexts.Named(name)
	if err != nil {
		return old, err
	}
	_, given := cli.FlagOrEnv(cmd, "addr", cli.AddrEnv)
	if named.Name != "" && (given == "" || named.Has(old.Addresses)) {
		old = named
	}
	if given == "" && old.Name == "" {
		return old, cli.Usagef("expected the cluster's URL, such as floeberg login https://catalog.example.com")
	}
	scheme, host, _ := strings.Cut(old.Addresses[0], "://")
	host = notInNames.ReplaceAllString(host, "_")
	c := contexts.Context{Name: cmp.Or(name, old.Name, host), Addresses: old.Addresses}
	// Use a separate context when switching between an API key and single sign-on. Running notebooks read their token
	// from the old context, and must not switch to another principal.
	switch withKey := cmd.Flags().Changed("key"); {
	case name != "":
	case hasKey(old) && !withKey:
		c.Name = host + "-sso"
	case authn.IsLoginToken(old.Token) && withKey:
		c.Name = host + "-key"
	}
	if scheme == "https" {
		c.CAFile = cmp.Or(cmd.Flag("ca").Value.String(), old.CAFile, os.Getenv(cli.CAEnv))
	}
	if err := contexts.CheckName(c.Name); err != nil {
		return c, cli.AsUsage(err)
	}
	return c, nil
}

func login(cmd *cobra.Command, p *cli.Printer, args []string) error {
	c, err := loginTarget(cmd, args)
	if err != nil {
		return err
	}
	old, err := contexts.Named(c.Name)
	if err != nil {
		return err
	}
	authenticate := loginInBrowser
	if cmd.Flags().Changed("key") {
		authenticate = loginWithKey
	}
	err = authenticate(cmd, &c, old)
	if errors.As(err, &x509.UnknownAuthorityError{}) {
		return fmt.Errorf("the certificate of %s is from an unknown CA: get the CA from the console's Connect page or your administrator, and add --ca FILE", c.Addresses[0])
	}
	if err != nil {
		return err
	}
	if old.Token != c.Token { // revoke the old token now, before Save replaces the old context's CA
		if err := endLogin(cmd, old); err != nil {
			p.Warn([]string{fmt.Sprintf("copies of your previous token stay valid until %s: %v", cli.TimeOr(old.Expires, "it expires"), err)})
		}
	}
	if err := c.Save(); err != nil {
		return fmt.Errorf("saving the context: %w", err)
	}
	return makeCurrent(p, c)
}

func hasKey(c contexts.Context) bool { return c.Token != "" && !authn.IsLoginToken(c.Token) }

// keepKey returns an error if a login would overwrite a saved API key that may still be valid. The context may hold the only copy of that key.
// The parameter successor is the principal id of the new key. If both keys belong to the same principal, as after a rotation, keepKey allows
// the overwrite.
func keepKey(cmd *cobra.Command, old contexts.Context, successor string) error {
	if !hasKey(old) {
		return nil
	}
	if owner, err := callerOf(cmd, old); client.IsUnauthenticated(err) || err == nil && owner.ID == successor {
		return nil
	}
	return fmt.Errorf("context %s has an API key, which this login would delete: choose another context with --name, or first run floeberg logout --context %[1]s", old.Name)
}

// endLogin revokes the login token of a context, if it has one.
func endLogin(cmd *cobra.Command, c contexts.Context) error {
	if !authn.IsLoginToken(c.Token) {
		return nil
	}
	nodes, err := cli.ClientFor(cmd, c)
	if err != nil {
		return err
	}
	defer nodes.Close()
	if err := nodes.Logout(cmd.Context()); !client.IsUnauthenticated(err) {
		return err
	}
	return nil
}

func loginInBrowser(cmd *cobra.Command, c *contexts.Context, old contexts.Context) error {
	if err := keepKey(cmd, old, ""); err != nil {
		return err
	}
	nodes, err := cli.ClientFor(cmd, *c)
	if err != nil {
		return err
	}
	defer nodes.Close()
	pending, err := nodes.StartLogin(cmd.Context())
	if err != nil {
		return err
	}
	fmt.Fprintf(cmd.ErrOrStderr(), "Open this link in a browser:\n\n  %s\n\nand confirm the code %s\n\n", cli.Printable(c.Addresses[0]+pending.VerificationPath), cli.Printable(pending.UserCode))
	expires := time.Now().Add(time.Duration(pending.ExpiresIn) * time.Second)
	for {
		select {
		case <-cmd.Context().Done():
			return cmd.Context().Err()
		case <-time.After(time.Duration(max(pending.Interval, 1)) * time.Second):
		}
		token, err := nodes.PollLogin(cmd.Context(), pending.DeviceCode)
		if err != nil && (endsPolling(err) || time.Now().After(expires)) {
			return err
		}
		if token != nil {
			c.Token, c.User, c.Expires = token.Token, token.User, &token.Expires
			return nil
		}
	}
}

// endsPolling reports whether the cluster has refused the login code. After other errors, the next poll may succeed.
func endsPolling(err error) bool {
	var refusal *client.Error
	return errors.As(err, &refusal) && refusal.Type != "" && refusal.Status < http.StatusInternalServerError && refusal.Status != http.StatusTooManyRequests
}

func loginWithKey(cmd *cobra.Command, c *contexts.Context, old contexts.Context) (err error) {
	if c.Token = cmd.Flag("key").Value.String(); c.Token == "-" {
		if c.Token, err = readKey(cmd); err != nil {
			return fmt.Errorf("reading the key: %w", err)
		}
	}
	c.Token = strings.TrimSpace(c.Token)
	me, err := callerOf(cmd, *c)
	if err != nil {
		return err
	}
	if c.User = cmp.Or(me.Name, me.ID); c.Token == old.Token {
		return nil
	}
	return keepKey(cmd, old, me.ID)
}

func readKey(cmd *cobra.Command) (string, error) {
	if cli.IsTerminal(cmd.InOrStdin()) {
		fmt.Fprint(cmd.ErrOrStderr(), "API key (not shown): ")
		defer fmt.Fprintln(cmd.ErrOrStderr())
		key, err := term.ReadPassword(int(os.Stdin.Fd()))
		return string(key), err
	}
	lines := bufio.NewScanner(cmd.InOrStdin())
	lines.Scan()
	key, err := usertext.Decode(lines.Bytes())
	return string(key), cmp.Or(lines.Err(), err)
}

// callerOf sends the context's token to the cluster, and returns the principal that the token identifies.
func callerOf(cmd *cobra.Command, c contexts.Context) (*management.Caller, error) {
	nodes, err := cli.ClientFor(cmd, c)
	if err != nil {
		return nil, err
	}
	defer nodes.Close()
	return client.Call(cmd.Context(), nodes, management.OpWhoami)
}

// LogoutCommand returns "floeberg logout".
func LogoutCommand() *cobra.Command {
	return withContextFlag(credentialCommand("logout", "Revoke your token, and delete it from this machine",
		"The context keeps its address and CA for the next login. A saved API key is deleted, but stays valid.", logout))
}

// withContextFlag adds the flag --context, which selects a saved context; see cli.SavedContext.
func withContextFlag(cmd *cobra.Command) *cobra.Command {
	cmd.Flags().String("context", "", "name of the context (default the current one)")
	return cmd
}

func logout(cmd *cobra.Command, p *cli.Printer, _ []string) error {
	used, err := cli.SavedContext(cmd)
	if err != nil || used.Name == "" {
		return cmp.Or(err, errNotLoggedIn)
	}
	c, err := contexts.Named(used.Name) // reload the context to get all of its addresses
	if err != nil {
		return err
	}
	c.Token, c.User, c.Expires = "", "", nil
	if err := c.Save(); err != nil {
		return err
	}
	if err := endLogin(cmd, used); err != nil {
		return fmt.Errorf("the token is deleted from this machine, but copies of it stay valid until %s: %w", cli.TimeOr(used.Expires, "it expires"), err)
	}
	if hasKey(used) {
		p.Warn([]string{"the API key stays valid; see floeberg key revoke"})
	}
	return p.Print(withoutToken(c), func(w io.Writer) error {
		_, err := fmt.Fprintln(w, "logged out of "+c.Name)
		return err
	})
}

// TokenCommand returns "floeberg token".
func TokenCommand() *cobra.Command {
	return withContextFlag(credentialCommand("token", "Print the token or key that floeberg login has saved",
		`Engines take it in place of an API key. The command fails if the cluster refuses it.

  `+cli.KeyEnv+`=$(floeberg token) spark-sql`, func(cmd *cobra.Command, p *cli.Printer, _ []string) error {
			c, err := cli.SavedContext(cmd)
			if err != nil || c.Token == "" {
				return cmp.Or(err, errNotLoggedIn)
			}
			if _, err := callerOf(cmd, c); err != nil {
				return cli.WithLoginHint(c, err)
			}
			return p.Print(map[string]any{"token": c.Token, "expires_at": c.Expires}, func(w io.Writer) error {
				_, err := fmt.Fprintln(w, c.Token)
				return err
			})
		}))
}
