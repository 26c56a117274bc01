package tables

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"time"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/cmd/floeberg/cli"
)

// ListHeldPurges prints the suspended purges that will begin once the user releases them. If the node refuses to list the purges,
// ListHeldPurges only prints a warning, because a user may have permission to release purges but not to list them.
func ListHeldPurges(ctx context.Context, r *cli.Remote) error {
	rows, err := heldPurges(ctx, r)
	if refusal := (*client.Error)(nil); errors.As(err, &refusal) && refusal.Status < 500 {
		fmt.Fprintln(r.Err, "not all purges can be listed: "+cli.Printable(refusal.Message))
	} else if err != nil {
		return err
	}
	if len(rows) == 0 {
		fmt.Fprintln(r.Err, "Found no purge that the activation would start. This check covers only the tables that you may list.")
		return nil
	}
	fmt.Fprintln(r.Err, "The activation deletes the files of these tables. First undrop those that are in use again, also in the cluster of the backup.")
	return cli.WriteTable(r.Err, []string{"WAREHOUSE", "TABLE", "DROPPED", "BY", "DUE"}, rows)
}

func heldPurges(ctx context.Context, r *cli.Remote) (rows [][]string, _ error) {
	warehouses, err := cli.AllItems(ctx, r.Client, management.OpListWarehouses, func(page *management.WarehouseList) []management.Warehouse {
		return page.Warehouses
	})
	for _, w := range warehouses {
		list, failed := cli.AllItems(ctx, r.Client, management.OpListDropped.In(w.Name).With(url.Values{"kind": {string(client.KindTable)}}),
			func(page *management.DroppedList) []management.Dropped { return page.Dropped })
		err = errors.Join(err, failed)
		for _, d := range list {
			when := cli.TimeText(d.Until)
			switch {
			// Omit the purges that a release does not start. Purges with the hold codes below start only with --force.
			case d.Purge != "held", slices.Contains([]string{"not-adopted", "other-catalog", "unregistered"}, d.HoldCode):
				continue
			case w.ReadOnly:
				when = "when the warehouse is writable, from " + when
			case d.Until.Before(time.Now()):
				when = "at once"
			}
			rows = append(rows, []string{w.Name, client.Name(d.Path).String(), cli.TimeText(d.DroppedAt), d.By.String(), when})
		}
	}
	return rows, err
}
