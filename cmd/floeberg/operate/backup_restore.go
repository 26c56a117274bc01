package operate

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/google/uuid"
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/cmd/floeberg/cli"
	"github.com/floeberg/floeberg/internal/base/usertext"
	"github.com/floeberg/floeberg/ops/backup"
)

const (
	// latest is the value of --to-index that restores up to the newest archived log entry.
	latest = "latest"
	// restoreTimeout is how long the command keeps waiting for a restore while the cluster does not respond. It is long, because each node must
	// first build its new state.
	restoreTimeout = 15 * time.Minute
)

func backupRestoreCommand(connect cli.Connect) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "restore [ID|newest]",
		Short: "Restore the latest state, a point in time or a backup into this empty cluster",
		Long: `Restore everything that is archived into this cluster: the newest backup, and all changes after
it. If that backup is damaged, an older one and the archive replace it. If damage or a gap would lose
changes, nothing is restored, and the error prints the command for the latest state that is left.
--to-time restores a point in time.
An ID or "newest" restores only that backup, unless you add "--to-index latest".
If all machines were reverted to an earlier state, an earlier backup is used only by its id.

The cluster must have no namespaces, tables or views. It keeps its API keys, and gets the restored
ones too. Its own tasks are discarded, so an unfinished purge leaves its files.

To restore a lost cluster, name it with --cluster-id. The nodes read the backup store
themselves, so a local directory must exist on all of them. They decrypt the backup with their
backup key (--backup-key). The result lists the tables whose metadata file is missing in
the warehouse. The restore continues if this command is interrupted.

To rehearse, or to read an earlier state beside production, use --drill. The cluster then stays
read-only permanently: it changes no warehouse, gives clients no write access and writes no backups.`,
		Example: `  floeberg backup restore --cluster-id OLD-ID
  floeberg backup restore --from s3://vault/floeberg --cluster-id OLD-ID --to-time 2026-05-04T11:59:00Z`,
		Args: cli.AtMostOneArg,
	}
	body := management.RestoreRequest{}
	cmd.Flags().StringVar(&body.From, "from", "", "the backup store, such as s3://BUCKET/PATH (default the cluster's own)")
	cmd.Flags().StringVar(&body.ClusterID, "cluster-id", "", "the cluster whose backups to use (default this one, or one from which it was recovered)")
	toTime := cli.TimeFlag(cmd.Flags(), "to-time", "restore the state at this time: "+cli.TimeForms)
	toIndex := cmd.Flags().String("to-index", "", "restore the state after this log entry, or latest for everything that is archived")
	cmd.Flags().BoolVar(&body.Drill, "drill", false, "restore a read-only copy that can't affect production")
	confirm := cli.YesFlag(cmd)
	cmd.RunE = cli.Connected(connect, func(cmd *cobra.Command, r *cli.Remote, args []string) error {
		if len(args) == 1 {
			body.Snapshot = args[0]
		}
		body.From = usertext.LocalLocation(body.From)
		if body.From != "" && !strings.Contains(body.From, ":") {
			return cli.Usagef("--from: write ./%s for a directory, or a location such as s3://BUCKET/PATH", body.From)
		}
		if err := restorePoint(&body, *toTime, *toIndex); err != nil {
			return cli.AsUsage(err)
		}
		if err := confirm("Restore " + restoreText(&body) + " into this cluster?"); err != nil {
			return err
		}
		body.ID = uuid.NewString()
		bar := cli.NewProgress(r.Err)
		done, err := RunRestore(cmd.Context(), r, &body, bar)
		bar.End()
		if err != nil {
			printChoices(cmd, r, args, err)
			if f := FallbackOf(err); f != nil {
				WriteFallback(r.Err, f, RetryLine(cmd, []string{cli.Printable(f.Backup)}, "to-index", "to-time"))
			}
			return err
		}
		err = r.Print(done, func(w io.Writer) error { return errors.Join(WriteRestore(w, done), WriteLeftToDo(w, done.LeftToDo)) })
		hasTarget := *toIndex != "" || !toTime.IsZero()
		if len(args) == 1 && !hasTarget {
			warnOfLaterChanges(r.Err, done)
		}
		return err
	})
	return cmd
}

// printChoices prints command lines for a retry, if err suggests values for --cluster-id. Each line is the user's command line with one of
// these values.
func printChoices(cmd *cobra.Command, r *cli.Remote, args []string, err error) {
	line := RetryLine(cmd, args, "cluster-id")
	for _, word := range strings.Fields(err.Error()) {
		if strings.HasPrefix(word, "--cluster-id=") {
			fmt.Fprintln(r.Err, line, cli.Printable(word))
		}
	}
}

// FallbackOf returns the latest state that is left, if err is from a restore that has failed because of damage. Otherwise it returns nil.
func FallbackOf(err error) *management.RestoreFallback {
	var failed *failedRestore
	if !errors.As(err, &failed) {
		return nil
	}
	return failed.restore.Fallback
}

// WriteFallback advises a command line that restores f. It adds --to-index to the line.
func WriteFallback(w io.Writer, f *management.RestoreFallback, line string) {
	fmt.Fprintf(w, "Nothing was restored. This command restores the state of %s, without any later changes:\n", cli.TimeText(f.Time))
	fmt.Fprintf(w, "%s --to-index=%d\n", line, f.ToIndex)
}

// RetryLine returns the user's command line with the given arguments, and without some of its flags.
func RetryLine(cmd *cobra.Command, args []string, omittedFlags ...string) string {
	line := strings.Join(append([]string{cmd.CommandPath()}, args...), " ")
	cmd.Flags().Visit(func(f *pflag.Flag) {
		if f.Name != "key" && !slices.Contains(omittedFlags, f.Name) { // the key is a secret
			line += fmt.Sprintf(" --%s=%q", f.Name, f.Value)
		}
	})
	return line
}

// warnOfLaterChanges warns after a restore of only a backup, unless the node has reported that the archive has no later entry.
func warnOfLaterChanges(w io.Writer, done *management.Restore) {
	const fix = "to get them, repeat the command with --to-index latest in an empty cluster"
	switch {
	case done.ArchivedIndex == nil:
		fmt.Fprintf(w, "warning: the archive may have later changes, which were not restored: %s\n", fix)
	case *done.ArchivedIndex > done.Index:
		fmt.Fprintf(w, "warning: the archive has later changes, up to log entry %d, which were not restored: %s\n", *done.ArchivedIndex, fix)
	}
}

// failedRestore is the error of a restore that has started and then failed. The cluster's state is unchanged.
type failedRestore struct{ restore *management.Restore }

func (e *failedRestore) Error() string { return *e.restore.Error }

// restorePoint sets the point to restore from --to-time or --to-index.
func restorePoint(body *management.RestoreRequest, toTime time.Time, toIndex string) error {
	switch {
	case !toTime.IsZero() && toIndex != "":
		return errors.New("--to-time and --to-index exclude each other: use one")
	case !toTime.IsZero():
		body.ToTime = &toTime
	case toIndex == latest:
		body.ToEnd = true
	case toIndex != "":
		index, err := strconv.ParseUint(toIndex, 10, 64)
		if err != nil || index == 0 {
			return fmt.Errorf("--to-index: expected the number of a log entry, or latest, not %q", toIndex)
		}
		body.ToIndex = index
	}
	return nil
}

// restoreText describes the requested restore.
func restoreText(body *management.RestoreRequest) string {
	text := "the newest backup"
	if body.Snapshot != backup.NewestID {
		text = "backup " + body.Snapshot
	}
	switch {
	case body.ToTime != nil:
		text = "the state at " + cli.TimeText(*body.ToTime)
	case body.ToIndex > 0:
		text = fmt.Sprintf("the state after log entry %d", body.ToIndex)
	case body.ToEnd, body.Snapshot == "":
		text = "everything that is archived"
	}
	if body.ClusterID != "" {
		text += " of cluster " + body.ClusterID
	}
	if body.From != "" {
		text += " from " + body.From
	}
	if body.Drill {
		text += " as a read-only drill"
	}
	return text
}

// RunRestore starts a restore and waits for its end. It survives broken connections and the loss of the node that runs the restore.
func RunRestore(ctx context.Context, r *cli.Remote, body *management.RestoreRequest, bar *cli.Progress) (*management.Restore, error) {
	now, err := startRestore(ctx, r, body)
	if err != nil {
		return nil, err
	}
	archivedIndex := now.ArchivedIndex // only this response has it
	heard := time.Now()
	for now.FinishedAt == nil {
		reportRestore(bar, now)
		select {
		case <-time.After(cli.PollInterval):
		case <-ctx.Done():
			return nil, ctx.Err()
		}
		next, err := client.Call(ctx, r.Client, management.OpShowRestore.At(body.ID))
		if err == nil && next.Status == "interrupted" {
			// The node that ran the restore is gone. Resend the request, so that the receiving node resumes the restore.
			next, err = client.Send(ctx, r.Client, management.OpStartRestore, *body)
		}
		switch {
		case err == nil:
			now, heard = next, time.Now()
		case client.IsNotFound(err), time.Since(heard) > restoreTimeout:
			return nil, fmt.Errorf("the state of the restore is unknown: %w", err)
		}
	}
	if now.Error != nil {
		return nil, &failedRestore{now}
	}
	now.ArchivedIndex = archivedIndex
	return now, nil
}

// startRestore starts a restore, and retries once if the outcome is unknown. This is safe, because a restore with the
// same id starts only once.
func startRestore(ctx context.Context, r *cli.Remote, body *management.RestoreRequest) (*management.Restore, error) {
	started, err := client.Send(ctx, r.Client, management.OpStartRestore, *body)
	var refused *client.Error
	if err == nil || errors.As(err, &refused) || ctx.Err() != nil {
		return started, err
	}
	select {
	case <-time.After(cli.PollInterval):
	case <-ctx.Done():
		return nil, err
	}
	return client.Send(ctx, r.Client, management.OpStartRestore, *body)
}

// reportRestore updates the progress bar.
func reportRestore(bar *cli.Progress, r *management.Restore) {
	switch {
	case r.Status == "checking":
		bar.Bytes(fmt.Sprintf("checking metadata files: %d of %d", r.Checked+r.Unchecked, r.Tables), 0, 0)
	case r.Entries > 0 && r.BytesWritten == 0:
		bar.Bytes(fmt.Sprintf("applying the log: entry %d", r.Index), 0, 0)
	case r.BytesDone >= r.BytesTotal && r.BytesTotal > 0:
		bar.Bytes("copying into the log", int64(r.BytesWritten), 0)
	default:
		bar.Bytes("reading the backup", int64(r.BytesDone), int64(r.BytesTotal))
	}
}

// WriteRestore prints the outcome of a restore.
func WriteRestore(w io.Writer, r *management.Restore) error {
	checksum, at := "-", "-"
	if r.StateChecksum != nil {
		checksum = *r.StateChecksum
	}
	if r.Time != nil {
		at = cli.TimeText(*r.Time)
	}
	files := fmt.Sprintf("%d checked, %d missing", r.Checked, r.MissingCount)
	if r.Unchecked > 0 {
		files += fmt.Sprintf(", %d not checked", r.Unchecked)
		if r.UncheckedReason != nil {
			files += ": " + *r.UncheckedReason
		}
	}
	fields := []cli.Field{{"restored", r.Backup}}
	for _, d := range r.PassedOver {
		fields = append(fields, cli.Field{"passed over", d.ID + " (" + d.Problem + ")"})
	}
	err := cli.WriteFields(w, append(fields, []cli.Field{
		{"of cluster", r.ClusterID}, {"index", strconv.FormatUint(r.Index, 10)}, {"time", at},
		{"state checksum", checksum}, {"tables and views", strconv.FormatUint(r.Tables, 10)}, {"metadata files", files},
		{"took", r.FinishedAt.Sub(r.StartedAt).Round(time.Millisecond).String()},
	}...))
	if err != nil || len(r.Missing) == 0 {
		return err
	}
	var rows [][]string
	for _, f := range r.Missing {
		kind := "table"
		if f.View {
			kind = "view"
		}
		rows = append(rows, []string{kind, f.Warehouse, strings.Join(f.Namespace, "."), f.Name, f.MetadataLocation})
	}
	if _, err := fmt.Fprintln(w, "\nThe metadata files of these tables and views are missing:"); err != nil {
		return err
	}
	return cli.WriteTable(w, []string{"KIND", "WAREHOUSE", "NAMESPACE", "NAME", "FILE"}, rows)
}
