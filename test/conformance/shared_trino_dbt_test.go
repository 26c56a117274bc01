//go:build long_dbt

package conformance_test

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/floeberg/floeberg/test/helpers/manual"
)

// TestDbt follows docs/clients.md, and builds the dbt project three times. The analyst ann runs queries throughout. The test also pauses dbt
// before each change, and ann runs queries during the pause. This way she queries every temporary table and view.
func TestDbt(t *testing.T) {
	t.Parallel()
	dbt := dbtCommand(t)
	s := newTrinoSiteOnS3(t, nil)
	c := s.startTrino(javaFlags()...)
	c.want("root", "CREATE SCHEMA raw", trinoAccepts)
	c.want("root", "CREATE TABLE raw.people (id int, email varchar, region varchar)", trinoAccepts)
	page := dbtManual(t)
	s.shell(page.grants)
	ann := &dbtAnalyst{trino: c, reads: map[string]int{}}
	s.check(os.CopyFS(s.at("shop"), os.DirFS("dbt")))
	s.shell("cat >> shop/dbt_project.yml <<'END'\n" + page.project + "\nEND")
	s.write("shop/profiles.yml", page.profilesFor(pauseBeforeChanges(s, c, func(string) { ann.readAll(true) })))

	ctx, stop := context.WithCancel(t.Context())
	var reader sync.WaitGroup
	defer reader.Wait()
	defer stop()
	reader.Go(func() {
		for ctx.Err() == nil && !t.Failed() {
			ann.readAll(false)
		}
	})
	for build := 1; build <= dbtBuilds; build++ {
		c.want("root", "INSERT INTO raw.people VALUES "+strings.NewReplacer("[", "(", "]", ")", `"`, "'", " ", ",").Replace(dbtRows(build, build, false)), trinoAccepts)
		s.shell("cd shop; " + dbt + " build >&2")
		for _, model := range []string{"customers", "contacts", "signups"} {
			c.want("dbt", "SELECT * FROM sales."+model+" ORDER BY id", dbtRows(1, build, false))
			c.want("ann", "SELECT * FROM sales."+model+" ORDER BY id", dbtMasked(model, build))
			c.want("ann", "SELECT count(*) FROM sales."+model+" WHERE email LIKE 'p%' OR region = 'US'", "[0]")
		}
	}
	stop()
	reader.Wait()
	t.Logf("results with rows: %v; queries that failed during a change: %d", ann.reads, ann.failures)
	for name := range strings.FieldsSeq("customers customers__dbt_backup contacts signups products products__dbt_tmp") {
		if ann.reads[name] == 0 {
			t.Errorf("ann has never read rows of %s", name)
		}
	}
	for _, name := range []string{"raw.people", "sales_staging.people", "sales_dbt_test__audit.unique_customers_email", "crm.sales.customers"} {
		c.want("root", "SELECT * FROM "+name, trinoAccepts)
		c.want("ann", "SELECT * FROM "+name, trinoDenies)
	}
	c.want("cy", "SELECT * FROM sales.customers", trinoDenies)
	c.want("dbt", "CREATE SCHEMA IF NOT EXISTS sales_other", "error: Cannot create schema")
	c.want("dbt", "GRANT SELECT ON sales.customers TO cy", trinoDenies)
}

// dbtPage has the code blocks of the manual.
type dbtPage struct{ project, grants, profiles string }

func dbtManual(t *testing.T) dbtPage {
	t.Helper()
	blocks := manual.Blocks(t, "clients.md", "## dbt")
	return dbtPage{blocks[0].Text, blocks[1].Text, blocks[2].Text}
}

// profilesFor returns the manual's profiles.yml for a Trino on this machine.
func (p dbtPage) profilesFor(url string) string {
	port := url[strings.LastIndex(url, ":")+1:]
	return strings.NewReplacer("trino.example.com", "127.0.0.1", "443", port).Replace(p.profiles)
}

func dbtCommand(t *testing.T) string {
	t.Helper()
	return "DO_NOT_TRACK=1 " + filepath.Join(filepath.Dir(tool(t, "python.sh", "dbt/requirements.txt")), "dbt")
}

const dbtBuilds = 3

// dbtRows returns the rows that are added to the source table for the builds numbered first to last. If restricted is set,
// it applies the analyst's row filter and mask to them.
func dbtRows(first, last int, restricted bool) string {
	var rows []string
	for build := first; build <= last; build++ {
		for i, region := range []string{`"EU"`, `"US"`, `"UK"`, "null"} {
			switch id := 10*build + i; {
			case !restricted:
				rows = append(rows, fmt.Sprintf(`[%d,"p%[1]d@shop.test",%s]`, id, region))
			case region == `"EU"`, region == `"UK"`:
				rows = append(rows, fmt.Sprintf(`[%d,"xnn@xxxx.test",%s]`, id, region))
			}
		}
	}
	return strings.Join(rows, " ")
}

// dbtMasked returns the analyst's rows of a model after a build.
func dbtMasked(model string, build int) string {
	if model == "contacts" {
		return maskedTwice(dbtRows(1, build, true))
	}
	return dbtRows(1, build, true)
}

// maskedTwice applies the mask a second time, as an invoker view with the same mask does. The first pass has replaced
// digits with "n", and the second replaces these letters with "x".
func maskedTwice(rows string) string { return strings.ReplaceAll(rows, "n", "x") }

// dbtResults returns all acceptable results of the analyst's query on a table or view. The actual result depends on the build that has last
// finished.
func dbtResults(name string) (results []string) {
	if strings.HasPrefix(name, "products") {
		return []string{`[1,"anchor"]`}
	}
	for build := 1; build <= dbtBuilds; build++ {
		results = append(results, dbtMasked(name, build))
	}
	return results
}

// dbtAnalyst queries every table and view that the user ann can list in the schema sales, and compares the rows with the expected rows.
type dbtAnalyst struct {
	trino trinoClient

	mu       sync.Mutex
	reads    map[string]int
	failures int
}

// readAll reads each object once. Unless dbt is paused, a query may fail.
func (a *dbtAnalyst) readAll(paused bool) {
	t := a.trino.t
	listed, err := a.trino.query("ann", "SHOW TABLES FROM sales")
	if err != nil {
		t.Error(err)
	}
	for _, row := range listed {
		name := strings.Trim(row, `["]`)
		rows, err := a.trino.query("ann", "SELECT * FROM sales."+name+" ORDER BY id")
		lacksItsTable := name == "contacts" && !slices.Contains(listed, `["customers"]`)
		a.mu.Lock()
		switch {
		case name == "customers__dbt_tmp", name == "signups__dbt_tmp":
			if len(rows) > 0 {
				t.Errorf("ann reads the staged rows of a restricted model in %s: %s", name, rows)
			}
		case err != nil && (!paused || lacksItsTable):
			a.failures++
			t.Log(name, err)
		case err != nil, !slices.Contains(dbtResults(name), strings.Join(rows, " ")):
			t.Errorf("ann reads %s: %s, %v", name, rows, err)
		case len(rows) > 0:
			a.reads[name]++
		}
		a.mu.Unlock()
	}
}

// pauseBeforeChanges starts a proxy in front of Trino, and returns the proxy's URL. The proxy calls fn before it forwards a rename, insert,
// merge or drop.
func pauseBeforeChanges(s *trinoSite, c trinoClient, fn func(statement string)) string {
	target, err := url.Parse(c.url)
	s.check(err)
	change := regexp.MustCompile(`\b(rename to|insert into|merge into|drop table|drop view)\b`)
	server := httptest.NewServer(&httputil.ReverseProxy{Rewrite: func(r *httputil.ProxyRequest) {
		r.SetURL(target)
		r.Out.Host = r.In.Host
		if r.In.Method != http.MethodPost {
			return
		}
		sql, _ := io.ReadAll(r.In.Body) // The proxy refuses a truncated body.
		r.Out.Body = io.NopCloser(bytes.NewReader(sql))
		if change.Match(sql) {
			fn(string(sql))
		}
	}})
	s.t.Cleanup(server.Close)
	return server.URL
}
