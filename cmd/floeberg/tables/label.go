package tables

import (
	"context"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/cmd/floeberg/cli"
	"github.com/floeberg/floeberg/internal/iceberg/types"
)

func labelCommand(connect cli.Connect, kind client.Kind) *cobra.Command {
	cmd := &cobra.Command{
		Use:   fmt.Sprintf("label [NAMESPACE.%s [KEY=VALUE...] [KEY-...]]", strings.ToUpper(string(kind))),
		Short: fmt.Sprintf("Show or set labels of a %s or a column; KEY- removes one", kind),
		Long: fmt.Sprintf("Show or set labels of a %s or a column; KEY- removes one.\n\n"+
			"Labels stay with the name after a drop or a rename, until this command removes them.\n"+
			"Without a name, or with a top-level namespace, it lists such labels, if you may manage them.", kind),
		Example: fmt.Sprintf("  floeberg %s label sales.orders pii=yes --column email", kind),
		Args:    cobra.ArbitraryArgs,
	}
	column := cmd.Flags().String("column", "", "label this column; a field within a column has dots, as in user.email")
	cmd.RunE = cli.Connected(connect, func(cmd *cobra.Command, r *cli.Remote, args []string) error {
		namespace, lists := listedNamespace(args)
		if lists && *column != "" {
			return cli.Usagef("--column needs the name of a %s", kind)
		}
		if lists {
			return listVacantLabels(cmd.Context(), r, kind, namespace)
		}
		name, err := cli.EntryArg(args[0])
		if err != nil {
			return err
		}
		change, err := cli.KeyChanges("label", args[1:])
		if err != nil {
			return err
		}
		target := labelTarget{r, kind, name}
		if len(change) > 0 {
			if err := target.change(cmd.Context(), *column, change); err != nil {
				return err
			}
		}
		labels, err := target.load(cmd.Context())
		if client.IsNotFound(err) && len(change) > 0 {
			r.Warn([]string{"the labels were changed, but the name is vacant, or a policy now hides it from you; an admin can show its labels"})
			return r.Print(vacantName().Labels, func(io.Writer) error { return nil })
		}
		if err != nil {
			return err
		}
		if *column == "" {
			r.Warn(labels.keptOnColumns(change))
		}
		return r.Print(labels, func(w io.Writer) error { return target.write(w, labels) })
	})
	return cmd
}

// labelTarget is the name whose labels a command shows or changes.
type labelTarget struct {
	remote *cli.Remote
	kind   client.Kind
	name   client.Name
}

// nameLabels are the labels that are attached to a name. They remain after the table, the view or a column is dropped.
type nameLabels struct {
	*client.Labels
	AbsentColumns map[string]map[string]string `json:"absent_columns,omitempty"`
	Vacant        bool                         `json:"vacant,omitempty"`
}

func vacantName() *nameLabels {
	return &nameLabels{Labels: &client.Labels{Labels: map[string]string{}, ColumnLabels: map[string]map[string]string{}}, Vacant: true}
}

func (t labelTarget) load(ctx context.Context) (*nameLabels, error) {
	stored, err := t.remote.NameLabels(ctx, t.kind, t.name)
	if err != nil {
		return nil, err
	}
	loaded, err := t.remote.Labels(ctx, t.kind, t.name)
	if client.IsNotFound(err) {
		vacant := vacantName()
		vacant.Labels.Labels, vacant.AbsentColumns = stored.Labels, stored.AbsentColumns
		return vacant, nil
	}
	return &nameLabels{Labels: loaded, AbsentColumns: stored.AbsentColumns}, err
}

func (t labelTarget) change(ctx context.Context, column string, change map[string]*string) error {
	if column == "" {
		return t.remote.ChangeLabels(ctx, t.kind, t.name, management.ChangeLabels{Labels: change})
	}
	labels, err := t.load(ctx)
	if err != nil {
		return err
	}
	body, err := labels.columnChange(column, change)
	if err != nil {
		return err
	}
	return t.remote.ChangeLabels(ctx, t.kind, t.name, body)
}

func (l *nameLabels) columnChange(column string, change map[string]*string) (*management.ChangeLabels, error) {
	if l.AbsentColumns[types.FoldName(column)] == nil {
		id, err := l.FieldID(column)
		return &management.ChangeLabels{Fields: []management.ChangeFieldLabels{{FieldID: id, Labels: change}}}, err
	}
	for _, value := range change {
		if value != nil {
			return nil, fmt.Errorf("there is no column %s any more, so its labels can only be removed, with KEY-", column)
		}
	}
	return &management.ChangeLabels{RemoveAbsent: map[string][]string{column: slices.Sorted(maps.Keys(change))}}, nil
}

// keptOnColumns checks the labels that a change removes from the table or view. It returns a warning for each column that still
// has one of these labels.
func (l *nameLabels) keptOnColumns(change map[string]*string) (warnings []string) {
	for _, columns := range []map[string]map[string]string{l.ColumnLabels, l.AbsentColumns} {
		for column, labels := range columns {
			for key := range labels {
				if value, changed := change[key]; changed && value == nil {
					warnings = append(warnings, fmt.Sprintf("column %s keeps the label %s; remove it with --column", column, key))
				}
			}
		}
	}
	slices.Sort(warnings)
	return warnings
}

func (t labelTarget) write(w io.Writer, l *nameLabels) error {
	name := t.name.String()
	if l.Vacant {
		name += vacantSuffix
	}
	if err := cli.WriteFields(w, []cli.Field{{string(t.kind), name}}); err != nil {
		return err
	}
	all := &client.Labels{Labels: l.Labels.Labels, ColumnLabels: maps.Clone(l.ColumnLabels)}
	for column, labels := range l.AbsentColumns {
		all.ColumnLabels[column+" (absent)"] = labels
	}
	return writeLabels(w, all)
}

func writeLabels(w io.Writer, l *client.Labels) error {
	return cli.WriteSection(w, []string{"LABEL", "VALUE", "COLUMN"}, labelRows(l))
}

// labelRows returns the key, the value and the column of each label.
func labelRows(l *client.Labels) (rows [][]string) {
	add := func(column string, labels map[string]string) {
		for _, key := range slices.Sorted(maps.Keys(labels)) {
			rows = append(rows, []string{key, labels[key], column})
		}
	}
	add("", l.Labels)
	for _, column := range slices.Sorted(maps.Keys(l.ColumnLabels)) {
		add(column, l.ColumnLabels[column])
	}
	return rows
}
