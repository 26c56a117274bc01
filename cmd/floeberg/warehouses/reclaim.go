package warehouses

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/spf13/cobra"
	"golang.org/x/sync/errgroup"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/cmd/floeberg/cli"
	"github.com/floeberg/floeberg/internal/base/timetext"
	"github.com/floeberg/floeberg/internal/base/wording"
)

// reclaimRows limits the rows of each list unless --verbose is set. reclaimRequests limits the concurrent purge requests.
const reclaimRows, reclaimRequests = 50, 4

// ReclaimCommand returns "floeberg reclaim".
func ReclaimCommand() *cobra.Command {
	cmd, connect := cli.RemoteCommand("reclaim [NAMESPACE]", "Delete the files of tables that were dropped without a purge",
		`It lists the dropped tables of a warehouse or below a namespace, also those that can no longer be
undropped, and purges them after a confirmation. Files that another table of this catalog needs stay.
It omits unregistered tables. A table is exempt if it has taken in files of others, or if a key with
trino in its name has dropped it: you get the reason, and the command that purges it.
A purge needs the role own on the namespace, or an admin.

A table that was moved to another catalog by a plain drop would lose its files, so read the list.`)
	cmd.Args = cli.AtMostOneArg
	olderThan := cli.DurationFlag(cmd.Flags(), "older-than", 30*24*time.Hour, "only the tables that were dropped at least this long ago; 0s is all")
	dryRun := cmd.Flags().Bool("dry-run", false, "only list the tables")
	verbose := cmd.Flags().BoolP("verbose", "v", false, fmt.Sprintf("list all tables, not only the %d largest", reclaimRows))
	confirm := cli.YesFlag(cmd)
	cmd.RunE = cli.Connected(connect, func(cmd *cobra.Command, r *cli.Remote, args []string) (err error) {
		if *olderThan < 0 {
			return cli.Usagef("--older-than: expected 0s or more, not %s", *olderThan)
		}
		var below client.Name
		if len(args) > 0 {
			if below, err = cli.NameArg(args[0]); err != nil {
				return err
			}
		}
		plan := &reclaim{Tables: []reclaimed{}, Exempt: []reclaimed{}, DryRun: *dryRun, olderThan: *olderThan, verbose: *verbose}
		if err := plan.find(cmd, r, below); err != nil {
			return err
		}
		if len(below) > 0 && len(plan.Tables)+len(plan.Exempt)+plan.Younger.Tables == 0 {
			if _, err := r.Namespace(cmd.Context(), below); client.IsNotFound(err) { // A dropped namespace is fine while it has such tables.
				return err
			}
		}
		preview := r.Out
		if r.Format == cli.OutputJSON {
			preview = r.Err
		}
		if err := plan.write(preview); err != nil {
			return err
		}
		if len(plan.Tables) > 0 {
			r.Warn([]string{"a table that was moved to another catalog by a plain drop would lose its files, and a purged table can't be undropped"})
		}
		if *dryRun || len(plan.Tables) == 0 {
			return r.Print(plan, func(io.Writer) error { return nil })
		}
		if err := confirm(fmt.Sprintf("Delete the files of %s permanently?", wording.Counted(len(plan.Tables), "table"))); err != nil {
			return err
		}
		err = plan.purge(cmd.Context(), r)
		return cmp.Or(r.Print(plan, plan.writeOutcome), err)
	})
	return cmd
}

// reclaim is the plan and the outcome of the command, in the form of --output json. Its lists begin with the largest table.
type reclaim struct {
	Tables []reclaimed `json:"tables"`
	Exempt []reclaimed `json:"exempt"`
	// Younger counts the tables that --older-than leaves out.
	Younger management.TableSizes `json:"younger"`
	Purged  management.TableSizes `json:"purged"`
	DryRun  bool                  `json:"dry_run"`

	olderThan time.Duration
	verbose   bool
}

type reclaimed struct {
	management.Reclaimable
	// Command is the command line with which the user can purge an exempt table.
	Command string `json:"command,omitempty"`
	Purged  bool   `json:"purged"`
	Error   string `json:"error,omitempty"`
}

func (c *reclaim) find(cmd *cobra.Command, r *cli.Remote, below client.Name) error {
	all, err := cli.AllItems(cmd.Context(), r.Client, management.OpListReclaimable.With(url.Values{"namespace": {cli.PathParam(below)}}), func(page *management.ReclaimableList) []management.Reclaimable {
		return page.Tables
	})
	slices.SortFunc(all, func(a, b management.Reclaimable) int {
		return cmp.Or(cmp.Compare(b.Bytes, a.Bytes), slices.Compare(a.Path, b.Path), a.DroppedAt.Compare(b.DroppedAt))
	})
	for _, t := range all {
		switch {
		case time.Duration(t.AgeSeconds)*time.Second < c.olderThan:
			c.Younger.Add(t.Bytes)
		case t.Exempt != "":
			command := cli.CommandOn(cmd, "table drop", t.Path) + " --purge --now --id " + cli.ShellWord(t.ID)
			if t.NeedsForce {
				command += " --force"
			}
			c.Exempt = append(c.Exempt, reclaimed{Reclaimable: t, Command: command})
		default:
			c.Tables = append(c.Tables, reclaimed{Reclaimable: t})
		}
	}
	return err
}

// shown returns the entries of a list to print. If it truncates the list, rest is a line that says how many entries are omitted.
func (c *reclaim) shown(list []reclaimed) (first []reclaimed, rest string) {
	if c.verbose || len(list) <= reclaimRows {
		return list, ""
	}
	return list[:reclaimRows], fmt.Sprintf("and %d more; --verbose lists all\n", len(list)-reclaimRows)
}

func (c *reclaim) write(w io.Writer) (err error) {
	age := timetext.FormatDuration(c.olderThan)
	if len(c.Tables) == 0 {
		fmt.Fprintf(w, "nothing to purge among the tables that you may see and that were dropped at least %s ago\n", age)
	} else {
		err = c.writeTables(w)
	}
	if c.Younger.Tables > 0 {
		fmt.Fprintf(w, "left out: %s, dropped less than %s ago; see --older-than\n", sizesText(c.Younger), age)
	}
	if len(c.Exempt) > 0 {
		fmt.Fprintf(w, "\nexempt: %s; purge one with its command if nothing else needs its files\n", sizesText(sizesOf(c.Exempt)))
	}
	first, rest := c.shown(c.Exempt)
	for _, t := range first {
		about := fmt.Sprintf("%s (%s, dropped %s by %s): %s", client.Name(t.Path), sizeOrUnknown(t.Bytes), t.age(), t.By, t.Exempt)
		fmt.Fprintf(w, "%s\n  %s\n", cli.Printable(about), cli.Printable(t.Command))
	}
	fmt.Fprint(w, rest)
	return err
}

// writeTables prints the tables to purge. If the list is truncated, it also prints totals for each namespace, so that the user still
// sees the extent of the purge.
func (c *reclaim) writeTables(w io.Writer) error {
	first, rest := c.shown(c.Tables)
	err := cli.WriteTable(w, []string{"TABLE", "SIZE", "DROPPED", "BY", "CAN UNDROP"}, cli.RowsOf(first, func(t *reclaimed) []string {
		return []string{client.Name(t.Path).String(), sizeOrUnknown(t.Bytes), t.age(), t.By.String(), cli.YesNo(t.Undroppable)}
	}))
	if fmt.Fprint(w, rest); rest != "" {
		err = errors.Join(err, cli.WriteSection(w, []string{"NAMESPACE", "TABLES", "SIZE"}, namespaceSums(c.Tables)))
	}
	fmt.Fprintf(w, "\ntotal: %s\n", sizesText(sizesOf(c.Tables)))
	return err
}

func namespaceSums(tables []reclaimed) (rows [][]string) {
	byNamespace := map[string][]reclaimed{}
	for _, t := range tables {
		name := client.Name(t.Path[:len(t.Path)-1]).String()
		byNamespace[name] = append(byNamespace[name], t)
	}
	for name, list := range byNamespace {
		rows = append(rows, []string{name, strconv.Itoa(len(list)), sizeOrUnknown(sizesOf(list).Bytes)})
	}
	slices.SortFunc(rows, slices.Compare)
	return rows
}

func (t *reclaimed) age() string { return ageText(time.Duration(t.AgeSeconds) * time.Second) }

func sizeOrUnknown(bytes int64) string {
	if bytes == 0 {
		return "unknown"
	}
	return cli.SizeText(bytes)
}

func sizesOf(tables []reclaimed) (sum management.TableSizes) {
	for i := range tables {
		sum.Add(tables[i].Bytes)
	}
	return sum
}

func sizesText(s management.TableSizes) string {
	if s.Bytes == 0 {
		return wording.Counted(s.Tables, "table") + " of unknown size"
	}
	return fmt.Sprintf("%s with %s", wording.Counted(s.Tables, "table"), cli.SizeText(s.Bytes))
}

// purge requests the purge of each table. It continues after an error that concerns only one table. After any other error, it sends no
// more requests and waits for those in flight.
func (c *reclaim) purge(ctx context.Context, r *cli.Remote) error {
	var mu sync.Mutex
	bar, done := cli.NewProgress(r.Err), 0
	requests, running := errgroup.WithContext(ctx)
	requests.SetLimit(reclaimRequests)
	for i := range c.Tables {
		requests.Go(func() error {
			if running.Err() != nil {
				return ctx.Err()
			}
			t := &c.Tables[i]
			_, err := client.Send(ctx, r.Client, management.OpPurgeNow, management.PurgeNow{Path: t.Path, ID: t.ID})
			mu.Lock()
			defer mu.Unlock()
			if done++; len(c.Tables) > reclaimRows {
				bar.Items("tables", done, len(c.Tables))
			}
			if t.Purged = err == nil; t.Purged {
				c.Purged.Add(t.Bytes)
			} else if t.Error = err.Error(); client.IsForbidden(err) {
				t.Error += "; ask an owner of the namespace or an admin to purge it"
			} else if !concernsOneTable(err) {
				return err
			}
			return nil
		})
	}
	err := requests.Wait()
	bar.End()
	if c.Purged.Tables > 0 {
		warnOfHeldPurges(ctx, r)
	}
	switch left := len(c.Tables) - c.Purged.Tables; {
	case err != nil:
		return fmt.Errorf("stopped with %d of %s left; repeat the command to continue: %w", left, wording.Counted(len(c.Tables), "table"), err)
	case left > 0:
		return fmt.Errorf("%d of %s could not be purged; see the reasons above", left, wording.Counted(len(c.Tables), "table"))
	}
	return nil
}

func warnOfHeldPurges(ctx context.Context, r *cli.Remote) {
	held, _ := r.HeldPurges(ctx, nil) // ignore the error, because the purges have begun
	if len(held) > 0 {
		fmt.Fprintf(r.Err, "the purge of %s is on hold; floeberg table list --dropped shows why\n", wording.Counted(len(held), "table"))
	}
}

func concernsOneTable(err error) bool {
	refusal, ok := errors.AsType[*client.Error](err)
	return ok && refusal.Status <= http.StatusInternalServerError && refusal.Status != http.StatusUnauthorized && refusal.Status != http.StatusTooManyRequests
}

func (c *reclaim) writeOutcome(w io.Writer) error {
	failed, rest := c.shown(slices.DeleteFunc(slices.Clone(c.Tables), func(t reclaimed) bool { return t.Error == "" }))
	for _, t := range failed {
		fmt.Fprintln(w, cli.Printable(fmt.Sprintf("%s (id %s): %s", client.Name(t.Path), t.ID, t.Error)))
	}
	_, err := fmt.Fprint(w, rest)
	if c.Purged.Tables > 0 {
		_, err = fmt.Fprintf(w, "purged %s; the files are deleted in the background, and an admin can follow that with floeberg task list\n", sizesText(c.Purged))
	}
	return err
}
