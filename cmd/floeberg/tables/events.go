package tables

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/cmd/floeberg/cli"
	"github.com/floeberg/floeberg/internal/base/backoff"
	"github.com/floeberg/floeberg/internal/base/timetext"
)

// EventsCommand returns "floeberg events".
func EventsCommand() *cobra.Command {
	cmd, connect := cli.RemoteCommand("events [NAME]", "List the changes of a warehouse, or of a table or namespace, the oldest first",
		"With --output json, each line is one event.")
	cmd.Args = cli.AtMostOneArg
	follow := cmd.Flags().BoolP("follow", "f", false, "wait for further changes; without --since, list only those")
	var since string
	cli.PastFlag(cmd.Flags(), &since, "since", "begin here, not at the oldest change")
	cmd.RunE = cli.Connected(connect, func(cmd *cobra.Command, r *cli.Remote, args []string) error {
		q := feedFrom(since, *follow)
		for _, arg := range args {
			name, err := cli.NameArg(arg)
			if err != nil {
				return err
			}
			q.Names = []client.Name{name}
		}
		if *follow {
			q.Wait = cli.TimeoutOf(cmd) / 2
		}
		ctx, stop := signal.NotifyContext(cmd.Context(), os.Interrupt)
		defer stop()
		if err := readFeed(ctx, r, q, func(e *client.Event) (bool, error) { return true, printEvent(r, e) }); ctx.Err() == nil {
			return err
		}
		return nil
	})
	return cmd
}

// feedFrom returns the query for the changes after the given point in time. If no point in time is given, the feed starts at the oldest change
// by default, or at the present if the boolean parameter is true.
func feedFrom(since string, now bool) client.EventQuery {
	q := client.EventQuery{Size: 1000, After: since}
	if at, err := timetext.ParsePointInTime(since, time.Now()); err == nil {
		q.After, q.SinceMs = "", max(at.UnixMilli(), 1) // unlike After, SinceMs may precede the warehouse's creation
	} else if since == "" && now {
		q.After = "0s"
	}
	return q
}

// readFeed calls fn for each event until fn returns false. If q.Wait is 0, readFeed returns after the last existing event. Otherwise readFeed
// waits for new events. In that mode it also retries after a cluster failure, but only if it already has a continuation token.
func readFeed(ctx context.Context, r *cli.Remote, q client.EventQuery, fn func(*client.Event) (bool, error)) error {
	wait := q.Wait
	for q.Wait = 0; ; {
		events, token, err := r.Events(ctx, q)
		var refusal *client.Error
		if err != nil && (wait == 0 || q.Token == "" || ctx.Err() != nil || errors.As(err, &refusal) && refusal.Status < 500) {
			return err
		}
		if err != nil {
			fmt.Fprintln(r.Err, "retrying:", cli.Printable(err.Error()))
			backoff.Sleep(ctx, time.Second)
			continue
		}
		for i := range events {
			if more, err := fn(&events[i]); err != nil || !more {
				return err
			}
		}
		if wait == 0 && len(events) == 0 {
			return nil
		}
		q.Token, q.Wait = token, wait
	}
}

func printEvent(r *cli.Remote, e *client.Event) error {
	if r.Format == cli.OutputJSON {
		_, err := fmt.Fprintf(r.Out, "%s\n", e.JSON)
		return err
	}
	return cli.WriteRows(r.Out, [][]string{{
		cli.TimeText(time.UnixMilli(e.TimestampMs)), fmt.Sprint("r", e.Revision), cmp.Or(e.Actor.Name, e.Actor.ID), e.Operation.Type, e.Object().String(), e.Summary,
	}})
}

func tableWaitCommand(connect cli.Connect) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "wait NAMESPACE.TABLE",
		Short: "Wait until the data of a table changes",
		Long: `Wait until the data of a table changes, and print that change: a write, a swap with
another table, the publication of a branch, a rollback or an undo. Maintenance does not count.
The table need not exist yet. The exit code is 1 after the time of --for. A script passes the
revision that the last call has printed as --since, and so misses no change.`,
		Args: cli.OneArg("a table"),
	}
	var since string
	cli.PastFlag(cmd.Flags(), &since, "since", "also count changes since this point in time")
	branch := cmd.Flags().String("branch", "main", "the branch")
	limit := cli.DurationFlag(cmd.Flags(), "for", 0, "wait at most this long (default no limit)")
	cmd.RunE = cli.Connected(connect, func(cmd *cobra.Command, r *cli.Remote, args []string) error {
		name, err := cli.EntryArg(args[0])
		if err != nil {
			return err
		}
		ctx := cmd.Context()
		if *limit > 0 {
			var cancel context.CancelFunc
			ctx, cancel = context.WithTimeout(ctx, *limit)
			defer cancel()
		}
		q := feedFrom(since, true)
		q.Names, q.Wait = []client.Name{name}, cli.TimeoutOf(cmd)/2
		err = readFeed(ctx, r, q, func(e *client.Event) (bool, error) {
			if e.ChangesRows(*branch) && slices.Equal(e.Object(), name) {
				return false, printEvent(r, e)
			}
			return true, nil
		})
		if err != nil && ctx.Err() != nil {
			period := "within " + timetext.FormatDuration(*limit)
			if since != "" {
				period = "since " + since + ", nor " + period + " of waiting"
			}
			return fmt.Errorf("branch %s of %s got no snapshot with other rows %s", *branch, name, period)
		}
		return err
	})
	return cmd
}
