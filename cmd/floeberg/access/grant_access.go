package access

import (
	"cmp"
	"context"
	"fmt"
	"net/url"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/cmd/floeberg/cli"
)

// printAccess prints who has access to the namespace, table or view that args names. If args is empty, it prints who has access to the
// warehouse.
func printAccess(cmd *cobra.Command, r *cli.Remote, args []string, kind string) (err error) {
	var name client.Name
	if len(args) > 0 {
		if name, err = cli.NameArg(args[0]); err != nil {
			return err
		}
	}
	if kind == "" {
		if kind, err = kindForAccess(cmd.Context(), r, name); err != nil {
			return err
		}
	}
	var list management.AccessList
	holders, err := cli.AllItems(cmd.Context(), r.Client, management.OpListAccess.With(url.Values{"path": {cli.PathParam(name)}, "kind": {kind}}), func(page *management.AccessList) []management.HolderAccess {
		list = *page
		return page.Holders
	})
	if err != nil && !client.IsNotFound(err) {
		return err
	}
	if list.Note != "" {
		fmt.Fprintln(r.Err, cli.Printable(list.Note))
	}
	if !list.WithPolicies { // the name is hidden, or the caller lacks the permission
		fmt.Fprintln(r.Err, "access by built-in groups and policies is not shown")
		return nil
	}
	list.Holders = holders
	header := "WHO HAS ACCESS"
	if kind == string(client.KindNamespace) {
		header += " TO A NEW TABLE"
	}
	return cli.WriteSection(r.Out, []string{header, "LEVEL", "THROUGH"}, accessRows(&list))
}

// kindForAccess returns the kind of the object with the given name. A missing object counts as a table.
func kindForAccess(ctx context.Context, r *cli.Remote, name client.Name) (string, error) {
	if len(name) < 2 {
		return string(client.KindNamespace), nil
	}
	// Search the listings instead of loading the object, because a mask may prevent the caller from loading a table or view.
	parent, _ := name.Split()
	for _, kind := range []client.Kind{client.KindTable, client.KindView} {
		names, err := cli.AllNames(r.Entries(ctx, kind, parent))
		if err != nil && !client.IsNotFound(err) && !client.IsForbidden(err) {
			return "", err
		}
		if slices.ContainsFunc(names, func(n client.Name) bool { return slices.Equal(n, name) }) {
			return string(kind), nil
		}
	}
	_, err := r.Namespace(ctx, name)
	if client.IsNotFound(err) || client.IsForbidden(err) {
		return string(client.KindTable), nil
	}
	return string(client.KindNamespace), err
}

// accessRows returns a row for each holder. It then adds a row for each permit policy that none of those rows mentions. An example is a policy
// that permits access by tenant or by IP address.
func accessRows(list *management.AccessList) (rows [][]string) {
	shown := map[management.PolicyRef]bool{}
	add := func(who string, h *management.HolderAccess) {
		rows = append(rows, []string{who, accessLevelText(h), accessOriginText(h)})
		for _, ref := range h.Policies {
			shown[plainRef(ref)] = true
		}
	}
	if all := list.Everyone; all != nil {
		add("everyone", &management.HolderAccess{Level: all.Level, Restricted: all.Restricted, Rules: all.Rules, Policies: all.Policies})
	}
	for _, h := range list.Holders {
		add(h.Holder.String(), &h)
	}
	for _, ref := range list.Permits {
		if !shown[plainRef(ref)] {
			add("possibly others", &management.HolderAccess{Level: "read", Policies: []management.PolicyRef{ref}})
		}
	}
	return rows
}

func accessLevelText(h *management.HolderAccess) string {
	parts := []string{cmp.Or(h.Level, "none")}
	for _, action := range h.Denied {
		parts = append(parts, "no "+action)
	}
	if h.Restricted {
		parts = append(parts, "masked or filtered")
	}
	if h.Ended {
		parts = append(parts, "the key has ended")
	}
	return strings.Join(parts, ", ")
}

func accessOriginText(h *management.HolderAccess) string {
	var origins []string
	for _, g := range h.Grants {
		origins = append(origins, "grant "+g.Level+" on "+grantPlaceText(g.On))
	}
	for _, group := range h.Groups {
		origins = append(origins, "group "+group)
	}
	for _, ref := range h.Policies {
		if ref.Effect == "forbid" {
			origins = append(origins, "forbidden by policy "+ref.Policy)
		} else {
			origins = append(origins, "policy "+ref.Policy)
		}
	}
	if len(h.Rules) > 0 {
		origins = append(origins, "subject to "+strings.Join(h.Rules, ", "))
	}
	return strings.Join(origins, ", ")
}
