package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/api/management"
)

const (
	// forecastPatience is how long a command that has switched maintenance on waits for the measurement.
	forecastPatience = 5 * time.Second
	// forecastRows bounds each list of tables in the text of a forecast.
	forecastRows = 20
)

func getForecast(ctx context.Context, r *remote, warehouse, setting string) (*management.Forecast, error) {
	f := &management.Forecast{}
	return f, r.Get(ctx, warehousePath(warehouse)+"/forecast", url.Values{"maintenance": {setting}}, f)
}

// previewMaintenance measures a warehouse, and prints the forecast of the first runs with a setting.
func previewMaintenance(ctx context.Context, r *remote, warehouse, setting string) error {
	if _, err := getForecast(ctx, r, warehouse, setting); err != nil { // An invalid setting must not cost a measurement.
		return err
	}
	if err := measure(ctx, r, usageScope{warehouse: warehouse}); err != nil {
		return err
	}
	f, err := getForecast(ctx, r, warehouse, setting)
	if err != nil {
		return err
	}
	return r.print(f, func(w io.Writer) error { return writeForecast(w, f) })
}

// announceMaintenance prints one line about the first runs of a warehouse. The setting is changed by then, so it returns no error.
func announceMaintenance(ctx context.Context, r *remote, wh *management.Warehouse) {
	if !strings.Contains(wh.Maintenance, "expire") && !strings.Contains(wh.Maintenance, "orphans") && wh.Maintenance != "all" {
		return
	}
	patient, cancel := context.WithTimeout(ctx, forecastPatience)
	defer cancel()
	quiet := &remote{r.Client, &printer{err: io.Discard}}
	unfinished := measure(patient, quiet, usageScope{warehouse: wh.Name})
	f, err := getForecast(ctx, r, wh.Name, wh.Maintenance)
	w := r.out
	if r.format == outputJSON {
		w = r.err
	}
	if err == nil && unfinished != nil && patient.Err() == nil {
		err = unfinished
	}
	if err != nil {
		fmt.Fprintln(r.err, "maintenance is on, but its forecast has failed: "+printable(err.Error()))
		return
	}
	snapshots, size, counts := counted(f.Snapshots, "snapshot"), sizeText(f.Bytes()), ""
	if lacking := f.Unmeasured + f.Hidden; lacking > 0 {
		snapshots, size = "at least "+snapshots, "at least "+size
		counts = fmt.Sprintf("; that counts only %d of %s", f.Tables-lacking, counted(f.Tables, "table"))
	} else if unfinished != nil {
		counts = "; some of these figures are from an earlier measurement"
	}
	line := fmt.Sprintf("From %s on, maintenance expires %s; it deletes %s, not before %s%s", timeText(f.FirstRunAt), snapshots, size, timeText(f.FirstDeletionAt), counts)
	if f.WrittenBytes > 0 {
		line += "; compaction first adds about " + sizeText(f.WrittenBytes)
	}
	if f.SkippedCount > 0 {
		line += "; it skips " + counted(f.SkippedCount, "table")
	}
	if f.Paused != nil {
		line += "; " + *f.Paused
	}
	fmt.Fprintln(w, printable(line)+" (--dry-run has the details)")
}

func writtenText(bytes int64) string {
	if bytes == 0 {
		return "no data files"
	}
	return "about " + sizeText(bytes) + " of compacted files; the old ones stay until their snapshots expire, and the last append of a table does not expire by default"
}

func writeForecast(w io.Writer, f *management.Forecast) error {
	deletion := timeText(f.FirstDeletionAt)
	if f.DefaultDelay {
		deletion += ", or later if a backup needs the files"
	}
	fields := []field{
		{"maintenance", f.Maintenance + " (dry run: nothing was changed)"},
		{"would write", writtenText(f.WrittenBytes)},
		{"would expire", counted(f.Snapshots, "snapshot")},
		{"expires from", timeText(f.FirstRunAt)},
		{"would delete", fmt.Sprintf("%s (expired %s, orphan files %s)", sizeText(f.Bytes()), sizeText(f.ExpiredBytes), sizeText(f.OrphanBytes))},
		{"deletes from", deletion},
		{"tables", fmt.Sprintf("%d, of which %d would change, and %d would be skipped", f.Tables, f.AffectedCount, f.SkippedCount)},
		{"paused", text(f.Paused)},
	}
	if f.WaitingBytes > 0 {
		fields = append(fields, field{"already waiting", sizeText(f.WaitingBytes) + ", which may be deleted earlier"})
	}
	if f.Unmeasured > 0 {
		fields = append(fields, field{"not counted", counted(f.Unmeasured, "table") + ", created or maintained during the measurement"})
	}
	if f.Hidden > 0 {
		fields = append(fields, field{"not counted", counted(f.Hidden, "table") + " that you may not read in full"})
	}
	affected := rowsOf(f.Affected[:min(len(f.Affected), forecastRows)], func(t *management.TableForecast) []string {
		return []string{client.Name(t.Path).String(), strconv.FormatInt(t.Snapshots, 10), sizeText(t.ExpiredBytes), sizeText(t.OrphanBytes), sizeText(t.WrittenBytes)}
	})
	skipped := rowsOf(f.Skipped[:min(len(f.Skipped), forecastRows)], func(t *management.TableForecast) []string {
		return []string{client.Name(t.Path).String(), t.Reason}
	})
	err := errors.Join(writeFields(w, fields), writeSection(w, []string{"TABLE", "SNAPSHOTS", "EXPIRED", "ORPHANS", "WRITTEN"}, affected), writeSection(w, []string{"SKIPPED TABLE", "REASON"}, skipped))
	if max(f.AffectedCount, f.SkippedCount) > forecastRows {
		fmt.Fprintf(w, "\nEach list has at most %d tables; -o json has more.\n", forecastRows)
	}
	return err
}
