package main

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/api/jsonbody"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/internal/base/timetext"
)

func maintenanceCommand() *cobra.Command {
	cmd, connect := remoteCommand("maintenance", "Show, pause and tune the maintenance of tables", `It is off until "warehouse update --maintenance" or the property floeberg.maintenance of a
namespace or table switches it on.`)
	pause := func(use, short string, paused bool) *cobra.Command {
		return &cobra.Command{Use: use, Short: short, Args: noArgs, RunE: connected(connect, func(cmd *cobra.Command, r *remote, _ []string) error {
			return setMaintenance(cmd, r, management.SetMaintenance{Paused: &paused})
		})}
	}
	cmd.AddCommand(&cobra.Command{
		Use:   "status [NAMESPACE]",
		Short: "Show the backlog, the last runs, and the skipped tables with their reasons",
		Long: `Show the backlog, the last runs, and the skipped tables with their reasons. Admins see the whole
cluster. Owners see their own tables in the default warehouse, or in that of --warehouse.`,
		Args: atMostOneArg,
		RunE: connected(connect, showMaintenance),
	},
		pause("pause", "Stop all maintenance; runs end at their next commit or batch of deletions", true),
		pause("resume", "Resume maintenance after a pause, a restore or a recovery", false),
		maintenanceUpdateCommand(connect))
	return cmd
}

func showMaintenance(cmd *cobra.Command, r *remote, args []string) error {
	query := url.Values{}
	var denied error
	if len(args) == 0 {
		if denied = getAndPrint(cmd, r, maintenancePath, writeMaintenance); !client.IsForbidden(denied) {
			return denied
		}
	} else {
		name, err := nameArg(args[0])
		if err == nil {
			_, err = r.Namespace(cmd.Context(), name)
		}
		if err != nil {
			return err
		}
		query.Set("namespace", pathParam(name))
	}
	var status management.Maintenance
	path, err := r.WarehousePath(cmd.Context(), "/maintenance")
	if err == nil {
		err = r.Get(cmd.Context(), path, query, &status)
	}
	if err != nil {
		return errors.Join(denied, err)
	}
	fmt.Fprintln(r.err, "only the tables of this warehouse that you may maintain are shown")
	return r.print(status, func(w io.Writer) error { return writeMaintenance(w, &status) })
}

func maintenanceUpdateCommand(connect connect) *cobra.Command {
	cmd := &cobra.Command{
		Use:     "update",
		Aliases: []string{"set"},
		Short:   "Change how often tables are maintained, and how long unused files stay",
		Long: `Change the settings of maintenance for the whole cluster. By default, unused files stay as long
as history is kept, and while a backup needs them. With --delete-delay only that delay counts:
a restore of an older backup then gives tables whose files are gone.`,
		Args: noArgs,
	}
	flags := cmd.Flags()
	interval := durationFlag(flags, "interval", 0, "time from a commit to the run that follows it, such as 10m")
	delay := durationFlag(flags, "delete-delay", 0, "delete unused files after this time, such as 1d")
	byDefault := flags.Bool("default-delay", false, "undo --delete-delay: keep unused files while history or backups need them")
	cmd.RunE = connected(connect, func(cmd *cobra.Command, r *remote, _ []string) error {
		if *interval%time.Second != 0 || *delay%time.Second != 0 {
			return usagef("--interval and --delete-delay take whole seconds")
		}
		body := management.SetMaintenance{
			IntervalSeconds:    changed(flags, "interval", new(jsonbody.Integer(*interval/time.Second))),
			DeleteDelaySeconds: changed(flags, "delete-delay", new(jsonbody.Integer(*delay/time.Second))), DefaultDelay: *byDefault,
		}
		if body == (management.SetMaintenance{}) {
			return usagef("expected --interval, --delete-delay or --default-delay")
		}
		return setMaintenance(cmd, r, body)
	})
	return cmd
}

func setMaintenance(cmd *cobra.Command, r *remote, body management.SetMaintenance) error {
	if err := r.Patch(cmd.Context(), maintenancePath, body, nil); err != nil {
		return err
	}
	return getAndPrint(cmd, r, maintenancePath, writeMaintenanceSettings)
}

func writeMaintenanceSettings(w io.Writer, m *management.Maintenance) error {
	delay := timetext.FormatDuration(time.Duration(m.DeleteDelaySeconds) * time.Second)
	if m.DefaultDelay {
		delay += ", and while a backup needs the files"
	}
	return writeFields(w, []field{
		{"paused", cmp.Or(text(m.Paused), "no")}, {"interval", timetext.FormatDuration(time.Duration(m.IntervalSeconds) * time.Second)}, {"delete delay", delay},
		{"scheduled tables", strconv.Itoa(m.Scheduled)}, {"backlog", strconv.Itoa(m.Backlog)}, {"running", strconv.Itoa(m.Running)},
		{"skipped tables", strconv.Itoa(m.SkippedCount)},
	})
}

func writeMaintenance(w io.Writer, m *management.Maintenance) error {
	if err := writeMaintenanceSettings(w, m); err != nil {
		return err
	}
	table := func(run *management.MaintenanceRun) string {
		return client.Name(append(run.Namespace[:len(run.Namespace):len(run.Namespace)], run.Name)).String()
	}
	last := rowsOf(m.LastRuns, func(run *management.MaintenanceRun) []string {
		outcomes := make([]string, len(run.Results))
		for i, r := range run.Results {
			outcomes[i] = fmt.Sprint(r.Name, " ", r.Outcome)
		}
		return []string{timeText(run.At), run.Warehouse, table(run), timeOr(run.NextAt, "none planned"), strings.Join(outcomes, ", ")}
	})
	if err := writeSection(w, []string{"LAST RUN", "WAREHOUSE", "TABLE", "NEXT RUN", "RESULTS"}, last); err != nil {
		return err
	}
	var skipped [][]string
	for _, run := range m.Skipped {
		for _, reason := range run.Reasons() {
			skipped = append(skipped, []string{table(&run), run.Warehouse, reason.Parts, reason.Message})
		}
	}
	return writeSection(w, []string{"SKIPPED TABLE", "WAREHOUSE", "PARTS", "REASON"}, skipped)
}
