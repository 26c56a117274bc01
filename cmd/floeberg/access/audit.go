package access

import (
	"cmp"
	"fmt"
	"io"
	"maps"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/cmd/floeberg/cli"
	"github.com/floeberg/floeberg/ops/audit"
)

const auditPageSize = 1000

// AuditCommand returns "floeberg audit".
func AuditCommand() *cobra.Command {
	cmd, connect := cli.RemoteCommand("audit", "List audit records, and verify that none is missing or altered", "")
	cmd.AddCommand(auditListCommand(connect), auditReadersCommand(connect), auditVerifyCommand(connect))
	return cmd
}

func auditListCommand(connect cli.Connect) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "list",
		Short: "List the audit records of all nodes, the newest first",
		Long: `List the audit records of all nodes, the newest first. --changes shows who changed what.
The column RIGHT names the permission that the policies checked, if it differs from ACTION.`,
		Example: `  floeberg audit list --principal etl --changes --since 7d
  floeberg audit list --resource sales.orders --action DropTable`,
		Args: cli.NoArgs,
	}
	flags := cmd.Flags()
	flags.SortFlags = false
	plain := map[string]*string{}
	for _, f := range []struct{ name, usage string }{
		{"principal", "only requests of this principal or key, by its name or id"},
		{"tenant", "only requests of this tenant's principals"},
		{"action", "only this action, such as DropTable, CreateKey or ManageKeys"},
		{"except-action", "not this action, such as ReadAudit, which each read of the audit log records"},
		{"decision", "only this decision: allow or deny"},
		{"event", "only this kind of record: authentication, decision, outcome, credentials, begin, end or lost"},
		{"request-id", "only records of this request"},
		{"node", "only records of this node"},
	} {
		plain[strings.ReplaceAll(f.name, "-", "_")] = flags.String(f.name, "", f.usage)
	}
	changes := flags.Bool("changes", false, "only changes, with their results; also those that were denied or failed")
	resource := flags.String("resource", "", "only records about this namespace and everything in it, or this table, view, key or node")
	since := cli.TimeFlag(flags, "since", "only records from this time on: "+cli.TimeForms)
	until := cli.TimeFlag(flags, "until", "only records before this time, date or age")
	limit := flags.Int("limit", 100, "maximum number of records; 0 is all")
	cmd.RunE = cli.Connected(connect, func(cmd *cobra.Command, r *cli.Remote, _ []string) error {
		if err := refuseSecret(*plain["principal"], *resource); err != nil {
			return err
		}
		query := url.Values{}
		for name, value := range plain {
			if *value != "" {
				query.Set(name, *value)
			}
		}
		if *resource != "" {
			name, err := cli.NameArg(*resource)
			if err != nil {
				return err
			}
			query.Set("resource", cli.PathParam(name))
		}
		for name, at := range map[string]*time.Time{"since": since, "until": until} {
			if !at.IsZero() {
				query.Set(name, at.Format(time.RFC3339Nano))
			}
		}
		if *changes {
			query.Set("changes", "true")
		}
		if *limit < 0 {
			return cli.Usagef("--limit: expected a number from 0 on, not %d", *limit)
		}
		if warehouse, err := cmd.Flags().GetString("warehouse"); err == nil && warehouse != "" {
			query.Set("warehouse", warehouse)
		}
		return auditList(cmd, r, query, *limit)
	})
	return cmd
}

func auditList(cmd *cobra.Command, r *cli.Remote, query url.Values, limit int) error {
	list := []management.AuditRecord{}
	missing := map[string]string{}
	var warnings []string
	more, defaultWarehouse := false, ""
	query.Set("page_size", strconv.Itoa(min(cmp.Or(limit, auditPageSize), auditPageSize)))
	for page, err := range client.List(cmd.Context(), r.Client, management.OpListAudit.With(query)) {
		if err != nil {
			return err
		}
		for _, m := range page.Missing {
			missing[m.Node] = m.Reason
		}
		list, warnings = append(list, page.Records...), append(warnings, page.Warnings...)
		defaultWarehouse = cmp.Or(defaultWarehouse, page.DefaultWarehouse)
		if limit > 0 && len(list) >= limit {
			list, more = list[:limit], len(list) > limit || page.NextPageToken != ""
			break
		}
	}
	for _, node := range slices.Sorted(maps.Keys(missing)) {
		fmt.Fprintf(r.Err, "node %s did not respond, so its records are missing: %s\n", node, cli.Printable(missing[node]))
	}
	if len(list) == 0 {
		result := "no record matches"
		if len(missing) > 0 {
			result = "the search is incomplete: the nodes that responded have no such record; repeat it when all nodes respond"
		}
		fmt.Fprintln(r.Err, result)
	}
	for _, warning := range warnings {
		fmt.Fprintln(r.Err, "note:", cli.Printable(warning))
	}
	return r.Print(list, func(w io.Writer) error {
		rows := cli.RowsOf(list, func(r *management.AuditRecord) []string { return auditRow(r, defaultWarehouse) })
		err := cli.WriteTable(w, []string{"TIME", "NODE", "EVENT", "PRINCIPAL", "SOURCE", "ACTION", "RESOURCE", "RESULT", "INDEX", "KEY", "RIGHT"}, rows)
		if more {
			fmt.Fprintf(r.Err, "stopped after %d records; --limit 0 also lists older ones\n", limit)
		}
		return err
	})
}

func auditRow(r *management.AuditRecord, defaultWarehouse string) []string {
	index, right := "-", "-"
	if r.Index > 0 {
		index = strconv.FormatUint(r.Index, 10)
	}
	if r.HasOtherRight() {
		right = r.Action + " on " + auditSubject(r.Resource)
	}
	subject := auditSubject(r.Subject())
	warehouse := r.OtherWarehouse(defaultWarehouse)
	if r.ToWarehouse() != "" {
		subject, warehouse = subject+" in warehouse "+r.Object.Warehouse, r.ToWarehouse()
	}
	if r.To != nil {
		subject += " " + r.ToWord() + " " + auditSubject(r.To)
	}
	if warehouse != "" {
		subject += " in warehouse " + warehouse
	}
	return []string{
		r.Time.UTC().Format("2006-01-02T15:04:05.000Z"), r.Node, string(r.Event), cli.OrDash(r.Caller()), cli.OrDash(r.Source), cli.OrDash(r.Verb()),
		cli.OrDash(subject), cli.OrDash(r.Result()), index, cli.OrDash(r.KeyID), right,
	}
}

// auditSubject formats a resource that an audit record names, such as a table. It returns "" for nil.
func auditSubject(r *audit.Resource) string {
	if r == nil {
		return ""
	}
	return r.Describe(client.Name(r.Path()).String())
}
