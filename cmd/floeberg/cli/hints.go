package cli

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/authz/authn"
	"github.com/floeberg/floeberg/cmd/floeberg/contexts"
)

// hintTimeout bounds the requests that only improve an error.
const hintTimeout = 3 * time.Second

// CommandOn returns a command line that the user can paste into a shell. The line has the form "floeberg WORDS NAME". If the
// running command has --warehouse set, that flag is appended.
func CommandOn(cmd *cobra.Command, words string, name client.Name) string {
	line := "floeberg " + words + " " + ShellWord(name.String())
	if warehouse := cmd.Flag("warehouse"); warehouse != nil && warehouse.Changed {
		line += " --warehouse " + ShellWord(warehouse.Value.String())
	}
	return Printable(line)
}

// ExpiryWarning warns that maintenance can expire the history of a table that comes from another catalog. The argument update is a command
// that takes --property.
func ExpiryWarning(where, whichTable, update string) string {
	return fmt.Sprintf("maintenance is on %s: it can expire the old snapshots of %s table. To postpone it, run %s --property floeberg.maintenance=off",
		where, whichTable, update)
}

// NamespaceExpiryWarning is ExpiryWarning for many tables of a warehouse.
func NamespaceExpiryWarning(where, whichTable, warehouse string) string {
	return ExpiryWarning(where, whichTable, "floeberg namespace update NAMESPACE --warehouse "+ShellWord(warehouse)) +
		", and remove that property from each table that has its own"
}

// withWayBack adds a hint to a "not found" error. The hint says that the object was renamed, was dropped, or is a view instead of a table.
// There is no hint unless the caller may see the object.
func (r *Remote) withWayBack(cmd *cobra.Command, args []string, err error) error {
	kind := client.MissingKind(err)
	if kind == "" || len(args) == 0 {
		return err
	}
	name, unparsed := client.ParseName(args[0])
	if unparsed != nil || cmd.Name() == "undrop" {
		return err
	}
	ctx, cancel := context.WithTimeout(cmd.Context(), hintTimeout)
	defer cancel()
	if hint := r.wayBack(ctx, cmd, kind, name); hint != "" {
		return fmt.Errorf("%w; %s", err, Printable(hint))
	}
	if kind == client.KindTable && len(name) > 1 {
		if _, missing := r.View(ctx, name); missing == nil {
			return fmt.Errorf("%w; it is a view, see: %s", err, CommandOn(cmd, "view show", name))
		}
	}
	return err
}

// wayBack describes how a missing object was renamed or dropped, and names the command that brings it back. It returns "" if it
// finds no such rename or drop.
func (r *Remote) wayBack(ctx context.Context, cmd *cobra.Command, kind client.Kind, name client.Name) string {
	if kind != client.KindNamespace {
		last, err := client.Call(ctx, r.Client, management.OpListChanges.With(url.Values{"path": {PathParam(name)}, "page_size": {"1"}}))
		if err != nil {
			last = &management.ChangeList{} // the command's error stays as it is
		}
		for _, c := range last.Changes {
			if c.Kind == string(kind) && slices.Equal(c.From, name) {
				return fmt.Sprintf("%s renamed it to %s at %s; see: %s", c.By, client.Name(c.Path), TimeText(c.Time), CommandOn(cmd, "undo", name))
			}
		}
	}
	dropped, _ := r.Dropped(ctx, kind, name)
	d := management.NewestDropped(dropped, name)
	if d == nil {
		return ""
	}
	return fmt.Sprintf("%s dropped it at %s, and until %s it comes back with: %s", d.By, TimeText(d.DroppedAt), TimeText(d.Until), CommandOn(cmd, string(kind)+" undrop", name))
}

// withLoginHint adds advice to an error from the nodes: how to log in, or how to get access; see WithLoginHint. It leaves errors from other
// servers unchanged. For example, the source catalog of an import has its own credentials, so the advice would be wrong.
func (r *Remote) withLoginHint(cmd *cobra.Command, err error) error {
	if failed, ok := errors.AsType[*net.OpError](err); ok && failed.Op == "dial" {
		if fmt.Sprint("http://", failed.Addr) == DefaultAddr && slices.Equal(r.Addresses(), []string{DefaultAddr}) {
			return fmt.Errorf("no node runs at the default address: run floeberg login URL with your catalog's address, or set %s (%w)", AddrEnv, err)
		}
	}
	var refusal *client.Error
	if !errors.As(err, &refusal) || !slices.Contains(r.Addresses(), refusal.Address) {
		return err
	}
	// A new user has no grants, so the node reports the default warehouse as missing.
	if flag := cmd.Flag("warehouse"); refusal.Type == "NoSuchWarehouseException" && flag != nil && !flag.Hidden && !flag.Changed {
		return fmt.Errorf("you have no access to the default warehouse, or there is none: ask an owner for a grant, or add --warehouse with one that floeberg whoami lists (%w)", err)
	}
	c, _ := ActiveContext(cmd) // it was read before the command ran
	return WithLoginHint(c, err)
}

// WithLoginHint returns an error that says how to log in again, if err means that the node rejected the context's token. It
// returns any other error unchanged.
func WithLoginHint(c contexts.Context, err error) error {
	target := strings.Join(c.Addresses, ",")
	if !c.Current {
		target += " --name " + c.Name
	}
	switch {
	case !client.IsUnauthenticated(err):
	case c.Name != "" && c.Token != "" && !authn.IsLoginToken(c.Token):
		return fmt.Errorf("the key of context %s has expired or was revoked: run floeberg login %s --key -", c.Name, target)
	case c.Name != "":
		return fmt.Errorf("your login to %s has ended: run floeberg login %s", c.Name, target)
	case authn.IsLoginToken(c.Token):
		return fmt.Errorf("the token in --key or %s has expired or was revoked: remove it, and run floeberg login", KeyEnv)
	}
	return err
}

// ShellWord quotes a text for a shell, if it needs that.
func ShellWord(text string) string {
	if strings.Trim(text, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._") == "" {
		return text
	}
	return "'" + strings.ReplaceAll(text, "'", `'\''`) + "'"
}

// RenewRecoveryFile is the warning that commands print for a change of the admin key.
const RenewRecoveryFile = "if a recovery file has the old key, renew it after the change, as root on a node: floeberg cluster recovery-file --out FILE"
