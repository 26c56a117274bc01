//go:build engines

package conformance_test

import (
	"html"
	"io"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/api/engines"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/test/helpers/cluster"
)

// TestConnectPage runs the steps of the console's Connect page with PyIceberg and DuckDB, twice each. One user is in the group writer,
// and the other has only a grant on one namespace.
func TestConnectPage(t *testing.T) {
	t.Parallel()
	python, duckdb := environment(t, "pyiceberg"), environment(t, "duckdb")
	url := cluster.Start(t, onMinIO(t, 1)).Nodes[0].URL
	admin := newShell(t, url)
	var writer, member management.NewKey
	admin.decode(t, "floeberg key create wendy --group writer --output json", &writer)
	admin.decode(t, "floeberg key create max --group team --output json", &member)
	admin.run(t, "floeberg namespace create order; floeberg grant write order --to group:team") // the name is a keyword of SQL

	for namespace, key := range map[string]string{"sandbox": writer.Key, "order": member.Key} {
		code := connectPageCode(t, url, key)
		rows := 0
		withPyIceberg := func() {
			script := code["the settings for PyIceberg"] + code["the first read for PyIceberg"] + code["the first write for PyIceberg"]
			printed := admin.with("FLOEBERG_KEY="+key, "PYTHON="+python, "SCRIPT="+script).run(t, `"$PYTHON" -c "$SCRIPT"`)
			rows++
			if strings.Count(printed, "Fram") != rows || !strings.Contains(printed, "('order',)") {
				t.Errorf("PyIceberg in %s: want the namespaces and %d rows in:\n%s", namespace, rows, printed)
			}
		}
		session := startPython(t, "DuckDB", duckdb, "duckdb/reader.py", strings.Replace(code["the settings for DuckDB"], engines.KeyPlaceholder, key, 1))
		withDuckDB := func() {
			rows++
			expectRows(t, "the first write", session.ask(t, code["the first write for DuckDB"]), slices.Repeat([]string{"Fram"}, rows))
			if listed := session.ask(t, code["the first read for DuckDB"]); !slices.Contains(listed, namespace) {
				t.Errorf("DuckDB lists %q, without %s", listed, namespace)
			}
		}
		runs := []func(){withPyIceberg, withDuckDB, withPyIceberg, withDuckDB}
		if namespace == "order" { // each engine creates the table once
			slices.Reverse(runs)
		}
		for _, run := range runs {
			run()
		}
	}
}

// connectPageCode returns the blocks of code that the Connect page shows to a user, by their labels.
func connectPageCode(t *testing.T, url, key string) map[string]string {
	t.Helper()
	request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, url+"/ui/connect", http.NoBody)
	if err != nil {
		t.Fatal(err)
	}
	request.AddCookie(&http.Cookie{Name: "floeberg_key", Value: key})
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	page, err := io.ReadAll(response.Body)
	if err != nil || response.StatusCode != http.StatusOK {
		t.Fatalf("status %d, %v:\n%s", response.StatusCode, err, page)
	}
	code := map[string]string{}
	for _, block := range regexp.MustCompile(`(?s)<pre [^>]*aria-label="([^"]*)">(.*?)</pre>`).FindAllStringSubmatch(string(page), -1) {
		code[block[1]] = html.UnescapeString(block[2])
	}
	return code
}
