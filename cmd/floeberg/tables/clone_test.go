package tables_test

import (
	"bytes"
	"io"
	"net/http"
	"net/url"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/test/helpers/clitest"
	"github.com/floeberg/floeberg/test/helpers/manual"
)

// startWithDev starts a node with the table a.t, whose current snapshot is 2, and the empty warehouse dev.
func startWithDev(t *testing.T, flags ...string) *clitest.Node {
	t.Helper()
	dev := filepath.Join(t.TempDir(), "dev")
	n := clitest.StartNode(t, "warehouse-locations", "file://"+dev)
	n.Run(t, clitest.ExitDone, append([]string{"warehouse", "create", "dev", "--root", "file://" + dev, "--maintenance", "off"}, flags...)...)
	n.RunAll(t, "warehouse update default --maintenance off")
	n.CreateAgedTable(t)
	return n
}

func createInDev(t *testing.T, n *clitest.Node, namespace, name string) {
	t.Helper()
	n.Post(t, "/v1/dev/namespaces/"+namespace+"/tables", `{"name":"`+name+`","schema":`+clitest.OrdersSchema+`}`)
}

func showInDev(t *testing.T, n *clitest.Node, name string) (shown client.Table) {
	t.Helper()
	n.RunJSON(t, &shown, "table", "show", name, "--warehouse", "dev")
	return shown
}

// wantInDev checks the namespaces, and then the tables, of the warehouse dev.
func wantInDev(t *testing.T, n *clitest.Node, want string) {
	t.Helper()
	var got []string
	for _, kind := range []string{"namespace", "table"} {
		var list []struct {
			Namespace client.Name
			Name      string
		}
		n.RunJSON(t, &list, kind, "list", "--recursive", "--warehouse", "dev")
		for _, entry := range list {
			got = append(got, strings.TrimSuffix(entry.Namespace.String()+"/"+entry.Name, "/"))
		}
	}
	if !slices.Equal(got, strings.Fields(want)) {
		t.Errorf("dev has %q, want %q", got, want)
	}
}

// viaProxy returns the node behind a proxy that calls hook before each request for a clone.
func viaProxy(t *testing.T, n *clitest.Node, hook func(body string)) *clitest.Node {
	t.Helper()
	return &clitest.Node{Key: n.Key, URL: n.StartProxy(t, func(_ http.ResponseWriter, r *http.Request) bool {
		if strings.HasSuffix(r.URL.Path, "/clone") {
			body, _ := io.ReadAll(r.Body)
			r.Body = io.NopCloser(bytes.NewReader(body))
			hook(string(body))
		}
		return false
	})}
}

func TestCloneCopiesATreeOfNames(t *testing.T) {
	t.Parallel()
	n := startWithDev(t)
	n.RunAll(t, "namespace create a.t --property floeberg.purge-on-drop=true --property location=file://"+n.Root+"/elsewhere",
		"namespace create a.empty", "namespace create sales",
		"grant read a --to group:data", "grant read sales --to group:data", "grant write --warehouse dev --to group:data")
	n.CreateTable(t, "a%1Ft", "nested")
	n.CreateSampleView(t)
	ann := n.WithNewKey(t, "ann", "data")

	var result struct {
		Cloned []client.Name
		Views  []client.Name `json:"skipped_views"`
	}
	ann.RunJSON(t, &result, "clone", "a", "a.t", "sales", "--to", "dev")
	if len(result.Cloned) != 2 || len(result.Views) != 1 {
		t.Errorf("the result is %+v", result)
	}
	ann.Expect(t, clitest.ExitDone, "clone a.t --to dev --prefix pr_", "pr_a.t.nested", "cloned 2 tables")
	wantInDev(t, n, "a a.empty a.t pr_a pr_a.t sales a/t a.t/nested pr_a/t pr_a.t/nested")
	stdout, _ := n.RunLine(t, clitest.ExitDone, "namespace show a.t --warehouse dev")
	if strings.Contains(stdout, "floeberg.") || strings.Contains(stdout, n.Root) {
		t.Errorf("the namespace has properties of its source:\n%s", stdout)
	}
	ann.Expect(t, clitest.ExitDone, "table show pr_a.t --warehouse dev", "a.t in warehouse default, at snapshot 2")
	n.Expect(t, clitest.ExitDone, "audit list --warehouse dev", "CloneTable", "table a.t in warehouse default to table pr_a.t in warehouse dev")
	n.Expect(t, clitest.ExitDone, "export --warehouse dev", "pr_a,t,")
	n.Expect(t, clitest.ExitDone, "apply --export", "pr_a")
}

func TestCloneWithGrantsOnOnlyPartsOfTheNames(t *testing.T) {
	t.Parallel()
	n := startWithDev(t)
	n.RunAll(t, "namespace create a.b", "namespace create a --warehouse dev", "namespace create a.b --warehouse dev")
	n.CreateTable(t, "a%1Fb", "t")
	n.RunAll(t, "grant read a.b.t --to group:data", "grant write a.b --warehouse dev --to group:data")
	n.WithNewKey(t, "ann", "data").Expect(t, clitest.ExitDone, "clone a.b.t --to dev")
	wantInDev(t, n, "a a.b a.b/t")
}

func TestCloneRefusesBeforeAnyChange(t *testing.T) {
	t.Parallel()
	n := startWithDev(t)
	n.CreateTable(t, "a", "u")
	n.RunAll(t, "clone a.t --to dev", "namespace create b", "grant read --warehouse default --to group:data", "grant write --warehouse dev --to group:data",
		"mask create a.u --column id --for group:data --yes")
	old := showInDev(t, n, "a.t").UUID
	for line, want := range map[string]string{
		"clone b a --to dev":                              "already has a.t: add --replace",
		"clone b a.none --to dev":                         "no namespace or table a.none",
		"clone a --to default --replace --yes":            "source's warehouse",
		"clone a --to none":                               "no warehouse none",
		"clone a --warehouse dev --to default --prefix x": "a clone itself",
		"clone a --warehouse dev --to default":            "a clone itself", // not the advice to replace production
	} {
		n.Expect(t, clitest.ExitFailed, line, want, "nothing was changed")
	}
	for _, line := range []string{"clone a", "clone --to dev", "clone a --to dev@0s", "clone a --to dev --prefix x.", "clone a..b --to dev"} {
		n.Expect(t, clitest.ExitUsage, line)
	}
	n.Expect(t, clitest.ExitFailed, "namespace show xa")
	n.WithNewKey(t, "ann", "data").Expect(t, clitest.ExitFailed, "clone b a --to dev --replace", "a.u", "a mask or filter")
	wantInDev(t, n, "a a/t")
	if showInDev(t, n, "a.t").UUID != old {
		t.Error("the refused command has replaced a table")
	}
}

func TestReplaceAsksUnlessTheTableIsAClone(t *testing.T) {
	t.Parallel()
	n := startWithDev(t)
	n.RunAll(t, "namespace create a --warehouse dev")
	createInDev(t, n, "a", "t")
	n.Expect(t, clitest.ExitUsage, "clone a --to dev --replace", "not clones: a.t", "--yes")
	n.Expect(t, clitest.ExitDone, "clone a --to dev --replace --yes", "dropped table")
	first := showInDev(t, n, "a.t").UUID
	n.Expect(t, clitest.ExitDone, "clone a --to dev --replace")
	if showInDev(t, n, "a.t").UUID == first {
		t.Error("the clone was not replaced")
	}
	n.Expect(t, clitest.ExitDone, "table list --dropped --warehouse dev", "then purged")

	// A job rebuilds the clone as an ordinary table after the check.
	viaProxy(t, n, func(string) {
		n.RunAll(t, "table drop a.t --warehouse dev --yes")
		createInDev(t, n, "a", "t")
	}).Expect(t, clitest.ExitFailed, "clone a --to dev --replace", "dropping table a.t")
	wantInDev(t, n, "a a/t")
}

func TestCloneReadsOneRevision(t *testing.T) {
	t.Parallel()
	n := startWithDev(t)
	var once sync.Once
	proxy := n.StartProxy(t, func(_ http.ResponseWriter, r *http.Request) bool {
		if strings.Contains(r.URL.Path, "/namespaces") {
			once.Do(func() {
				n.CommitSnapshot(t, "t", 3, `"operation":"append"`)
				n.CreateTable(t, "a", "later")
			})
		}
		return false
	})
	(&clitest.Node{URL: proxy, Key: n.Key}).Expect(t, clitest.ExitDone, "clone a --to dev")
	wantInDev(t, n, "a a/t")
	if id := showInDev(t, n, "a.t").CurrentSnapshot.ID; id != 2 {
		t.Errorf("the clone has snapshot %d", id)
	}
}

func TestCloneThatFailsHalfwaySaysHowToGoOn(t *testing.T) {
	t.Parallel()
	n := startWithDev(t)
	n.CreateTable(t, "a", "empty")
	viaProxy(t, n, func(body string) {
		if strings.Contains(body, "snapshot_id") && !strings.Contains(body, "dry_run") {
			n.Post(t, "/v1/default/namespaces/a/tables/t", `{"requirements":[],"updates":[
				{"action":"set-snapshot-ref","ref-name":"main","type":"branch","snapshot-id":1},{"action":"remove-snapshots","snapshot-ids":[2]}]}`)
		}
	}).Expect(t, clitest.ExitFailed, "clone a --to dev", "may have expired", "a.empty", "1 of 2 tables", "--replace")
	n.Expect(t, clitest.ExitDone, "clone a --to dev --replace")
	wantInDev(t, n, "a a/empty a/t")
}

// Production has a table of the same name, so the admin must see whose purge it is.
func TestTaskListNamesTheWarehouseOfAClone(t *testing.T) {
	t.Parallel()
	n := startWithDev(t)
	n.RunAll(t, "clone a --to dev", "table drop a.t --purge --now --warehouse dev --yes")
	n.Expect(t, clitest.ExitDone, "task list", "WAREHOUSE", " dev ")
}

func TestReplaceOfACloneThatIsDroppedMeanwhile(t *testing.T) {
	t.Parallel()
	n := startWithDev(t)
	n.RunAll(t, "clone a --to dev")
	var once sync.Once
	url := n.StartProxy(t, func(_ http.ResponseWriter, r *http.Request) bool {
		if strings.Contains(r.URL.Path, "/dev/") && strings.Contains(r.URL.Path, "/tables/t") {
			once.Do(func() { n.RunAll(t, "table drop a.t --purge --warehouse dev --yes") })
		}
		return false
	})
	(&clitest.Node{Key: n.Key, URL: url}).Expect(t, clitest.ExitDone, "clone a --to dev --replace")
	wantInDev(t, n, "a a/t")
}

// TestClonesPage runs the commands in docs/clones.md, except those that need S3, Trino or dbt.
func TestClonesPage(t *testing.T) {
	t.Parallel()
	n := startWithDev(t, "--purge-delay", "0")
	for _, namespace := range []string{"raw", "silver", "gold", "sales"} {
		n.RunAll(t, "namespace create "+namespace)
		n.CreateTable(t, namespace, "t")
	}
	for _, line := range regexp.MustCompile(`(?m)^floeberg ((?:grant|clone|namespace) [^#\n]*)`).FindAllStringSubmatch(manual.Page(t, "clones.md"), -1) {
		n.RunAll(t, line[1])
	}
	wantInDev(t, n, "gold silver gold/t silver/t")
}

func TestConsoleShowsAClone(t *testing.T) {
	t.Parallel()
	n := startWithDev(t)
	n.RunAll(t, "clone a --to dev")
	const query = "?warehouse=dev&in=a&in=t"
	page := n.ConsolePage(t, "/ui/catalog/table"+query, nil, "Clone of", "/ui/catalog/table?in=a&in=t&warehouse=default")
	for _, text := range []string{"Turn maintenance", "/table/maintain", "adopt"} {
		if strings.Contains(page, text) {
			t.Errorf("the page of a clone has %q", text)
		}
	}
	n.ConsolePage(t, "/ui/audit", nil, "from warehouse default to dev")
	n.ConsolePage(t, "/ui/catalog/table/drop"+query, nil, "It is a clone", "Also delete its own files")
	form := url.Values{"uuid": {showInDev(t, n, "a.t").UUID}, "confirm": {"t"}, "purge": {"yes"}}
	n.ConsolePage(t, "/ui/catalog/table/drop"+query, form, "A task deletes its files")
	wantInDev(t, n, "a")
}

func TestCloneHidesASourceThatTheCallerMayNotRead(t *testing.T) {
	t.Parallel()
	n := startWithDev(t)
	n.RunAll(t, "clone a --to dev", "grant write --warehouse dev --to group:data")
	eve := n.WithNewKey(t, "eve", "data")
	const query, advice = "?warehouse=dev&in=a&in=t", "you need to read its source"
	eve.Expect(t, clitest.ExitDone, "table show a.t --warehouse dev", advice)
	if page := eve.ConsolePage(t, "/ui/catalog/table"+query, nil, advice); strings.Contains(page, "warehouse=default") {
		t.Error("the page names the source")
	}
	eve.ConsolePage(t, "/ui/catalog/table/drop"+query, nil, "It is a clone")
	eve.Expect(t, clitest.ExitDone, "namespace drop a -r --purge --warehouse dev --yes")
}
