//go:build engines

package cluster_test

import (
	"fmt"
	"net/http"
	"net/http/cookiejar"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/floeberg/floeberg/authz/authn"
	"github.com/floeberg/floeberg/test/helpers/await"
	"github.com/floeberg/floeberg/test/helpers/client"
	"github.com/floeberg/floeberg/test/helpers/cluster"
	"github.com/floeberg/floeberg/test/helpers/manual"
	"github.com/floeberg/floeberg/test/helpers/must"
	"github.com/floeberg/floeberg/test/servers/dexserver"
	"github.com/floeberg/floeberg/test/servers/s3server"
)

const ssoHeading, retentionHeading = "## Set up SSO with OIDC", "## Keep 400 days of rows"

// pastedPage is a page of the manual, with the inputs that its reader would supply.
type pastedPage struct {
	name string
	// heading selects the only section to run. exceptHeading names a section to skip, because another test runs it.
	heading, exceptHeading string
	// setup is a script that runs before the blocks.
	setup string
	// words lists replacements for the page's text, as pairs of old and new strings.
	words []string
	// except lists substrings. A block that contains one of them is skipped, because another test runs it.
	except []string
}

// blocks returns the blocks of the selected sections.
func (p pastedPage) blocks(t *testing.T) []manual.Block {
	t.Helper()
	blocks := manual.Blocks(t, p.name, p.heading)
	if p.exceptHeading == "" {
		return blocks
	}
	omitted := manual.Blocks(t, p.name, p.exceptHeading)
	first := slices.IndexFunc(blocks, func(b manual.Block) bool { return b.Text == omitted[0].Text })
	return slices.Delete(blocks, first, first+len(omitted))
}

// paste runs the page's shell blocks in order, and checks the output that the page shows.
func (p pastedPage) paste(t *testing.T, address string) {
	t.Helper()
	blocks := []manual.Block{{Text: "FLOEBERG_KEY=…"}, {Language: "sh", Text: p.setup + "\n"}}
	for _, b := range p.blocks(t) {
		if !slices.ContainsFunc(p.except, func(text string) bool { return strings.Contains(b.Text, text) }) {
			own := strings.NewReplacer(p.words...)
			b.Text, b.Prints = own.Replace(b.Text), own.Replace(b.Prints)
			blocks = append(blocks, b)
		}
	}
	for i, printed := range follow(t, address, blocks) {
		if line := blocks[i].Missing(printed); line != "" {
			t.Errorf("%s: the output lacks %q:\n%s\n%s", p.name, line, blocks[i].Text, printed)
		}
	}
}

// startWithOrders starts one node with the table sales.orders.
func startWithOrders(t *testing.T, o cluster.Options) *cluster.Node {
	t.Helper()
	o.Nodes = 1
	nodes := start(t, o)
	c := nodes.Client()
	must.Do(t, c, http.StatusOK, client.NamespaceRequest(c, nil, "sales"))
	must.Do(t, c, http.StatusOK, client.CreateTableRequest(c, "sales", "orders"))
	return nodes.Nodes[0]
}

// example returns the text of a page's first code block that is marked with the given language, such as toml.
func example(t *testing.T, page, language string) string {
	t.Helper()
	for _, b := range manual.Blocks(t, page, "") {
		if b.Language == language {
			return b.Text
		}
	}
	t.Fatalf("%s has no block in %s", page, language)
	return ""
}

// settingsFile saves the TOML block of a page, and returns its path.
func settingsFile(t *testing.T, page string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "floeberg.toml")
	if err := os.WriteFile(path, []byte(example(t, page, "toml")), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

// TestPastedPages follows the pages that need only a node and a table.
func TestPastedPages(t *testing.T) {
	t.Parallel()
	const gossipKey = "ERAPDg0MCwoJCAcGBQQDAg=="
	address := startWithOrders(t, cluster.Options{Args: []string{"--gossip-key", gossipKey, "--secret-key", "file://" + secretKey(t)}}).URL
	for _, p := range []pastedPage{
		{name: "grants.md", exceptHeading: teamsHeading},
		{
			name: "authentication.md", exceptHeading: ssoHeading,
			// This node has no identity provider, so the login saves a key.
			setup: `export XDG_CONFIG_HOME="$PWD"`,
			words: []string{"https://catalog.example.com --ca ca.crt", address + ` --key "$FLOEBERG_KEY"; unset FLOEBERG_ADDR FLOEBERG_KEY`},
		},
		{name: "policies.md", words: []string{"--column email", "--column data"}},
		{
			name:  "trino.md",
			setup: "floeberg cert ca --out trino-ca && floeberg cert node --ca trino-ca --id trino --host trino --out trino-cert",
			words: []string{"email", "data", "region", "data", "phone", "id"},
		},
		{name: "apply.md", exceptHeading: "## In CI"},
		{name: "audit.md"},
		{name: "clients.md", heading: "## Server-side scan planning"},
		{
			name: "maintenance.md", exceptHeading: retentionHeading,
			words: []string{"spark.example.com", "localhost", "trino.example.com", "localhost"},
		},
		{name: "nodes.md", except: []string{"cluster token"}},
		{name: "security.md", except: []string{"haproxy -f"}, words: []string{"NEW-ID", `"$(cat new.key)"`, "OLD-ID", gossipKey}},
		{
			name:   "troubleshooting.md",
			setup:  "floeberg config check --data-dir data --config " + settingsFile(t, "metrics.md"),
			except: []string{"systemctl ", "cluster keep", "cluster verify"},
			words:  []string{"seconds=30", "seconds=1"},
		},
	} {
		t.Run(p.name, func(t *testing.T) { p.paste(t, address) })
	}
}

// TestRetentionPage follows docs/maintenance.md with a table that is partitioned by day.
func TestRetentionPage(t *testing.T) {
	t.Parallel()
	nodes := start(t, cluster.Options{Nodes: 1})
	c := nodes.Client()
	must.Do(t, c, http.StatusOK, client.NamespaceRequest(c, nil, "logs"))
	must.Do(t, c, http.StatusOK, client.Request{Method: http.MethodPost, Path: c.NamespacePath("logs") + "/tables", Body: `{"name": "events",
		"schema": {"type": "struct", "fields": [{"id": 1, "name": "event_time", "type": "timestamptz", "required": true}]},
		"partition-spec": {"fields": [{"source-id": 1, "name": "day", "transform": "day"}]}}`})
	pastedPage{name: "maintenance.md", heading: retentionHeading, words: []string{"=event_time", "=event_time --yes"}}.paste(t, nodes.Nodes[0].URL)
}

// TestFoldersPage follows docs/storage.md with a table that has moved, and that shares its data path with another table.
func TestFoldersPage(t *testing.T) {
	t.Parallel()
	warehouse := "file://" + t.TempDir()
	nodes := start(t, cluster.Options{Nodes: 1, Warehouse: warehouse})
	c := nodes.Client()
	post := func(path, body string) {
		must.Do(t, c, http.StatusOK, client.Request{Method: http.MethodPost, Path: c.NamespacePath("sales") + path, Body: body})
	}
	must.Do(t, c, http.StatusOK, client.NamespaceRequest(c, nil, "sales"))
	for _, name := range []string{"orders", "returns"} {
		post("/tables", fmt.Sprintf(`{"name": %q, "location": %q, "properties": {"write.data.path": %q},
			"schema": {"type": "struct", "fields": [{"id": 1, "name": "id", "type": "long", "required": true}]}}`,
			name, warehouse+"/sales/"+name, warehouse+"/data"))
	}
	post("/tables/orders", fmt.Sprintf(`{"requirements": [], "updates": [{"action": "set-location", "location": %q}]}`, warehouse+"/sales/orders-v2"))
	pastedPage{
		name:   "storage.md",
		except: []string{"floeberg warehouse ", "mc admin "},
		words:  []string{"s3://lake/wh", warehouse},
	}.paste(t, nodes.Nodes[0].URL)
}

// TestBenchmarksPage runs shortened versions of the commands in docs/benchmarks.md. The same node stands in for the other
// catalog that the page measures.
func TestBenchmarksPage(t *testing.T) {
	t.Parallel()
	address := startWithOrders(t, cluster.Options{}).URL
	short := address + " --operations table-load --connections 1 --duration 100ms"
	pastedPage{name: "benchmarks.md", words: []string{
		"https://lake1:8181,https://lake2:8181,https://lake3:8181", short, "https://polaris.example.com/api/catalog", short,
		"--warehouse prod", "--warehouse default", "ID:SECRET", authn.KeyID(cluster.Key) + ":" + cluster.Key, "30s", "100ms", "yesterday", "today",
	}}.paste(t, address)
}

func TestStoragePage(t *testing.T) {
	t.Parallel()
	store := s3server.Start(t)
	store.CreateBucket(t, "lake")
	store.CreateBucket(t, "their-bucket")
	address := startWithOrders(t, cluster.Options{
		Warehouse: "s3://lake/warehouse",
		S3:        &cluster.S3{Endpoint: store.Endpoint, Region: store.Region, AccessKey: store.AccessKey, SecretKey: store.SecretKey},
		Args:      []string{"--warehouse-locations", "s3://lake", "--secret-key", "file://" + secretKey(t)},
	}).URL
	pastedPage{
		name:   "storage.md",
		except: []string{"table folders", "mc admin "},
		setup:  fmt.Sprintf(`echo '{"access_key_id": %q, "secret_access_key": %q}' | tee key.json > new-key.json`, store.AccessKey, store.SecretKey),
		words:  []string{"https://minio.example.com", store.Endpoint, "https://s3.example.com/", store.Endpoint, "us-east-1", store.Region},
	}.paste(t, address)
}

// TestBackupPage follows docs/backup.md to restore a point in time before a drop. Other suites test the rest of that page: test/suites/runbook
// covers the loss of all machines, and test/conformance covers the recovery file.
func TestBackupPage(t *testing.T) {
	t.Parallel()
	store := t.TempDir()
	o := cluster.Options{Nodes: 1, Args: []string{"--backup-store", store, "--log-archive-interval", "100ms"}}
	old := startWithOrders(t, o)
	pastedPage{name: "backup.md", except: []string{"recovery.json", "OLD-ID", "systemctl ", "table verify"}}.paste(t, old.URL)
	at := time.Now().UTC().Format(time.RFC3339Nano)
	if code, _, stderr := floeberg(t, old.URL, "table", "drop", "sales.orders", "--yes"); code != 0 {
		t.Fatal(stderr)
	}
	await.True(t, "the drop to be archived", func() bool {
		pending, known := scrape(t, old)["floeberg_log_archive_pending"]
		return known && pending == 0
	})
	ids, err := os.ReadDir(store)
	if err != nil || len(ids) != 1 {
		t.Fatalf("the store has %v, want one cluster: %v", ids, err)
	}

	restored := start(t, o).Nodes[0].URL
	pastedPage{
		name:   "backup.md",
		except: []string{"recovery.json", "backup create", "backup verify", "OLD-ID --yes", "systemctl ", "table verify"},
		words:  []string{"OLD-ID", ids[0].Name(), "2026-05-04T11:59:00Z", at},
	}.paste(t, restored)
	if code, _, stderr := floeberg(t, restored, "table", "show", "sales.orders"); code != 0 {
		t.Errorf("the restore lacks the table: %s", stderr)
	}

	outputOf(t, old, "table undrop sales.orders")
	outputOf(t, old, "backup create")
	pastedPage{
		name:   "backup.md",
		except: []string{"recovery.json", "backup create", "backup verify", "restore --cluster-id", "systemctl ", "cluster status &&"},
		words:  []string{"OLD-ID", ids[0].Name(), "s3://lake-backups/floeberg", store},
	}.paste(t, start(t, cluster.Options{Nodes: 1}).Nodes[0].URL)
}

// TestSignOnPage follows docs/authentication.md with its own settings for Dex and for the node.
func TestSignOnPage(t *testing.T) {
	t.Parallel()
	needProcesses(t)
	nodes, err := cluster.Prepare(cluster.Options{Nodes: 1})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = nodes.Close() })
	node := nodes.Nodes[0]
	provider := dexserver.StartWith(t, func(_ string, port int) []byte {
		return []byte(strings.NewReplacer("5556", strconv.Itoa(port), "http://127.0.0.1:8181", node.URL).Replace(example(t, "authentication.md", "yaml")))
	})
	issuer := []string{"http://127.0.0.1:5556/dex", provider.Issuer}
	node.Args = []string{"--secret-key", "file://" + secretKey(t)}
	if err := node.Start(); err != nil {
		t.Fatal(err)
	}
	awaitCluster(t, nodes)
	c := nodes.Client()
	must.Do(t, c, http.StatusOK, client.NamespaceRequest(c, nil, "sales"))
	must.Do(t, c, http.StatusOK, client.CreateTableRequest(c, "sales", "orders"))
	pastedPage{name: "authentication.md", heading: ssoHeading, except: []string{"id.example"}, words: issuer}.paste(t, node.URL)

	if page := signIn(t, node.URL); !strings.HasPrefix(page, node.URL+"/ui/") || strings.Contains(page, "sign-in") {
		t.Errorf("the sign-in has ended at %s", page)
	}
}

// signIn signs in at the console as a browser does, as the user from the manual's example. It returns the URL of the first page after the sign-in.
func signIn(t *testing.T, address string) string {
	t.Helper()
	jar, err := cookiejar.New(nil)
	if err != nil {
		t.Fatal(err)
	}
	open := func(method, url, form string) string {
		t.Helper()
		req, err := http.NewRequestWithContext(t.Context(), method, url, strings.NewReader(form))
		if err != nil {
			t.Fatal(err)
		}
		req.Header.Set("Accept", "text/html")
		req.Header.Set("Content-Type", "application/x-www-form-urlencoded")
		res, err := (&http.Client{Jar: jar}).Do(req)
		if err != nil {
			t.Fatal(err)
		}
		defer res.Body.Close()
		if res.StatusCode != http.StatusOK {
			t.Fatalf("%s: %s", res.Request.URL, res.Status)
		}
		return res.Request.URL.String()
	}
	open(http.MethodPost, open(http.MethodGet, address+"/ui/sign-in/provider", ""), "login=ann@example.com&password=fram")
	return open(http.MethodGet, address+"/ui/", "")
}
