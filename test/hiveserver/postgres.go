package hiveserver

import (
	"bytes"
	"context"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/floeberg/floeberg/test/helpers/await"
	"github.com/floeberg/floeberg/test/helpers/output"
	"github.com/floeberg/floeberg/test/helpers/port"
	"github.com/floeberg/floeberg/test/helpers/process"
)

// Postgres describes a PostgreSQL database with Hive's official schema.
type Postgres struct {
	// Binaries is the directory that postgres.sh prints. Jars is the directory with the jars that postgres.xml lists.
	Binaries, Jars string
	// Schema is the version of the schema, such as 4.0.0.
	Schema string
}

// start runs the database until the test ends, and returns its JDBC URL.
func (p *Postgres) start(t testing.TB) string {
	t.Helper()
	directory, owner := dataDirectory(t)
	host, number, _ := net.SplitHostPort(port.Address(t))
	command := func(name string, args ...string) *exec.Cmd {
		cmd := exec.Command(filepath.Join(p.Binaries, name), args...)
		cmd.Dir, cmd.SysProcAttr = directory, &syscall.SysProcAttr{Credential: owner}
		cmd.Env = []string{"PGDATA=" + directory, "PGHOST=" + host, "PGPORT=" + number, "PGUSER=hive", "PGDATABASE=postgres"}
		return cmd
	}
	run(t, command("initdb", "--username=hive", "--auth=trust", "--encoding=UTF8", "--no-sync"))
	var printed output.Buffer
	server := command("postgres", "--listen-addresses="+host, "--unix-socket-directories=", "--fsync=off")
	server.Stderr = &printed
	if err := process.Start(server); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = server.Process.Signal(syscall.SIGQUIT)
		_ = server.Wait()
	})
	ctx, cancel := context.WithTimeout(t.Context(), await.Timeout)
	defer cancel()
	if err := await.Check(ctx, "PostgreSQL", func(context.Context) error { return command("pg_isready").Run() }); err != nil {
		t.Fatalf("%v\n%s", err, printed.String())
	}
	archive := filepath.Join(p.Jars, "hive-standalone-metastore-server-4.0.1-bin.tar.gz")
	load := command("psql", "--set=ON_ERROR_STOP=1")
	load.Stdin = bytes.NewReader(run(t, exec.Command("tar", "-xzOf", archive, "--wildcards", "*/hive-schema-"+p.Schema+".postgres.sql")))
	run(t, load)
	return fmt.Sprintf("jdbc:postgresql://%s:%s/postgres", host, number)
}

// dataDirectory returns an empty directory. If the test runs as root, dataDirectory also returns the credential of the user "nobody", because
// PostgreSQL refuses to run as root.
func dataDirectory(t testing.TB) (string, *syscall.Credential) {
	t.Helper()
	const nobody = 65534
	directory, err := os.MkdirTemp("", "postgres") // Other users can't enter the parent of t.TempDir.
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { os.RemoveAll(directory) })
	if os.Getuid() != 0 {
		return directory, nil
	}
	if err := os.Chown(directory, nobody, nobody); err != nil {
		t.Fatal(err)
	}
	return directory, &syscall.Credential{Uid: nobody, Gid: nobody}
}

func run(t testing.TB, cmd *exec.Cmd) []byte {
	t.Helper()
	var stderr bytes.Buffer
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("%s: %v\n%s", cmd, err, &stderr)
	}
	return out
}
