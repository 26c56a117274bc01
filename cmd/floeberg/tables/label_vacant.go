package tables

import (
	"context"
	"fmt"
	"io"
	"net/url"
	"strings"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/cmd/floeberg/cli"
)

// vacantSuffix follows a name that no table or view has.
const vacantSuffix = " (does not exist now)"

// listedNamespace reports whether the arguments of "label" ask for a listing, and returns its namespace.
// The namespace is nil for the whole warehouse.
func listedNamespace(args []string) (_ client.Name, lists bool) {
	if len(args) == 0 {
		return nil, true
	}
	if len(args) > 1 || strings.Contains(args[0], "=") { // a label whose table was forgotten must not look like a success
		return nil, false
	}
	name, err := client.ParseName(args[0])
	return name, err == nil && len(name) == 1
}

// listVacantLabels prints the labels that dropped and renamed tables and views have left on their names.
func listVacantLabels(ctx context.Context, r *cli.Remote, kind client.Kind, namespace client.Name) error {
	op := management.OpListVacantLabels.With(url.Values{"namespace": {cli.PathParam(namespace)}})
	names, err := cli.AllItems(ctx, r.Client, op, func(page *management.VacantLabelsList) []management.VacantLabels { return page.Names })
	if err != nil {
		return err
	}
	return r.Print(names, func(w io.Writer) error { return writeVacantLabels(w, kind, names) })
}

func writeVacantLabels(w io.Writer, kind client.Kind, names []management.VacantLabels) error {
	if len(names) == 0 {
		_, err := fmt.Fprintln(w, "no labels of dropped or renamed tables and views that you may manage")
		return err
	}
	var rows [][]string
	for _, name := range names {
		for _, row := range labelRows(&client.Labels{Labels: name.Labels, ColumnLabels: name.AbsentColumns}) {
			rows = append(rows, append([]string{client.Name(name.Path).String() + vacantSuffix}, row...))
		}
	}
	if err := cli.WriteTable(w, []string{"NAME", "LABEL", "VALUE", "COLUMN"}, rows); err != nil {
		return err
	}
	_, err := fmt.Fprintf(w, "\nThey apply to the next table or view of the name. Remove one with floeberg %s label NAME KEY- [--column COLUMN].\n", kind)
	return err
}
