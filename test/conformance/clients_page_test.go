//go:build engines || long_clients

package conformance_test

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/api/engines"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/test/helpers/await"
	"github.com/floeberg/floeberg/test/helpers/cluster"
	"github.com/floeberg/floeberg/test/helpers/long"
	"github.com/floeberg/floeberg/test/helpers/manual"
)

// TestClientsPage runs the examples of docs/clients.md with a writer's key. The node has a certificate from a private CA, and stores its
// tables in MinIO.
func TestClientsPage(t *testing.T) {
	t.Parallel()
	pyiceberg, duckdb := environment(t, "pyiceberg"), environment(t, "duckdb")
	options := onMinIO(t, 1)
	admin := startWithTLS(t, options)
	var key management.NewKey
	admin.decode(t, "floeberg key create spark --group writer --output json", &key)
	user := admin.with("FLOEBERG_KEY=" + key.Key)
	user.run(t, "mkdir -p etc/catalog\n"+manual.Blocks(t, "clients.md", "")[0].Text)

	user.paste(t, "## PyIceberg", pyiceberg)
	user.paste(t, "## PyIceberg", tool(t, "python.sh", "pyiceberg/requirements-old.txt"))
	for _, engine := range []string{"DuckDB", "Trino", "Flink", "Kafka Connect", "ClickHouse"} {
		user.paste(t, "## "+engine, pyiceberg)
	}
	readWithDuckDB := func(attach string) {
		t.Helper()
		reader := startPython(t, "DuckDB", duckdb, "duckdb/reader.py", attach)
		expectRows(t, "ships", reader.ask(t, "SELECT name FROM floeberg.fleet.ships"), []string{"Fram", "Maud"})
	}
	user.followNotes(t, "duckdb")
	readWithDuckDB(user.run(t, "cat lake.sql"))
	own := user.run(t, "floeberg connect duckdb --with-key --own-credentials")
	readWithDuckDB(strings.NewReplacer("ACCESS_KEY_ID", options.S3.AccessKey, "SECRET_ACCESS_KEY", options.S3.SecretKey).Replace(own))

	// Spark downloads its packages from Maven Central. So this subtest also shows that Spark still trusts public CAs after the private CA was
	// added.
	t.Run("Spark", func(t *testing.T) {
		long.Only(t)
		python := newSparkTools(t).python
		user.followNotes(t, "spark")
		user.with(javaHome(oldJava(t)), "PYSPARK_PYTHON="+python, "SPARK_LOCAL_IP=127.0.0.1", "SPARK_LOCAL_DIRS="+user.folder,
			"SPARK_SUBMIT_OPTS=-Dspark.ui.enabled=false -Dspark.jars.ivy="+t.TempDir()+" "+strings.Join(javaFlags(), " "),
		).paste(t, "## Spark", python)
	})
	t.Run("signed requests", func(t *testing.T) {
		admin.run(t, "floeberg warehouse update default --delegation remote-signing")
		user.paste(t, "## PyIceberg", pyiceberg)
	})
}

// startWithTLS starts a node whose certificate comes from a newly created CA, and returns a shell for the admin.
func startWithTLS(t *testing.T, options cluster.Options) shell {
	t.Helper()
	s := newShell(t, "")
	s.run(t, "floeberg cert ca --out 'own ca'; floeberg cert node --ca 'own ca' --id https --host 127.0.0.1 --out https")
	options.Args = append(options.Args, "--tls-cert", filepath.Join(s.folder, "https/node.crt"), "--tls-key", filepath.Join(s.folder, "https/node.key"))
	c, err := cluster.Prepare(options)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := c.Close(); err != nil {
			t.Error(err)
		}
	})
	if err := c.Nodes[0].Start(); err != nil {
		t.Fatal(err)
	}
	s = s.with("FLOEBERG_ADDR="+strings.Replace(c.Nodes[0].URL, "http", "https", 1), "SSL_CERT_FILE=own ca/ca.crt")
	await.Success(t, "the node to be ready", func() error {
		_, err := s.try(t, "floeberg namespace list")
		return err
	})
	return s
}

// shell runs commands in one directory.
type shell struct {
	folder string
	// env holds additional environment variables. If a name is repeated, its last value wins.
	env []string
}

// newShell returns a shell that can run floeberg against the given address, with the admin's key.
func newShell(t *testing.T, url string) shell {
	t.Helper()
	binary, err := cluster.Binary()
	s := shell{folder: t.TempDir(), env: []string{"FLOEBERG_ADDR=" + url, "FLOEBERG_KEY=" + cluster.Key}}
	if err == nil {
		err = os.Symlink(binary, filepath.Join(s.folder, "floeberg"))
	}
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func (s shell) with(variables ...string) shell {
	return shell{s.folder, append(s.env[:len(s.env):len(s.env)], variables...)}
}

func (s shell) try(t *testing.T, script string) (string, error) {
	var messages strings.Builder
	cmd := exec.CommandContext(t.Context(), "bash", "-euc", `PATH="$PWD:$PATH"`+"\n"+script)
	cmd.Dir, cmd.Env, cmd.Stderr = s.folder, append(os.Environ(), s.env...), &messages
	printed, err := cmd.Output()
	if err != nil {
		return "", fmt.Errorf("%s: %w\n%s%s", script, err, printed, &messages)
	}
	return string(printed), nil
}

func (s shell) run(t *testing.T, script string) string {
	t.Helper()
	printed, err := s.try(t, script)
	if err != nil {
		t.Fatal(err)
	}
	return printed
}

func (s shell) decode(t *testing.T, script string, into any) {
	t.Helper()
	if err := json.Unmarshal([]byte(s.run(t, script)), into); err != nil {
		t.Fatal(err)
	}
}

// paste runs the example in a section of docs/clients.md with the given Python interpreter, and checks its output.
func (s shell) paste(t *testing.T, heading, python string) {
	t.Helper()
	blocks := manual.Blocks(t, "clients.md", heading)
	block := blocks[slices.IndexFunc(blocks, func(b manual.Block) bool { return b.Language == "sh" })]
	printed := s.with("PATH="+filepath.Dir(python)+":"+os.Getenv("PATH"), "PYTHONDONTWRITEBYTECODE=1").run(t, block.Text)
	if missing := block.Missing(printed); missing != "" {
		t.Errorf("%s lacks the line %q:\n%s", heading, missing, printed)
	}
}

// followNotes runs the shell commands in the notes that "floeberg connect" prints for an engine.
func (s shell) followNotes(t *testing.T, engine string) {
	t.Helper()
	var printed engines.Snippet
	s.decode(t, "floeberg connect "+engine+" --output json", &printed)
	for _, note := range printed.Notes {
		if note.Shell {
			s.run(t, note.Code)
		}
	}
}
