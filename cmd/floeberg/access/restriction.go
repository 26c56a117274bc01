package access

import (
	"errors"
	"fmt"
	"io"
	"net/url"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/authz/restriction"
	"github.com/floeberg/floeberg/cmd/floeberg/cli"
)

const restrictionHelp = `It applies to every table and view in NAME that has or had the column, in any letter case,
also to future ones. It never gives access. Restricted users read through a shared Trino;
other clients are refused. Administrators and owners are restricted too, so name the writers
with --except. Trino's own key is exempt.`

// MaskCommand returns "floeberg mask".
func MaskCommand() *cobra.Command {
	return restrictionCommand(management.TypeMask, "Hide the values of a column", "A mask replaces the values of a column.\n\n"+restrictionHelp+`

A mask on email also covers nested fields such as contact.email. If the field is in a list
or map, it hides all of that list or map.

  floeberg mask create sales --column email --with show-last-4 --except group:sales`)
}

// FilterCommand returns "floeberg filter".
func FilterCommand() *cobra.Command {
	return restrictionCommand(management.TypeFilter, "Hide rows by the value of a column", "A row filter shows only the rows in which a column has one of the given values.\n\n"+restrictionHelp+`

  floeberg filter create sales --column region --in EU,UK --for group:analysts`)
}

func restrictionCommand(noun, short, long string) *cobra.Command {
	cmd, connect := cli.RemoteCommand(noun, short, long)
	cmd.AddCommand(restrictionCreateCommand(connect, noun, long), restrictionListCommand(connect, noun), restrictionDropCommand(connect, noun))
	cmd.AddCommand(dropRenameCommand(connect, noun))
	return cmd
}

// columnValue is a flag value that refuses to be set twice. A plain flag would keep only the last column, and leave the first
// column unmasked.
type columnValue string

func (c *columnValue) String() string { return string(*c) }
func (*columnValue) Type() string     { return "string" }

func (c *columnValue) Set(name string) error {
	if repeated := *c != "" && string(*c) != name; repeated || strings.Contains(name, ",") {
		return errors.New("run one command for each column; for a name with a comma, use the console")
	}
	*c = columnValue(name)
	return nil
}

// restrictionFlags adds the flags that describe a mask or a filter.
func restrictionFlags(cmd *cobra.Command, noun string) *management.ChangeRestriction {
	req, flags := &management.ChangeRestriction{Type: noun}, cmd.Flags()
	flags.SortFlags = false
	flags.Var((*columnValue)(&req.Column), "column", "name of the column; user.ssn is a field of a struct")
	if noun == management.TypeMask {
		flags.StringVar(&req.With, "with", "", "the mask: "+strings.Join(restriction.ActionNames(), ", "))
		cli.CompleteFlag(cmd, "with", cli.FixedChoices(restriction.ActionNames()...))
	} else {
		flags.StringSliceVar(&req.In, "in", nil, "values of the visible rows, comma-separated as in CSV")
		cli.CompleteFlag(cmd, "in", cli.FixedChoices())
	}
	flags.StringArrayVar(&req.For, "for", nil, "restricted holder: "+holderUsage+"; can be repeated")
	flags.StringArrayVar(&req.Except, "except", nil, "exempt holder; can be repeated")
	flags.StringVar(&req.Kind, "kind", "", kindUsage)
	cli.CompleteFlag(cmd, "for", cli.HolderNames)
	cli.CompleteFlag(cmd, "except", cli.HolderNames)
	return req
}

func restrictionCreateCommand(connect cli.Connect, noun, long string) *cobra.Command {
	use, defaults := "create NAME --column COLUMN [--with MASK]", "Without --for it restricts everyone. The default mask is replace-with-null."
	if noun == management.TypeFilter {
		use, defaults = "create NAME --column COLUMN --in VALUE[,VALUE…]", "Without --for it restricts everyone."
	}
	cmd := &cobra.Command{
		Use: use, Short: "Create a " + noun + " on a namespace, table or view", Args: cli.OneArg("a namespace, table or view"),
		Long: long + "\n\n" + defaults + "\nTo change a " + noun + ", create the new one and then drop the old one." +
			"\nWithout a shared Trino, it names the keys that lose access, and asks at a terminal.",
	}
	req := restrictionFlags(cmd, noun)
	cmd.Flags().BoolVar(&req.AllowDefinerViews, "allow-definer-views", false, "let views that Trino runs as their creator read the tables; they can reveal the hidden data")
	cmd.Flags().BoolVar(&req.FutureColumn, "future-column", false, "accept a column that none of the tables and views in NAME has or had")
	cmd.Flags().StringVar(&req.ID, "id", "", "instead of the other flags: an existing "+noun+" to create again, with the current defaults")
	dryRun := cmd.Flags().Bool("dry-run", false, "only show the affected tables, views and keys")
	confirm := cli.AskAtTerminal(cmd)
	cmd.RunE = cli.Connected(connect, func(cmd *cobra.Command, r *cli.Remote, args []string) error {
		if req.Column == "" && req.ID == "" {
			return cli.Usagef("--column is missing")
		}
		if noun == management.TypeFilter && req.ID == "" && len(req.In) == 0 {
			return cli.Usagef("--in is missing: list the values of the visible rows")
		}
		if *dryRun {
			return changeRestriction(cmd, r, management.OpPreviewRestriction, args[0], req, "would create ", "would update ")
		}
		if err := confirmWithoutTrino(cmd, r, args[0], *req, confirm); err != nil {
			return err
		}
		return changeRestriction(cmd, r, management.OpCreateRestriction, args[0], req, "created ", "updated ")
	})
	return cmd
}

func restrictionDropCommand(connect cli.Connect, noun string) *cobra.Command {
	cmd := &cobra.Command{
		Use: "drop NAME --column COLUMN", Short: "Drop a " + noun, Args: cli.OneArg("a namespace, table or view"),
		Long: "Drop a " + noun + ". If the column has several, repeat the flags of create, or use --id.",
	}
	req := restrictionFlags(cmd, noun)
	cmd.Flags().StringVar(&req.ID, "id", "", "id of the "+noun+", from list")
	cmd.RunE = cli.Connected(connect, func(cmd *cobra.Command, r *cli.Remote, args []string) error {
		if req.Column == "" && req.ID == "" {
			return cli.Usagef("--column or --id is missing")
		}
		return changeRestriction(cmd, r, management.OpDropRestriction, args[0], req, "dropped ", "")
	})
	return cmd
}

func changeRestriction(cmd *cobra.Command, r *cli.Remote, op management.Operation[management.ChangeRestriction, management.RestrictionChange], name string, req *management.ChangeRestriction, done, updated string) (err error) {
	if req.Path, err = cli.NameArg(name); err != nil {
		return err
	}
	change, err := client.Send(cmd.Context(), r.Client, op, *req)
	if err != nil {
		return err
	}
	if change.Unchanged {
		done = "already exists: "
	} else if change.Updated {
		done = updated
	}
	defer r.Warn(change.Warnings)
	return r.Print(change, func(w io.Writer) error { return writeRestriction(w, done, &change.Restriction) })
}

func restrictionListCommand(connect cli.Connect, noun string) *cobra.Command {
	cmd := &cobra.Command{Use: "list [NAME]", Short: "List the " + noun + "s on, above and below a name, and the objects that they cover", Args: cli.AtMostOneArg}
	cmd.Long = cmd.Short + ".\n\n" + listedRenamesHelp
	kind := cmd.Flags().String("kind", "", kindUsage)
	cmd.RunE = cli.Connected(connect, func(cmd *cobra.Command, r *cli.Remote, args []string) error {
		query := url.Values{"type": {noun}, "kind": {*kind}}
		if len(args) > 0 {
			name, err := cli.NameArg(args[0])
			if err != nil {
				return err
			}
			query.Set("path", cli.PathParam(name))
		}
		var warnings []string
		all, err := cli.AllItems(cmd.Context(), r.Client, management.OpListRestrictions.With(query), func(page *management.RestrictionList) []management.Restriction {
			for _, text := range page.Warnings {
				if !slices.Contains(warnings, text) {
					warnings = append(warnings, text)
				}
			}
			return page.Restrictions
		})
		if err != nil {
			return err
		}
		renames, err := listRecordedRenames(cmd.Context(), r, noun, query)
		if err != nil {
			return err
		}
		defer r.Warn(warnings)
		return r.Print(withRenames(all, renames), func(w io.Writer) (err error) {
			if len(all) == 0 {
				_, err = fmt.Fprintf(w, "no %ss\n", noun)
			}
			for i := 0; i < len(all) && err == nil; i++ {
				err = writeRestriction(w, "", &all[i])
			}
			for i := 0; i < len(renames) && err == nil; i++ {
				err = writeRecordedRename(w, &renames[i], false)
			}
			return err
		})
	})
	return cmd
}

func writeRestriction(w io.Writer, prefix string, r *management.Restriction) error {
	on := grantPlaceText(r.On)
	if r.Missing {
		on += " (does not exist now)"
	}
	if _, err := fmt.Fprintln(w, cli.Printable(fmt.Sprintf("%s%s %s on %s: %s", prefix, r.Type, r.ID, on, r.Summary))); err != nil {
		return err
	}
	return cli.WriteRows(w, cli.RowsOf(r.Coverage.Lines(), func(l *management.CoverageLine) []string { return []string{"  " + l.Label + ":", l.Text} }))
}
