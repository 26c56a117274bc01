package tables

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/cmd/floeberg/cli"
	"github.com/floeberg/floeberg/internal/base/wording"
)

// cloneTimeout is longer than the four minutes that a node allows for one clone.
const cloneTimeout = "4m30s"

// CloneCommand returns "floeberg clone".
func CloneCommand() *cobra.Command {
	cmd, connect := cli.RemoteCommand("clone NAME... --to WAREHOUSE", "Make writable tables in another warehouse that share their sources' files",
		`NAME is a table, or a namespace with all below it, in --warehouse. All tables are cloned as they
were at one revision, and no data file is copied. Missing namespaces are created. Views are
left out. Nothing changes until all sources and names have passed their checks.

  floeberg clone raw silver gold --to dev
  floeberg clone raw.orders --to dev --prefix pr42_`)
	cmd.Args = func(cmd *cobra.Command, args []string) error {
		return cli.ExactArgs(max(len(args), 1), "namespaces or tables")(cmd, args)
	}
	to := cmd.Flags().String("to", "", "the warehouse for the clones")
	prefix := cmd.Flags().String("prefix", "", "put this before the first level of each name")
	replace := cmd.Flags().Bool("replace", false, "drop and purge the tables that have these names; asks unless they are clones")
	confirm := cli.YesFlag(cmd)
	cmd.RunE = cli.Connected(connect.WithTimeout(cloneTimeout), func(cmd *cobra.Command, r *cli.Remote, args []string) error {
		if err := cli.RequireFlags(cmd, "to"); err != nil {
			return err
		}
		if strings.Contains(*prefix, ".") {
			return cli.Usagef("--prefix: expected a text without a dot, such as pr42_, not %q", *prefix)
		}
		c := &cloning{target: r.InWarehouse(*to), to: *to, prefix: *prefix, replace: *replace}
		if err := c.plan(cmd.Context(), r.Client, args); err != nil {
			return fmt.Errorf("%w; nothing was changed", err)
		}
		if names := c.names(func(t *plannedClone) bool { return t.taken && t.takenUUID == "" }); len(names) > 0 {
			fmt.Fprintln(r.Err, cli.Printable(fmt.Sprintf("--replace drops tables in warehouse %s that are not clones: %s", *to, tableList(names))))
			if err := confirm("Drop them, and delete their files after the warehouse's purge delay?"); err != nil {
				return err
			}
		}
		err := c.run(cmd.Context())
		result := c.result()
		if err != nil {
			err = fmt.Errorf("%w; %d of %s were cloned. To clone all at one revision, repeat the command with --replace",
				err, len(result.Cloned), wording.Counted(len(c.tables), "table"))
		}
		return errors.Join(err, r.Print(result, result.write))
	})
	return cmd
}

// run creates the missing namespaces, and then the clones.
func (c *cloning) run(ctx context.Context) error {
	for _, name := range c.missing {
		if err := c.target.PostCatalog(ctx, NamespaceInfo{Namespace: name}, nil); err == nil {
			c.created = append(c.created, name)
		} else if _, missing := c.target.Namespace(ctx, name); missing != nil { // Another command may have created it meanwhile.
			return fmt.Errorf("creating namespace %s: %w", name, err)
		}
	}
	_, err := cli.ReadEach(ctx, c.tables, func(ctx context.Context, t *plannedClone) (struct{}, error) {
		if t.taken && !t.dropped {
			if err := c.target.PurgeIfUUID(ctx, t.name, t.takenUUID); err != nil {
				return struct{}{}, fmt.Errorf("dropping table %s in warehouse %s: %w", t.name, c.to, err)
			}
			t.dropped = true
		}
		err := c.send(ctx, t, false)
		t.cloned = err == nil
		return struct{}{}, err
	})
	return err
}

// send asks for one clone, or only for its checks.
func (c *cloning) send(ctx context.Context, t *plannedClone, dryRun bool) error {
	namespace, last := t.name.Split()
	_, err := client.Send(ctx, c.target, management.OpCloneTable.Of(namespace), management.CloneTable{Name: last, Source: t.source, DryRun: dryRun})
	switch {
	case err == nil:
		return nil
	case client.MissingKind(err) == client.KindTable:
		return fmt.Errorf("table %s was dropped, renamed or rebuilt after revision %s: %w", sourceName(&t.source), c.revision, err)
	}
	return fmt.Errorf("cloning %s from warehouse %s to %s: %w", sourceName(&t.source), t.source.Warehouse, c.to, err)
}

func sourceName(source *management.TableToClone) client.Name {
	return append(slices.Clip(source.Namespace), source.Name)
}

// cloneResult is the result of a clone command, also of one that has failed halfway, in the form of --output json.
type cloneResult struct {
	Warehouse string `json:"warehouse"`
	// Revision is the point in time at which the sources were read.
	Revision   string        `json:"revision"`
	Namespaces []client.Name `json:"created_namespaces"`
	Dropped    []client.Name `json:"dropped"`
	Cloned     []client.Name `json:"cloned"`
	Views      []client.Name `json:"skipped_views"`
}

func (c *cloning) result() *cloneResult {
	none := []client.Name{} // not null in JSON
	dropped, cloned := c.names(func(t *plannedClone) bool { return t.dropped }), c.names(func(t *plannedClone) bool { return t.cloned })
	return &cloneResult{c.to, c.revision, append(none, c.created...), dropped, cloned, append(none, c.views...)}
}

func (r *cloneResult) write(w io.Writer) error {
	rows := func(outcome string, names []client.Name) [][]string {
		return cli.RowsOf(names, func(name *client.Name) []string { return []string{outcome, name.String()} })
	}
	if err := cli.WriteRows(w, slices.Concat(
		rows("created namespace", r.Namespaces), rows("dropped table", r.Dropped), rows("cloned table", r.Cloned), rows("left out view", r.Views),
	)); err != nil {
		return err
	}
	_, err := fmt.Fprintf(w, "cloned %s at revision %s into warehouse %s\n", wording.Counted(len(r.Cloned), "table"), r.Revision, cli.Printable(r.Warehouse))
	return err
}
