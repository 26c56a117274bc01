package main

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/authz/cedar"
	"github.com/floeberg/floeberg/test/helpers/manual"
	"github.com/floeberg/floeberg/test/helpers/port"
)

const (
	salesSection     = "[namespace.default.sales]\n"
	ordersSection    = "[table.default.\"sales.orders\"]\n"
	warehouseSection = "[warehouse.default]\n"
	forbidAnalysts   = `@id("no-hr") forbid (principal in Floeberg::Group::"analysts", action, resource in Floeberg::Namespace::"default/hr");`
	permitGuests     = `@id("guests") permit (principal in Floeberg::Group::"guests", action in Floeberg::Action::"Read", resource);`
)

// The teams are those of docs/grants.md.
func TestApplyCopiesThreeTeams(t *testing.T) {
	t.Parallel()
	from, to := serveInProcess(t), serveInProcess(t)
	keys := map[string]string{"sales-etl": "sales", "finance-etl": "finance", "dashboards": "bi"}
	for key, team := range keys {
		from.runAll(t, "key create "+key+" --group "+team, "namespace create "+team, "grant own "+team+" --to group:"+team)
		to.runAll(t, "key create "+key+" --group "+team)
	}
	from.createContacts(t, "sales", "orders")
	from.runAll(t, "grant read sales --to group:finance", "grant read sales.orders --to key:dashboards")
	file := from.exported(t)

	to.unchanging(t).apply(t, exitDiffers, file, "--dry-run", "[namespace.default.bi] create")
	to.apply(t, exitWaiting, file, "--prune", "Waiting", "grant read to key:dashboards")
	to.unchanging(t).apply(t, exitWaiting, file, "--dry-run")
	to.createContacts(t, "sales", "orders")
	to.apply(t, exitDone, file, "--prune", "made 1 change")
	to.unchanging(t).apply(t, exitDone, file, "--prune", "no changes")

	permissions := func(n *served) map[string]bool {
		found := map[string]bool{n.exported(t): true}
		var grants []management.Grant
		n.asJSON(t, &grants, "grants")
		for _, g := range grants {
			found[fmt.Sprint(g.Level, g.Holder, g.On)] = true
		}
		for key := range keys {
			for _, action := range []string{"LoadTable", "DropTable", "ManageGrants"} {
				for _, table := range []string{"sales.orders", "sales.leads"} {
					var decision management.PolicyExplanation
					n.asJSON(t, &decision, "policy", "explain", "--warehouse", "default", "--principal", key, "--action", action, "--resource", "table:"+table)
					found[key+action+table] = decision.Allowed
				}
			}
		}
		return found
	}
	if diff := cmp.Diff(permissions(from), permissions(to)); diff != "" {
		t.Error(diff)
	}
	to.apply(t, exitDone, manual.Blocks(t, "apply.md", "## The file")[0].Text, "--prune")
}

func TestApplyRoundTrip(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	from, to := serveInProcess(t, "warehouse-locations", "file://"+dir), serveInProcess(t, "warehouse-locations", "file://"+dir)
	from.fill(t)
	from.runAll(t,
		"warehouse create w.2 --recommended --root "+dir+"/a --allow-locations "+dir+"/c,"+dir+"/b --delegation none --server-planning --max-format-version 2 "+
			"--client-default a.b=c --client-override s3.endpoint= --property history.expire.max-snapshot-age-ms=1000",
		"namespace create out --warehouse w.2 --property floeberg.erase-within=10d --property location=file://"+dir+"/b/out",
		"warehouse update w.2 --read-only", "grant read --warehouse w.2 --to user:trino:ann",
		"namespace create hr --property 'note=“ä”\n\"\\' --property location=file://"+from.root+"/people", "namespace create hr.read",
		`grant write 'sales."eu.north"' --to 'group:CORP\team' --to group:b`,
		"mask create sales --column Email --allow-definer-views", "filter create hr --column region --in UK,EU --for group:b --except group:a",
		"policy update --yes "+saveAs(t, dir+"/cluster.cedar", cedar.DefaultText+forbidAnalysts+"\r\n"+permitGuests),
		"policy update --yes --warehouse default "+saveAs(t, dir+"/default.cedar", "// '''\n"+forbidAnalysts+permitGuests))
	from.createContacts(t, "hr", "staff")
	from.runAll(t, "mask create hr.staff --column email --for group:b", "warehouse update default --client-default a.b=c --client-override header.X-Api-Key=hush", "namespace update hr --property jdbc.password=hush")
	file := from.exported(t)
	if strings.Contains(file, "hush") {
		t.Error("the export has a password")
	}
	to.unchanging(t).apply(t, exitFailed, file, "--prune", "! no other cluster may use this root", "--yes")
	to.apply(t, exitDone, file, "--prune --yes")
	if diff := cmp.Diff(file, to.exported(t)); diff != "" {
		t.Error(diff)
	}
	var warehouses [2]management.Warehouse
	for i, n := range []*served{from, to} {
		n.unchanging(t).apply(t, exitDone, file, "--prune", "no changes")
		n.prints(t, exitDone, "namespace show hr.read", n.root+"/people/read")
		wh := &warehouses[i]
		n.asJSON(t, wh, "warehouse", "show", "w.2")
		wh.Generation, wh.CreatedAt, wh.ChangedAt = 0, nil, nil
		slices.Sort(wh.AllowedRoots)
	}
	if diff := cmp.Diff(warehouses[0], warehouses[1]); diff != "" {
		t.Error(diff)
	}
	to.unchanging(t).apply(t, exitDone, strings.ReplaceAll(file, dir, "/production"), "--prune", "no changes", "allow-locations is skipped", "the location is skipped")
	to.unchanging(t).apply(t, exitFailed, `[namespace."w.2".more]`, "", "read-only: use two applies")

	from.runAll(t, "grant read empty --to group:b", "namespace drop empty --yes")
	from.unchanging(t).apply(t, exitDone, from.exported(t), "--prune", "no changes")
}

func TestApplyComparesCanonicalForms(t *testing.T) {
	t.Parallel()
	n := serveInProcess(t, "oidc-issuer", "http://"+port.Address(t), "oidc-audience", "floeberg")
	file := warehouseSection + "root = '" + n.root + "/'\npurge-delay = '168h'\nmaintenance = 'Manifests, compact'\n" + salesSection + `
properties.gc.enabled = false
read = ["user:Ann@Example.com", "user:1234", "group:a", "group:a"]
filters = [{column = "Region", in = ["UK", "EU", "UK", 7], except = ["user:Ann@Example.com", "group:a"]}]
[[namespace.default.sales.masks]]
column = "email"
[table.default."sales.future"]
masks = [{column = "email", except = ["user:Ann@Example.com"]}]
[table.default."future.orders"]
masks = [{column = "email", except = ["user:Ann@Example.com"]}]`
	n.apply(t, exitDone, file, "", "group:a", "Grants to people", "user:Ann@Example.com")
	for _, same := range []string{file, strings.Replace(file, "Region", "REGION", 1), n.exported(t)} {
		n.unchanging(t).apply(t, exitDone, same, "--prune", "no changes")
	}
}

func TestApplyPrunesOnlyClaimedNames(t *testing.T) {
	t.Parallel()
	n := serveInProcess(t)
	still := n.unchanging(t)
	n.runAll(t, "namespace create sales --property a=b", "namespace create sales.eu", "namespace create hr")
	n.createContacts(t, "sales", "orders")
	n.runAll(t, "grant write sales --to group:a", "grant read sales.eu --to group:b", "grant read sales.orders --to group:c", "grant read hr --to group:d",
		"mask create sales --column email", "table drop sales.orders --yes")
	still.apply(t, exitDone, "", "--prune", "no changes")
	still.apply(t, exitDone, warehouseSection, "--prune", "no changes", "no section [namespace.default.hr]")
	still.apply(t, exitDone, ordersSection+"read = ['group:c']", "--prune", "no changes")
	still.apply(t, exitDone, salesSection+"properties = {}", "", "Not done without --prune", "remove property a", "group:a", "group:b", "group:c", "drop mask", "warning")
	still.apply(t, exitDiffers, salesSection, "--dry-run -o json", `"status": "kept"`)
	still.apply(t, exitFailed, salesSection+"read = ['group:a']", "", "lake.toml:2:", "revoke write from group:a", "add --prune")
	still.apply(t, exitFailed, salesSection+"masks = [{column = 'email', except = ['group:a']}]", "", "lake.toml:2:", "add --prune")
	still.apply(t, exitFailed, salesSection+"masks = [{column = 'email', allow-definer-views = true}]", "--yes", "revoke write", "add --prune")
	still.apply(t, exitFailed, salesSection, lakeFile(t, ordersSection), "overlaps")
	still.apply(t, exitFailed, salesSection, "--prune", "drop mask", "! this can reveal", "--yes")
	n.apply(t, exitDone, salesSection, lakeFile(t, warehouseSection)+" --prune --yes", "lists no properties", "made 4 changes")
	n.apply(t, exitDone, salesSection+"properties = {}", "--prune", "made 1 change")
	n.prints(t, exitDone, "apply --export", "group:d", salesSection+"\n[namespace.default.\"sales.eu\"]\n\n[end]")
}

func TestApplyNeedsAndKeepsItsPermissions(t *testing.T) {
	t.Parallel()
	n := serveInProcess(t)
	owner, reader := n.withNewKey(t, "owner", "sales"), n.withNewKey(t, "bi", "bi")
	const owned = salesSection + "own = ['group:sales']\n"
	const file = owned + "read = ['key:bi']\nmasks = [{column = 'email', for = ['key:bi']}]\n[namespace.default.'sales.eu']"
	n.apply(t, exitDone, owned, "")
	owner.apply(t, exitDone, file, "--prune")
	reader.unchanging(t).apply(t, exitFailed, file, "--prune", "you may not see all grants")
	owner.unchanging(t).apply(t, exitFailed, salesSection, "--prune --yes", "your own permission")
	n.unchanging(t).apply(t, exitFailed, inlinePolicies("[cluster]", permitGuests)+salesSection, "--prune --yes", "your own permission")
	n.unchanging(t).apply(t, exitFailed, inlinePolicies(warehouseSection, "forbid (principal, action, resource);"), "--yes", "your own permission")

	// A new key with an old name must get its mask before its grant.
	for _, caller := range []*served{owner, n} {
		n.runAll(t, "key revoke bi --yes")
		n.prints(t, exitDone, "apply --export", "the key has ended")
		n.runAll(t, "key create bi")
		caller.apply(t, exitDone, file, "--prune --yes", "create mask", "revoke read", "grant read", "drop mask")
	}
	n.runAll(t, "key create bi")
	n.unchanging(t).apply(t, exitFailed, file, "", "lake.toml:3:", "use an id")
	n.unchanging(t).apply(t, exitDone, n.exported(t), "--prune", "no changes")
}

func TestApplyExportsAllOrNothing(t *testing.T) {
	t.Parallel()
	n := serveInProcess(t)
	fails := func(n *served, cause string) {
		t.Helper()
		if code, stdout, stderr := n.command(t, "apply", "--export"); code != exitFailed || stdout != "" || !strings.Contains(stderr, cause) {
			t.Errorf("exit code %d, want %q: %s%s", code, cause, stdout, stderr)
		}
	}
	n.runAll(t, "namespace create sales", "grant own --to group:sales")
	n.createContacts(t, "sales", "orders")
	n.runAll(t, "table label sales.orders pii=yes", "grant read sales.orders --to group:bi")
	fails(n.withNewKey(t, "owner", "sales"), "partial")
	for policy, cause := range map[string]string{
		`action, resource in Floeberg::Warehouse::"default")`:                                            "partial",
		`action, resource in Floeberg::Namespace::"default/sales")`:                                      "partial",
		`action, resource) when { resource has labels && resource.labels.contains("pii") }`:              "partial",
		`action == Floeberg::Action::"ShowGrants", resource == Floeberg::Table::"default/sales/orders")`: "all grants",
	} {
		n.runAll(t, "policy update --yes "+saveAs(t, t.TempDir()+"/p.cedar", cedar.DefaultText+"forbid (principal, "+policy+";"))
		fails(n, cause)
		if !strings.Contains(policy, "resource in") {
			n.apply(t, exitFailed, salesSection, "--prune", "hides some grants")
		}
	}
	n.runAll(t, "policy rollback 0 --yes")
	var key management.NewKey
	n.asJSON(t, &key, "key", "create", "acme", "--group", "sales", "--tenant", "acme")
	(&served{url: n.url, key: key.Key}).apply(t, exitDone, salesSection+"read = ['group:bi']", "")
	fails(n, "tenant acme")
	n.apply(t, exitDone, salesSection, "--prune", "made 2 changes")
}

func TestApplyAsksBeforeDeletingSooner(t *testing.T) {
	t.Parallel()
	n := serveInProcess(t)
	const age = "properties.history.expire.max-snapshot-age-ms = "
	n.runAll(t, "namespace create sales")
	n.apply(t, exitDone, warehouseSection+"purge-delay = '7d'\n"+age+"900000000\n"+salesSection+"properties.gc.enabled = false", "")
	still := n.unchanging(t)
	for _, file := range []string{
		warehouseSection + "purge-delay = '1d'", warehouseSection + "maintenance = 'expire'", warehouseSection + age + "800000000", salesSection + age + "800000000",
		salesSection + "properties.floeberg.erase-within = '30d'", salesSection + "properties.floeberg.maintenance = 'all'",
		salesSection + "properties.floeberg.purge-on-drop = true", salesSection + "properties.history.expire.max-ref-age-ms = 1",
	} {
		still.apply(t, exitFailed, file, "", "! this can delete data sooner", "--yes")
	}
	for _, file := range []string{warehouseSection, salesSection} {
		still.apply(t, exitFailed, file+"properties = {}", "--prune", "remove property", "! this can delete data sooner", "--yes")
	}
	// The retention moves down and up again, and never lapses in between.
	n.apply(t, exitDone, warehouseSection+"maintenance = 'all'\nproperties = {}\n"+salesSection+age+"900000000", "--prune --yes", "sales] set property", "set maintenance", "default] remove property")
	n.apply(t, exitDone, warehouseSection+age+"900000000\n"+salesSection+"properties = {}", "--prune --yes", "default] set property", "sales] remove property")
}

func TestApplyKeepsLinesWithEndedKeys(t *testing.T) {
	t.Parallel()
	n := serveInProcess(t, "oidc-issuer", "http://"+port.Address(t), "oidc-audience", "floeberg")
	owner := n.withNewKey(t, "owner", "sales") // may not list keys
	n.runAll(t, "key create etl", "key create bi")
	const owned = salesSection + "own = ['group:sales']\n"
	const file = owned + "write = ['key:etl']\nmasks = [{column = 'email', for = ['key:bi'], except = ['key:etl', 'user:Ann@Example.com']}]\n"
	n.apply(t, exitDone, file, "")
	n.runAll(t, "key revoke etl --yes")
	for _, caller := range []*served{n, owner} {
		n.runAll(t, "grant read sales --to group:guests")
		caller.apply(t, exitDone, file, "--prune", "revoke read", "etl has ended", "made 1 change")
		still := caller.unchanging(t)
		still.apply(t, exitWaiting, file+ordersSection+"read = ['key:etl']", "--prune")
		for from, to := range map[string]string{"email": "phone", ", 'user:Ann@Example.com'": "", "}": ", allow-definer-views = true}"} {
			still.apply(t, exitFailed, strings.Replace(file, from, to, 1), "--prune --yes", "lake.toml:4:", "has ended")
		}
	}
	if byAdmin, byOwner := n.reviewedFlags(t, owned), owner.reviewedFlags(t, owned); byAdmin != byOwner {
		t.Errorf("the plan id depends on the caller: %s, %s", byAdmin, byOwner)
	}

	// The nodes no longer resolve the name of two ended keys.
	n.runAll(t, "key create etl", "key revoke etl --yes")
	n.unchanging(t).apply(t, exitDone, file, "--prune", "no changes")
	// The stored mask misses a new key with an old name.
	n.runAll(t, "key revoke bi --yes", "key create bi")
	n.unchanging(t).apply(t, exitFailed, file+"read = ['key:bi']", "--prune --yes", "lake.toml:4:")
}
