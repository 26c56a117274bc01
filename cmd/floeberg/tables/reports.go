package tables

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/cmd/floeberg/cli"
)

// report is a scan report or commit report from an engine, in the form of --output json.
type report struct {
	// Address is the address of the node that received the report.
	Address string `json:"address"`
	management.Report
}

func tableReportsCommand(connect cli.Connect) *cobra.Command {
	return &cobra.Command{
		Use:   "reports NAMESPACE.TABLE",
		Short: "Show the clients' latest reports about scans and commits of a table",
		Long: `Show the clients' latest reports about scans and commits of a table, the newest first.
Each node keeps the reports that it received until it stops, so this command calls all
nodes in --addr.`,
		Args: cli.OneArg("a table"),
		RunE: cli.Connected(connect, func(cmd *cobra.Command, r *cli.Remote, args []string) error {
			name, err := cli.EntryArg(args[0])
			if err != nil {
				return err
			}
			list, err := getReports(cmd.Context(), r, name)
			if err != nil {
				return err
			}
			return r.Print(list, func(w io.Writer) error { return writeReports(w, list) })
		}),
	}
}

// getReports collects a table's reports from all nodes. It prints a warning for each node that does not respond. If no node responds, it
// returns an error.
func getReports(ctx context.Context, r *cli.Remote, name client.Name) ([]report, error) {
	warehouse, err := r.Warehouse(ctx)
	if err != nil {
		return nil, err
	}
	list := []report{}
	var silent []error
	each := r.Each()
	for _, address := range slices.Sorted(maps.Keys(each)) {
		node := each[address]
		page, err := client.Call(ctx, node, management.OpListReports.In(warehouse).Of(name))
		node.Close()
		var refusal *client.Error
		switch {
		case errors.As(err, &refusal):
			return nil, err
		case err != nil:
			silent = append(silent, err)
			continue
		}
		for _, found := range page.Reports {
			list = append(list, report{address, found})
		}
	}
	if len(silent) == len(each) {
		return nil, errors.Join(silent...)
	}
	for _, err := range silent {
		fmt.Fprintf(r.Err, "no response: %s\n", cli.Printable(err.Error()))
	}
	slices.SortStableFunc(list, func(a, b report) int { return b.ReceivedAt.Compare(a.ReceivedAt) })
	return list, nil
}

func writeReports(w io.Writer, list []report) error {
	return cli.WriteTable(w, []string{"RECEIVED", "NODE", "KIND", "SNAPSHOT", "OPERATION", "METRICS"}, cli.RowsOf(list, func(r *report) []string {
		return []string{
			cli.TimeText(r.ReceivedAt), r.Address, strings.TrimSuffix(r.Kind, "-report"), strconv.FormatInt(r.SnapshotID, 10), r.Operation, metricsText(&r.Report),
		}
	}))
}

// metricsText formats the metrics that are not zero.
func metricsText(r *management.Report) string {
	var parts []string
	for _, name := range slices.Sorted(maps.Keys(r.Timers)) {
		if took := time.Duration(r.Timers[name].Seconds * float64(time.Second)); took > 0 {
			parts = append(parts, name+"="+took.Round(time.Microsecond).String())
		}
	}
	for _, name := range slices.Sorted(maps.Keys(r.Counters)) {
		if n := r.Counters[name]; n != 0 {
			parts = append(parts, name+"="+strconv.FormatInt(n, 10))
		}
	}
	return strings.Join(parts, " ")
}
