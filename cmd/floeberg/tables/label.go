package tables

import (
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/cmd/floeberg/cli"
)

func labelCommand(connect cli.Connect, kind client.Kind) *cobra.Command {
	cmd := &cobra.Command{
		Use:     fmt.Sprintf("label NAMESPACE.%s KEY=VALUE... KEY-...", strings.ToUpper(string(kind))),
		Short:   fmt.Sprintf("Set labels of a %s or a column; KEY- removes one", kind),
		Example: fmt.Sprintf("  floeberg %s label sales.orders pii=yes --column email", kind),
		Args: func(cmd *cobra.Command, args []string) error {
			return cli.ExactArgs(max(2, len(args)), fmt.Sprintf("a %s and its new labels", kind))(cmd, args)
		},
	}
	column := cmd.Flags().String("column", "", "label this column; a field within a column has dots, as in user.email")
	cmd.RunE = cli.Connected(connect, func(cmd *cobra.Command, r *cli.Remote, args []string) error {
		name, err := cli.EntryArg(args[0])
		if err != nil {
			return err
		}
		change, err := cli.KeyChanges("label", args[1:])
		if err != nil {
			return err
		}
		body := management.ChangeLabels{Labels: change}
		if *column != "" {
			labels, err := r.Labels(cmd.Context(), kind, name)
			if err != nil {
				return err
			}
			id, err := labels.FieldID(*column)
			if err != nil {
				return err
			}
			body = management.ChangeLabels{Fields: []management.ChangeFieldLabels{{FieldID: id, Labels: change}}}
		}
		if err := r.ChangeLabels(cmd.Context(), kind, name, body); err != nil {
			return err
		}
		labels, err := r.Labels(cmd.Context(), kind, name)
		if err != nil {
			return err
		}
		return r.Print(labels, func(w io.Writer) error {
			if err := cli.WriteFields(w, []cli.Field{{string(kind), name.String()}}); err != nil {
				return err
			}
			return writeLabels(w, labels)
		})
	})
	return cmd
}

func writeLabels(w io.Writer, l *client.Labels) error {
	var rows [][]string
	add := func(column string, labels map[string]string) {
		for _, key := range slices.Sorted(maps.Keys(labels)) {
			rows = append(rows, []string{key, labels[key], column})
		}
	}
	add("", l.Labels)
	for _, column := range slices.Sorted(maps.Keys(l.ColumnLabels)) {
		add(column, l.ColumnLabels[column])
	}
	return cli.WriteSection(w, []string{"LABEL", "VALUE", "COLUMN"}, rows)
}
