//go:build engines

package conformance_test

import (
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/internal/secret"
	"github.com/floeberg/floeberg/test/helpers/cluster"
	"github.com/floeberg/floeberg/test/helpers/manual"
	"github.com/floeberg/floeberg/test/helpers/output"
	"github.com/floeberg/floeberg/test/hiveserver"
	"github.com/floeberg/floeberg/test/servers/minioserver"
)

// reader simulates a user who follows the manual. The user has a working directory, the floeberg binary and PyIceberg.
type reader struct {
	t      *testing.T
	folder string
	env    []string
}

func newReader(t *testing.T, c *cluster.Cluster) *reader {
	t.Helper()
	folder := t.TempDir()
	binary, err := cluster.Binary()
	if err == nil {
		err = os.Symlink(binary, filepath.Join(folder, "floeberg"))
	}
	scripts, errPath := filepath.Abs("hive")
	if err != nil || errPath != nil {
		t.Fatal(err, errPath)
	}
	return &reader{t, folder, append(os.Environ(),
		"PATH="+strings.Join([]string{folder, filepath.Dir(environment(t, "pyiceberg")), os.Getenv("PATH")}, ":"),
		"PYTHONPATH="+scripts+":"+sitePackages(t, environment(t, "hive")), "PYTHONDONTWRITEBYTECODE=1", "AWS_EC2_METADATA_DISABLED=true",
		"FLOEBERG_ADDR="+c.URLs()[0], "FLOEBERG_KEY="+cluster.Key,
	)}
}

// secretKey returns the URL of a new secret key.
func secretKey(t testing.TB) string {
	t.Helper()
	text, _ := secret.NewKey()
	file := filepath.Join(t.TempDir(), "secret.key")
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return "file://" + file
}

// paste runs a shell script that must end with the given exit code, and returns its standard output.
func (r *reader) paste(code int, script string, args ...string) string {
	r.t.Helper()
	cmd := exec.CommandContext(r.t.Context(), "bash", append([]string{"-euc", script, "bash"}, args...)...)
	stderr := &output.Buffer{}
	cmd.Dir, cmd.Env, cmd.Stderr = r.folder, r.env, stderr
	out, err := cmd.Output()
	if cmd.ProcessState.ExitCode() != code {
		r.t.Fatalf("%s: %v, want the exit code %d\n%s%s", script, err, code, out, stderr.String())
	}
	return string(out)
}

// wantRows checks the rows of a table that hive/old_catalog.py has created. It reads the table with the catalog settings in lake.py.
func (r *reader) wantRows(table string) {
	r.t.Helper()
	if rows := r.paste(0, `python -c "from lake import catalog; print(catalog.load_table('$1').scan().to_arrow().to_pydict())"`, table); rows != "{'id': [1, 2, 3]}\n" {
		r.t.Errorf("%s has the rows %s", table, rows)
	}
}

// TestImportPage follows docs/import.md with a real metastore.
func TestImportPage(t *testing.T) {
	t.Parallel()
	metastore := hiveserver.Start(t, hiveserver.Options{Java: oldJava(t), Jars: hiveJars(t, "2"), JavaFlags: javaFlags()})
	store := minioserver.Start(t, "lake")
	c := cluster.Start(t, cluster.Options{
		Nodes: 1, Warehouse: "s3://lake/warehouse",
		S3:   &cluster.S3{Endpoint: store.Endpoint, Region: store.Region, AccessKey: store.AccessKey, SecretKey: store.SecretKey},
		Args: []string{"--s3-sts-endpoint", store.Endpoint, "--secret-key", secretKey(t)},
	})
	old, err := json.Marshal(map[string]string{
		"type": "hive", "uri": metastore.URL, "py-io-impl": "pyiceberg.io.pyarrow.PyArrowFileIO",
		"s3.endpoint": store.Endpoint, "s3.region": store.Region, "s3.access-key-id": store.AccessKey, "s3.secret-access-key": store.SecretKey,
	})
	if err != nil {
		t.Fatal(err)
	}
	r := newReader(t, c)
	r.paste(0, `python -m old_catalog metastore "$1"`, string(old))

	switched := false
	for _, b := range manual.Blocks(t, "import.md", "") {
		if strings.Contains(b.Text, "--list") {
			break // The other sources have their own tests.
		}
		code := 0
		if strings.Contains(b.Text, "--dry-run") {
			code = 1
		}
		printed := r.paste(code, strings.ReplaceAll(b.Text, "thrift://hms1:9083,hms2:9083", metastore.URL))
		if missing := b.Missing(printed); missing != "" {
			t.Errorf("%sdoes not print %q:\n%s", b.Text, missing, printed)
		}
		if strings.Contains(b.Text, "lake.py") {
			switched = true
			r.wantRows("sales.orders")
		}
	}
	if !switched {
		t.Error("the page switches no client")
	}
}

// TestImportOfTheManualsLists runs the queries of docs/import.md that list the tables to import. It runs them in SQLite, against PyIceberg's
// SQL catalog and against an imitation of a metastore's database. It imports the listed tables, and then exports them to another SQL catalog.
func TestImportOfTheManualsLists(t *testing.T) {
	t.Parallel()
	lake := t.TempDir()
	r := newReader(t, cluster.Start(t, cluster.Options{Nodes: 1, Args: []string{"--allow-locations", "file://" + lake}}))
	blocks := manual.Blocks(t, "import.md", "## A list")
	if len(blocks) != 3 {
		t.Fatalf("%d blocks, want a command and two queries", len(blocks))
	}
	importList := strings.Replace(blocks[0].Text, " --dry-run", "", 1)
	for _, step := range []struct{ catalog, query, prints string }{
		{"sql", blocks[1].Text, "3 tables and views: 3 registered\n"},
		{"database", blocks[2].Text, "2 tables and views: 2 present\n"},
		{"database", strings.ReplaceAll(blocks[2].Text, `"`, ""), "2 tables and views: 2 present\n"},
	} {
		r.paste(0, `python -m old_catalog "$@" > tables.csv`, step.catalog, lake, step.query)
		if printed := r.paste(0, importList); printed != step.prints {
			t.Errorf("%sgives %s", step.query, printed)
		}
	}
	r.paste(0, "floeberg connect pyiceberg > lake.py")
	r.wantRows("sales.eu.leads")

	r.paste(0, "floeberg table maintain sales --adopt")
	r.paste(0, `python -c "from lake import catalog; t = catalog.load_table('sales.orders'); t.append(t.scan().to_arrow())"`)
	r.env = append(r.env, "PYICEBERG_CATALOG__NEW__URI=sqlite:///new.db")
	leave := manual.Blocks(t, "import.md", "## Leave floeberg")
	r.paste(0, leave[0].Text)
	r.paste(0, `python -c "$1"`, leave[1].Text)
	r.paste(0, `grep -F "$1" tables.csv`, strings.TrimSpace(r.paste(0, leave[2].Text)))
	rows := r.paste(0, `python -c "from pyiceberg.catalog import load_catalog
for name in 'orders', 'eu.leads': print(sorted(load_catalog('new').load_table('sales.' + name).scan().to_arrow()['id'].to_pylist()))"`)
	if rows != "[1, 1, 2, 2, 3, 3]\n[1, 2, 3]\n" {
		t.Errorf("the new catalog has the rows %s", rows)
	}
}
