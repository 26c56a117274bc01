package tables

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/cmd/floeberg/cli"
	"github.com/floeberg/floeberg/internal/base/wording"
)

// shownNames limits the names in a message.
const shownNames = 10

// cloning is the plan and the progress of one clone command.
type cloning struct {
	target     *client.Client
	to, prefix string
	replace    bool

	revision string
	tables   []*plannedClone
	// views are in the source's warehouse. The missing and the created namespaces are in the target, parents first.
	views, missing, created []client.Name
}

// plannedClone is one table of a clone command.
type plannedClone struct {
	name   client.Name
	source management.TableToClone
	// taken is true if a table has the name. takenUUID is that table's UUID if it is a clone.
	taken     bool
	takenUUID string

	dropped, cloned bool
}

// plan reads the sources at one revision, and checks them and the names of their clones. It changes nothing.
func (c *cloning) plan(ctx context.Context, present *client.Client, args []string) error {
	source, from, err := c.pinRevision(ctx, present)
	if err != nil {
		return err
	}
	switch to, err := c.target.Warehouse(ctx); {
	case client.IsNotFound(err):
		return fmt.Errorf("there is no warehouse %s that you may use: check --to, or ask an admin to create it and to grant you write on it", c.to)
	case err != nil:
		return err
	case strings.Contains(to, "@"):
		return cli.Usagef("--to: expected a warehouse without a point in time, not %q", c.to)
	case to == from:
		return fmt.Errorf("a clone can't be in its source's warehouse %s: --warehouse names the source's, and --to must name another one", from)
	}
	var all tree
	for _, arg := range args {
		found, err := readSources(ctx, source, arg)
		if err != nil {
			return err
		}
		all.add(found)
	}
	c.views = sortedOnce(all.views)
	c.tables, err = cli.ReadEach(ctx, sortedOnce(all.tables), func(ctx context.Context, name client.Name) (*plannedClone, error) {
		t, err := source.TableWithoutHistory(ctx, name)
		if err != nil {
			return nil, fmt.Errorf("reading %s: %w", name, err)
		}
		p := &plannedClone{name: c.cloneName(name), source: management.TableToClone{Warehouse: from, Namespace: t.Namespace, Name: t.Name, UUID: t.UUID}}
		if t.CurrentSnapshot != nil {
			p.source.SnapshotID = &t.CurrentSnapshot.ID
		}
		return p, nil
	})
	if err != nil {
		return err
	}
	if err := c.checkNames(ctx, all.namespaces); err != nil {
		return err
	}
	_, err = cli.ReadEach(ctx, c.tables, func(ctx context.Context, t *plannedClone) (struct{}, error) {
		if t.taken {
			switch found, err := client.Call(ctx, c.target, management.OpShowEffectiveProperties.Of(t.name)); {
			case client.IsRateLimited(err):
				return struct{}{}, err
			case client.IsNotFound(err): // dropped since it was listed
				t.taken = false
			case err == nil && found.Clone != nil: // After any other error the table counts as no clone, so a damaged one can be replaced.
				t.takenUUID = found.Clone.UUID
			}
		}
		return struct{}{}, c.send(ctx, t, true)
	})
	if err != nil {
		return err
	}
	// This check comes last, so that a command with swapped warehouses gets no advice to replace production.
	if taken := c.names(func(t *plannedClone) bool { return t.taken }); len(taken) > 0 && !c.replace {
		return fmt.Errorf("warehouse %s already has %s: add --replace, or choose other names with --prefix", c.to, tableList(taken))
	}
	return nil
}

// pinRevision returns a client that reads the source's warehouse at its newest revision, and that warehouse's name. It keeps a point in
// time that --warehouse has.
func (c *cloning) pinRevision(ctx context.Context, present *client.Client) (source *client.Client, warehouse string, err error) {
	if warehouse, err = present.Warehouse(ctx); err != nil {
		return nil, "", err
	}
	if !strings.Contains(warehouse, "@") {
		warehouse += "@0s"
	}
	source = present.InWarehouse(warehouse)
	warehouse, err = source.Warehouse(ctx) // The node responds with NAME@REVISION, and the client uses that from now on.
	warehouse, c.revision, _ = strings.Cut(warehouse, "@")
	return source, warehouse, err
}

// readSources returns what an argument names. That can be both a table and a namespace. The namespaces include those above the name.
func readSources(ctx context.Context, source *client.Client, arg string) (found tree, _ error) {
	name, err := cli.NameArg(arg)
	if err != nil {
		return found, err
	}
	if found, err = readTree(ctx, source, name); err != nil && !client.IsNotFound(err) {
		return found, err
	}
	if len(name) > 1 {
		switch _, err := source.TableWithoutHistory(ctx, name); {
		case err == nil:
			found.tables = append(found.tables, name)
		case !client.IsNotFound(err):
			return found, err
		}
	}
	if len(found.namespaces)+len(found.tables) == 0 {
		return found, fmt.Errorf("there is no namespace or table %s that you may read: check the name and --warehouse; views can't be cloned", name)
	}
	for depth := 1; depth < len(name); depth++ {
		found.namespaces = append(found.namespaces, name[:depth])
	}
	return found, nil
}

func (c *cloning) cloneName(source client.Name) client.Name {
	return append(client.Name{c.prefix + source[0]}, source[1:]...)
}

// checkNames finds the missing namespaces and the taken names in the target. It refuses the name of a view.
func (c *cloning) checkNames(ctx context.Context, sourceNamespaces []client.Name) error {
	namespaces := sortedOnce(sourceNamespaces)
	listings, err := cli.ReadEach(ctx, namespaces, func(ctx context.Context, namespace client.Name) (*tree, error) {
		listing, err := readNamespace(ctx, c.target, c.cloneName(namespace))
		switch {
		case client.MissingKind(err) == client.KindNamespace:
			return nil, nil
		case client.IsForbidden(err): // The caller's grant may begin at a nested namespace. The dry runs check it.
			return &tree{}, nil
		}
		return &listing, err
	})
	if err != nil {
		return err
	}
	var existing tree
	for i, listing := range listings {
		if listing == nil {
			c.missing = append(c.missing, c.cloneName(namespaces[i]))
		} else {
			existing.add(*listing)
		}
	}
	tables, views := sortedOnce(existing.tables), sortedOnce(existing.views)
	for _, t := range c.tables {
		if _, isView := slices.BinarySearchFunc(views, t.name, slices.Compare); isView {
			return fmt.Errorf("warehouse %s has a view %s: drop it, or choose other names with --prefix", c.to, t.name)
		}
		_, t.taken = slices.BinarySearchFunc(tables, t.name, slices.Compare)
	}
	return nil
}

// names returns the names of the planned clones that meet a condition.
func (c *cloning) names(meets func(*plannedClone) bool) []client.Name {
	names := []client.Name{} // not null in JSON
	for _, t := range c.tables {
		if meets(t) {
			names = append(names, t.name)
		}
	}
	return names
}

// sortedOnce sorts names in place, so that parents come first, and removes duplicates.
func sortedOnce(names []client.Name) []client.Name {
	slices.SortFunc(names, slices.Compare)
	return slices.CompactFunc(names, slices.Equal)
}

// tableList returns the first names of a list, and the number of the others.
func tableList(names []client.Name) string {
	var texts []string
	for _, name := range names[:min(len(names), shownNames)] {
		texts = append(texts, name.String())
	}
	if more := len(names) - len(texts); more > 0 {
		texts = append(texts, "and "+wording.Counted(more, "other table"))
	}
	return strings.Join(texts, ", ")
}
