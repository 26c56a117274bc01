package apply_test

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/authz/cedar"
	"github.com/floeberg/floeberg/test/helpers/clitest"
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

// An export from one cluster, applied to another cluster, must reproduce the permissions. The test uses the three teams of docs/grants.md.
func TestApplyCopiesThreeTeams(t *testing.T) {
	t.Parallel()
	from, to := startServer(t), startServer(t)
	keys := map[string]string{"sales-etl": "sales", "finance-etl": "finance", "dashboards": "bi"}
	for key, team := range keys {
		from.RunAll(t, "key create "+key+" --group "+team, "namespace create "+team, "grant own "+team+" --to group:"+team)
		to.RunAll(t, "key create "+key+" --group "+team)
	}
	from.createContacts(t, "sales", "orders")
	from.RunAll(t, "grant read sales --to group:finance", "grant read sales.orders --to key:dashboards")
	file := from.exported(t)

	to.unchanging(t).apply(t, exitDiffers, file, "--dry-run", "[namespace.default.bi] create")
	to.apply(t, exitWaiting, file, "--prune", "Waiting", "grant read to key:dashboards")
	to.unchanging(t).apply(t, exitWaiting, file, "--dry-run")
	to.createContacts(t, "sales", "orders")
	to.apply(t, clitest.ExitDone, file, "--prune", "made 1 change")
	to.unchanging(t).apply(t, clitest.ExitDone, file, "--prune", "no changes")

	permissions := func(n *testServer) map[string]bool {
		found := map[string]bool{n.exported(t): true}
		var grants []management.Grant
		n.RunJSON(t, &grants, "grants")
		for _, g := range grants {
			found[fmt.Sprint(g.Level, g.Holder, g.On)] = true
		}
		for key := range keys {
			for _, action := range []string{"LoadTable", "DropTable", "ManageGrants"} {
				for _, table := range []string{"sales.orders", "sales.leads"} {
					var decision management.PolicyExplanation
					n.RunJSON(t, &decision, "policy", "explain", "--warehouse", "default", "--principal", key, "--action", action, "--resource", "table:"+table)
					found[key+action+table] = decision.Allowed
				}
			}
		}
		return found
	}
	if diff := cmp.Diff(permissions(from), permissions(to)); diff != "" {
		t.Error(diff)
	}
	to.apply(t, clitest.ExitDone, manual.Blocks(t, "apply.md", "## The file")[0].Text, "--prune")
}

func TestApplyRoundTrip(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	from, to := startServer(t, "warehouse-locations", "file://"+dir), startServer(t, "warehouse-locations", "file://"+dir)
	from.CreateSampleTables(t)
	from.RunAll(t,
		"warehouse create w.2 --root "+dir+"/a --allow-locations "+dir+"/c,"+dir+"/b --delegation none --server-planning --max-format-version 2 "+
			"--client-default a.b=c --client-override s3.endpoint= --property history.expire.max-snapshot-age-ms=1000",
		"namespace create out --warehouse w.2 --property floeberg.erase-within=10d --property location=file://"+dir+"/b/out",
		"warehouse update w.2 --read-only", "grant read --warehouse w.2 --to user:trino:ann",
		"namespace create hr --property 'note=“ä”\n\"\\' --property location=file://"+from.Root+"/people", "namespace create hr.read",
		`grant write 'sales."eu.north"' --to 'group:CORP\team' --to group:b`,
		"mask create sales --column Email --future-column --allow-definer-views", "filter create hr --column region --in UK,EU --for group:b --except group:a",
		"policy update --yes "+saveAs(t, dir+"/cluster.cedar", cedar.DefaultText+forbidAnalysts+"\r\n"+permitGuests),
		"policy update --yes --warehouse default "+saveAs(t, dir+"/default.cedar", "// '''\n"+forbidAnalysts+permitGuests))
	from.createContacts(t, "hr", "staff")
	from.RunAll(t, "mask create hr.staff --column email --for group:b",
		"warehouse update default --client-default a.b=c --client-override header.X-Api-Key=hush", "namespace update hr --property jdbc.password=hush")
	file := from.exported(t)
	if strings.Contains(file, "hush") {
		t.Error("the export has a password")
	}
	to.unchanging(t).apply(t, clitest.ExitFailed, file, "--prune", "! no other cluster may use this root", "--yes")
	to.apply(t, clitest.ExitDone, file, "--prune --yes")
	// Without the tables of sales, its mask needs no future-column.
	if diff := cmp.Diff(strings.Replace(file, ", future-column = true", "", 1), to.exported(t)); diff != "" {
		t.Error(diff)
	}
	var warehouses [2]management.Warehouse
	for i, n := range []*testServer{from, to} {
		n.unchanging(t).apply(t, clitest.ExitDone, file, "--prune", "no changes")
		n.prints(t, clitest.ExitDone, "namespace show hr.read", n.Root+"/people/read")
		wh := &warehouses[i]
		n.RunJSON(t, wh, "warehouse", "show", "w.2")
		wh.Generation, wh.CreatedAt, wh.ChangedAt = 0, nil, nil
		slices.Sort(wh.AllowedRoots)
	}
	if diff := cmp.Diff(warehouses[0], warehouses[1]); diff != "" {
		t.Error(diff)
	}
	to.unchanging(t).apply(t, clitest.ExitDone, strings.ReplaceAll(file, dir, "/production"), "--prune", "no changes",
		"allow-locations is skipped", "the location is skipped")
	to.unchanging(t).apply(t, clitest.ExitFailed, `[namespace."w.2".more]`, "", "read-only: use two applies")

	from.RunAll(t, "grant read empty --to group:b", "namespace drop empty --yes")
	from.unchanging(t).apply(t, clitest.ExitDone, from.exported(t), "--prune", "no changes")
}

func TestApplyComparesCanonicalForms(t *testing.T) {
	t.Parallel()
	n := startServer(t, "oidc-issuer", "http://"+port.Address(t), "oidc-audience", "floeberg")
	file := warehouseSection + "root = '" + n.Root + "/'\npurge-delay = '168h'\nmaintenance = 'Manifests, compact'\n" + salesSection + `
properties.gc.enabled = false
read = ["user:Ann@Example.com", "user:1234", "group:a", "group:a"]
filters = [{column = "Region", in = ["UK", "EU", "UK", 7], except = ["user:Ann@Example.com", "group:a"]}]
[[namespace.default.sales.masks]]
column = "email"
[table.default."sales.future"]
masks = [{column = "email", except = ["user:Ann@Example.com"]}]
[table.default."future.orders"]
masks = [{column = "email", except = ["user:Ann@Example.com"]}]`
	n.apply(t, clitest.ExitDone, file, "", "group:a", "Grants to people", "user:Ann@Example.com")
	for _, same := range []string{file, strings.Replace(file, "Region", "REGION", 1), n.exported(t)} {
		n.unchanging(t).apply(t, clitest.ExitDone, same, "--prune", "no changes")
	}
}

func TestApplyPrunesOnlyClaimedNames(t *testing.T) {
	t.Parallel()
	n := startServer(t)
	still := n.unchanging(t)
	n.RunAll(t, "namespace create sales --property a=b", "namespace create sales.eu", "namespace create hr")
	n.createContacts(t, "sales", "orders")
	n.RunAll(t, "grant write sales --to group:a", "grant read sales.eu --to group:b", "grant read sales.orders --to group:c", "grant read hr --to group:d",
		"mask create sales --column email", "table drop sales.orders --yes")
	still.apply(t, clitest.ExitDone, "", "--prune", "no changes")
	still.apply(t, clitest.ExitDone, warehouseSection, "--prune", "no changes", "no section [namespace.default.hr]")
	still.apply(t, clitest.ExitDone, ordersSection+"read = ['group:c']", "--prune", "no changes")
	still.apply(t, clitest.ExitDone, salesSection+"properties = {}", "", "Not done without --prune",
		"remove property a", "group:a", "group:b", "group:c", "drop mask", "warning")
	still.apply(t, exitDiffers, salesSection, "--dry-run -o json", `"status": "kept"`)
	still.apply(t, clitest.ExitFailed, salesSection+"read = ['group:a']", "", "lake.toml:2:", "revoke write from group:a", "add --prune")
	still.apply(t, clitest.ExitFailed, salesSection+"masks = [{column = 'email', except = ['group:a']}]", "", "lake.toml:2:", "add --prune")
	still.apply(t, clitest.ExitFailed, salesSection+"masks = [{column = 'email', allow-definer-views = true}]", "--yes", "revoke write", "add --prune")
	still.apply(t, clitest.ExitFailed, salesSection, lakeFile(t, ordersSection), "overlaps")
	still.apply(t, clitest.ExitFailed, salesSection, "--prune", "drop mask", "! this can reveal", "--yes")
	n.apply(t, clitest.ExitDone, salesSection, lakeFile(t, warehouseSection)+" --prune --yes", "lists no properties", "made 4 changes")
	n.apply(t, clitest.ExitDone, salesSection+"properties = {}", "--prune", "made 1 change")
	n.prints(t, clitest.ExitDone, "apply --export", "group:d", salesSection+"\n[namespace.default.\"sales.eu\"]\n\n[end]")
}

func TestApplyNeedsAndKeepsItsPermissions(t *testing.T) {
	t.Parallel()
	n := startServer(t)
	owner, reader := n.withNewKey(t, "owner", "sales"), n.withNewKey(t, "bi", "bi")
	const owned = salesSection + "own = ['group:sales']\n"
	const file = owned + "read = ['key:bi']\nmasks = [{column = 'email', for = ['key:bi']}]\n[namespace.default.'sales.eu']"
	n.apply(t, clitest.ExitDone, owned, "")
	owner.apply(t, clitest.ExitDone, file, "--prune")
	reader.unchanging(t).apply(t, clitest.ExitFailed, file, "--prune", "you may not see all grants")
	owner.unchanging(t).apply(t, clitest.ExitFailed, salesSection, "--prune --yes", "your own permission")
	n.unchanging(t).apply(t, clitest.ExitFailed, inlinePolicies("[cluster]", permitGuests)+salesSection, "--prune --yes", "your own permission")
	n.unchanging(t).apply(t, clitest.ExitFailed, inlinePolicies(warehouseSection, "forbid (principal, action, resource);"), "--yes", "your own permission")

	// If a new key reuses the name of a revoked key, the new key's mask must be created before its grant.
	for _, caller := range []*testServer{owner, n} {
		n.RunAll(t, "key revoke bi --yes")
		n.prints(t, clitest.ExitDone, "apply --export", "the key has ended")
		n.RunAll(t, "key create bi")
		caller.apply(t, clitest.ExitDone, file, "--prune --yes", "create mask", "revoke read", "grant read", "drop mask")
	}
	n.RunAll(t, "key create bi")
	n.unchanging(t).apply(t, clitest.ExitFailed, file, "", "lake.toml:3:", "use an id")
	n.unchanging(t).apply(t, clitest.ExitDone, n.exported(t), "--prune", "no changes")
}

func TestApplyExportsAllOrNothing(t *testing.T) {
	t.Parallel()
	n := startServer(t)
	fails := func(n *testServer, cause string) {
		t.Helper()
		if code, stdout, stderr := n.Command(t, "apply", "--export"); code != clitest.ExitFailed || stdout != "" || !strings.Contains(stderr, cause) {
			t.Errorf("exit code %d, want %q: %s%s", code, cause, stdout, stderr)
		}
	}
	n.RunAll(t, "namespace create sales", "grant own --to group:sales")
	n.createContacts(t, "sales", "orders")
	n.RunAll(t, "table label sales.orders pii=yes", "grant read sales.orders --to group:bi")
	fails(n.withNewKey(t, "owner", "sales"), "partial")
	for policy, cause := range map[string]string{
		`action, resource in Floeberg::Warehouse::"default")`:                                            "partial",
		`action, resource in Floeberg::Namespace::"default/sales")`:                                      "partial",
		`action, resource) when { resource has labels && resource.labels.contains("pii") }`:              "partial",
		`action == Floeberg::Action::"ShowGrants", resource == Floeberg::Table::"default/sales/orders")`: "all grants",
	} {
		n.RunAll(t, "policy update --yes "+saveAs(t, t.TempDir()+"/p.cedar", cedar.DefaultText+"forbid (principal, "+policy+";"))
		fails(n, cause)
		if !strings.Contains(policy, "resource in") {
			n.apply(t, clitest.ExitFailed, salesSection, "--prune", "hides some grants")
		}
	}
	n.RunAll(t, "policy rollback 0 --yes")
	var key management.NewKey
	n.RunJSON(t, &key, "key", "create", "acme", "--group", "sales", "--tenant", "acme")
	n.withKey(key.Key).apply(t, clitest.ExitDone, salesSection+"read = ['group:bi']", "")
	fails(n, "tenant acme")
	n.apply(t, clitest.ExitDone, salesSection, "--prune", "made 2 changes")
}

func TestApplyAsksBeforeDeletingSooner(t *testing.T) {
	t.Parallel()
	n := startServer(t)
	const age = "properties.history.expire.max-snapshot-age-ms = "
	n.RunAll(t, "namespace create sales")
	n.apply(t, clitest.ExitDone, warehouseSection+"purge-delay = '7d'\n"+age+"900000000\n"+salesSection+"properties.gc.enabled = false", "")
	still := n.unchanging(t)
	for _, file := range []string{
		warehouseSection + "purge-delay = '1d'", warehouseSection + "maintenance = 'expire'", warehouseSection + age + "800000000", salesSection + age + "800000000",
		salesSection + "properties.floeberg.erase-within = '30d'\nproperties.floeberg.maintenance = 'orphans'",
		salesSection + "properties.floeberg.maintenance = 'all'",
		salesSection + "properties.floeberg.purge-on-drop = true", salesSection + "properties.history.expire.max-ref-age-ms = 1",
	} {
		still.apply(t, clitest.ExitFailed, file, "", "! this can delete data sooner", "--yes")
	}
	for _, file := range []string{warehouseSection, salesSection} {
		still.apply(t, clitest.ExitFailed, file+"properties = {}", "--prune", "remove property", "! this can delete data sooner", "--yes")
	}
	// The retention property moves from the warehouse to the namespace and back. Each time, apply must set the property in the new place first,
	// and only then remove the property from the old place.
	n.apply(t, clitest.ExitDone, warehouseSection+"maintenance = 'all'\nproperties = {}\n"+salesSection+age+"900000000",
		"--prune --yes", "sales] set property", "set maintenance", "default] remove property")
	n.apply(t, clitest.ExitDone, warehouseSection+age+"900000000\n"+salesSection+"properties = {}", "--prune --yes",
		"default] set property", "sales] remove property")
}

// An owner can't see the warehouse's retention, so only a value on the namespace shows that a new one is longer.
func TestApplyLetsAnOwnerRaiseARetention(t *testing.T) {
	t.Parallel()
	n := startServer(t)
	owner := n.withNewKey(t, "owner", "sales")
	const owned = salesSection + "own = ['group:sales']\n"
	const age = "properties.history.expire.max-snapshot-age-ms = "
	n.apply(t, clitest.ExitDone, warehouseSection+age+"900000000\n"+owned, "")

	owner.apply(t, clitest.ExitFailed, owned+age+"700000000", "", "! this can delete data sooner")
	owner.apply(t, clitest.ExitDone, owned+age+"700000000", "--yes", "made 1 change")
	owner.apply(t, clitest.ExitDone, owned+age+"800000000", "", "made 1 change")
	owner.apply(t, clitest.ExitFailed, owned+age+"700000000", "", "! this can delete data sooner")
}

func TestApplyKeepsLinesWithEndedKeys(t *testing.T) {
	t.Parallel()
	n := startServer(t, "oidc-issuer", "http://"+port.Address(t), "oidc-audience", "floeberg")
	owner := n.withNewKey(t, "owner", "sales") // may not list keys
	n.RunAll(t, "key create etl", "key create bi")
	const owned = salesSection + "own = ['group:sales']\n"
	const file = owned + "write = ['key:etl']\nmasks = [{column = 'email', for = ['key:bi'], except = ['key:etl', 'user:Ann@Example.com']}]\n"
	n.apply(t, clitest.ExitDone, file, "")
	n.RunAll(t, "key revoke etl --yes")
	for _, caller := range []*testServer{n, owner} {
		n.RunAll(t, "grant read sales --to group:guests")
		caller.apply(t, clitest.ExitDone, file, "--prune", "revoke read", "etl has ended", "made 1 change")
		still := caller.unchanging(t)
		still.apply(t, exitWaiting, file+ordersSection+"read = ['key:etl']", "--prune")
		for from, to := range map[string]string{"email": "phone", ", 'user:Ann@Example.com'": "", "}": ", allow-definer-views = true}"} {
			still.apply(t, clitest.ExitFailed, strings.Replace(file, from, to, 1), "--prune --yes", "lake.toml:4:", "has ended")
		}
	}
	if byAdmin, byOwner := n.reviewedFlags(t, owned), owner.reviewedFlags(t, owned); byAdmin != byOwner {
		t.Errorf("the plan id depends on the caller: %s, %s", byAdmin, byOwner)
	}

	// Revoke a second key with the same name. The nodes can't resolve a name that two revoked keys share, but apply must still
	// find no changes.
	n.RunAll(t, "key create etl", "key revoke etl --yes")
	n.unchanging(t).apply(t, clitest.ExitDone, file, "--prune", "no changes")
	// The stored mask names the revoked key, so it does not cover a new key with the same name.
	n.RunAll(t, "key revoke bi --yes", "key create bi")
	n.unchanging(t).apply(t, clitest.ExitFailed, file+"read = ['key:bi']", "--prune --yes", "lake.toml:4:")
}

func TestApplyRefusesADeadlineWithoutOrphanRemoval(t *testing.T) {
	t.Parallel()
	n := startServer(t, "warehouse-maintenance", "expire")
	const deadline = "properties.floeberg.erase-within = '30d'\n"
	n.unchanging(t).apply(t, clitest.ExitFailed, salesSection+deadline, "--yes", "lake.toml:2:", "orphans is off")
	n.apply(t, clitest.ExitDone, warehouseSection+"maintenance = 'all'\n"+deadline+salesSection+deadline, "--yes")
	// A longer deadline usually comes first, but it must wait for orphan removal.
	n.RunAll(t, "warehouse update default --maintenance expire")
	n.apply(t, clitest.ExitDone, warehouseSection+"maintenance = 'off'\nproperties.floeberg.erase-within = '60d'\n", "--yes")
}

func TestApplySetsADeadlineWithoutMaintenance(t *testing.T) {
	t.Parallel()
	n := startServer(t)
	const file = salesSection + "properties.floeberg.erase-within = '30d'\n"
	n.unchanging(t).apply(t, clitest.ExitFailed, file+"properties.floeberg.maintenance = 'off'", "--yes", "orphans is off")
	n.apply(t, clitest.ExitDone, file, "--yes")
	n.unchanging(t).apply(t, clitest.ExitDone, file, "", "no changes")
}

// The file's values must hold from the create on, even if the run stops after that request.
func TestApplyCreatesAWarehouseWithItsValues(t *testing.T) {
	t.Parallel()
	place := "file://" + t.TempDir()
	n := startServer(t, "warehouse-locations", place)
	section := func(name string) string { return "[warehouse." + name + "]\nroot = '" + place + "/" + name + "'\n" }
	bare := section("bare") + "maintenance = 'all'\npurge-delay = '0s'\nproperties.write.metadata.compression-codec = 'none'\n"
	n.behind(t, func(w http.ResponseWriter, r *http.Request, node http.Handler) {
		if r.Method == http.MethodPatch {
			w.WriteHeader(http.StatusBadRequest)
			return
		}
		node.ServeHTTP(w, r)
	}).apply(t, clitest.ExitFailed, bare, "--yes", "stopped after 1 of 4")
	n.unchanging(t).apply(t, clitest.ExitDone, bare, "--prune", "no changes")

	usual := section("usual") + "properties.floeberg.erase-within = '30d'\n"
	n.apply(t, clitest.ExitDone, usual, "--yes")
	n.unchanging(t).apply(t, clitest.ExitDone, usual, "--prune", "no changes")
	n.apply(t, clitest.ExitDone, section("bare")+"properties = {}", "--prune --yes", "remove property write.metadata.compression-codec")
}

func TestApplyTakesAgesInDays(t *testing.T) {
	t.Parallel()
	n := startServer(t)
	const age = "properties.history.expire.max-snapshot-age-ms = "
	month := warehouseSection + age + "'30d'\n" + salesSection + age + "'60d'\nproperties.history.expire.max-ref-age-ms = '365d'"
	n.apply(t, clitest.ExitDone, month, "--yes", "5184000000", "2592000000", "31536000000")
	n.unchanging(t).apply(t, clitest.ExitDone, month, "", "no changes")
	n.apply(t, clitest.ExitFailed, warehouseSection+age+"'7d'", "", "604800000", "! this can delete data sooner")
	n.apply(t, clitest.ExitDone, warehouseSection+age+"'90d'", "", "7776000000")
	n.apply(t, clitest.ExitFailed, warehouseSection+age+"'6m'", "--yes", "lake.toml:2: ", "whole days, such as 30d")
}
