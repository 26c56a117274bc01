package main

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"time"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/api/management"
)

// listHeldPurges shows the purges that a release lets begin. The right to release them includes none to see them, so a refusal
// is only reported.
func (r *remote) listHeldPurges(ctx context.Context) error {
	rows, err := r.heldPurges(ctx)
	if refusal := (*client.Error)(nil); errors.As(err, &refusal) && refusal.Status < 500 {
		fmt.Fprintln(r.err, "not all purges can be listed: "+printable(refusal.Message))
	} else if err != nil {
		return err
	}
	if len(rows) == 0 {
		fmt.Fprintln(r.err, "this releases no purge that you may see; floeberg cluster status shows other holds")
		return nil
	}
	fmt.Fprintln(r.err, "A release deletes the files of these tables. First undrop those that are in use again, also in the cluster of the backup.")
	return writeTable(r.err, []string{"WAREHOUSE", "TABLE", "DROPPED", "BY", "DUE"}, rows)
}

func (r *remote) heldPurges(ctx context.Context) (rows [][]string, _ error) {
	warehouses, err := allItems(ctx, r.Client, warehousesPath, url.Values{}, func(page *management.WarehouseList) ([]management.Warehouse, string) {
		return page.Warehouses, page.NextPageToken
	})
	for _, w := range warehouses {
		list, failed := r.droppedIn(ctx, warehousePath(w.Name), client.KindTable, nil)
		err = errors.Join(err, failed)
		for _, d := range list {
			when := timeText(d.Until)
			switch {
			case d.Purge != "held", slices.Contains([]string{"not-adopted", "other-catalog", "unregistered"}, d.HoldCode): // only --force releases these
				continue
			case w.ReadOnly:
				when = "when the warehouse is writable, from " + when
			case d.Until.Before(time.Now()):
				when = "at once"
			}
			rows = append(rows, []string{w.Name, client.Name(d.Path).String(), timeText(d.DroppedAt), d.By.String(), when})
		}
	}
	return rows, err
}
