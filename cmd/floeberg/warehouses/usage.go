package warehouses

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/cmd/floeberg/cli"
	"github.com/floeberg/floeberg/cmd/floeberg/tables"
	"github.com/floeberg/floeberg/internal/base/wording"
)

// usagePageSize is the largest page that a node returns.
const usagePageSize = 10_000

// UsageCommand returns "floeberg usage".
func UsageCommand() *cobra.Command {
	cmd, connect := cli.RemoteCommand("usage [NAMESPACE]", "Show the storage of warehouses, namespaces and tables",
		`The sizes include manifests and metadata files:

  LIVE          the current snapshot
  HELD          old snapshots, tags, other branches and the metadata log
  WAITING       expired files, recorded orphan files, dropped tables before their purge
  UNREFERENCED  all other files, also those of tables that were dropped without a purge

A worker measures a table after its maintenance, and with --refresh, also if maintenance is off.
You see only the tables that you may load. If you may read all of them and manage the
warehouse, you also see the prefixes below its root outside of its tables, with the dropped or
unregistered table behind each. --refresh without NAMESPACE finds them, and deletes no file.`)
	cmd.Args = cli.AtMostOneArg
	cmd.PersistentFlags().Lookup("warehouse").Usage = "name of the warehouse (default all; with NAMESPACE the cluster's default warehouse)"
	order := cmd.Flags().String("sort", management.UsageOrders[0], "order of the rows: "+strings.Join(management.UsageOrders, ", "))
	cli.CompleteFlag(cmd, "sort", cli.FixedChoices(management.UsageOrders...))
	limit := cmd.Flags().Int("limit", 50, "maximum number of rows of each kind; 0 is all")
	refresh := cmd.Flags().Bool("refresh", false, "measure the tables first, which lists all their files; Ctrl-C ends only the wait")
	cmd.RunE = cli.Connected(connect, func(cmd *cobra.Command, r *cli.Remote, args []string) (err error) {
		if !slices.Contains(management.UsageOrders, *order) {
			return cli.Usagef("--sort: expected one of %s, not %q", strings.Join(management.UsageOrders, ", "), *order)
		}
		if *limit < 0 {
			return cli.Usagef("--limit: expected 0 or more, not %d", *limit)
		}
		at := usageScope{warehouse: cmd.Flag("warehouse").Value.String()}
		if len(args) > 0 {
			if at.namespace, err = cli.NameArg(args[0]); err != nil {
				return err
			}
			if at.warehouse, err = r.Warehouse(cmd.Context()); err != nil {
				return err
			}
		}
		if *refresh {
			if err := refreshUsage(cmd.Context(), r, at); err != nil {
				return err
			}
		}
		usage, err := getUsage(cmd.Context(), r, at, *order, *limit)
		if err != nil {
			return err
		}
		return r.Print(usage, func(w io.Writer) error { return writeUsage(w, at, usage) })
	})
	return cmd
}

// usageScope selects a namespace or a warehouse. The zero value selects all warehouses.
type usageScope struct {
	warehouse string
	namespace client.Name
}

// getUsage fetches the storage usage of the warehouses, namespaces and tables in a scope. The parameter limit is the maximum number of tables
// in the result, or 0 for no limit. getUsage stops fetching pages once it has that many tables or warehouses.
func getUsage(ctx context.Context, r *cli.Remote, at usageScope, order string, limit int) (all *management.Usage, _ error) {
	size := usagePageSize
	if limit > 0 {
		size = min(limit, size)
	}
	query := url.Values{"warehouse": {at.warehouse}, "namespace": {cli.PathParam(at.namespace)}, "sort": {order}, "page_size": {strconv.Itoa(size)}}
	for page, err := range client.List(ctx, r.Client, management.OpShowUsage.With(query)) {
		if err != nil {
			return nil, err
		}
		if all == nil {
			all = page
		} else {
			all.Warehouses, all.Namespaces = append(all.Warehouses, page.Warehouses...), append(all.Namespaces, page.Namespaces...)
			all.Tables = append(all.Tables, page.Tables...)
		}
		if limit > 0 && max(len(all.Warehouses), len(all.Tables)) >= limit {
			break
		}
	}
	if limit > 0 {
		all.Tables = all.Tables[:min(limit, len(all.Tables))]
		for _, wh := range all.Warehouses {
			if wh.Unowned != nil {
				wh.Unowned.Prefixes = wh.Unowned.Prefixes[:min(limit, len(wh.Unowned.Prefixes))]
			}
		}
	}
	if len(all.Tables) < all.Total.Tables {
		fmt.Fprintf(r.Err, "showing %d of %d tables; --limit 0 shows all\n", len(all.Tables), all.Total.Tables)
	}
	all.NextPageToken = ""
	return all, nil
}

// refreshUsage measures each warehouse in a scope. If the scope is all warehouses, it skips those that the caller may not manage.
func refreshUsage(ctx context.Context, r *cli.Remote, at usageScope) error {
	if at.warehouse != "" {
		return measure(ctx, r, at)
	}
	before, err := getUsage(ctx, r, at, "name", 0)
	if err != nil {
		return err
	}
	measured := false
	for _, wh := range before.Warehouses {
		switch err = measure(ctx, r, usageScope{warehouse: wh.Warehouse}); {
		case err == nil:
			measured = true
		case client.IsForbidden(err):
			fmt.Fprintf(r.Err, "warehouse %s was not measured: that needs the permission ManageWarehouse\n", cli.Printable(wh.Warehouse))
		default:
			return err
		}
	}
	if measured {
		return nil
	}
	return err
}

// measure starts a measurement and waits for its end.
func measure(ctx context.Context, r *cli.Remote, at usageScope) error {
	task, err := client.Send(ctx, r.Client, management.OpMeasureUsage.In(at.warehouse), management.MeasureUsage{Namespace: at.namespace})
	if err != nil {
		return err
	}
	task, err = tables.AwaitRun(ctx, r, management.OpShowMeasurement.In(at.warehouse), task)
	if err == nil && task.Status != "done" {
		return fmt.Errorf("task %s was %s", task.ID, task.Status)
	}
	return err
}

func writeUsage(w io.Writer, at usageScope, u *management.Usage) error {
	rows := [][]string{{"KIND", "WAREHOUSE", "NAME", "TOTAL", "LIVE", "HELD", "WAITING", "UNREFERENCED", "MEASURED"}}
	add := func(kind string, entries ...management.UsageEntry) {
		for _, e := range entries {
			name := cli.OrDash(client.Name(e.Path).String())
			if e.Unregistered {
				name += " (unregistered)"
			} else if e.Dropped {
				name += " (dropped)"
			}
			rows = append(rows, append([]string{kind, e.Warehouse, name}, statsCells(&e.UsageFigures)...))
		}
	}
	if len(at.namespace) > 0 {
		add("namespace", management.UsageEntry{Warehouse: at.warehouse, Path: at.namespace, UsageFigures: u.Total})
	}
	add("warehouse", u.Warehouses...)
	add("namespace", u.Namespaces...)
	add("table", u.Tables...)
	if err := errors.Join(cli.WriteRows(w, rows), cli.WriteSection(w, []string{"OTHER PREFIX", "SIZE", "FILES", "ORIGIN"}, unownedRows(u))); err != nil {
		return err
	}
	for _, note := range usageNotes(at, u) {
		fmt.Fprintln(w, "\n"+cli.Printable(note))
	}
	return nil
}

func unownedRows(u *management.Usage) (rows [][]string) {
	for _, wh := range u.Warehouses {
		if wh.Unowned == nil {
			continue
		}
		for _, p := range wh.Unowned.Prefixes {
			rows = append(rows, []string{p.Location, cli.SizeText(p.Bytes), strconv.FormatInt(p.Files, 10), p.Describe()})
		}
	}
	return rows
}

func statsCells(f *management.UsageFigures) []string {
	switch {
	case f.Tables == 0 && f.Files == 0:
		return []string{"-", "-", "-", "-", "-", "no tables"}
	case f.MeasuredAt == nil && f.Filtered == f.Tables:
		return []string{"-", "-", "-", "-", "-", "hidden from you"}
	case f.MeasuredAt == nil:
		return []string{"-", "-", "-", "-", "-", "never"}
	}
	measured := ageText(time.Since(*f.MeasuredAt))
	if f.Unmeasured > 0 {
		measured += fmt.Sprintf("; %d of %d tables never", f.Unmeasured, f.Tables)
	}
	return []string{cli.SizeText(f.TotalBytes), cli.SizeText(f.LiveBytes), cli.SizeText(f.HeldBytes), cli.SizeText(f.WaitingBytes), cli.SizeText(f.UnreferencedBytes), measured}
}

func ageText(age time.Duration) string {
	switch {
	case age < time.Minute:
		return "just now"
	case age < time.Hour:
		return fmt.Sprintf("%dm ago", int(age.Minutes()))
	case age < 48*time.Hour:
		return fmt.Sprintf("%dh ago", int(age.Hours()))
	}
	return fmt.Sprintf("%dd ago", int(age.Hours()/24))
}

// usageNotes returns notes that explain why sizes are missing, and which files are not deleted until the user acts.
func usageNotes(at usageScope, u *management.Usage) (notes []string) {
	for _, sum := range u.Reclaimable {
		notes = append(notes, fmt.Sprintf("Reclaimable: %s, dropped without a purge. To list them: %s", sizesText(sum.TableSizes), sum.Command(at.namespace)))
	}
	for _, wh := range u.Warehouses {
		switch {
		case wh.Unowned == nil:
		case wh.Unowned.Problem != "":
			notes = append(notes, fmt.Sprintf("The last listing of warehouse %s has failed, so only its tables are counted: %s", wh.Warehouse, wh.Unowned.Problem))
		case len(wh.Unowned.Prefixes) > 0:
			notes = append(notes, fmt.Sprintf("Warehouse %s has %s outside of its tables' directories; the largest prefixes are above. Maintenance never deletes them. "+
				"Before you delete leftovers or files of no known table, check that no running job, other catalog or table with added files uses them.", wh.Warehouse, cli.SizeText(wh.Unowned.Bytes)))
		}
	}
	for _, t := range u.Tables {
		name := client.Name(t.Path).String()
		if t.Problem != "" {
			notes = append(notes, fmt.Sprintf("The last measurement of %s has failed: %s", name, t.Problem))
		}
		if t.ForReadersBytes > 0 {
			notes = append(notes, fmt.Sprintf("Only the last append of %s holds %s, because streaming readers continue from it. If the table has none, run this in Spark, "+
				"and the next maintenance expires it: %s", name, cli.SizeText(t.ForReadersBytes), management.ReleaseStatement(t.Path)))
		}
	}
	if u.Total.Filtered > 0 {
		notes = append(notes, fmt.Sprintf("The sizes lack %d of %s, which a row filter or the source of a clone hides from you.", u.Total.Filtered,
			wording.Counted(u.Total.Tables, "table")))
	}
	switch {
	case u.Measuring:
		notes = append(notes, "A measurement is under way, and replaces these figures.")
	case u.Total.Unmeasured > 0:
		notes = append(notes, fmt.Sprintf("No figure for %d of %s. A manager of the warehouse can measure them with floeberg usage --refresh; it changes no table.",
			u.Total.Unmeasured, wording.Counted(u.Total.Tables, "table")))
	}
	return notes
}
