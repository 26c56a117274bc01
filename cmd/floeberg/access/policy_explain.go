package access

import (
	"fmt"
	"io"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/cmd/floeberg/cli"
)

func policyExplainCommand(open openPolicies) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "explain --principal NAME|ID --action ACTION --resource KIND[:NAME]",
		Short: "Show whether the policies allow a request, and which of them decide",
		Long: `Show whether the policies allow a request, and which of them decide. The principal and the
resource need not exist. Owners can ask about their own namespaces, tables and views, and see
only the policies that apply.

A resource is cluster, policies, warehouse, namespace:NAME, table:NAME or view:NAME; select
its warehouse with --warehouse. Actions are those of the schema, such as LoadTable,
CommitTable or ManagePolicies. Without --group and --tenant, the principal has the groups
and the tenant of the API key with this name or id, or of the user's last sign-in.

  floeberg policy explain --principal etl --action LoadTable \
    --warehouse default --resource table:sales.eu.orders`,
		Args: cli.NoArgs,
	}
	flags := cmd.Flags()
	flags.SortFlags = false
	principal := flags.String("principal", "", "id of the principal, user:NAME, or the name or id of its key")
	groups := flags.StringSlice("group", nil, "groups of the principal, comma-separated")
	tenant := flags.String("tenant", "", "tenant of the principal")
	kind := flags.String("type", "", "type of the principal: user or service (default according to --authentication)")
	authMethod := flags.String("authentication", "", "method of authentication: key, token, oidc, certificate, trino or none (default trino for trino:NAME, otherwise key)")
	action := flags.String("action", "", "requested action")
	resource := flags.String("resource", "", "resource of the request")
	source := flags.String("source-ip", "", "address of the client (default unknown)")
	access := flags.String("access", "", "requested access to files: none, read or write")
	at := cli.TimeFlag(flags, "time", "time of the request, if not now: "+cli.TimeForms)
	cmd.RunE = cli.Connected(open, func(cmd *cobra.Command, p *policySet, _ []string) error {
		err := cli.RequireFlags(cmd, "principal", "action", "resource")
		if err != nil {
			return err
		}
		if err := refuseSecret(*principal); err != nil {
			return err
		}
		q := management.ExplainPolicies{
			Principal: management.PolicyPrincipal{ID: *principal, Tenant: *tenant, Type: *kind},
			Action:    *action, Context: management.PolicyContext{SourceIP: *source, Access: *access, Authentication: *authMethod},
		}
		if flags.Changed("group") || *tenant != "" {
			q.Principal.Groups = []*string{}
		}
		for _, group := range *groups {
			q.Principal.Groups = append(q.Principal.Groups, &group)
		}
		if word, _, _ := strings.Cut(*resource, ":"); resourceKinds[word].inWarehouse && p.query.Get("warehouse") == "" {
			warehouse, err := p.Warehouse(cmd.Context())
			if err != nil {
				return fmt.Errorf("finding the default for --warehouse: %w", err)
			}
			p.query.Set("warehouse", warehouse)
		}
		if q.Resource, err = policyResource(*resource, p.query.Get("warehouse")); err != nil {
			return err
		}
		if !at.IsZero() {
			q.Context.Time = at
		}
		return cli.SendAndPrint(cmd, p.Remote, management.OpExplainPolicies.With(p.query), q, writeExplanation)
	})
	return cmd
}

// resourceKinds describes each kind of resource: its type in the Cedar schema, whether it belongs to a warehouse, and
// the minimum number of levels in its name.
var resourceKinds = map[string]struct {
	schema      string
	inWarehouse bool
	levels      int
}{
	"cluster": {"Cluster", false, 0}, "policies": {"PolicySet", false, 0}, "warehouse": {"Warehouse", true, 0},
	"namespace": {"Namespace", true, 1}, "table": {"Table", true, 2}, "view": {"View", true, 2},
}

// policyResource parses --resource.
func policyResource(written, warehouse string) (management.PolicyResource, error) {
	word, name, named := strings.Cut(written, ":")
	kind, ok := resourceKinds[word]
	out := management.PolicyResource{Type: kind.schema, Warehouse: warehouse}
	switch {
	case !ok:
		return out, cli.Usagef("--resource: expected cluster, policies, warehouse, namespace:NAME, table:NAME or view:NAME, not %q", written)
	case word == "cluster" && warehouse != "":
		return out, cli.Usagef("--warehouse: the cluster is in no warehouse; omit the flag")
	case kind.levels == 0 && named:
		return out, cli.Usagef("--resource: %s takes no name here; name a warehouse with --warehouse", word)
	case kind.levels == 0:
		return out, nil
	}
	levels, err := cli.NameArg(name)
	if err != nil {
		return out, err
	}
	if len(levels) < kind.levels {
		return out, cli.Usagef("--resource: expected a namespace and a name with a dot between them, not %q", name)
	}
	if kind.levels == 2 {
		out.Name, levels = levels[len(levels)-1], levels[:len(levels)-1]
	}
	for _, level := range levels {
		out.Namespace = append(out.Namespace, &level)
	}
	return out, nil
}

func writeExplanation(w io.Writer, e *management.PolicyExplanation) error {
	if _, err := fmt.Fprintln(w, cli.Printable(e.Reason)); err != nil {
		return err
	}
	versions := "cluster " + cli.NumberText(e.ClusterVersion)
	if e.WarehouseVersion != nil {
		versions += ", warehouse " + cli.NumberText(e.WarehouseVersion)
	}
	fields := []cli.Field{{"versions", versions}, {"policies", fmt.Sprintf("%d, of which %d are about such a request", e.Total, len(e.Considered))}}
	if err := cli.WriteFields(w, fields); err != nil {
		return err
	}
	decided := map[management.PolicyRef]bool{}
	for _, p := range e.Policies {
		decided[plainRef(p)] = true
	}
	rows := cli.RowsOf(e.Considered, func(p *management.ConsideredPolicy) []string {
		outcome := p.Outcome
		if p.Message != nil {
			outcome += ": " + *p.Message
		}
		line := strconv.Itoa(p.Line)
		if p.Grant {
			line = "-"
		}
		return []string{cli.ScopeText(p.Warehouse), p.Policy, line, p.Effect, cli.YesNo(decided[plainRef(p.PolicyRef)]), outcome}
	})
	if err := cli.WriteSection(w, []string{"WAREHOUSE", "POLICY", "LINE", "EFFECT", "DECIDES", "OUTCOME"}, rows); err != nil {
		return err
	}
	if err := writeRestrictions(w, e); err != nil || e.DefinerViewProblem == "" {
		return err
	}
	_, err := fmt.Fprintf(w, "\n%s\n", cli.Printable(e.DefinerViewProblem))
	return err
}

// writeRestrictions prints the row filters and column masks that apply when the principal loads the table.
func writeRestrictions(w io.Writer, e *management.PolicyExplanation) error {
	if len(e.Restrictions) == 0 {
		return nil
	}
	var rows [][]string
	for _, r := range e.Restrictions {
		scope := cli.ScopeText(r.Warehouse)
		if r.RowFilter != nil {
			rows = append(rows, []string{scope, r.Policy, "rows", string(*r.RowFilter)})
		}
		for _, column := range slices.Sorted(maps.Keys(r.ColumnMask)) {
			rows = append(rows, []string{scope, r.Policy, "column " + column, r.ColumnMask[column]})
		}
		for _, label := range slices.Sorted(maps.Keys(r.LabelMask)) {
			rows = append(rows, []string{scope, r.Policy, "columns with label " + label, r.LabelMask[label]})
		}
	}
	if err := cli.WriteSection(w, []string{"WAREHOUSE", "POLICY", "RESTRICTS", "TO"}, rows); err != nil {
		return err
	}
	switch {
	case e.RestrictionProblem != nil:
		_, err := fmt.Fprintf(w, "\nthe table can't be loaded: %s\n", cli.Printable(*e.RestrictionProblem))
		return err
	case e.ReadRestrictions != nil:
		_, err := fmt.Fprintf(w, "\nreaders of the table must apply: %s\n", cli.Printable(string(*e.ReadRestrictions)))
		return err
	}
	return nil
}

// plainRef returns a reference that can be compared with ==.
func plainRef(r management.PolicyRef) management.PolicyRef {
	r.Policy = cli.OrEmpty(r.Warehouse) + "\x00" + r.Policy
	r.Warehouse = nil
	return r
}
