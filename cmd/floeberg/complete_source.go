package main

import (
	"context"
	"net/url"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/authz/cedar"
	"github.com/floeberg/floeberg/cmd/floeberg/contexts"
	"github.com/floeberg/floeberg/ops/backup"
)

// fixed returns a source of words that are always the same.
func fixed(words ...string) source {
	return func(*cobra.Command, string) (choices []choice) {
		for _, word := range words {
			choices = append(choices, choice{word: word, partial: strings.HasSuffix(word, ":")})
		}
		return choices
	}
}

// actions completes the actions of policies. The audit log is also filtered by operations.
func actions(cmd *cobra.Command, typed string) (choices []choice) {
	if cmd.Parent().Name() == "audit" {
		return fixed(management.AuditActions()...)(cmd, typed)
	}
	for _, action := range cedar.Actions() {
		choices = append(choices, choice{word: string(action)})
	}
	return choices
}

// names returns a source of namespaces, tables or views. It completes one level at a time, as
// shells complete a path.
func names(kinds ...client.Kind) source {
	return func(cmd *cobra.Command, typed string) []choice {
		var parent client.Name
		if dot := strings.LastIndexByte(typed, '.'); dot >= 0 {
			parent = strings.Split(typed[:dot], ".")
		}
		return askNodes(cmd, func(ctx context.Context, c *client.Client) ([]choice, error) {
			var choices []choice
			namespaces, err := allNames(c.Namespaces(ctx, parent))
			if err != nil && !client.IsForbidden(err) {
				return nil, err
			}
			for _, name := range namespaces {
				word := name.String()
				if !slices.Contains(kinds, client.KindNamespace) {
					word += "."
				}
				choices = append(choices, choice{word: word, partial: true})
			}
			for _, kind := range kinds {
				if kind == client.KindNamespace || parent == nil {
					continue
				}
				entries, err := allNames(c.Entries(ctx, kind, parent))
				if err != nil && !client.IsForbidden(err) {
					return nil, err
				}
				for _, name := range entries {
					choices = append(choices, choice{word: name.String()})
				}
			}
			return choices, nil
		})
	}
}

// resources completes --resource: KIND[:NAME] for the policy commands, else a name.
func resources(cmd *cobra.Command, typed string) []choice {
	if cmd.Parent().Name() != "policy" {
		return names(client.KindNamespace, client.KindTable, client.KindView)(cmd, typed)
	}
	kind, name, named := strings.Cut(typed, ":")
	if !named || !slices.Contains([]client.Kind{client.KindNamespace, client.KindTable, client.KindView}, client.Kind(kind)) {
		return fixed("cluster", "policies", "warehouse", "namespace:", "table:", "view:")(cmd, typed)
	}
	choices := names(client.Kind(kind))(cmd, name)
	for i := range choices {
		choices[i].word = kind + ":" + choices[i].word
	}
	return choices
}

// listed returns the choices from a listing of the management API. The function read returns the
// choices of a page and the token of the next one.
func listed[P any](cmd *cobra.Command, path string, read func(*P) ([]choice, string)) []choice {
	return askNodes(cmd, func(ctx context.Context, c *client.Client) ([]choice, error) {
		return allItems(ctx, c, path, nil, read)
	})
}

func warehouses(cmd *cobra.Command, _ string) []choice {
	return listed(cmd, warehousesPath, func(page *management.WarehouseList) (choices []choice, _ string) {
		for _, wh := range page.Warehouses {
			choices = append(choices, choice{word: wh.Name})
		}
		return choices, page.NextPageToken
	})
}

func nodes(cmd *cobra.Command, _ string) []choice {
	return askNodes(cmd, func(ctx context.Context, c *client.Client) (choices []choice, _ error) {
		var list management.MemberList
		err := c.Get(ctx, membersPath, nil, &list)
		for _, m := range list.Members {
			choices = append(choices, choice{word: m.ID, description: m.Role + ", " + m.Health})
		}
		return choices, err
	})
}

// keyIDs completes the ids and names of the keys that can still be changed.
func keyIDs(cmd *cobra.Command, _ string) []choice {
	return listed(cmd, keysPath, func(page *management.KeyList) (choices []choice, _ string) {
		for _, k := range page.Keys {
			if k.RevokedAt == nil {
				choices = append(choices, choice{word: k.ID, description: k.Name}, choice{word: k.Name})
			}
		}
		return choices, page.NextPageToken
	})
}

// principals completes the principals of all keys. Ended keys still have audit records.
func principals(cmd *cobra.Command, _ string) []choice {
	return listed(cmd, keysPath, func(page *management.KeyList) (choices []choice, _ string) {
		for _, k := range page.Keys {
			choices = append(choices, choice{word: k.Principal, description: k.Name}, choice{word: k.Name})
		}
		return choices, page.NextPageToken
	})
}

// backupIDs completes the backups of the running cluster. It does not open the store of --from.
func backupIDs(cmd *cobra.Command, _ string) []choice {
	newest := []choice{{word: backup.NewestID}}
	if cmd.Flags().Changed("from") {
		return newest
	}
	return append(newest, listed(cmd, backupsPath, func(page *management.BackupList) (choices []choice, _ string) {
		for _, b := range page.Backups {
			choices = append(choices, choice{word: b.ID})
		}
		return choices, page.NextPageToken
	})...)
}

func taskIDs(cmd *cobra.Command, _ string) []choice {
	return listed(cmd, tasksPath, func(page *management.TaskList) (choices []choice, _ string) {
		for _, t := range page.Tasks {
			choices = append(choices, choice{word: t.ID, description: t.Kind + " of " + taskSubject(&t) + ", " + t.Status})
		}
		return choices, page.NextPageToken
	})
}

// holderNames completes the kind of a holder, and then the names of keys and of the users who have signed in.
func holderNames(cmd *cobra.Command, typed string) []choice {
	switch kind, _, named := strings.Cut(typed, ":"); {
	case named && kind == "key":
		choices := keyIDs(cmd, "")
		for i := range choices {
			choices[i].word = "key:" + choices[i].word
		}
		return choices
	case !named || kind != "user":
		return fixed("group:", "key:", "user:")(cmd, typed)
	}
	query := url.Values{}
	if args := cmd.Flags().Args(); len(args) > 0 { // the caller must own this name
		query.Set("path", pathParam(strings.Split(args[len(args)-1], ".")))
	}
	return askNodes(cmd, func(ctx context.Context, c *client.Client) (choices []choice, _ error) {
		var list management.UserList
		path, err := c.WarehousePath(ctx, "/grants/users")
		if err == nil {
			err = c.Get(ctx, path, query, &list)
		}
		for _, user := range list.Users {
			choices = append(choices, choice{word: user.String()})
		}
		return choices, err
	})
}

func contextNames(*cobra.Command, string) (names []choice) {
	all, _ := contexts.List() // the command reports errors
	for _, c := range all {
		names = append(names, choice{word: c.Name})
	}
	return names
}
